// Tables that are flushed together share one commit: what that saves, and that no fault in the middle of it loses a row.
#include <doctest/doctest.h>

#include "tests/sim/cuts.h"
#include "tests/sim/row_help.h"

namespace ringlet::sim {
namespace {

struct SmallTables {
  SmallTables(SimWorld& world, uint8_t count) : driver(world) {
    for (uint8_t number = 0; number < count; ++number) tables.push_back(model_table(number, "k", true));
  }

  Task<void> start() {
    require_ok(co_await driver.start(1));
    require_ok(co_await driver.make(tables));
  }
  Task<void> write_to_each(int32_t row, size_t bytes) {
    for (const Table& table : tables) require_ok(co_await driver.write(noise_row(table, "p", row, 1000, bytes)));
  }
  Task<Status> flush() {
    std::vector<TableRef> all;
    for (const Table& table : tables) all.push_back(std::make_shared<const Table>(table));
    co_return co_await driver.node().shards()[ShardId{0}].engine.flush_together(all);
  }
  Task<uint64_t> commits() { co_return (co_await driver.node().local().manifest()).value().edits; }
  Task<void> expect_rows(size_t expected) {
    for (const Table& table : tables) {
      const size_t rows = co_await rows_in(driver, table);
      CHECK_EQ(rows, expected);
    }
  }

  NodeDriver driver;
  std::vector<Table> tables;
};

// Without a fault it collects the steps at which one can strike.
Task<void> flush_with_fault(SimWorld& world, std::optional<Fault> fault, Cuts& cuts) {
  SmallTables node(world, 4);
  co_await node.start();
  co_await node.write_to_each(0, 10);
  if (fault)
    world.disk.plan(*fault);
  else
    note_cuts(world.disk, cuts, false);
  const Status flushed = co_await node.flush();
  world.disk.on_operation = nullptr;
  CHECK_EQ(world.disk.faults_fired(), fault ? 1 : 0);
  const bool was_cut = world.disk.crashed();
  if (!was_cut) {
    co_await node.expect_rows(1);
    require_ok(co_await node.flush());
  }
  co_await cut_power(world, node.driver, fault ? fault->nth : 1);
  co_await node.start();
  co_await node.expect_rows(1);
  size_t files = 0;
  for (const Table& table : node.tables) files += node.driver.sstables(table);
  CHECK((files == node.tables.size() || (files == 0 && was_cut && !flushed)));
  require_ok(co_await node.driver.stop());
}

TEST_SUITE("shared_commit_sim") {
  TEST_CASE("sim: a power cut or a disk error at any step of a shared commit loses no row") {
    Cuts cuts;
    run_sim(1, [&](SimWorld& world) { return flush_with_fault(world, std::nullopt, cuts); });
    CHECK_GT(cuts.size(), 20);
    for (const FaultKind kind : {FaultKind::crash, FaultKind::io_error})
      for (const uint64_t cut : cuts) {
        CAPTURE(cut);
        run_sim(1, [&](SimWorld& world) { return flush_with_fault(world, Fault{kind, std::nullopt, cut}, cuts); });
      }
  }

  TEST_CASE("sim: small tables share commits when they are asked to flush, when memory is short and at a stop") {
    run_sim(1, [](SimWorld& world) -> Task<void> {
      SmallTables node(world, 100);
      node.driver.options().memory_bytes = kMemoryBytesMin;
      co_await node.start();
      co_await node.write_to_each(0, 10);
      uint64_t before = co_await node.commits();
      require_ok(co_await node.flush());
      uint64_t after = co_await node.commits();
      CHECK_EQ(after - before, 2);
      before = after;

      for (int32_t row = 1; row <= 3; ++row) co_await node.write_to_each(row, 8000);
      after = co_await node.commits();
      const uint64_t flushes = node.driver.counts().flushes - node.tables.size();
      CHECK_GT(flushes, 20);
      CHECK_LE(after - before, flushes / 3);
      before = after;

      require_ok(co_await node.driver.stop());
      co_await node.start();
      after = co_await node.commits();
      CHECK_LT(after - before, 20);
      co_await node.expect_rows(4);
      require_ok(co_await node.driver.stop());
    });
  }

  TEST_CASE("sim: a small table keeps fewer files where there are many tables for the memory") {
    for (const bool is_crowded : {false, true})
      run_sim(1, [is_crowded](SimWorld& world) -> Task<void> {
        SmallTables node(world, is_crowded ? 255 : 1);
        node.driver.options().memory_bytes = kMemoryBytesMin;
        node.tables[0].options.compaction["min_threshold"] = "8";
        co_await node.start();
        node.tables.resize(1);
        for (int32_t row = 0; row < 4; ++row) {
          co_await node.write_to_each(row, 10);
          require_ok(co_await node.flush());
        }
        co_await Executor::current()->sleep_until(world.clock.now() + seconds(3));
        CHECK_EQ(node.driver.sstables(node.tables[0]), is_crowded ? 1 : 4);
        co_await node.expect_rows(4);
        require_ok(co_await node.driver.stop());
      });
  }

  TEST_CASE("sim: a table that cannot be flushed does not keep the others from their commit") {
    run_sim(1, [](SimWorld& world) -> Task<void> {
      SmallTables node(world, 4);
      co_await node.start();
      co_await node.write_to_each(0, 10);
      world.disk.plan({FaultKind::io_error, DiskOp::write, 1, true, to_string(node.tables[1].id)});
      const Status flushed = co_await node.flush();
      CHECK_FALSE(flushed);
      co_await Executor::current()->sleep_until(world.clock.now() + seconds(3));
      for (size_t i = 0; i < node.tables.size(); ++i) CHECK_EQ(node.driver.sstables(node.tables[i]), i == 1 ? 0 : 1);
      co_await cut_power(world, node.driver, 1);
      co_await node.start();
      co_await node.expect_rows(1);
      require_ok(co_await node.driver.stop());
    });
  }

  TEST_CASE("sim: TRUNCATE and DROP during a shared commit remove only their own tables' rows") {
    for (const uint64_t seed : seeds(12))
      run_sim(seed, [](SimWorld& world) -> Task<void> {
        SmallTables node(world, 6);
        co_await node.start();
        co_await node.write_to_each(0, 10);
        const auto remove = [&](size_t table) -> Task<void> {
          for (uint64_t turn = 0; turn < world.seed % 12; ++turn) std::ignore = co_await node.commits();
          if (table == 1) require_ok(co_await node.driver.truncate(node.tables[table]));
          if (table == 4) require_ok(co_await node.driver.drop(node.tables[table]));
        };
        TaskGroup removals;
        removals.spawn(remove(1));
        removals.spawn(remove(4));
        require_ok(co_await node.flush());
        co_await removals.join();
        co_await cut_power(world, node.driver, world.seed);
        node.tables.erase(node.tables.begin() + 4);
        co_await node.start();
        const size_t truncated_rows = co_await rows_in(node.driver, node.tables[1]);
        CHECK_EQ(truncated_rows, 0);
        node.tables.erase(node.tables.begin() + 1);
        co_await node.expect_rows(1);
        require_ok(co_await node.driver.stop());
      });
  }
}

}  // namespace
}  // namespace ringlet::sim

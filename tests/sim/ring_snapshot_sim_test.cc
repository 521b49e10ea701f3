// Snapshots and restores of a whole ring, while machines lose power.
#include <doctest/doctest.h>

#include "core/snapshot/ring_snapshots.h"
#include "tests/sim/cql_client.h"
#include "tests/sim/ring_scene.h"

namespace ringlet::sim {
namespace {

constexpr int kRows = 40;

Task<void> found_ring(SimCluster& cluster, size_t nodes) {
  co_await cluster.found({table_of(1, "t", native_type(TypeKind::int_))});
  for (size_t machine = 1; machine < nodes; ++machine) co_await cluster.join(machine);
  co_await settle(cluster, nodes);
}

Task<Status> take(Node& node) {
  const auto taken = co_await node.ring_snapshots().take("monday", {});
  if (!taken) co_return fail(taken.error());
  if (!taken->all.whole) co_return fail(Errc::io, "it is not whole");
  co_return Status{};
}

Task<Status> restore(Node& node, RestoreRequest request) {
  const auto restored = co_await node.ring_snapshots().restore(std::move(request));
  co_return restored ? Status{} : fail(restored.error());
}
Task<Status> replace(Node& node) { return restore(node, {.snapshot = "monday", .replace = true}); }
Task<Status> restore_without(Node& node) { return restore(node, {.snapshot = "monday", .incomplete = true}); }

std::string words_of(const Status& status) { return status ? "" : status.error().detail; }

Task<void> run(SimCluster& cluster, size_t machine, std::string text) {
  const auto done = co_await cluster.query(machine, std::move(text));
  require_ok(done ? Status{} : fail(done.error()));
}

Task<uint32_t> rows_at(SimCluster& cluster, size_t machine, Consistency level) {
  const auto answer = co_await cluster.query(machine, "SELECT k FROM k.t WHERE v = 1 ALLOW FILTERING", level);
  co_return answer ? std::get<RowsResult>(answer->body).row_count : 0;
}

Task<void> write_rows(SimCluster& cluster, int from, int to) {
  for (int row = from; row < to; ++row)
    co_await run(cluster, static_cast<size_t>(row) % 3,
                 "INSERT INTO k.t (k, v) VALUES (" + std::to_string(row) + ", 1)");
}

Task<void> lose_power(SimCluster& cluster, size_t machine, Duration after, uint64_t seed) {
  co_await Executor::current()->sleep_until(cluster.scheduler.now() + after);
  co_await cluster.crash(machine);
  co_await Executor::current()->sleep_until(cluster.scheduler.now() + seconds(2));
  co_await cluster.wake(machine, seed);
}

}  // namespace

TEST_SUITE("ring_snapshot_sim") {
  TEST_CASE(
      "sim: a restore of the ring is all of the snapshot on every node or nothing, whoever loses power meanwhile") {
    int restored = 0;
    for (const uint64_t seed : seeds(8)) {
      run_cluster(seed, {}, [&](SimCluster& cluster) -> Task<void> {
        SeededRng dice(seed);
        co_await found_ring(cluster, 3);
        co_await write_rows(cluster, 0, kRows);
        require_ok(co_await cluster.ask(seed % 3, take));
        co_await write_rows(cluster, kRows, 2 * kRows);
        co_await run(cluster, 0, "DELETE FROM k.t WHERE k = 3");
        TaskGroup trouble;
        if (seed % 4 != 0)
          trouble.spawn(lose_power(cluster, dice.below(3), millis(static_cast<int64_t>(dice.below(900))), seed));
        const std::string said = words_of(co_await cluster.ask(1, replace));
        co_await trouble.join();
        co_await Executor::current()->sleep_until(cluster.scheduler.now() + seconds(90));  // who was away goes on
        const uint32_t rows = co_await rows_at(cluster, 0, Consistency::quorum);
        const bool is_done = rows == kRows;
        restored += is_done ? 1 : 0;
        if (seed % 4 == 0) CHECK_EQ(said, "");
        if (said.empty()) CHECK(is_done);
        CHECK_MESSAGE((is_done || rows == 2 * kRows - 1), rows << " rows, and the restore said: " << said);
        for (size_t machine = 0; machine < 3; ++machine)
          CHECK_EQ(co_await rows_at(cluster, machine, Consistency::one), rows);
      });
    }
    if (every_seed()) CHECK_GT(restored, 3);
  }

  TEST_CASE("sim: rows that belong to a node which has joined since the snapshot are restored there") {
    run_cluster(1, {.machines = 3, .factor = 1}, [](SimCluster& cluster) -> Task<void> {
      cluster.wish({.factor = 1, .level = Consistency::one, .patience = seconds(5)});
      co_await found_ring(cluster, 2);
      for (int row = 0; row < kRows; ++row)
        co_await run(cluster, 0, "INSERT INTO k.t (k, v) VALUES (" + std::to_string(row) + ", 1)");
      require_ok(co_await cluster.ask(0, take));
      co_await cluster.join(2);
      co_await settle(cluster, 3);
      co_await run(cluster, 0, "TRUNCATE k.t");
      require_ok(co_await cluster.ask(0, replace));
      CHECK_EQ(co_await rows_at(cluster, 2, Consistency::one), kRows);
    });
  }

  TEST_CASE("sim: a node that was away at a DROP or TRUNCATE adds its part to the snapshot that the others took") {
    for (const std::string loss : {"DROP TABLE k.t", "DROP KEYSPACE k", "TRUNCATE k.t"}) {
      INFO(loss);
      run_cluster(1, {}, [&loss](SimCluster& cluster) -> Task<void> {
        co_await found_ring(cluster, 3);
        co_await write_rows(cluster, 0, kRows);
        co_await run(cluster, 0, "CREATE TABLE k.other (k int PRIMARY KEY)");
        co_await run(cluster, 2, "INSERT INTO k.other (k) VALUES (1)");
        co_await cluster.crash(2);
        co_await Executor::current()->sleep_until(cluster.scheduler.now() + seconds(10));
        co_await run(cluster, 0, loss);
        co_await Executor::current()->sleep_until(cluster.scheduler.now() + seconds(120));  // names have the minute
        co_await cluster.wake(2, 1);
        co_await Executor::current()->sleep_until(cluster.scheduler.now() + seconds(20));
        const auto bring_back = [](Node& node) -> Task<Status> {
          CO_TRY(const auto all, co_await node.ring_snapshots().list());
          CHECK_EQ(all.size(), 1);
          if (all.empty()) co_return Status{};
          for (const SnapshotOnNode& one : all.front().nodes) CHECK(one.state == SnapshotOnNode::State::whole);
          RestoreRequest request{.snapshot = all.front().all.name};
          co_return co_await restore(node, std::move(request));
        };
        require_ok(co_await cluster.ask(0, bring_back));
        CHECK_EQ(co_await rows_at(cluster, 2, Consistency::one), kRows);
      });
    }
  }

  TEST_CASE("sim: every node has a part of each dropped column's snapshot, also one that was away") {
    run_cluster(1, {.factor = 1}, [](SimCluster& cluster) -> Task<void> {
      co_await found_ring(cluster, 3);
      co_await run(cluster, 0, "ALTER TABLE k.t ADD w int");
      co_await write_rows(cluster, 0, kRows);
      co_await cluster.crash(2);
      for (const std::string column : {"v", "w"}) {
        co_await Executor::current()->sleep_until(cluster.scheduler.now() + seconds(10));
        co_await run(cluster, 0, "ALTER TABLE k.t DROP " + column);
      }
      co_await Executor::current()->sleep_until(cluster.scheduler.now() + seconds(120));  // names have the minute
      co_await cluster.wake(2, 1);
      co_await Executor::current()->sleep_until(cluster.scheduler.now() + seconds(20));
      const auto bring_back = [](Node& node) -> Task<Status> {
        CO_TRY(const auto all, co_await node.ring_snapshots().list());
        CHECK_EQ(all.size(), 2);
        if (all.empty()) co_return Status{};
        for (const SnapshotOfRing& snapshot : all)
          for (const SnapshotOnNode& one : snapshot.nodes) CHECK(one.state == SnapshotOnNode::State::whole);
        RestoreRequest request{
            .snapshot = all.front().all.name, .keyspace = "k", .table = "t", .as_keyspace = "k", .as_table = "copy"};
        co_return co_await restore(node, std::move(request));
      };
      require_ok(co_await cluster.ask(0, bring_back));
      const auto rows = co_await cluster.query(1, "SELECT k FROM k.copy WHERE v = 1 ALLOW FILTERING");
      CHECK((rows && std::get<RowsResult>(rows->body).row_count == kRows));
    });
  }

  TEST_CASE("sim: no restore begins while a node is away, unless that is accepted; then it follows when it is back") {
    run_cluster(1, {}, [](SimCluster& cluster) -> Task<void> {
      co_await found_ring(cluster, 3);
      co_await write_rows(cluster, 0, kRows);
      require_ok(co_await cluster.ask(0, take));
      co_await run(cluster, 0, "TRUNCATE k.t");
      co_await cluster.crash(2);
      const std::string away = cluster.world(2).net.address();
      const Status refused = co_await cluster.ask(0, replace);
      CHECK(words_of(refused).contains("node " + away + " is unreachable"));
      require_ok(co_await cluster.ask(0, restore_without));
      CHECK_EQ(co_await rows_at(cluster, 1, Consistency::quorum), kRows);
      co_await cluster.wake(2, 1);
      co_await Executor::current()->sleep_until(cluster.scheduler.now() + seconds(90));
      CHECK_EQ(co_await rows_at(cluster, 2, Consistency::one), kRows);
    });
  }
}

}  // namespace ringlet::sim

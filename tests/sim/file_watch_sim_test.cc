// Somebody deletes files of the data directory while the node runs: it puts back what it still has, and a power cut after that loses nothing.
#include <doctest/doctest.h>

#include "core/snapshot/backup_folder.h"
#include "tests/sim/file_work_scene.h"

namespace ringlet::sim {
namespace {

constexpr Duration kUntilSeen = seconds(12);

void remove_folder(SimWorld& world, const std::string& folder) {
  for (const std::string& name : files_in(world, folder)) require_ok(world.disk.remove(folder + "/" + name));
  require_ok(world.disk.remove(folder));
}

}  // namespace

TEST_SUITE("file_watch_sim") {
  TEST_CASE("sim: a node whose files somebody deletes writes them again, and loses nothing in a power cut after that") {
    for (const bool with_log : {false, true})
      run_sim(1, [&](SimWorld& world) -> Task<void> {
        NodeDriver driver(world);
        const Table table = quiet_table();
        const std::vector<Table> tables = {table};
        require_ok(co_await driver.start(1));
        require_ok(co_await driver.make(tables));
        co_await fill(driver, table, 5, 0, 10, 250);
        for (int32_t c = 10; c < 20; ++c) require_ok(co_await driver.write(row(table, 0, c, 50)));  // in the log alone
        remove_folder(world, sstable_folder(table.id));
        if (with_log) remove_folder(world, "commitlog");
        co_await Executor::current()->sleep_until(world.clock.now() + kUntilSeen);
        CHECK(world.log.warnings_of("storage").back().contains("an external process deleted 1 file of ks.t1"));
        CHECK_EQ(world.log.warnings_of("log").size(), with_log ? 1 : 0);
        CHECK_EQ(driver.counts().lost_sstables, 0);
        CHECK_EQ(driver.node().log().counts().lost_segments, 0);
        require_ok(co_await driver.write(row(table, 1, 30, 50)));
        CHECK_EQ(co_await rows_in(driver, table), 61);
        co_await cut_power(world, driver, 0);
        require_ok(co_await driver.start(1));
        CHECK(driver.node().replay_report().holes.empty());
        CHECK_EQ(driver.counts().damaged_sstables, 0);
        CHECK_EQ(co_await rows_in(driver, table), 61);
        require_ok(co_await driver.stop());
      });
  }

  TEST_CASE("sim: of deleted files none is put back whose table was truncated meanwhile") {
    for (const uint64_t seed : seeds(12))
      run_sim(seed, [seed](SimWorld& world) -> Task<void> {
        NodeDriver driver(world);
        Table first = quiet_table(), second = model_table(2, "ks", true);
        second.options.compaction = first.options.compaction;
        const std::vector<Table> tables = {first, second};
        require_ok(co_await driver.start(1));
        require_ok(co_await driver.make(tables));
        for (int32_t file = 0; file < 6; ++file) co_await fill(driver, first, 1, file, file + 1, 50);
        co_await fill(driver, second, 1, 0, 10, 50);
        for (const Table& table : tables) remove_folder(world, sstable_folder(table.id));
        const std::atomic<bool> stopping = false;
        TaskGroup look;
        look.spawn(driver.node().shards()[ShardId{0}].engine.look_after_files(stopping));
        for (uint64_t turns = 0; turns < seed % 128; ++turns) co_await Executor::current()->yield();
        require_ok(co_await driver.truncate(second));
        co_await look.join();
        CHECK_EQ(co_await rows_in(driver, first), 6);
        CHECK_EQ(files_in(world, sstable_folder(first.id)).size(), 6);
        CHECK(files_in(world, sstable_folder(second.id)).empty());
        require_ok(co_await driver.stop());
      });
  }

  TEST_CASE("sim: backups that somebody deletes under the node have a gap from then on, and go on") {
    run_sim(1, [](SimWorld& world) -> Task<void> {
      NodeDriver driver(world);
      driver.options().incremental_backups = true;
      require_ok(co_await driver.start(1));
      const uint64_t run = (co_await driver.node().backups().state()).run.number;
      require_ok(world.disk.remove(backup_run_folder(kBackupsFolder, run) + "/log"));
      co_await Executor::current()->sleep_until(world.clock.now() + kUntilSeen);
      const BackupState state = co_await driver.node().backups().state();
      CHECK(state.linking);
      CHECK_GT(state.run.number, run);
      CHECK(state.gap_why.contains("deleted"));
      require_ok(co_await driver.stop());
    });
  }
}

}  // namespace ringlet::sim

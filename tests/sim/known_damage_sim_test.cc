// What is wrong with a node's data is known over restarts, and for no longer than it is wrong.
#include <doctest/doctest.h>

#include "tests/sim/file_work_scene.h"

namespace ringlet::sim {
namespace {

Task<void> restart(NodeDriver& driver) {
  require_ok(co_await driver.stop());
  require_ok(co_await driver.start(1));
}

}  // namespace

TEST_SUITE("known_damage_sim") {
  TEST_CASE(
      "sim: no restart makes a damaged file whole: only a verify that finds it so, or scrub, which says what is lost") {
    for (const FileWork mended_by : {FileWork::verify, FileWork::scrub})
      run_sim(1, [&](SimWorld& world) -> Task<void> {
        NodeDriver driver(world);
        const Table table = quiet_table();
        const std::vector<Table> tables = {table};
        require_ok(co_await driver.start(1));
        require_ok(co_await driver.make(tables));
        co_await fill(driver, table, 5, 0, 40, 250);
        const std::string path = sstable_folder(table.id) + "/" + files_in(world, sstable_folder(table.id)).front();
        world.disk.flip_bit(path, 5000, 3);
        CHECK_EQ((co_await driver.work_on_files(table, FileWork::verify)).value().damage.size(), 1);
        CHECK(world.log.warnings_of("storage").back().contains("ks.t1"));
        for (int n = 0; n < 2; ++n) {
          co_await restart(driver);
          CHECK_EQ(driver.counts().damaged_sstables, 1);
          CHECK(world.log.warnings_of("storage").back().contains("ks.t1 has 1 file that an earlier run found corrupt"));
        }
        if (mended_by == FileWork::verify) world.disk.flip_bit(path, 5000, 3);
        require_ok(co_await work(driver, table, mended_by));
        if (mended_by == FileWork::scrub) {
          const std::string lost = world.log.warnings_of("storage").back();
          CHECK(lost.starts_with("scrub of ks.t1: "));
          CHECK(lost.contains(" of 200 rows could not be read (1 block of "));
        }
        co_await restart(driver);
        CHECK_EQ(driver.counts().damaged_sstables, 0);
        require_ok(co_await driver.stop());
      });
  }

  TEST_CASE("sim: what scrub lost of a table is known until the table is restored, or everything is in a snapshot") {
    run_sim(1, [](SimWorld& world) -> Task<void> {
      NodeDriver driver(world);
      const std::vector<Table> tables = {quiet_table()};
      require_ok(co_await driver.start(1));
      require_ok(co_await driver.make(tables));
      co_await fill(driver, tables[0], 1, 0, 10, 50);
      CHECK(co_await driver.node().snapshots().take("one", {"ks", "t1"}));
      co_await driver.node().known_damage().add_scrub(tables[0].id, {});
      CHECK(driver.node().known_damage().losses().empty());
      co_await driver.node().known_damage().add_scrub(tables[0].id, {"4 of 9 rows; kept", "2 of 3 rows; kept"});
      co_await restart(driver);
      REQUIRE_EQ(driver.node().known_damage().losses().size(), 1);
      CHECK_EQ(driver.node().known_damage().losses()[0].what, "4 of 9 rows, 2 of 3 rows");
      CHECK(co_await driver.node().snapshots().restore({.snapshot = "one"}));
      CHECK(driver.node().known_damage().losses().empty());
      co_await restart(driver);
      CHECK(driver.node().known_damage().losses().empty());
      require_ok(co_await driver.stop());
    });
  }

  TEST_CASE("sim: that metadata.db was lost is known until somebody has taken a snapshot of everything") {
    run_sim(1, [](SimWorld& world) -> Task<void> {
      NodeDriver driver(world);
      const std::vector<Table> tables = {quiet_table()};
      require_ok(co_await driver.start(1));
      require_ok(co_await driver.make(tables));
      co_await fill(driver, tables[0], 1, 0, 10, 50);
      require_ok(co_await driver.stop());
      for (const char* name : {"metadata.db", "metadata.db-wal"}) (void)world.disk.remove(name);
      for (int n = 0; n < 2; ++n) {
        require_ok(co_await driver.start(1));
        REQUIRE_EQ(driver.node().known_damage().losses().size(), 1);
        CHECK(driver.node().known_damage().losses()[0].kind == DataLoss::Kind::rebuild);
        require_ok(co_await driver.stop());
      }
      require_ok(co_await driver.start(1));
      CHECK(co_await driver.node().snapshots().take("one", {"ks", "t1"}));
      CHECK_EQ(driver.node().known_damage().losses().size(), 1);
      CHECK(co_await driver.node().snapshots().take("all", {}));
      CHECK(driver.node().known_damage().losses().empty());
      co_await restart(driver);
      CHECK(driver.node().known_damage().losses().empty());
      require_ok(co_await driver.stop());
    });
  }
}

}  // namespace ringlet::sim

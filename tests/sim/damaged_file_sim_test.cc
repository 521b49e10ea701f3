// Sstables that are damaged, or cannot be opened: who is told, what goes on without them, what scrub makes of them, and that tries
// leave no files behind.
#include <doctest/doctest.h>

#include "core/data/keys.h"
#include "core/storage/sstable/sstable_adopt.h"
#include "tests/sim/file_work_scene.h"

namespace ringlet::sim {
namespace {

Table cached_table() {
  Table table = quiet_table();
  table.options.caching = {{"keys", "ALL"}, {"rows_per_partition", "ALL"}};
  return table;
}

Task<size_t> lines_by_key(NodeDriver& driver, const Table& table, int p) {
  ReadRange range;
  range.one_partition = true;
  const std::string key = "p" + std::to_string(p);
  append_partition_prefix(token_of(key), key, range.first_prefix);
  const auto seen = co_await driver.read(table, range, driver.now());
  require_ok(seen ? Status{} : fail(seen.error()));
  co_return seen->size();
}

}  // namespace

TEST_SUITE("damaged_file_sim") {
  TEST_CASE("sim: verify finds a damaged file, scrub saves what can be read of it and keeps the rest in quarantine") {
    run_sim(1, [](SimWorld& world) -> Task<void> {
      NodeDriver driver(world);
      const Table table = quiet_table();
      const std::vector<Table> tables = {table};
      require_ok(co_await driver.start(1));
      require_ok(co_await driver.make(tables));
      co_await fill(driver, table, 20, 0, 40, 200);
      auto report = co_await driver.work_on_files(table, FileWork::verify);
      require_ok(report ? Status{} : fail(report.error()));
      CHECK_EQ(report->files, 1);
      CHECK(report->damage.empty());
      require_ok(co_await driver.stop());
      const auto names = world.disk.list(sstable_folder(table.id));
      require_ok(names ? Status{} : fail(names.error()));
      const std::string path = sstable_folder(table.id) + "/" + names->front();
      {
        auto file = world.disk.open(path, OpenMode::write);
        require_ok(file ? Status{} : fail(file.error()));
        require_ok((*file)->write_now(30000, "damage"));
        require_ok((*file)->sync_now());
      }
      require_ok(co_await driver.start(1));
      report = co_await driver.work_on_files(table, FileWork::verify);
      require_ok(report ? Status{} : fail(report.error()));
      REQUIRE_EQ(report->damage.size(), 1);
      CHECK_NE(report->damage[0].find(names->front()), std::string::npos);
      CHECK_EQ(driver.node().shards()[ShardId{0}].engine.counts().damaged_sstables, 1);
      report = co_await driver.work_on_files(table, FileWork::scrub);
      require_ok(report ? Status{} : fail(report.error()));
      CHECK_EQ(report->rewritten, 1);
      CHECK_EQ(report->damage.size(), 1);
      const size_t left = co_await lines_of(driver, table);
      CHECK_LT(left, 820);
      CHECK_GT(left, 600);
      const auto kept = world.disk.list("quarantine");
      require_ok(kept ? Status{} : fail(kept.error()));
      CHECK_EQ(kept->size(), 1);
      report = co_await driver.work_on_files(table, FileWork::verify);
      CHECK(report->damage.empty());
      require_ok(co_await driver.stop());
    });
  }

  TEST_CASE("sim: damage that a read meets counts from then on, until a verify finds the file whole") {
    run_sim(1, [](SimWorld& world) -> Task<void> {
      NodeDriver driver(world);
      const Table table = quiet_table();
      const std::vector<Table> tables = {table};
      require_ok(co_await driver.start(1));
      require_ok(co_await driver.make(tables));
      co_await fill(driver, table, 5, 0, 10, 250);
      require_ok(co_await driver.stop());
      const std::string path = sstable_folder(table.id) + "/" + files_in(world, sstable_folder(table.id)).front();
      world.disk.flip_bit(path, 1000, 3);
      require_ok(co_await driver.start(1));
      CHECK_EQ(driver.counts().damaged_sstables, 0);  // nobody has looked yet
      const ReadRange everything;
      CHECK_FALSE(co_await driver.read(table, everything, driver.now()));
      CHECK_EQ(driver.counts().damaged_sstables, 1);
      world.disk.flip_bit(path, 1000, 3);
      CHECK(co_await driver.work_on_files(table, FileWork::verify));
      CHECK_EQ(driver.counts().damaged_sstables, 0);
      require_ok(co_await driver.stop());
    });
  }

  TEST_CASE(
      "sim: a damaged file keeps a table's other files from no merge, its owner is told once, and scrub mends it") {
    run_sim(1, [](SimWorld& world) -> Task<void> {
      Table table = model_table(1, "ks", true);
      table.options.compaction = {{"class", "SizeTieredCompactionStrategy"}, {"min_threshold", "4"}};
      NodeDriver driver(world);
      const auto warnings = [&world] { return world.log.warnings_of("storage"); };
      co_await prepare(world, driver, table, true);
      co_await fill(driver, table, 5, 30, 40, 250);
      co_await Executor::current()->sleep_until(world.clock.now() + seconds(5));
      CHECK_EQ(driver.sstables(table), 4);
      CHECK_EQ(driver.counts().damaged_sstables, 1);
      REQUIRE_EQ(warnings().size(), 1);
      CHECK_NE(warnings()[0].find(files_in(world, sstable_folder(table.id)).front()), std::string::npos);
      CHECK_NE(warnings()[0].find("ringlet scrub"), std::string::npos);
      co_await fill(driver, table, 5, 40, 50, 250);
      co_await Executor::current()->sleep_until(world.clock.now() + seconds(5));
      CHECK_EQ(driver.sstables(table), 2);
      CHECK_EQ(driver.counts().compactions, 1);
      co_await fill(driver, table, 5, 50, 60, 250);
      const Status compacted = co_await driver.compact(table);
      REQUIRE_FALSE(compacted);
      CHECK_EQ(compacted.error().code, Errc::corrupt);
      CHECK_EQ(driver.sstables(table), 2);
      CHECK_EQ(warnings().size(), 1);
      const auto scrubbed = co_await driver.work_on_files(table, FileWork::scrub);
      REQUIRE(scrubbed);
      CHECK_EQ(scrubbed->damage.size(), 1);
      CHECK_EQ(driver.counts().damaged_sstables, 0);
      REQUIRE(co_await driver.compact(table));
      CHECK_EQ(driver.sstables(table), 1);
      CHECK_GT(co_await lines_of(driver, table), 250);
      require_ok(co_await driver.stop());
    });
  }

  TEST_CASE(
      "sim: a file that cannot be opened keeps nobody else from serving, and is an error until scrub sets it aside") {
    for (const bool cut_short : {false, true}) {
      run_sim(1, [&](SimWorld& world) -> Task<void> {
        CAPTURE(cut_short);
        NodeDriver driver(world);
        const Table hurt = quiet_table(), whole = model_table(2, "ks", true);
        const std::vector<Table> tables = {hurt, whole};
        require_ok(co_await driver.start(1));
        require_ok(co_await driver.make(tables));
        co_await fill(driver, hurt, 20, 0, 10, 100);
        co_await fill(driver, whole, 20, 0, 10, 100);
        require_ok(co_await driver.stop());
        const std::string path =
            sstable_folder(hurt.id) + "/" + world.disk.list(sstable_folder(hurt.id)).value().front();
        {
          auto file = world.disk.open(path, OpenMode::write).value();
          const uint64_t size = file->size_now().value();
          require_ok(cut_short ? file->truncate_now(size / 2) : file->write_now(size - 30, "damage"));
          require_ok(file->sync_now());
        }
        require_ok(co_await driver.start(1));
        CHECK_EQ(co_await lines_of(driver, whole), 220);
        CHECK_EQ(driver.counts().damaged_sstables, 1);
        CHECK_EQ(driver.counts().future_sstables, 0);  // one trouble is told as one
        co_await fill(driver, hurt, 1, 50, 51, 100);   // writes go on
        const ReadRange everything;
        const auto seen = co_await driver.read(hurt, everything, driver.now());
        REQUIRE_FALSE(seen);
        CHECK_EQ(seen.error().code, Errc::corrupt);
        CHECK_NE(seen.error().detail.find(path), std::string::npos);
        CHECK_NE(seen.error().detail.find("ringlet scrub"), std::string::npos);
        (void)co_await driver.compact(hurt);
        auto report = co_await driver.work_on_files(hurt, FileWork::verify);
        require_ok(report ? Status{} : fail(report.error()));
        CHECK_EQ(report->damage.size(), 1);
        report = co_await driver.work_on_files(hurt, FileWork::scrub);
        require_ok(report ? Status{} : fail(report.error()));
        REQUIRE_EQ(report->damage.size(), 1);
        CHECK(report->damage[0].contains(cut_short ? "rows could be read; everything after the corruption is lost"
                                                   : "all of its rows could be read"));
        CHECK_EQ(files_in(world, "quarantine").size(), 1);
        const size_t left = co_await lines_of(driver, hurt);
        CHECK_GT(left, cut_short ? 20 : 220);
        CHECK_LT(left, cut_short ? 220 : 222);
        CHECK_EQ(driver.node().shards()[ShardId{0}].engine.counts().damaged_sstables, 0);
        require_ok(co_await driver.stop());
        require_ok(co_await driver.start(1));
        CHECK_EQ(co_await lines_of(driver, hurt), left);
        require_ok(co_await driver.stop());
      });
    }
  }

  TEST_CASE(
      "sim: a start merges the other files at once where one is damaged, and a verify that finds it whole lets it in") {
    run_sim(1, [](SimWorld& world) -> Task<void> {
      Table table = model_table(1, "ks", true);
      table.options.compaction = {{"class", "SizeTieredCompactionStrategy"}, {"min_threshold", "4"}};
      NodeDriver driver(world);
      driver.options().compaction = false;
      require_ok(co_await driver.start(1));
      const std::vector<Table> tables = {table};
      require_ok(co_await driver.make(tables));
      for (int32_t file = 0; file < 5; ++file) co_await fill(driver, table, 5, file * 10, file * 10 + 10, 250);
      require_ok(co_await driver.stop());
      const std::string folder = sstable_folder(table.id), path = folder + "/" + files_in(world, folder)[2];
      world.disk.flip_bit(path, 1000, 3);
      driver.options().compaction = true;
      require_ok(co_await driver.start(1));
      co_await Executor::current()->sleep_until(world.clock.now() + seconds(5));
      CHECK_EQ(driver.sstables(table), 2);
      CHECK_EQ(driver.counts().damaged_sstables, 1);
      world.disk.flip_bit(path, 1000, 3);  // it was not the medium
      const auto verified = co_await driver.work_on_files(table, FileWork::verify);
      CHECK(verified);
      CHECK_EQ(driver.counts().damaged_sstables, 0);
      require_ok(co_await driver.compact(table));
      CHECK_EQ(driver.sstables(table), 1);
      CHECK_EQ(co_await rows_in(driver, table), 250);
      require_ok(co_await driver.stop());
    });
  }

  TEST_CASE(
      "sim: files that are missing keep nobody else from serving, and are errors until they are back or given up") {
    enum Missing { one, all, the_folder };
    for (const Missing missing : {one, all, the_folder}) {
      for (const bool put_back : {false, true}) {
        run_sim(1, [&](SimWorld& world) -> Task<void> {
          CAPTURE(missing);
          CAPTURE(put_back);
          NodeDriver driver(world);
          const auto warnings = [&world] { return world.log.warnings_of("storage"); };
          const Table hurt = quiet_table(), whole = model_table(2, "ks", true);
          const std::vector<Table> tables = {hurt, whole};
          require_ok(co_await driver.start(1));
          require_ok(co_await driver.make(tables));
          for (int32_t c = 0; c < 30; c += 10) co_await fill(driver, hurt, 5, c, c + 10, 100);
          co_await fill(driver, whole, 5, 0, 10, 100);
          require_ok(co_await driver.stop());
          const std::string folder = sstable_folder(hurt.id);
          std::vector<std::string> gone = files_in(world, folder);
          if (missing == one) gone.resize(1);
          for (const std::string& name : gone) require_ok(world.disk.rename(folder + "/" + name, "elsewhere." + name));
          if (missing == the_folder) require_ok(world.disk.remove(folder));
          require_ok(co_await driver.start(1));
          CHECK_EQ(co_await rows_in(driver, whole), 50);
          CHECK_EQ(driver.counts().damaged_sstables, gone.size());
          CHECK_EQ(warnings().size(), gone.size());
          const ReadRange everything;
          const auto seen = co_await driver.read(hurt, everything, driver.now());
          REQUIRE_FALSE(seen);
          CHECK_EQ(seen.error().code, Errc::corrupt);
          CHECK_NE(seen.error().detail.find(gone.front() + " is missing"), std::string::npos);
          co_await fill(driver, hurt, 5, 50, 52, 100);  // writes and flushes go on
          if (put_back) {
            require_ok(world.disk.make_directory(folder));
            for (const std::string& name : gone)
              require_ok(world.disk.rename("elsewhere." + name, folder + "/" + name));
          }
          const auto report = co_await driver.work_on_files(hurt, put_back ? FileWork::verify : FileWork::scrub);
          require_ok(report ? Status{} : fail(report.error()));
          CHECK_EQ(report->damage.size(), put_back ? 0 : gone.size());
          CHECK_EQ(driver.counts().damaged_sstables, 0);
          const size_t left = 10 + (put_back ? 150 : 150 - 50 * gone.size());
          CHECK_EQ(co_await rows_in(driver, hurt), left);
          require_ok(co_await driver.stop());
          require_ok(co_await driver.start(1));
          CHECK_EQ(co_await rows_in(driver, hurt), left);
          require_ok(co_await driver.stop());
        });
      }
    }
  }

  TEST_CASE("sim: a table of which a file is missing can be emptied and dropped") {
    for (const bool drop : {false, true}) {
      run_sim(1, [&](SimWorld& world) -> Task<void> {
        NodeDriver driver(world);
        const Table hurt = quiet_table();
        co_await prepare(world, driver, hurt, false);
        require_ok(co_await driver.stop());
        const std::string folder = sstable_folder(hurt.id);
        require_ok(world.disk.remove(folder + "/" + files_in(world, folder).front()));
        require_ok(co_await driver.start(1));
        CHECK(co_await driver.node().auto_snapshots().before_drop({"ks", hurt.name}));
        require_ok(drop ? co_await driver.drop(hurt) : co_await driver.truncate(hurt));
        if (!drop) CHECK_EQ(co_await rows_in(driver, hurt), 0);
        require_ok(co_await driver.stop());
        require_ok(co_await driver.start(1));
        CHECK_EQ(driver.counts().damaged_sstables, 0);
        if (!drop) CHECK_EQ(co_await rows_in(driver, hurt), 0);
        require_ok(co_await driver.stop());
      });
    }
  }

  TEST_CASE("sim: rows that a scrub could not save are not answered from the row cache either") {
    run_sim(1, [](SimWorld& world) -> Task<void> {
      NodeDriver driver(world);
      const Table table = cached_table();
      co_await prepare(world, driver, table, false);
      for (int twice = 0; twice < 2; ++twice)
        for (int p = 0; p < 5; ++p) CHECK_EQ(co_await lines_by_key(driver, table, p), 31);
      CHECK_GT(driver.counts().row_cache_hits, 0);
      for (const std::string& name : files_in(world, sstable_folder(table.id)))
        require_ok(world.disk.rename(sstable_folder(table.id) + "/" + name, "elsewhere." + name));
      const auto report = co_await driver.work_on_files(table, FileWork::scrub);
      require_ok(report ? Status{} : fail(report.error()));
      CHECK_EQ(report->damage.size(), 3);
      for (int p = 0; p < 5; ++p) CHECK_EQ(co_await lines_by_key(driver, table, p), 0);
      require_ok(co_await driver.stop());
    });
  }

  TEST_CASE("sim: once verify lets in what was put in a damaged file's place, the row cache answers as it does") {
    run_sim(1, [](SimWorld& world) -> Task<void> {
      NodeDriver driver(world);
      const Table table = cached_table();
      co_await prepare(world, driver, table, false);
      for (int p = 0; p < 5; ++p) CHECK_EQ(co_await lines_by_key(driver, table, p), 31);
      std::vector<ManifestFile> files = (co_await driver.node().local().manifest()).value().live;
      std::erase_if(files, [&](const ManifestFile& file) { return file.table != table.id; });
      REQUIRE_EQ(files.size(), 3);
      const std::string damaged = sstable_path(table.id, files[0].id);
      world.disk.flip_bit(damaged, 1000, 3);
      CHECK_EQ((co_await driver.work_on_files(table, FileWork::verify)).value().damage.size(), 1);
      require_ok(world.disk.remove(damaged));
      {  // with the rows of another file: those of the first are gone
        const Uuid manifest = (co_await driver.node().local().manifest()).value().id;
        const auto copy = SstableAdoption::begin(
            world.disk,
            {sstable_path(table.id, files[1].id), std::make_shared<const Table>(table), files[0].id, manifest});
        REQUIRE(copy);
        while ((*copy)->step().value()) continue;
      }
      CHECK((co_await driver.work_on_files(table, FileWork::verify)).value().damage.empty());
      for (int p = 0; p < 5; ++p) CHECK_EQ(co_await lines_by_key(driver, table, p), 21);
      require_ok(co_await driver.stop());
    });
  }

  TEST_CASE("sim: files that were written and cannot be opened are not left to fill the disk") {
    run_sim(8, [](SimWorld& world) -> Task<void> {
      NodeDriver driver(world);
      const Table table = quiet_table();
      co_await prepare(world, driver, table, false);
      const std::string folder = sstable_folder(table.id);
      const auto before = files_in(world, folder);
      // Each of three inputs is opened twice. Then the merge's output is opened for its check, and again for reads.
      for (const uint64_t nth : {7, 8}) {
        world.disk.plan({.kind = FaultKind::io_error, .op = DiskOp::size, .nth = nth, .path_contains = folder});
        CHECK_FALSE((co_await driver.compact(table)).has_value());
        CHECK_EQ(files_in(world, folder), before);
      }
      world.disk.plan({.kind = FaultKind::io_error, .op = DiskOp::size, .for_good = true, .path_contains = folder});
      Mutation m = row(table, 1, 100, 10);
      require_ok(co_await driver.write(std::move(m)));
      CHECK_FALSE((co_await driver.flush(table)).has_value());
      co_await Executor::current()->sleep_until(world.clock.now() + seconds(20));  // it is tried again and again
      CHECK_EQ(files_in(world, folder), before);
      world.disk.clear_faults();
      require_ok(co_await driver.flush(table));
      CHECK_EQ(files_in(world, folder).size(), before.size() + 1);
      require_ok(co_await driver.compact(table));
      CHECK_EQ(co_await lines_of(driver, table), 5 + 5 * 30 + 1);
      require_ok(co_await driver.stop());
    });
  }

  TEST_CASE(
      "sim: a scrub that cannot put a damaged file aside leaves nothing of what it saved, however often it is tried") {
    run_sim(1, [&](SimWorld& world) -> Task<void> {
      const std::vector<Table> tables = {quiet_table()};
      NodeDriver driver(world);
      require_ok(co_await driver.start(1));
      require_ok(co_await driver.make(tables));
      co_await fill(driver, tables[0], 3, 0, 40, 500);
      const std::string folder = sstable_folder(tables[0].id);
      world.disk.flip_bit(folder + "/" + files_in(world, folder).front(), 3000, 3);
      world.disk.plan(
          {.kind = FaultKind::io_error, .op = DiskOp::link, .for_good = true, .path_contains = "quarantine"});
      for (int n = 0; n < 3; ++n) CHECK_FALSE(co_await driver.work_on_files(tables[0], FileWork::scrub));
      co_await Executor::current()->sleep_until(world.clock.now() + seconds(1));
      CHECK_EQ(files_in(world, folder).size(), 1);
      world.disk.clear_faults();
      require_ok(co_await driver.stop());
    });
  }
}

}  // namespace ringlet::sim

// The migration of a data directory of release 49c4b78, under power cuts, full disks and read errors.
#include <doctest/doctest.h>

#include <tuple>

#include "core/base/limits.h"
#include "core/legacy/migration.h"
#include "core/legacy/migration_mark.h"
#include "tests/sim/cuts.h"
#include "tests/sim/node_driver.h"
#include "tests/sim/old_directory.h"

namespace ringlet::sim {
namespace {

using migrate::migrate_directory;

void with_old_directory(const std::function<void(SimWorld&)>& test) {
  run_sim(1, [&](SimWorld& world) -> Task<void> {
    put_files(world.disk, old_files());
    co_return test(world);
  });
}

// What an undisturbed migration leaves.
const Files& migrated_files() {
  static const Files kFiles = [] {
    Files files;
    with_old_directory([&](SimWorld& world) {
      require_ok(migrate_directory(world.env));
      files = files_on(world.disk);
    });
    return files;
  }();
  return kFiles;
}

// 49c4b78 starts only with its own schema.log. Whenever it would, it must find every file as it left it.
bool old_release_is_safe(Disk& disk) {
  Files files = files_on(disk);
  if (files["schema.log"] != old_files().at("schema.log"))
    return files["schema.log"] == migrated_files().at("schema.log");
  return std::ranges::all_of(old_files(), [&](const auto& file) { return files[file.first] == file.second; });
}

Cuts cuts_of_a_migration(SimWorld& world) {
  const DiskState before = world.disk.state();
  Cuts cuts;
  note_cuts(world.disk, cuts, false);
  require_ok(migrate_directory(world.env));
  world.disk.on_operation = nullptr;
  world.disk.crash();
  world.disk.restart(before);
  return cuts;
}

void migrate_with(SimWorld& world, const Fault& fault) {
  world.disk.plan(fault);
  std::ignore = migrate_directory(world.env);
  world.disk.clear_faults();
}

void lose_power(SimWorld& world, uint64_t survivor) {
  world.disk.crash();
  world.disk.restart(survivor);
}

// Finishes the migration, and cuts the power once more: the result must be durable.
std::string wrong_files_at_the_end(SimWorld& world) {
  require_ok(migrate_directory(world.env));
  lose_power(world, 0);
  require_ok(migrate_directory(world.env));  // may remove an empty folder
  Files files = files_on(world.disk);
  std::string wrong;
  for (const auto& [path, bytes] : migrated_files())
    if (const auto found = files.extract(path); !found || found.mapped() != bytes) wrong += " " + path;
  for (const auto& [path, bytes] : files) wrong += " +" + path;
  return wrong;
}

Task<Result<Seen>> start_and_read(SimWorld& world) {
  const std::string segment = old_path("commitlog/", ".log");
  require_ok(world.disk.open(segment, OpenMode::write).value()->truncate_now(kLogSegmentBytes));
  NodeDriver driver(world);
  require_ok(co_await driver.start(1));
  const TableRef table = driver.node().catalog().schema()->table("k", "t");
  const ReadRange everything;
  auto seen = co_await driver.read(*table, everything, driver.now());
  require_ok(co_await driver.stop());
  co_return seen;
}

size_t rows_in(const Seen& seen) {
  return static_cast<size_t>(
      std::ranges::count_if(seen, [](const std::string& line) { return line.contains("in the "); }));
}

}  // namespace

TEST_SUITE("migration") {
  TEST_CASE(
      "sim: a migrated directory has its mark and all its rows, and later starts write nothing for the migration") {
    run_sim(1, [](SimWorld& world) -> Task<void> {
      put_files(world.disk, old_files());
      CHECK_FALSE(was_migrated_from_49c4b78(world.disk));
      require_ok(migrate_directory(world.env));
      CHECK(was_migrated_from_49c4b78(world.disk));
      const Result<Seen> seen = co_await start_and_read(world);
      CHECK_EQ(rows_in(seen.value()), 3);
      const uint64_t locks = world.disk.operations(DiskOp::lock), writes = world.disk.operations(DiskOp::write);
      require_ok(migrate_directory(world.env));
      CHECK((world.disk.operations(DiskOp::lock) == locks && world.disk.operations(DiskOp::write) == writes));
    });
  }

  TEST_CASE(
      "sim: after a power cut at any write, the old state is intact or the new one is committed, and the next start "
      "finishes") {
    (void)migrated_files();
    with_old_directory([](SimWorld& world) {
      const DiskState old = world.disk.state();
      const Cuts cuts = cuts_of_a_migration(world);
      REQUIRE_GT(cuts.size(), 100);
      for (size_t i = 0; i < cuts.size(); i += cut_stride()) {
        const uint64_t cut = cuts[i];
        CAPTURE(cut);
        world.disk.crash();
        world.disk.restart(old);
        migrate_with(world, {.kind = FaultKind::crash, .nth = cut});
        REQUIRE(world.disk.crashed());
        const DiskState frozen = world.disk.state();
        for (uint64_t survivor = 0; survivor < (long_run() ? 40 : 5); ++survivor) {
          CAPTURE(survivor);
          world.disk.crash();
          world.disk.restart(survivor_of(frozen, survivor));
          CHECK(old_release_is_safe(world.disk));
          if (survivor > 2) {  // the next attempt loses power too
            migrate_with(world, {.kind = FaultKind::crash, .nth = 1 + (cut * 31 + survivor * 97) % cuts.back()});
            lose_power(world, survivor);
            CHECK(old_release_is_safe(world.disk));
          }
          CHECK_EQ(wrong_files_at_the_end(world), "");
        }
      }
    });
  }

  TEST_CASE("sim: after an I/O error or a full disk at any operation, nothing is lost, and the next start finishes") {
    (void)migrated_files();
    with_old_directory([](SimWorld& world) {
      const DiskState old = world.disk.state();
      const uint64_t operations = cuts_of_a_migration(world).back();
      for (const FaultKind kind : {FaultKind::io_error, FaultKind::no_space})
        for (uint64_t nth = 1; nth <= operations; nth += cut_stride()) {
          CAPTURE(kind);
          CAPTURE(nth);
          world.disk.crash();
          world.disk.restart(old);
          const uint64_t fired = world.disk.faults_fired();
          migrate_with(world, {.kind = kind, .nth = nth});
          if (world.disk.faults_fired() == fired) break;
          CHECK(old_release_is_safe(world.disk));
          CHECK_EQ(wrong_files_at_the_end(world), "");
        }
    });
  }

  TEST_CASE("sim: without enough space nothing is written, and the amount that the error asks for is enough") {
    (void)migrated_files();
    with_old_directory([](SimWorld& world) {
      uint64_t capacity = world.disk.used_bytes();
      for (;; capacity += 64u << 10) {
        world.disk.set_capacity(capacity);
        const uint64_t writes = world.disk.operations(DiskOp::write);
        const Status migrated = migrate_directory(world.env);
        if (migrated) break;
        CHECK_EQ(migrated.error().code, Errc::no_space);
        CHECK(migrated.error().detail.contains("MiB of free space"));
        CHECK_EQ(world.disk.operations(DiskOp::write), writes);
        CHECK(files_on(world.disk) == old_files());
      }
      CHECK(files_on(world.disk) == migrated_files());
    });
  }

  TEST_CASE(
      "sim: an interrupted migration keeps the sstables that it has converted, and sees what 49c4b78 has changed "
      "since") {
    with_old_directory([](SimWorld& world) {
      uint64_t copies = 0;
      CHECK_EQ(migrate_directory(world.env, [&](uint64_t, uint64_t) { return ++copies < 2; }).error().code,
               Errc::cancelled);
      lose_power(world, 0);
      const std::string deleted = old_path("snapshots/", ".sst");
      REQUIRE((world.disk.remove(deleted) && world.disk.remove("snapshots/halfway/manifest")));
      copies = 0;
      require_ok(migrate_directory(world.env, [&](uint64_t, uint64_t) { return ++copies > 0; }));
      CHECK_EQ(copies, 1);  // of two sstables, which have five names
      CHECK_FALSE(world.disk.exists(deleted).value());
      CHECK_FALSE(world.disk.exists("snapshots/halfway/manifest").value());
    });
  }

  TEST_CASE(
      "sim: an unreadable sstable stops one start; the next keeps it in quarantine, and reads that need it fail") {
    run_sim(1, [](SimWorld& world) -> Task<void> {
      put_files(world.disk, old_files());
      const std::string path = old_path("sstables/", "2.sst");
      world.disk.plan({.kind = FaultKind::io_error, .op = DiskOp::read, .for_good = true, .path_contains = path});
      CHECK(migrate_directory(world.env).error().detail.contains(path));
      require_ok(migrate_directory(world.env));
      world.disk.clear_faults();
      CHECK(world.log.warnings_of("migration").at(0).contains(path));
      const Files files = files_on(world.disk);
      CHECK(std::ranges::any_of(files, [&](const auto& file) {
        return file.first.starts_with("quarantine/") && file.second == old_files().at(path);
      }));
      const Result<Seen> seen = co_await start_and_read(world);
      CHECK_EQ(seen.error().code, Errc::corrupt);
    });
  }

  TEST_CASE("sim: the intact copy of a damaged sstable stays intact") {
    (void)migrated_files();
    with_old_directory([](SimWorld& world) {
      const std::string live = old_path("sstables/", "1.sst"), copy = old_path("snapshots/", "1.sst");
      world.disk.flip_bit(live, 10, 0);
      require_ok(migrate_directory(world.env));
      CHECK(world.log.warnings_of("migration").at(0).contains(live));
      CHECK(files_on(world.disk).at(copy) == migrated_files().at(copy));
    });
  }

  TEST_CASE("sim: a folder that takes no new file stops the migration before its commit") {
    with_old_directory([](SimWorld& world) {
      world.disk.plan({.kind = FaultKind::io_error,
                       .op = DiskOp::link,
                       .for_good = true,
                       .path_contains = "new/snapshots/halfway/manifest"});
      CHECK(migrate_directory(world.env).error().detail.contains("snapshots/halfway/ must be writable"));
      CHECK(files_on(world.disk).at("schema.log") == old_files().at("schema.log"));
    });
  }
}

}  // namespace ringlet::sim

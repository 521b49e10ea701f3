// The golden bytes of the legacy formats are files that release 49c4b78 wrote (tests/sim/old_directory.h).
#include <doctest/doctest.h>

#include "core/base/checksum.h"
#include "core/catalog/applied_commands.h"
#include "core/env/read_file.h"
#include "core/legacy/legacy_catalog.h"
#include "core/legacy/legacy_clock.h"
#include "core/legacy/legacy_sstable.h"
#include "core/legacy/legacy_view.h"
#include "core/legacy/migration.h"
#include "core/snapshot/backup_folder.h"
#include "core/snapshot/snapshot_folder.h"
#include "core/storage/metadata/schema_log.h"
#include "tests/sim/old_directory.h"
#include "tests/sim/sim_world.h"

namespace ringlet::sim {
namespace {

using migrate::LegacyView;

void with_view(const std::function<void(SimWorld&, LegacyView&)>& test) {
  run_sim(1, [&](SimWorld& world) -> Task<void> {
    put_files(world.disk, old_files());
    LegacyView view(world.disk, LegacyView::Scope::all_files);
    co_return test(world, view);
  });
}

constexpr int64_t kTtl = 630'000'000;  // of the row in the second sstable

}  // namespace

TEST_SUITE("legacy_formats") {
  TEST_CASE("what a migration writes stays as it is: data format 1") {
    with_view([](SimWorld& world, LegacyView&) {
      REQUIRE(migrate::migrate_directory(world.env));
      const Files files = files_on(world.disk);
      CHECK_EQ(hash64(files.at(old_path("sstables/", "2.sst"))), 16595645492129073776u);
      CHECK_EQ(hash64(files.at("snapshots/halfway/manifest")), 11612467919276428608u);
      CHECK_EQ(hash64(files.at("backups/00000002/log")), 6996328410248847847u);
      CHECK_EQ(hash64(files.at("schema.log")), 15175461384139506595u);
    });
  }

  TEST_CASE(
      "an sstable reads as a whole one of version 3; only a migration knows when its expiring rows were written") {
    with_view([](SimWorld& world, LegacyView& view) {
      const std::string path = old_path("sstables/", "2.sst");
      CHECK_EQ(SstableReader::open_at(world.disk, path, FileId{2}).error().code, Errc::invalid);
      const auto viewed = SstableReader::open_at(view, path, FileId{2}).value();
      CHECK(viewed->verify());
      CHECK_EQ(viewed->dictionary().value()->name, "t");
      const int64_t expiry = viewed->statistics().max_expiry.raw;
      CHECK_EQ(viewed->statistics().last_made.raw, expiry);
      REQUIRE(migrate::migrate_directory(world.env));
      CHECK_EQ(SstableReader::open_at(world.disk, path, FileId{2}).value()->statistics().last_made.raw, expiry - kTtl);
    });
  }

  TEST_CASE(
      "a flipped bit anywhere in an sstable is found in the converted one, and is not taken for another version") {
    with_view([](SimWorld& world, LegacyView& view) {
      const std::string path = old_path("sstables/", "2.sst");
      for (size_t at = 0; at < old_files().at(path).size(); ++at) {
        CAPTURE(at);
        world.disk.flip_bit(path, at, at % 8);
        const auto reader = SstableReader::open_at(view, path, FileId{2});
        const Status intact = reader ? (*reader)->verify() : fail(reader.error());
        CHECK((!intact && intact.error().code == Errc::corrupt));
        world.disk.flip_bit(path, at, at % 8);
      }
    });
  }

  TEST_CASE("manifests and backup logs list the converted sstables, but not a file that has been replaced") {
    with_view([](SimWorld& world, LegacyView& view) {
      const std::string path = old_path("snapshots/", "1.sst");
      const SnapshotFile listed = read_snapshot(view, "halfway").value().files.at(0);
      CHECK_EQ(read_footer_hash(view, path, listed.bytes).value(), listed.footer_hash);
      const auto last = std::get<SnapshotFile>(read_backup_run(view, "backups", 2).value().records.back().what);
      CHECK_EQ(read_footer_hash(view, old_path("backups/", "2.sst"), last.bytes).value(), last.footer_hash);
      put_files(world.disk, {{path, old_files().at(old_path("sstables/", "2.sst"))}});
      const SnapshotFile replaced = read_snapshot(view, "halfway").value().files.at(0);
      CHECK_NE(read_footer_hash(view, path, replaced.bytes).value_or(0), replaced.footer_hash);
    });
  }

  TEST_CASE("every kind of catalog command is replayed, and none is converted twice or when it is cut short") {
    with_view([](SimWorld&, LegacyView& view) {
      const auto content = SchemaLog::read(view).value();
      REQUIRE(content);
      const LocalStore::Catalog catalog = content.value_or(SchemaLog::Content{}).catalog;
      CHECK_EQ(catalog.commands.size(), 8);
      const SchemaRef schema = replay(catalog).value().schema;
      CHECK_EQ(schema->keyspaces.size(), 1);
      CHECK((schema->keyspace("k")->types.empty() && schema->keyspace("k")->tables.size() == 1 &&
             schema->table("k", "t")));
      for (const CatalogRecord& record : catalog.commands) CHECK_FALSE(migrate::convert_command(record.command));
      auto reader = RecordLogReader::open({"RINGSCHM", 2}, old_files().at("schema.log"), "schema.log").value();
      while (const auto record = reader.next().value())
        for (size_t size = 0; size < record->payload.size(); ++size)
          CHECK_FALSE(migrate::convert_command(record->payload.substr(0, size)));
    });
  }

  TEST_CASE(
      "after a crash the clock mark is the newest timestamp in the commit log, within the five minutes below the "
      "ceiling") {
    with_view([](SimWorld& world, LegacyView& view) {
      const int64_t flushed = SstableReader::open_at(view, old_path("sstables/", "2.sst"), FileId{2})
                                  .value()
                                  ->statistics()
                                  .max_timestamp.raw;
      const auto mark = [&](int64_t stored, bool stopped_cleanly) {
        Bytes old;
        ByteWriter(old).big(stored);
        return load_big<int64_t>(
            migrate::convert_clock_mark(world.disk, old, stopped_cleanly, {}, false).value().data());
      };
      constexpr int64_t kMinute = 60'000'000;
      CHECK_GT(mark(flushed + 4 * kMinute, false), flushed);
      CHECK_LT(mark(flushed + 4 * kMinute, false), flushed + kMinute);
      CHECK_EQ(mark(flushed + 60 * kMinute, false), flushed + 55 * kMinute);
      CHECK_EQ(mark(flushed - 60 * kMinute, false),
               flushed - 65 * kMinute);  // a client's future is not the node's time
      CHECK_EQ(mark(flushed + 4 * kMinute, true), flushed + 4 * kMinute);
    });
  }
}

}  // namespace ringlet::sim

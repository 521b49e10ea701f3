#include "core/features/lake/lake_export.h"

#include <doctest/doctest.h>

#include <map>
#include <set>

#include "core/data/json.h"
#include "core/snapshot/snapshot_folder.h"
#include "core/storage/sstable/sstable.h"
#include "tests/unit/storage/fragment_kit.h"
#include "tests/unit/storage/memory_disk.h"

namespace ringlet::testing {
namespace {

class StillClock final : public Clock {
 public:
  Instant now() const override { return {}; }
  Timestamp wall() const override { return Timestamp{0}; }
  uint64_t boot() const override { return 1; }
};

constexpr ColumnId kStatic{4};

// As random models have it: two clustering columns of a byte each, three texts, and a static one.
TableRef lake_table(bool has_static) {
  Table table = *sample_table();
  table.clustering.clear();
  for (const char* name : {"a", "b"})
    table.clustering.push_back({ColumnId{0}, name, native_type(TypeKind::tinyint), ColumnKind::clustering,
                                static_cast<uint16_t>(table.clustering.size())});
  if (has_static) table.statics = {{kStatic, "s", native_type(TypeKind::text), ColumnKind::static_}};
  table.next_column_id = ColumnId{5};
  return std::make_shared<const Table>(std::move(table));
}
const TableRef kTable = lake_table(true), kWithoutStatic = lake_table(false);

Model random_table(std::mt19937_64& dice, int rows = 30, const TableRef& table = kTable) {
  Model model = random_model(dice, {.partitions = 8, .positions = 20, .rows = rows});
  for (auto& [prefix, partition] : model) {
    if (table->statics.empty()) partition.statics.clear();
    if (partition.statics.empty()) continue;
    Bytes row;
    RowBuilder builder(row);
    builder.cell({.column = kStatic, .at = Timestamp{static_cast<int64_t>(dice() % 50 + 1)}, .value = "static"});
    builder.finish();
    partition.statics = {row};
  }
  return model;
}

void write_file(MemoryDisk& disk, FileId id, const Model& model) {
  SstableOptions options;
  options.id = id;
  options.block_bytes = 300;
  auto writer = SstableWriter::create(disk, kTable, options);
  REQUIRE(writer);
  for (const OwnedFragment& fragment : fragments_of(model, true)) REQUIRE((*writer)->add(fragment.view()));
  REQUIRE((*writer)->finish());
}

void take_snapshot(MemoryDisk& disk, const std::string& name, int64_t at_s, const std::vector<FileId>& files,
                   const TableRef& table = kTable) {
  auto keyspace = std::make_shared<Keyspace>();
  keyspace->name = kTable->keyspace;
  keyspace->replication = {{"class", "SimpleStrategy"}};
  keyspace->tables[kTable->name] = table;
  auto schema = std::make_shared<Schema>();
  schema->keyspaces[keyspace->name] = keyspace;
  SnapshotManifest manifest{.taken_at = Timestamp{at_s * 1'000'000}, .whole = true, .schema = schema};
  REQUIRE(begin_snapshot(disk, name));
  for (const FileId id : files) {
    SnapshotFile file{
        .table = kTable->id, .id = id, .bytes = disk.files.at(sstable_path(kTable->id, id))->bytes.size()};
    REQUIRE(link_into_snapshot(disk, name, file));
    manifest.files.push_back(file);
  }
  REQUIRE(finish_snapshot(disk, name, manifest));
}

Task<void> export_into(Disk& disk, LakeOptions options, Result<std::vector<LakeReport>>& reports) {
  static const StillClock clock;
  reports = co_await export_to_lake(disk, clock, std::move(options));
}
Result<LakeReport> try_export(MemoryDisk& disk, std::vector<std::string> snapshots, LakeOptions options) {
  for (const std::string& name : snapshots) options.snapshots.push_back(snapshot_folder(name));
  options.json = true;
  options.bytes_per_second = 0;
  Result<std::vector<LakeReport>> reports;
  run_now(export_into(disk, std::move(options), reports));
  if (!reports) return fail(reports.error());
  return reports->front();
}
LakeReport exported(MemoryDisk& disk, std::vector<std::string> snapshots, LakeOptions options) {
  const auto report = try_export(disk, std::move(snapshots), std::move(options));
  if (!report) FAIL(report.error().detail);
  return *report;
}

LakeOptions small_tasks(std::string out) {
  return {.out = std::move(out), .task_bytes_least = 1, .task_bytes_most = 1};
}

using Lake = std::map<std::string, std::string>;  // row by its key

// What a reader of an export knows after it.
void read_into(Lake& lake, const MemoryDisk& disk, const LakeReport& report) {
  uint64_t rows = 0;
  std::set<std::string> told;
  for (const auto& [path, content] : disk.files) {
    if (!path.starts_with(report.folder + "/part-")) continue;
    for (size_t at = 0; at < content->bytes.size(); ++rows) {
      const size_t end = content->bytes.find('\n', at);
      const std::string line = content->bytes.substr(at, end - at);
      at = end + 1;
      const auto row = parse_json(line);
      REQUIRE(row);
      const std::string key = to_text(row->items[0]) + to_text(row->items[1]) + to_text(row->items[2]);
      REQUIRE_EQ(row->names.back(), "_deleted");
      CHECK(told.insert(key).second);
      if (row->items.back().text == "true")
        CHECK_EQ(lake.erase(key), 1);
      else
        lake[key] = line;
    }
  }
  CHECK_EQ(rows, report.record.counts.rows);
}
Lake lake_of(const MemoryDisk& disk, const LakeReport& report) {
  Lake lake;
  read_into(lake, disk, report);
  return lake;
}

}  // namespace

TEST_SUITE("lake_export") {
  TEST_CASE("a full export and what changed since are the table as it is now, however it is cut") {
    size_t rows = 0, tasks = 0, deleted = 0;
    for (uint64_t seed = 1; seed <= 60; ++seed) {
      CAPTURE(seed);
      std::mt19937_64 dice(seed);
      MemoryDisk disk;
      for (uint64_t id = 1; id <= 4; ++id) write_file(disk, FileId{id}, random_table(dice));
      take_snapshot(disk, "one", 20, {FileId{1}, FileId{2}});
      take_snapshot(disk, "two", 60, {FileId{1}, FileId{2}, FileId{3}});
      take_snapshot(disk, "three", 61, {FileId{4}});  // after a TRUNCATE
      Lake lake;
      for (const char* name : {"one", "two", "three"}) {
        const LakeReport step = exported(disk, {name}, small_tasks("lake"));
        CHECK_EQ(step.record.why_full.empty(), name != std::string("one"));
        read_into(lake, disk, step);
        const LakeReport whole = exported(disk, {name}, {.out = std::string("whole-") + name});
        CHECK_EQ(whole.record.tasks, 1);
        CHECK(lake == lake_of(disk, whole));
        rows += lake.size();
        tasks += step.record.tasks;
        deleted += step.record.counts.deleted;
      }
    }
    CHECK_GT(rows, 1000);
    CHECK_GT(tasks, 1000);
    CHECK_GT(deleted, 100);
  }

  TEST_CASE("what few files have changed is found by reading less, and is all that has changed") {
    uint64_t by_files_bytes = 0, whole_bytes = 0, changed_rows = 0;
    for (uint64_t seed = 1; seed <= 200; ++seed) {
      CAPTURE(seed);
      std::mt19937_64 dice(seed);
      const TableRef table = seed % 2 == 0 ? kTable : kWithoutStatic;
      MemoryDisk disk;
      for (uint64_t id = 1; id <= 4; ++id) {
        Model model = random_table(dice, id <= 2 ? 60 : 3, table);
        while (id > 2 && model.size() > 2)
          model.erase(std::next(model.begin(), static_cast<long>(dice() % model.size())));
        write_file(disk, FileId{id}, model);
      }
      const int64_t later_s = seed % 5 == 0 ? 20 : 0;  // rows expire meanwhile
      take_snapshot(disk, "one", 0, {FileId{1}, FileId{2}, FileId{3}}, table);
      take_snapshot(disk, "two", later_s, {FileId{1}, FileId{2}, FileId{4}}, table);
      LakeOptions by_files = seed % 3 == 0 ? small_tasks("lake") : LakeOptions{.out = "lake"};
      by_files.span_bytes = 1;
      Lake lake = lake_of(disk, exported(disk, {"one"}, by_files));
      const LakeReport step = exported(disk, {"two"}, by_files), whole = exported(disk, {"two"}, {.out = "whole"});
      read_into(lake, disk, step);
      CHECK(lake == lake_of(disk, whole));
      changed_rows += step.record.counts.rows;
      if (later_s > 0 || seed % 3 == 0) continue;
      by_files_bytes += step.bytes_read;
      whole_bytes += whole.bytes_read;
    }
    CHECK_GT(changed_rows, 200);
    CHECK_LT(by_files_bytes, whole_bytes);
  }

  TEST_CASE("snapshots of several nodes give each row once, by timestamps") {
    std::mt19937_64 dice(7);
    MemoryDisk disk;
    for (uint64_t id = 1; id <= 3; ++id) write_file(disk, FileId{id}, random_table(dice));
    take_snapshot(disk, "a", 30, {FileId{1}, FileId{2}});
    take_snapshot(disk, "b", 30, {FileId{2}, FileId{3}});
    take_snapshot(disk, "all", 30, {FileId{1}, FileId{2}, FileId{3}});
    const Lake ring = lake_of(disk, exported(disk, {"a", "b"}, small_tasks("ring")));
    CHECK_GT(ring.size(), 5);
    CHECK(ring == lake_of(disk, exported(disk, {"all"}, {.out = "one"})));
  }

  TEST_CASE("whatever call of the disk fails, readers see all or nothing, and the next run ends with the same files") {
    std::mt19937_64 dice(3);
    MemoryDisk disk;
    write_file(disk, FileId{1}, random_table(dice));
    take_snapshot(disk, "one", 30, {FileId{1}});
    const Lake expected = lake_of(disk, exported(disk, {"one"}, small_tasks("whole")));
    int failures = 0;
    for (bool failed = true; failed; ++failures) {
      CAPTURE(failures);
      const std::string out = "lake" + std::to_string(failures);
      disk.calls_until_failure = failures;
      const auto interrupted = try_export(disk, {"one"}, small_tasks(out));
      disk.calls_until_failure = -1;
      failed = !interrupted;
      const std::string place = out + "/plant.readings/full=";
      for (const auto& [path, content] : disk.files)
        if (path.starts_with(place)) CHECK(disk.files.contains(place + "000001/export=000001/_export.json"));
      const LakeReport report = exported(disk, {"one"}, small_tasks(out));
      CHECK(lake_of(disk, report) == expected);
      for (const auto& [path, content] : disk.files) CHECK_FALSE(path.contains("unfinished"));
    }
    CHECK_GT(failures, 30);
  }

  TEST_CASE("parts are made in any order, and the last one ends the export") {
    std::mt19937_64 dice(5);
    MemoryDisk disk;
    write_file(disk, FileId{1}, random_table(dice));
    take_snapshot(disk, "one", 30, {FileId{1}});
    const Lake expected = lake_of(disk, exported(disk, {"one"}, small_tasks("whole")));
    for (const uint32_t part : {3u, 1u, 2u}) {
      LakeOptions options = small_tasks("lake");
      options.part = part;
      options.parts = 3;
      const LakeReport report = exported(disk, {"one"}, options);
      CHECK_EQ(report.finished, part == 2);
      if (report.finished) CHECK(lake_of(disk, report) == expected);
    }
  }

  TEST_CASE("an export is made once, and another one does not mix with half of it") {
    std::mt19937_64 dice(9);
    MemoryDisk disk;
    write_file(disk, FileId{1}, random_table(dice));
    write_file(disk, FileId{2}, random_table(dice));
    take_snapshot(disk, "one", 200, {FileId{1}});
    take_snapshot(disk, "two", 201, {FileId{1}, FileId{2}});
    LakeOptions half = small_tasks("lake");
    half.parts = 2;
    CHECK_FALSE(exported(disk, {"one"}, half).finished);
    const auto other = try_export(disk, {"two"}, small_tasks("lake"));
    REQUIRE_FALSE(other);
    CHECK_EQ(other.error().code, Errc::busy);
    CHECK_FALSE(exported(disk, {"one"}, small_tasks("lake")).was_there);
    CHECK(exported(disk, {"one"}, small_tasks("lake")).was_there);
  }

  TEST_CASE("files that are still the same are not read again") {
    std::mt19937_64 dice(9);
    MemoryDisk disk;
    write_file(disk, FileId{1}, random_table(dice));
    take_snapshot(disk, "one", 200, {FileId{1}});
    take_snapshot(disk, "same", 201, {FileId{1}});
    CHECK_GT(exported(disk, {"one"}, small_tasks("lake")).record.tasks, 1);
    const LakeReport same = exported(disk, {"same"}, small_tasks("lake"));
    CHECK(same.finished);
    CHECK_EQ(same.record.tasks, 0);
    CHECK_EQ(same.record.number, 2);
  }

  TEST_CASE("an export gives the processor to others also while the rows that it compares are equal") {
    std::mt19937_64 dice(9);
    MemoryDisk disk;
    const Model model = random_table(dice, 300);
    for (const FileId id : {FileId{1}, FileId{2}}) write_file(disk, id, model);
    take_snapshot(disk, "one", 200, {FileId{1}});
    take_snapshot(disk, "merged", 201, {FileId{2}});
    exported(disk, {"one"}, {.out = "lake"});
    int turns = 0;
    CHECK_EQ(exported(disk, {"merged"}, {.out = "lake", .give_way = [&] { ++turns; }}).record.counts.rows, 0);
    CHECK_GT(turns, 0);
  }

  TEST_CASE("without the last export's snapshot everything is exported again, and says why") {
    std::mt19937_64 dice(11);
    MemoryDisk disk;
    write_file(disk, FileId{1}, random_table(dice));
    take_snapshot(disk, "one", 30, {FileId{1}});
    take_snapshot(disk, "two", 31, {FileId{1}});
    CHECK_EQ(exported(disk, {"one"}, small_tasks("lake")).folder, "lake/plant.readings/full=000001/export=000001");
    REQUIRE(remove_snapshot(disk, "one"));
    const LakeReport again = exported(disk, {"two"}, small_tasks("lake"));
    CHECK_EQ(again.folder, "lake/plant.readings/full=000002/export=000001");
    CHECK(again.record.why_full.contains("snapshots/one"));
  }

  TEST_CASE("a damaged or missing file is told by its name, and nothing is exported") {
    std::mt19937_64 dice(13);
    MemoryDisk disk;
    write_file(disk, FileId{1}, random_table(dice));
    take_snapshot(disk, "one", 30, {FileId{1}});
    const std::string path = snapshot_file_path("one", kTable->id, FileId{1});
    disk.files.at(path)->bytes[20] ^= 1;
    const auto damaged = try_export(disk, {"one"}, small_tasks("lake"));
    REQUIRE_FALSE(damaged);
    CHECK_EQ(damaged.error().code, Errc::corrupt);
    CHECK(damaged.error().detail.contains(path));
    disk.files.erase(path);
    const auto missing = try_export(disk, {"one"}, small_tasks("lake"));
    REQUIRE_FALSE(missing);
    CHECK(missing.error().detail.contains(path));
  }
}

}  // namespace ringlet::testing

// Sstables with column blocks: what readers get, what the writer chooses, and the version gate.
#include <doctest/doctest.h>

#include <set>

#include "core/storage/columns/column_run.h"
#include "core/storage/columns/row_columns.h"
#include "core/storage/compaction/compaction_run.h"
#include "core/storage/compaction/split_run.h"
#include "core/storage/retention/cut_run.h"
#include "core/storage/retention/cut_stream.h"
#include "core/storage/sstable/block_cache.h"
#include "core/storage/sstable/given_content.h"
#include "core/storage/sstable/sstable_adopt.h"
#include "core/storage/sstable/sstable_salvage.h"
#include "core/storage/sstable/stray_files.h"
#include "tests/unit/storage/columns/column_kit.h"
#include "tests/unit/storage/fragment_kit.h"
#include "tests/unit/storage/memory_disk.h"

namespace ringlet::testing {
namespace {

using Fragments = std::vector<OwnedFragment>;
constexpr FileId kFile{7};

struct WrittenFile {
  WrittenFile(TableRef of, const Fragments& fragments, SstableOptions options) : table(std::move(of)) {
    options.id = kFile;
    const auto writer = SstableWriter::create(disk, table, options).value();
    bool is_written = true;
    for (const OwnedFragment& fragment : fragments) is_written &= writer->add(fragment.view()).has_value();
    REQUIRE((is_written && writer->finish()));
  }
  Bytes& bytes(FileId id = kFile) { return disk.files.at(sstable_path(table->id, id))->bytes; }
  uint32_t version(FileId id = kFile) {
    return decode_footer(BytesView(bytes(id)).substr(bytes(id).size() - kFooterBytes), "").value().version;
  }
  std::shared_ptr<SstableReader> open(BlockCache* cache = nullptr, FileId id = kFile) {
    return SstableReader::open(disk, table->id, id, cache != nullptr ? SstableAccess::shard : SstableAccess::background,
                               cache)
        .value();
  }
  Fragments read_all(FileId id = kFile) {
    const ReadRange everything;
    return drain(*open(nullptr, id)->stream(everything));
  }

  TableRef table;
  MemoryDisk disk;
};

SstableOptions newest() { return {.format = kColumnBlocksFormat}; }
TableRef readings_table() { return series_table({TypeKind::timestamp}, {TypeKind::double_}); }

Fragments table_of(const Table& table, int partitions, int rows,
                   const std::function<Bytes(int partition, int row)>& row_of) {
  Model model;
  for (int partition = 0; partition < partitions; ++partition)
    for (int row = 0; row < rows; ++row) {
      const Bytes time = big_endian(int64_t{1'767'225'600'000} + int64_t{60'000} * row);
      model[prefix_of_series("sensor-" + std::to_string(partition))].rows.emplace_back(make_position(table, {time}),
                                                                                       row_of(partition, row));
    }
  return fragments_of(model, false);
}

Fragments readings(int partitions, int rows) {
  return table_of(*readings_table(), partitions, rows, [](int partition, int row) {
    return inserted_row(1'767'312'000'000'000 + row, {double_value((200 + partition + row * row % 23) / 10.0)});
  });
}

// Long series with a few of the things that interrupt them.
Fragments random_fragments(std::mt19937_64& rng, const Table& table, std::vector<Bytes>& positions) {
  Model model;
  for (int i = 0; i < 3; ++i) {
    PartitionModel& partition = model[prefix_of_series("key" + std::to_string(i))];
    for (const auto& [position, row] : random_series(rng, table, 20 + rng() % (rng() % 8 == 0 ? 1500 : 200))) {
      partition.rows.emplace_back(position, rng() % 150 == 0 ? random_row(rng, 8) : row);
      positions.push_back(position);
    }
    const Deletion old{Timestamp{INT64_MIN + 2 + i}, Seconds{3}};
    if (rng() % 3 == 0) partition.deletion = {Timestamp{INT64_MIN + 1}, Seconds{3}};
    if (rng() % 3 == 0) partition.statics.push_back(inserted_row(9, {"static"}));
    const Bytes &one = positions[rng() % positions.size()], &other = positions[rng() % positions.size()];
    if (rng() % 2 == 0 && one != other) partition.ranges.push_back({{std::min(one, other), std::max(one, other)}, old});
  }
  return fragments_of(model, false);
}

// Like drain(), but takes runs at random, and decodes them.
Fragments drain_with_runs(FragmentStream& stream, bool reversed, std::mt19937_64& rng, size_t& rows_in_runs) {
  Fragments all;
  for (Fragment fragment;;) {
    const Step step = stream.next(fragment).value();
    if (step == Step::end) return all;
    if (step == Step::blocked) {
      REQUIRE(load_now(stream));
      continue;
    }
    all.emplace_back(fragment);
    RowRun run;
    if (fragment.kind != Fragment::Kind::row || rng() % 8 != 0 || !stream.take_run({.now = Seconds{INT64_MIN}}, run))
      continue;
    columns::ColumnCursor cursor;
    cursor.open(run.block);
    for (uint32_t i = 0; i < run.end - run.begin; ++i, ++rows_in_runs) {
      const uint32_t row = reversed ? run.end - 1 - i : run.begin + i;
      all.push_back(all.back());
      all.back().row = cursor.row(row);
      all.back().position = cursor.position(row);
    }
  }
}

// Gives most of the plain rows to the writer as columns, in runs of random lengths. Returns their number.
size_t write_in_columns(SstableWriter& writer, const Fragments& fragments, std::mt19937_64& rng) {
  const uint64_t usual_rows = uint64_t{8} << rng() % 9;
  RowColumns run, one;
  size_t count = 0;
  const auto end_run = [&] {
    count += run.rows();
    if (run.rows() != 0) REQUIRE(writer.add_columns(run));
    run.clear();
  };
  for (const OwnedFragment& fragment : fragments) {
    if (rng() % usual_rows == 0) end_run();
    if (fragment.kind == Fragment::Kind::row && rng() % usual_rows != 0 &&
        one.assign_row(fragment.position, fragment.row) && run.append(one, {0, 1}, SIZE_MAX))
      continue;
    end_run();
    REQUIRE(writer.add(fragment.view()));
  }
  end_run();
  return count;
}

// Each has a tag and one reading.
Fragments many_series(int count) {
  std::mt19937_64 rng(1);
  const Bytes position = make_position(*readings_table(), {big_endian(int64_t{1'767'225'600'000})});
  Model model;
  for (int i = 0; i < count; ++i) {
    const Bytes tag = "meter" + std::to_string(i);
    const int64_t at = 1'767'312'000'000'000 + int64_t{7919} * (i / 250);
    PartitionModel& partition = model[prefix_of_series("device=" + tag)];
    partition.statics.push_back(tag_row(at, tag));
    partition.rows.emplace_back(position, inserted_row(at, {double_value(static_cast<double>(rng() % 1000) / 10)}));
  }
  return fragments_of(model, false);
}

class StoppedClock final : public Clock {
 public:
  Instant now() const override { return {}; }
  Timestamp wall() const override { return Timestamp{0}; }
  uint64_t boot() const override { return 1; }
};

// Writes the inputs with or without column blocks, and returns the rows and the statistics of their compaction.
std::pair<Fragments, SstableStatistics> compacted(const TableRef& table, const std::vector<Fragments>& inputs,
                                                  bool has_columns, Seconds now) {
  WrittenFile files(table, {}, {});
  CompactionWork work;
  for (const Fragments& input : inputs) {
    work.inputs.push_back(FileId{10 + work.inputs.size()});
    const auto writer =
        SstableWriter::create(files.disk, table,
                              {.id = work.inputs.back(), .format = has_columns ? kColumnBlocksFormat : 1})
            .value();
    const auto add = [&writer](const OwnedFragment& fragment) { return writer->add(fragment.view()).has_value(); };
    REQUIRE((std::ranges::all_of(input, add) && writer->finish()));
  }
  work.table = table;
  work.output = newest();
  work.output_ids = {FileId{20}};
  work.now = work.gc_before = now;
  const StoppedClock clock;
  Result<CompactionResult> result;
  const auto compact = [&]() -> Task<void> { result = co_await run_compaction(files.disk, clock, work); };
  run_now(compact());
  REQUIRE((result && files.open(nullptr, FileId{20})->verify()));
  return {files.read_all(FileId{20}), result->outputs.front().statistics};
}

}  // namespace

TEST_SUITE("sstable columns") {
  TEST_CASE("a file with column blocks yields what was written: whole, sliced, reversed, and in runs") {
    size_t files_with_columns = 0, rows_in_runs = 0;
    for (uint64_t seed = 1; seed <= 40; ++seed) {
      CAPTURE(seed);
      std::mt19937_64 rng(seed);
      const TableRef table = random_series_table(rng);
      std::vector<Bytes> positions;
      const Fragments fragments = random_fragments(rng, *table, positions);
      WrittenFile file(table, fragments, newest());
      files_with_columns += file.version() == 5 ? 1 : 0;
      if (rng() % 2 == 0) file.disk.page_cache_dice = &rng;
      BlockCache cache(rng() % 2 == 0 ? 0 : 1u << 20);
      const auto reader = file.open(rng() % 4 == 0 ? nullptr : &cache);
      REQUIRE(reader->verify());
      REQUIRE(file.read_all() == fragments);
      for (int i = 0; i < 10; ++i) {
        CAPTURE(i);
        std::set<Bytes> bounds;
        for (const size_t count = 2 + 2 * (rng() % 2); bounds.size() < count;)
          bounds.insert(positions[rng() % positions.size()] + (rng() % 2 == 0 ? "" : "\xFF"));
        ReadRange range{
            .one_partition = rng() % 2 == 0, .slices = {}, .static_row = rng() % 2 == 0, .reversed = rng() % 2 == 0};
        for (auto bound = bounds.begin(); bound != bounds.end(); std::advance(bound, 2))
          range.slices.push_back({*bound, *std::next(bound)});
        if (range.one_partition) range.first_prefix = prefix_of_series("key" + std::to_string(rng() % 3));
        Fragments got = drain_with_runs(*reader->stream(range), range.reversed, rng, rows_in_runs),
                  expected = select(fragments, range);
        for (Fragments* each : {&got, &expected})  // a stream may skip a partition of which it has nothing
          std::erase_if(
              *each, [](const OwnedFragment& f) { return f.kind == Fragment::Kind::partition && f.deletion.none(); });
        REQUIRE(got == expected);
      }
    }
    CHECK_GT(files_with_columns, 30);
    CHECK_GT(rows_in_runs, 2000);
  }

  TEST_CASE("a file has the same rows and statistics whether they come as rows or as columns") {
    size_t rows_in_columns = 0;
    for (uint64_t seed = 1; seed <= 50; ++seed) {
      CAPTURE(seed);
      std::mt19937_64 rng(seed);
      const TableRef table = seed == 1   ? readings_table()
                             : seed == 2 ? series_table({TypeKind::int_}, std::vector(70, TypeKind::int_))
                                         : random_series_table(rng);
      std::vector<Bytes> positions;
      Fragments fragments = seed == 1 ? readings(2, 3000) : random_fragments(rng, *table, positions);
      for (size_t i = 0; seed % 3 == 0 && i < fragments.size(); ++i)
        if (fragments[i].kind == Fragment::Kind::row)
          fragments[i].row = with_fewer_cells(rng, fragments[i].row, i / 50 % 4);
      SstableOptions options{.id = FileId{8}, .format = seed % 10 == 0 ? 1 : kSeriesBlocksFormat};
      uint64_t partition_bytes = 0;
      options.watch.partition = [&](BytesView, uint64_t bytes, uint64_t) { partition_bytes += bytes; };
      WrittenFile file(table, fragments, options);
      const uint64_t expected_bytes = std::exchange(partition_bytes, 0);
      const auto writer = SstableWriter::create(file.disk, table, options).value();
      rows_in_columns += write_in_columns(*writer, fragments, rng);
      SstableStatistics counts = writer->finish().value(), expected = file.open()->statistics();
      REQUIRE(file.read_all(options.id) == fragments);
      CHECK_EQ(partition_bytes, expected_bytes);
      CHECK_LT(counts.file_bytes, expected.file_bytes * 21 / 20);
      counts.file_bytes = counts.data_bytes = expected.file_bytes = expected.data_bytes =
          0;  // blocks may end elsewhere
      CHECK(counts == expected);
    }
    CHECK_GT(rows_in_columns, 15000);
  }

  TEST_CASE("the check of a new file notices a change in any part of its columns") {
    const RowColumns rows{.position_bytes = 9,
                          .positions = "position1position2",
                          .timestamps = {5, 6},
                          .ttl = 60,
                          .expiries = {70, 71},
                          .columns = {{ColumnId{1}, 4, {8, 9}, {}}, {ColumnId{2}, 0, {2, 10}, {}}},
                          .strings = "overheated"};
    std::vector<RowColumns> changed(13, rows);
    ++changed[1].positions.front();
    ++changed[2].positions.back();
    ++changed[3].timestamps[1];
    ++changed[4].ttl;
    ++changed[5].boot;
    ++changed[6].expiries[0];
    ++changed[7].columns[1].id.raw;
    ++changed[8].columns[0].width;
    ++changed[9].strings.back();
    changed[10].columns[0].words = {9, 8};
    changed[11].columns[0].absent = {0, 1};
    changed[12].columns[0].absent = {1, 0};
    std::set<uint64_t> digests;
    for (const RowColumns& each : changed) {
      ContentDigest digest(true);
      digest.add_columns(each);
      CHECK(digests.insert(digest.value()).second);
    }
  }

  TEST_CASE("a cut that passes whole blocks removes the same old and duplicate rows as one that reads each row") {
    constexpr int64_t kFirst = 1'767'312'000'000'000;
    const Fragments fragments = readings(1, 4000), duplicates = {fragments[0], fragments[1500], fragments[1501]};
    for (const bool keeps_newest : {true, false}) {
      WrittenFile file(readings_table(), fragments, newest());
      const auto witness = SstableWriter::create(file.disk, file.table, {.id = FileId{8}}).value();
      for (const OwnedFragment& fragment : duplicates) REQUIRE(witness->add(fragment.view()));
      REQUIRE(witness->finish());
      CutWork work;
      work.table = file.table;
      work.inputs = {kFile};
      work.witness_files = {FileId{8}};
      work.output = newest();
      work.output_ids = {FileId{9}};
      work.output_bytes = work.workspace_bytes = 1u << 20;
      work.rule = {.kept = {Timestamp{kFirst + 100}, Timestamp{keeps_newest ? INT64_MAX : kFirst + 3998}},
                   .removes_duplicates = true};
      const StoppedClock clock;
      Result<CutResult> result;
      const auto cut = [&]() -> Task<void> { result = co_await run_cut(file.disk, clock, work); };
      run_now(cut());
      Fragments expected(fragments.begin(), fragments.end() - (keeps_newest ? 0 : 1));
      expected.erase(expected.begin() + 1500, expected.begin() + 1502);
      expected.erase(expected.begin() + 1, expected.begin() + 101);
      CHECK_EQ(result.value().rows_removed, fragments.size() - expected.size());
      CHECK(file.read_all(FileId{9}) == expected);
    }
  }

  TEST_CASE(
      "series with one reading take half the space from format version 3 on, and an older node adopts them in its own "
      "version") {
    const Fragments fragments = many_series(1000);
    WrittenFile before(readings_table(), fragments, newest()),
        file(readings_table(), fragments, {.format = kSeriesBlocksFormat});
    CHECK_EQ(before.version(), 3);
    CHECK_EQ(file.version(), 6);
    CHECK_LT(file.bytes().size(), before.bytes().size() / 2);
    const std::string path = sstable_path(file.table->id, kFile);
    for (const uint32_t format : {kColumnBlocksFormat, kSeriesBlocksFormat}) {
      const FileId copy{10 + format};
      const auto adoption = SstableAdoption::begin(file.disk, {path, file.table, copy, Uuid{}, format}).value();
      while (adoption->step().value()) continue;
      CHECK_EQ(file.version(copy), format == kSeriesBlocksFormat ? 6 : 3);
      CHECK(file.read_all(copy) == fragments);
    }
    file.bytes().resize(file.bytes().size() - kFooterBytes);
    SalvageReport report;
    CHECK(drain(*salvage_beginning(file.disk, path, kFile, {Uuid{}}, report).value()) == fragments);
  }

  TEST_CASE("a run holds no row below a table's retention horizon") {
    constexpr int64_t kHorizon = 1000;
    const TableRef table = readings_table();
    const auto row_of = [](int, int row) {
      return inserted_row(row % 100 == 50 && row < 1024 ? kHorizon - 1 : kHorizon + 1, {double_value(row)});
    };
    WrittenFile file(table, table_of(*table, 1, 2048, row_of), newest());
    const ReadRange everything;
    const auto above = above_horizon(file.open()->stream(everything), Timestamp{kHorizon}, everything);
    std::mt19937_64 rng(1);
    size_t rows_in_runs = 0;
    CHECK_EQ(drain_with_runs(*above, false, rng, rows_in_runs).size(), 1 + 2048 - 10);
    CHECK_GT(rows_in_runs, 900);
  }

  TEST_CASE("compacting column blocks gives the same rows and statistics as compacting blocks of rows") {
    constexpr int64_t kStart = 1'767'312'000'000'000, kRows = 1100;
    for (uint64_t seed = 1; seed <= 24; ++seed) {
      CAPTURE(seed);
      std::mt19937_64 rng(seed);
      auto table =
          std::make_shared<Table>(*series_table({TypeKind::timestamp}, {TypeKind::double_, TypeKind::double_}));
      if (seed % 6 == 1)
        table->dropped.push_back({.id = ColumnId{2},
                                  .name = "gone",
                                  .type = native_type(TypeKind::double_),
                                  .dropped_at = Timestamp{kStart + kRows + 5}});
      const auto position = [&table](int64_t row) { return make_position(*table, {big_endian(1000 * row)}); };
      std::vector<Fragments> inputs;
      for (int64_t file = 0; file < 3; ++file) {
        Model model;
        PartitionModel& partition = model[prefix_of_series("sensor")];
        const int64_t first = file * (seed % 6 == 2 ? kRows - 90 : kRows);
        const uint32_t ttl = seed % 6 == 3 ? 10 + 100 * static_cast<uint32_t>(file) : 0;
        for (int64_t row = 0; row < kRows; ++row)
          partition.rows.emplace_back(
              position(first + row),
              inserted_row(kStart + file * kRows + row / 7,
                           {double_value(static_cast<double>(rng() % 9)), double_value(1)}, ttl));
        const Deletion deletion{Timestamp{kStart + static_cast<int64_t>(rng() % 100)},
                                Seconds{kStart / 1'000'000 + 1000}};
        if (file == 2 && seed % 6 == 4) partition.deletion = deletion;
        if (file == 2 && seed % 6 == 5)
          partition.ranges.push_back({{position(static_cast<int64_t>(rng() % 900)), position(kRows)}, deletion});
        inputs.push_back(fragments_of(model, false));
      }
      const Seconds now{kStart / 1'000'000 + 50};
      const auto [rows, counts] = compacted(table, inputs, true, now);
      const auto [expected_rows, expected] = compacted(table, inputs, false, now);
      REQUIRE(rows == expected_rows);
      const auto summary = [](const SstableStatistics& of) {
        return std::tie(of.rows, of.cells, of.expiring_cells, of.first_position, of.last_position, of.min_timestamp,
                        of.max_timestamp, of.min_expiry, of.max_expiry, of.all_expire);
      };
      CHECK(summary(counts) == summary(expected));
      CHECK_LT(counts.file_bytes, expected.file_bytes * 5 / 4);
    }
  }

  TEST_CASE("readings take a byte each, and the file has version 5") {
    WrittenFile file(readings_table(), readings(4, 2500), newest());
    CHECK_EQ(file.version(), 5);
    CHECK_LT(file.bytes().size(), 4 * 2500);
  }

  TEST_CASE("before the format is finalized, and without compression, a file has version 3") {
    const Fragments fragments = readings(2, 300);
    for (const SstableOptions& options :
         {SstableOptions{}, SstableOptions{.compress = false, .format = kColumnBlocksFormat}}) {
      WrittenFile file(readings_table(), fragments, options);
      CHECK_EQ(file.version(), 3);
      CHECK_GT(file.bytes().size(), 5 * 600);
    }
  }

  TEST_CASE("other tables get no larger") {
    const TableRef table = series_table({TypeKind::timestamp}, {TypeKind::text});
    const auto hashed = [](int partition, int row) {
      return std::to_string(token_of(std::to_string(partition * 1000 + row)).raw);
    };
    const std::function<Bytes(int, int)> values[] = {
        [](int, int) { return "the same"; }, [&](int, int row) { return hashed(0, row); }, hashed,
        [&](int partition, int row) {
          return "GET /api/v1/tables/plant/readings?page=" + hashed(partition, row).substr(0, 6) + " HTTP/1.1 200 OK";
        },
        [&](int partition, int row) { return Bytes(row % 20 == 19 ? 300 : 100, 'x') + hashed(partition, row); }};
    for (size_t kind = 0; kind < std::size(values); ++kind)
      for (const int rows : {3, 20, 70, 400}) {
        CAPTURE(kind);
        CAPTURE(rows);
        const Fragments fragments = table_of(*table, 1200 / rows, rows, [&](int partition, int row) {
          return inserted_row(77, {values[kind](partition, row)});
        });
        for (const uint32_t format : {kColumnBlocksFormat, kSeriesBlocksFormat})
          CHECK_LE(WrittenFile(table, fragments, {.format = format}).bytes().size(),
                   WrittenFile(table, fragments, {}).bytes().size());
      }
  }

  TEST_CASE("a corrupt column block fails verification, and salvage recovers the other blocks") {
    const Fragments fragments = readings(1, 3072);
    WrittenFile file(readings_table(), fragments, newest());
    file.bytes()[100] ^= 1;
    const auto reader = file.open();
    CHECK_EQ(reader->verify().error().code, Errc::corrupt);
    SalvageReport report;
    Fragments expected = fragments;
    expected.erase(expected.begin() + 1, expected.begin() + 1 + 1024);
    CHECK(drain(*reader->salvage(report).value()) == expected);
    CHECK_EQ(report.lost_blocks, 1);
  }

  TEST_CASE("column blocks are found in a file that has lost its end") {
    const Fragments fragments = readings(2, 1500);
    WrittenFile file(readings_table(), fragments, newest());
    file.bytes().resize(file.bytes().size() - kFooterBytes);
    SalvageReport report;
    CHECK(drain(*salvage_beginning(file.disk, sstable_path(file.table->id, kFile), kFile, {Uuid{}}, report).value()) ==
          fragments);
  }

  TEST_CASE("the parts of a split file have column blocks only if the node may write them") {
    const Fragments fragments = readings(8, 300);
    for (const bool newest_version : {false, true}) {
      WrittenFile file(readings_table(), fragments, {.format = kColumnBlocksFormat});
      SplitWork work;
      work.output.format = newest_version ? kColumnBlocksFormat : 1;
      work.table = file.table;
      work.input = kFile;
      work.output.shard_count = 2;
      work.output_ids = {FileId{8}, FileId{9}};
      const auto split = [&]() -> Task<void> { REQUIRE((co_await run_split(file.disk, work)).has_value()); };
      run_now(split());
      for (const FileId id : work.output_ids) CHECK_EQ(file.version(id), newest_version ? 5 : 3);
      CHECK_EQ(file.read_all(FileId{8}).size() + file.read_all(FileId{9}).size(), fragments.size());
    }
  }

  TEST_CASE("a node that is not finalized adopts a file of version 5 as one of version 3") {
    const Fragments fragments = readings(3, 2500);
    constexpr FileId kCopy{9};
    for (const bool newest_version : {false, true})
      for (const bool in_place : {false, true}) {
        CAPTURE(in_place);
        WrittenFile file(readings_table(), fragments,
                         {.shard = ShardId{1}, .shard_count = 3, .format = kColumnBlocksFormat});
        const std::string written = sstable_path(file.table->id, kFile);
        const std::string from =
            in_place ? sstable_path(file.table->id, kCopy) + std::string(kUnfinishedSuffix) : written;
        if (in_place) REQUIRE(file.disk.rename(written, from));
        const auto adoption = SstableAdoption::begin(file.disk, {from, file.table, kCopy, Uuid{},
                                                                 newest_version ? kColumnBlocksFormat : 1})
                                  .value();
        while (adoption->step().value()) continue;
        CHECK_EQ(file.version(kCopy), newest_version ? 5 : 3);
        CHECK_EQ(file.disk.files.size(), in_place ? 1 : 2);
        CHECK_EQ(file.open(nullptr, kCopy)->shard_count(), 3);
        CHECK(file.read_all(kCopy) == fragments);
      }
  }
}

}  // namespace ringlet::testing

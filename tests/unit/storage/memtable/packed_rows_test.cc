// Compares a memtable that is given reading blocks with one that is given their mutations.
#include <doctest/doctest.h>

#include <list>
#include <set>

#include "core/base/murmur3.h"
#include "core/data/keys.h"
#include "core/data/reading_block.h"
#include "core/storage/columns/column_run.h"
#include "core/storage/columns/row_columns.h"
#include "core/storage/memtable/memtable.h"
#include "tests/sim/data_model.h"

namespace ringlet {
namespace {

constexpr Sequence kAllWrites{UINT64_MAX};

TableRef packed_table(bool descends, bool has_indexes = false, bool compresses = true) {
  Table table = sim::model_table(1, "ks", true);
  table.clustering[0].descending = descends;
  table.options.compression = {{"class", compresses ? "LZ4Compressor" : ""}};
  if (has_indexes) table.indexes = {{.name = "a", .column = "a"}, {.name = "s", .column = "s"}};
  return std::make_shared<const Table>(std::move(table));
}

// Up to `count` fragments. With `in_columns`, it reads as a flush does, and counts the rows that come as columns.
Bytes listed(FragmentStream* stream, size_t count = SIZE_MAX, size_t* in_columns = nullptr) {
  Bytes list, row;
  ByteWriter out(list);
  RowColumns columns;
  for (Fragment one; stream != nullptr && count-- > 0 && *stream->next(one) == Step::fragment;) {
    if (one.kind == Fragment::Kind::partition) list.append(one.prefix).append(std::to_string(one.deletion.at.raw));
    if (one.kind == Fragment::Kind::marker) list.append(one.position).append(std::to_string(one.after.at.raw));
    if (one.kind == Fragment::Kind::static_row) out.sized_bytes(one.row);
    if (one.kind == Fragment::Kind::row) list.append(one.position).append(one.row);
    for (; in_columns != nullptr && stream->take_columns(columns); *in_columns += columns.rows())
      for (size_t i = 0; i < columns.rows(); ++i) {
        columns.build_row(i, row);
        list.append(columns.position(i)).append(row);
      }
  }
  return list;
}

// Reads the rest of both streams, taking runs from the first as an aggregate does. Returns the number of rows in runs.
size_t check_runs(FragmentStream& packed, FragmentStream& plain, const RunRequest& request, bool reversed) {
  size_t rows = 0;
  columns::ColumnCursor cursor;
  for (Bytes one; !(one = listed(&plain, 1)).empty();) {
    REQUIRE((listed(&packed, 1) == one));
    RowRun run;
    if (!packed.take_run(request, run)) continue;
    REQUIRE(columns::meets_request(run.block, request));
    cursor.open(run.block);
    for (uint32_t i = 0; i < run.end; ++i, ++rows) {
      const uint32_t row = reversed ? run.end - 1 - i : i;
      Bytes position(cursor.position(row));
      REQUIRE(cursor.find_position(position) == row);
      REQUIRE((!request.limit || (reversed ? position > *request.limit : position < *request.limit)));
      REQUIRE((position.append(cursor.row(row)) == listed(&plain, 1)));
    }
  }
  REQUIRE(listed(&packed).empty());
  return rows;
}

struct MemtablePair {
  explicit MemtablePair(const TableRef& table) : packed(table), plain(table) {}

  void write(const Mutation& mutation, bool to_both = true) {
    Bytes prefix;
    append_partition_prefix(mutation.token, mutation.partition_key, prefix);
    ++at.raw;
    plain.apply(mutation, prefix, at, pin);
    if (to_both) packed.apply(mutation, prefix, at, pin);
  }
  void write(const ReadingBlock& block) {
    for (size_t i = 0; i < block.series.size(); ++i) write(mutation_of(block, i), false);
    packed.apply(block, at, pin);
  }
  // Returns how many rows came as columns.
  size_t check_flush() const {
    const ReadRange all;
    size_t rows = 0;
    CHECK((listed(packed.stream(all, kAllWrites).get(), SIZE_MAX, &rows) == listed(plain.stream(all, at).get())));
    if (plain.values() != nullptr)
      CHECK((listed(packed.values()->stream(all, at).get()) == listed(plain.values()->stream(all, at).get())));
    return rows;
  }

  Memtable packed, plain;
  Sequence at{0}, pin{0};
};

// Mostly readings that advance in time. Every other feature of a block has a chance that depends on the seed.
class BlockGenerator {
 public:
  explicit BlockGenerator(uint64_t seed)
      : table(packed_table(seed % 2 == 0, seed % 5 == 0)), dice_(seed), rarity_(2 + seed % 7 * 5) {}
  uint64_t roll(uint64_t below) { return sim::roll(dice_, below); }

  ReadingBlock block() {
    ReadingBlock block{.table = table->id, .at = stamp(), .tail_bytes = static_cast<uint8_t>(is_rare() ? roll(9) : 5)};
    if (is_rare() != (rarity_ % 3 == 0)) {
      block.ttl = is_rare() ? 7 : 1000;
      block.boot = is_rare() ? 3 : 0;
      block.expires = Seconds{stamp().raw};
    }
    for (uint64_t series = 1 + roll(4); series > 0; --series) add_series(block);
    for (size_t i = is_rare() ? block.series.size() : 0; i > 0; --i) block.series_at.push_back(stamp());
    for (size_t i = is_rare() ? block.rows() : 0; i > 0; --i) block.row_at.push_back(stamp());
    for (size_t i = block.ttl != 0 && is_rare() ? block.rows() : 0; i > 0; --i)
      block.row_expires.push_back(Seconds{stamp().raw});
    if (roll(2) == 0) add_field(block, sim::kTextColumn, 0);
    for (uint32_t i = 0, count = roll(40) == 0 ? 70 : 3; i < count; ++i)
      if (!is_rare()) add_field(block, 126 + i, is_rare() ? roll(9) : 8 >> i % 4);
    return block;
  }

  Mutation mutation() {
    Mutation mutation =
        sim::WriteDice{.dice = dice_, .base = now_, .partitions = 3, .large_percent = 1}.mutation(*table);
    mutation.rows.resize(std::min<size_t>(mutation.rows.size(), 1));
    for (RowWrite& row : mutation.rows) row.position = position();
    for (RangeWrite& range : mutation.ranges) {
      range = {position(), position(), range.deletion};
      if (range.start > range.end) range.start.swap(range.end);
      range.end += '\xFF';
    }
    return mutation;
  }

  ReadRange range() {
    ReadRange range{.static_row = roll(4) != 0, .reversed = roll(2) == 0};
    std::set<Bytes> edges;
    for (uint64_t n = roll(6); n > 0; --n)
      edges.insert(position().substr(0, 7 + roll(16)) + (roll(3) == 0 ? "\xFF" : ""));
    if (edges.size() % 2 == 1) edges.insert(roll(2) == 0 ? Bytes() : kPositionEnd);
    if (!edges.empty()) range.slices.clear();
    for (auto edge = edges.begin(); edge != edges.end();) range.slices.push_back({*edge++, *edge++});
    return range;
  }

  RunRequest request() {
    const auto earlier = [this] { return roll(2) == 0 ? INT64_MIN : now_ - static_cast<int64_t>(roll(200)); };
    hidden_ = {ColumnId{sim::kTextColumn}, Timestamp{earlier()}};
    return {Seconds{earlier()},
            Timestamp{earlier()},
            is_rare() ? std::optional<BytesView>(position()) : std::nullopt,
            {&hidden_, 1}};
  }

  const TableRef table;

 private:
  bool is_rare() { return roll(rarity_) == 0; }
  Timestamp stamp() {
    return Timestamp{is_rare() ? static_cast<int64_t>(dice_()) >> roll(64) : now_ += static_cast<int64_t>(roll(3))};
  }
  const Bytes& position() { return positions_[roll(positions_.size())]; }

  void add_series(ReadingBlock& block) {
    const Bytes key = "p" + std::to_string(roll(3)) + Bytes(is_rare() ? 1 : 0, '\0');
    Bytes tags;
    if (!is_rare())
      append_static_cell(ColumnId{sim::kStaticColumn}, is_rare() ? Bytes(roll(3) * 1100, 't') : key, tags);
    const auto rows = static_cast<uint32_t>(roll(3) == 0 ? 1 + roll(24) : 1);
    const uint64_t first = roll(4) == 0 ? roll(time_) : std::exchange(time_, time_ + rows + roll(2) * 20) - roll(2);
    block.add_series(token_of(key), key, is_rare() ? Bytes(roll(4), '\2') : "\2", tags, rows);
    for (uint32_t i = 0; i < rows; ++i) {
      block.times.push_back((uint64_t{1} << 63) +
                            1000 * (table->clustering[0].descending ? i - first + 1 - rows : first + i));
      block.tails.push_back(block.tail_bytes != 0 && is_rare() ? dice_() >> (64 - 8 * block.tail_bytes) : 0);
      block.append_position(block.series.back(), block.rows() - 1, positions_.emplace_back());
    }
  }

  void add_field(ReadingBlock& block, uint32_t column, uint64_t width) {
    ReadingBlock::Field field{ColumnId{column}, static_cast<uint8_t>(width)};
    const bool is_sparse = is_rare();
    for (size_t row = 0; row < block.rows(); ++row) {
      field.words.push_back(width == 0 ? block.add_text(Bytes(is_rare() ? 255 : roll(10), 'x'))
                                       : dice_() >> (64 - 8 * width));
      if (is_sparse) field.absent.push_back(static_cast<uint8_t>(roll(2)));
    }
    block.fields.push_back(std::move(field));
  }

  sim::Dice dice_;
  const uint64_t rarity_;
  HiddenColumn hidden_{};
  uint64_t time_ = 1;
  int64_t now_ = 1'767'225'600'000'000;
  std::vector<Bytes> positions_{"\2"};
};

// One request with `rows` readings of each series, from reading number `first` on.
ReadingBlock regular_block(int series, uint64_t first, uint32_t rows, bool descends) {
  ReadingBlock block{.at = Timestamp{static_cast<int64_t>(1'767'225'600'000'000 + first * 10'000'000)},
                     .fields = {{ColumnId{9}}}};
  for (int i = 0; i < series; ++i) {
    const Bytes key = "sensor=" + std::to_string(i);
    Bytes tags;
    append_static_cell(ColumnId{sim::kStaticColumn}, key, tags);
    block.add_series(token_of(key), key, "\2", tags, rows);
    for (uint32_t row = 0; row < rows; ++row)
      block.times.push_back(descends ? ~((first + rows - 1 - row) * 10'000) : (first + row) * 10'000);
  }
  block.tails.resize(block.rows());
  block.fields[0].words = block.times;
  return block;
}

TEST_SUITE("memtable") {
  TEST_CASE("every reader of blocks sees what it would see of their mutations") {
    for (uint64_t seed = 1; seed <= 70; ++seed) {
      CAPTURE(seed);
      BlockGenerator generator(seed);
      MemtablePair pair(generator.table);
      struct Reader {
        ReadRange range;
        Sequence at;
        std::unique_ptr<FragmentStream> packed, plain;
      };
      std::list<Reader> readers;
      Sequence since{1};
      for (int step = 0; step < 100; ++step) {
        CAPTURE(step);
        pair.pin = readers.empty() ? Sequence{0} : readers.back().at;
        generator.roll(6) == 0 ? pair.write(generator.mutation()) : pair.write(generator.block());
        REQUIRE((pair.packed.min_timestamp() == pair.plain.min_timestamp()));
        REQUIRE((pair.packed.max_timestamp() == pair.plain.max_timestamp()));
        if (generator.roll(5) == 0) {
          Reader& reader = readers.emplace_back(generator.range(), pair.at);
          reader.packed = pair.packed.stream(reader.range, pair.at);
          reader.plain = pair.plain.stream(reader.range, pair.at);
          REQUIRE((listed(pair.packed.stream_since(reader.range, since).get()) ==
                   listed(pair.plain.stream_since(reader.range, since).get())));
          since.raw = pair.at.raw + 1;
        }
        readers.remove_if([&](const Reader& reader) {
          const size_t count = generator.roll(12) == 0 ? SIZE_MAX : generator.roll(20);
          if (count == SIZE_MAX) check_runs(*reader.packed, *reader.plain, generator.request(), reader.range.reversed);
          REQUIRE((listed(reader.packed.get(), count) == listed(reader.plain.get(), count)));
          if (generator.roll(10) == 0)
            for (FragmentStream* stream : {reader.packed.get(), reader.plain.get()}) stream->skip_partition();
          return count == SIZE_MAX;
        });
      }
      CHECK_GT(pair.check_flush(), 0);
    }
  }

  TEST_CASE("a reading takes under 28 bytes and is flushed and folded in columns, also if whole requests come late") {
    for (const bool descends : {false, true}) {
      MemtablePair live(packed_table(descends)), shuffled(packed_table(descends));
      for (uint64_t step = 0; step < 500; ++step) live.write(regular_block(20, step, 1, descends));
      for (uint64_t step = 0; step < 50; ++step) shuffled.write(regular_block(2, step * 37 % 50 * 100, 100, descends));
      for (const MemtablePair* pair : {&live, &shuffled}) {
        CHECK_LT(pair->packed.bytes(), 28 * 10'000);
        CHECK_EQ(pair->packed.rows(), 10'000);
        CHECK_EQ(pair->plain.rows(), 10'000);
        CHECK_EQ(pair->check_flush(), 10'000);
        const ReadRange all;
        CHECK_GT(check_runs(*pair->packed.stream(all, pair->at), *pair->plain.stream(all, pair->at), {}, false), 9500);
      }
    }
  }

  TEST_CASE("a series with one reading takes under 260 bytes") {
    Memtable memtable(packed_table(false));
    memtable.apply(regular_block(2000, 0, 1, false), Sequence{1}, Sequence{0});
    CHECK_LT(memtable.bytes(), 260 * 2000);
  }

  TEST_CASE("without compression, readings count as the rows that a flush must find space for") {
    Memtable memtable(packed_table(false, false, false));
    memtable.apply(regular_block(1, 0, 2000, false), Sequence{1}, Sequence{0});
    const ReadRange all;
    CHECK_GT(memtable.bytes(), listed(memtable.stream(all, kAllWrites).get()).size());
  }
}

}  // namespace
}  // namespace ringlet

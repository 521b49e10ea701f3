#include "core/storage/index/value_search.h"

#include <doctest/doctest.h>

#include <functional>
#include <set>

#include "core/base/murmur3.h"
#include "core/data/value.h"

using namespace ringlet;

namespace {

// A table (k int PRIMARY KEY, a int, b int, s text) of rows in memory, with indexes on a and b.
class Rows {
 public:
  Rows() {
    Table table;
    table.id = *parse_uuid("5a1c395e-b41f-11e5-9f22-ba0be0483c18");
    table.partition_key = {{ColumnId{1}, "k", number_, ColumnKind::partition_key}};
    table.regulars = {{ColumnId{2}, "a", number_}, {ColumnId{3}, "b", number_}};
    table.indexes = {{.name = "a", .column = "a"}, {.name = "b", .column = "b"}};
    memtable_ = std::make_shared<Memtable>(std::make_shared<const Table>(table));
  }

  void put(int32_t k, int32_t a, int32_t b) {
    Mutation m;
    m.partition_key = big(k);
    m.token = token_of(m.partition_key);
    Bytes row;
    RowBuilder builder(row);
    for (const auto& [id, value] : {std::pair{2u, big(a)}, std::pair{3u, big(b)}}) {
      CellView cell;
      cell.column = ColumnId{id};
      cell.at = Timestamp{1};
      cell.value = value;
      builder.cell(cell);
    }
    builder.finish();
    m.rows.push_back({{}, std::move(row)});
    memtable_->apply(m, prefix_of(k), last_ = Sequence{last_.raw + 1}, Sequence{0});
  }

  // The keys that a search finds, in its order; nothing where there are too many entries.
  std::optional<std::vector<Bytes>> find(std::vector<ValueCondition> conditions, uint64_t rows = 1u << 30) const {
    ValueSearch search({.memtables = {memtable_}, .files = {}, .at = last_, .rows = rows}, std::move(conditions),
                       {entry_bound({}), kPositionEnd});
    std::vector<Bytes> keys;
    for (BytesView key;;) {
      const auto step = search.next(key);
      REQUIRE(step.has_value());
      if (*step == Step::fragment) keys.emplace_back(read_entry_position(key).prefix);
      if (*step != Step::end) continue;
      if (search.too_many()) return std::nullopt;
      return keys;
    }
  }

  ValueCondition one(uint32_t column, int32_t value) const { return {{{entry_of(column, value), {}}}}; }
  ValueCondition range(uint32_t column, int32_t first, int32_t last) const {
    ValueBounds bounds;
    append_ordered(*number_, big(first), false, bounds.lower);
    append_ordered(*number_, big(last), false, bounds.upper);
    return {{values_between(ColumnId{column}, IndexedPart::value, bounds)}};
  }
  static Bytes prefix_of(int32_t k) {
    Bytes prefix;
    append_partition_prefix(token_of(big(k)), big(k), prefix);
    return prefix;
  }

 private:
  static Bytes big(int32_t value) {
    Bytes bytes;
    ByteWriter{bytes}.big(value);
    return bytes;
  }
  Bytes entry_of(uint32_t column, int32_t value) const {
    return value_prefix(ColumnId{column}, IndexedPart::value, {}, number_.get(), big(value));
  }

  const TypeRef number_ = native_type(TypeKind::int_);
  std::shared_ptr<Memtable> memtable_;
  Sequence last_{0};
};

constexpr uint32_t kA = 2, kB = 3;

std::vector<Bytes> keys_where(int rows, const std::function<bool(int)>& wanted) {
  std::set<Bytes> keys;
  for (int k = 0; k < rows; ++k)
    if (wanted(k)) keys.insert(Rows::prefix_of(k));
  return {keys.begin(), keys.end()};
}

}  // namespace

TEST_SUITE("value_search") {
  TEST_CASE("values, ranges and several conditions give the keys that have them all, in key order, each once") {
    constexpr int kRows = 20000;  // more than are sorted at once
    Rows rows;
    for (int k = 0; k < kRows; ++k) rows.put(k, k, k % 7);
    for (int k = 0; k < 50; ++k) rows.put(k, k + 1, k % 7);  // old entries stay
    CHECK(rows.find({rows.one(kB, 3)}) == keys_where(kRows, [](int k) { return k % 7 == 3; }));
    CHECK(rows.find({rows.range(kA, 50, 18000)}) == keys_where(kRows, [](int k) { return k >= 49 && k <= 18000; }));
    CHECK(rows.find({rows.range(kA, 100, 900), rows.one(kB, 3)}) ==
          keys_where(kRows, [](int k) { return k >= 100 && k <= 900 && k % 7 == 3; }));
    CHECK(rows.find({rows.one(kA, 10), rows.one(kB, 3)}) == keys_where(kRows, [](int k) { return k == 10; }));
    CHECK(rows.find({rows.one(kB, 2), rows.one(kB, 3)}) == std::vector<Bytes>{});
    ValueCondition several = rows.one(kA, 70);
    several.ranges.push_back(rows.one(kA, 500).ranges[0]);
    CHECK(rows.find({several}) == keys_where(kRows, [](int k) { return k == 500 || k == 70; }));
  }

  TEST_CASE("a range with too many entries is left to the table, unless a value beside it is known") {
    Rows rows;
    for (int k = 0; k < 3000; ++k) rows.put(k, k, k % 2);
    CHECK_FALSE(rows.find({rows.range(kA, 0, 2900)}, 3000).has_value());
    CHECK(rows.find({rows.range(kA, 0, 900)}, 3000).has_value());
    CHECK_EQ(rows.find({rows.range(kA, 0, 2900), rows.one(kB, 1)}, 3000)->size(), 1500);
  }

  TEST_CASE("how much is worth looking up grows with the table, and more slowly than it") {
    CHECK_EQ(entries_worth_walking(0), 1024);
    CHECK_EQ(entries_worth_walking(1'000'000), 64'000);
    CHECK_LT(entries_worth_walking(100'000'000), 1'000'000);
    CHECK_FALSE(are_wide(1'000'000, 1'000'000));
    CHECK_FALSE(are_wide(10, 0));
    CHECK(are_wide(1'000'000, 10));
  }
}

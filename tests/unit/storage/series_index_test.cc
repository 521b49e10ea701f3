// The formats of the index of series, and the bounds of columns.
#include <doctest/doctest.h>

#include <set>

#include "core/data/keys.h"
#include "core/storage/series_index/entries.h"
#include "core/storage/series_index/entry_cursor.h"
#include "tests/unit/storage/columns/column_kit.h"

namespace ringlet::testing {
namespace {

Table tagged_table() {
  const TypeRef text = native_type(TypeKind::text);
  Table table;
  table.keyspace = "k";
  table.partition_key = {{ColumnId{1}, "site", text, ColumnKind::partition_key, 0},
                         {ColumnId{2}, "series", text, ColumnKind::partition_key, 1}};
  table.clustering = {{ColumnId{3}, "time", native_type(TypeKind::timestamp), ColumnKind::clustering}};
  table.statics = {{ColumnId{4}, "room", text, ColumnKind::static_}, {ColumnId{5}, "floor", text, ColumnKind::static_}};
  table.regulars = {{ColumnId{6}, "v", native_type(TypeKind::float_)},
                    {ColumnId{7}, "n", native_type(TypeKind::smallint)}};
  return table;
}

}  // namespace

TEST_CASE("the entries of a series and their chunk have golden bytes") {
  const Table table = tagged_table();
  Bytes prefix;
  append_partition_prefix(Token{0x0102030405060708}, make_partition_key(table, {"hub", "floor=1,room=a\\ b"}).value(),
                          prefix);
  const std::vector<series::StaticCell> cells{{ColumnId{4}, "a b"}, {ColumnId{5}, BytesView("2\0", 2)}};
  series_index::EntryList entries;
  REQUIRE(series_index::EntryMaker(table).add_all(prefix, cells, entries));
  entries.sort();
  REQUIRE_EQ(entries.size(), 5);  // the mark, the site, two tags of the key, and the cell that overrides one of them
  series_index::Chunk chunk;
  for (size_t i = 0; i < entries.size(); ++i) chunk.add(entries[i]);
  CHECK_EQ(to_hex(chunk.bytes),
           "000d00810203047495a5ad73853869000c010000687562000181020304000f02666c6f6f72000131000181020304010f726f6f6d000"
           "1612062000181020304000e03000000053200ff000181020304");
  Bytes value;
  uint32_t token = 0;
  REQUIRE(series_index::read_value(entries[4].substr(series_index::cell_section(ColumnId{5}).size()), value, token));
  CHECK((value == cells[1].value && token == 0x81020304));
}

TEST_CASE("a cursor over several lists of entries finds what one sorted set would") {
  std::mt19937_64 rng(1);
  series_index::EntrySources sources;
  std::set<Bytes> all;
  for (const size_t size : {0U, 1U, 700U, 5000U}) {
    std::set<Bytes> entries;
    while (entries.size() < size) entries.insert(std::to_string(rng() % 20000));
    auto list = std::make_shared<series_index::ChunkList>();
    for (const Bytes& entry : entries) list->add(entry);
    sources.lists.push_back(list);
    all.merge(entries);
  }
  series_index::EntryCursor cursor(sources);
  for (auto expected = all.begin(); expected != all.end();) {
    const bool seeks = rng() % 8 == 0 && !cursor.entry().empty();
    const Bytes target = seeks ? std::max(*expected, Bytes(cursor.entry().substr(0, 3)) + '7') : Bytes();
    if (seeks) expected = all.lower_bound(target);
    const Step step = (seeks ? cursor.seek(target) : cursor.next()).value();
    REQUIRE_EQ(step == Step::end, expected == all.end());
    if (step != Step::end) REQUIRE_EQ(cursor.entry(), *expected++);
  }
  CHECK(cursor.seek("a").value() == Step::end);
}

TEST_CASE("the bounds of columns enclose their numbers, allow anything after an odd value, and have golden bytes") {
  const Table table = tagged_table();
  ColumnBounds bounds(table);
  const auto rank = [](double number) { return rank_of_word(WordOrder::doubles, std::bit_cast<uint64_t>(number)); };
  const std::vector<uint64_t> floats{std::bit_cast<uint32_t>(-1.5F), std::bit_cast<uint32_t>(99.F),
                                     std::bit_cast<uint32_t>(2.F)};
  bounds.add(table, ColumnId{6}, 4, floats, std::vector<uint8_t>{0, 1, 0});
  CHECK(bounds.of(ColumnId{6}, WordOrder::doubles) == RankRange{rank(-1.5), rank(2)});
  CHECK(!bounds.of(ColumnId{7}, WordOrder::integers));
  bounds.add(table, {.column = ColumnId{7}, .value = big_endian(int16_t{-2})});
  const uint64_t minus_two = rank_of_word(WordOrder::integers, static_cast<uint64_t>(int64_t{-2}));
  CHECK(bounds.of(ColumnId{7}, WordOrder::integers) == RankRange{minus_two, minus_two});
  Bytes bytes;
  ByteWriter out(bytes);
  bounds.encode(out);
  CHECK_EQ(to_hex(bytes), "02060401ffffffffffff074000000000000000c0070200feffffffffffff7ffeffffffffffff7f");
  bounds.add(table, {.column = ColumnId{7}, .value = ""});
  bounds.add(table, {.column = ColumnId{8}, .value = "new"});
  for (const uint32_t column : {7U, 8U}) CHECK(bounds.of(ColumnId{column}, WordOrder::integers) == RankRange{});
  CHECK(ColumnBounds().of(ColumnId{6}, WordOrder::doubles) == RankRange{});
}

}  // namespace ringlet::testing

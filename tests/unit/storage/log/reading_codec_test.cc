#include "core/storage/log/reading_codec.h"

#include <doctest/doctest.h>

#include "core/data/logged_mutation.h"
#include "core/storage/columns/bit_stream.h"
#include "core/storage/log/series_names.h"
#include "tests/sim/block_generator.h"

namespace ringlet::sim {
namespace {

ReadingBlock random_block(uint64_t seed, uint64_t series_max = 40, uint64_t rows_max = 12) {
  return BlockGenerator{std::mt19937_64(seed),
                        {ColumnId{3}, ColumnId{300}},
                        {{ColumnId{4}, 8}, {ColumnId{5}, 4}, {ColumnId{6}, 0}, {ColumnId{700}, 1}},
                        series_max,
                        rows_max}
      .block();
}

Bytes encoding_of(const ReadingBlock& block) {
  Bytes bytes;
  ReadingCodec().encode(block, bytes);
  return bytes;
}

// Values have one decimal place, and lie between 0 and 100.
ReadingBlock meters(uint32_t series, uint32_t rows) {
  ReadingBlock block{.at = Timestamp{1'700'000'000'000'000}, .fields = {{ColumnId{5}}}};
  for (uint32_t i = 0; i < series; ++i) {
    const std::string hall = "hall-" + std::to_string(i / 30), meter = "m" + std::to_string(7 * i);
    const std::string key = std::string("hall=").append(hall).append(",meter=").append(meter);
    Bytes tags;
    append_static_cell(ColumnId{3}, meter, tags);
    append_static_cell(ColumnId{4}, hall, tags);
    block.add_series(token_of(key), key, "\x02", tags, rows);
    for (uint64_t row = 0; row < rows; ++row) {
      block.times.push_back(1000 * row);
      block.fields[0].words.push_back(
          std::bit_cast<uint64_t>(static_cast<double>((i * uint64_t{7919} + row) % 1000) / 10));
    }
  }
  block.tails.resize(block.rows());
  return block;
}

// One series whose times and values rise by `step`, without the encoder's checks.
bool decodes_with(uint32_t rows, uint32_t fields, uint64_t step) {
  Bytes bytes("\0\0\1\1", 4);
  ByteWriter(bytes).sized_bytes(encode_series_names(meters(1, 1)));
  bytes += '\0';
  columns::BitWriter bits;
  const auto numbers = [&](std::initializer_list<uint64_t> all) {
    for (const uint64_t one : all) bits.number(one);
  };
  const auto column = [&](uint64_t by) {
    numbers({0, 0});
    for (uint32_t row = 1; row < rows; row += 32) numbers({row == 1 ? 2 * by : 0, 0});
  };
  numbers({0}), bits.bits(0, 3), numbers({0, 0, 0, uint64_t{2} * rows, 0}), bits.bits(0, 3);
  column(step), column(0), numbers({fields});
  for (uint32_t field = 0; field < fields; ++field) numbers({field, 8}), bits.flag(false), numbers({0}), column(step);
  bits.finish(bytes);
  return ReadingCodec().decode({}, bytes).has_value();
}

}  // namespace

TEST_SUITE("reading blocks") {
  TEST_CASE("a block keeps its meaning through the codec, a selection, and its own mutations") {
    ReadingCodec sender, receiver;
    for (uint64_t round = 0; round < 120; ++round) {
      CAPTURE(round);
      const ReadingBlock block = random_block(round / 2);  // the codecs know every second list of series
      Bytes bytes;
      sender.encode(block, bytes);
      CHECK(bytes == encoding_of(block));
      CHECK(meaning_of(receiver.decode({}, bytes).value()) == meaning_of(block));
      ReadingBlock joined{.tail_bytes = 5};
      std::vector<uint32_t> picked;
      for (uint32_t i = 0; i < block.series.size(); i += 1 + round % 2)
        if (add_mutation(joined, mutation_of(block, i)))
          picked.push_back(i);
        else
          CHECK_FALSE(block.row_expires.empty());
      CHECK(meaning_of(receiver.decode({}, encoding_of(joined)).value()) == meaning_of(select_series(block, picked)));
    }
  }

  TEST_CASE("the bytes stay as they are: version 1") {
    ReadingBlock block = meters(2, 2);
    block.schema = SchemaVersion{9};
    block.marks = {.given = true, .by_clock = true};
    block.ttl = 60, block.boot = 2, block.expires = Seconds{70};
    block.series_at = {Timestamp{5}, Timestamp{6}};
    block.row_at = {Timestamp{1}, Timestamp{2}, Timestamp{-3}, Timestamp{4}};
    block.row_expires = {Seconds{70}, Seconds{71}, Seconds{72}, Seconds{70}};
    block.tail_bytes = 1, block.tails[3] = 200;
    ++block.fields[0].words[3];
    block.fields.push_back({ColumnId{6}, 0, {0, block.add_text("on"), block.add_text(""), 0}, {1, 0, 0, 1}});
    block.fields.push_back({ColumnId{8}, 2, {0xFFFF, 1, 2, 3}});
    const Bytes bytes = encoding_of(block);
    CHECK_EQ(
        to_hex(bytes),
        "0000010232000b0007020303060402050000060002010200000f000b68616c6c3d68616c6c2d3000000d00086d657465723d6d30010137"
        "03006f6e92011900200f0c1205951346eda4687e4d54c309a3b06b120e7d92080090fb095444005c5e39959b592625829215d702");
    CHECK(meaning_of(ReadingCodec().decode({}, bytes).value()) == meaning_of(block));
    for (size_t size = 0; size < bytes.size(); ++size) CHECK_FALSE(ReadingCodec().decode({}, bytes.substr(0, size)));
    CHECK_FALSE(ReadingCodec().decode({}, bytes + '\0'));
    CHECK_FALSE(decode_mutation_body({}, bytes));
  }

  TEST_CASE("one reading for each of 1,000 series takes less than 2.5 bytes, with its key and tags") {
    CHECK_LT(encoding_of(meters(1000, 1)).size(), 2500);
  }

  TEST_CASE("a few bytes cannot expand beyond the limits, or repeat a row") {
    CHECK(decodes_with(kReadingRowsMax, 8, 1));
    CHECK_FALSE(decodes_with(kReadingRowsMax + 1, 1, 1));
    CHECK_FALSE(decodes_with(kReadingRowsMax, 9, 1));
    CHECK_FALSE(decodes_with(1, kReadingFieldsMax + 1, 1));
    CHECK_FALSE(decodes_with(2, 1, 0));
    ReadingBlock long_keys, decoded;
    for (int i = 0; i < 20; ++i) long_keys.add_series({}, Bytes(60'000, 'k'), {}, {}, 1);
    CHECK_FALSE(decode_series_names(encode_series_names(long_keys), 20, decoded));
    CHECK_LE(decoded.names.size(), kReadingTextBytesMax);
  }

  TEST_CASE("a long series becomes small mutations, and a full block takes no more") {
    ReadingBlock block = meters(1, kReadingRowsMax), joined;
    BlockMutations mutations(block);
    Mutation all, next;
    REQUIRE(mutations.next(all));
    while (mutations.next(next)) {
      CHECK_LT(next.bytes(), 40'000);
      merge_mutation(all, Mutation(next));
    }
    REQUIRE(add_mutation(joined, all));
    CHECK_FALSE(add_mutation(joined, next));
    CHECK(meaning_of(joined) == meaning_of(block));
  }

  TEST_CASE("a block refuses a mutation that it cannot express, and stays as it was") {
    ReadingBlock block = meters(1, 2);
    const auto takes = [&block](const CellView& cell, const Liveness& liveness, const Deletion& deletion = {}) {
      Mutation mutation = mutation_of(block, 0);
      mutation.rows[1].row.clear();
      RowBuilder row(mutation.rows[1].row);
      row.liveness(liveness), row.deletion(deletion), row.cell(cell), row.finish();
      return add_mutation(block, mutation);
    };
    const Timestamp at{7};
    CHECK_FALSE(takes({.at = at}, {}));
    CHECK_FALSE(takes({.at = at}, {Timestamp{8}}));
    CHECK_FALSE(takes({.at = at}, {at}, {Timestamp{6}}));
    CHECK_FALSE(takes({.kind = CellKind::tombstone, .at = at}, {at}));
    CHECK_FALSE(takes({.at = at, .has_path = true}, {at}));
    CHECK_FALSE(takes({.at = at, .value = Bytes(256, 'v')}, {at}));
    CHECK_FALSE(takes({.kind = CellKind::expiring, .at = at, .ttl = 1, .local = Seconds{1}}, {at, 1, Seconds{1}}));
    CHECK(encoding_of(block) == encoding_of(meters(1, 2)));
    CHECK(takes({.at = at}, {at}));
  }
}

}  // namespace ringlet::sim

// Column blocks by themselves. These tests also run on the other processors, where the golden bytes show that the bits are the same.
#include <doctest/doctest.h>

#include <cstdlib>
#include <fstream>

#include "core/base/checksum.h"
#include "core/storage/columns/column_cursor.h"
#include "core/storage/columns/column_decoder.h"
#include "core/storage/columns/column_encoder.h"
#include "core/storage/columns/residual_costs.h"
#include "tests/unit/storage/columns/column_kit.h"

namespace ringlet::testing {
namespace {

using namespace columns;
using Rows = std::map<Bytes, Bytes>;

const Bytes kKeyBegin = prefix_of_series("boiler-1") + '\x02';

struct Encoded {
  size_t rows = 0;
  Bytes block;
};

Encoded encode(const Table& table, const Rows& rows, const BlockVersion& newest = kFirstVersion) {
  const KeyTail tail(table);
  std::vector<PlainRow> plain;
  for (const auto& [position, row] : rows)
    plain.push_back({BytesView(position).substr(position.size() - tail.bytes()), row});
  const Bytes& first = rows.begin()->first;
  Encoded encoded;
  encoded.rows = encode_block(table, tail, kKeyBegin + first.substr(0, first.size() - tail.bytes()), plain, 1,
                              encoded.block, newest);
  return encoded;
}

Rows decode(BytesView block) {
  Bytes prepared;
  REQUIRE(prepare_block(block, prepared));
  RowColumns scratch;
  REQUIRE(has_true_summaries(prepared, scratch));
  Bytes stored;
  stored_form(prepared, stored);
  REQUIRE(stored == block);
  ColumnCursor cursor;
  cursor.open(prepared);
  Rows rows;
  for (uint32_t i = 0; i < cursor.rows(); ++i) {
    const Bytes position(cursor.position(i));
    rows[position] = cursor.row(i);
  }
  REQUIRE_FALSE(cursor.bad());
  return rows;
}

Bytes position_at(const Table& table, int64_t time) {
  const Bytes component = big_endian(time);
  return make_position(table, {component});
}

// 1,024 readings a minute apart that change by up to 0.3.
double bytes_per_reading(const std::function<int64_t(int64_t index, int64_t time)>& timestamp, uint32_t ttl,
                         int64_t jitter_ms = 1) {
  const TableRef table = series_table({TypeKind::timestamp}, {TypeKind::double_}, true);
  std::mt19937_64 rng(1);
  Rows rows;
  int64_t tenths = 215;
  for (int64_t i = 0; i < 1024; ++i) {
    const int64_t time =
        1'767'225'600'000 + 60'000 * i + static_cast<int64_t>(rng() % static_cast<uint64_t>(jitter_ms));
    tenths += static_cast<int64_t>(rng() % 7) - 3;
    rows[position_at(*table, time)] =
        inserted_row(timestamp(i, time), {double_value(static_cast<double>(tenths) / 10)}, ttl);
  }
  const Encoded encoded = encode(*table, rows);
  REQUIRE(decode(encoded.block) == rows);
  return static_cast<double>(encoded.block.size()) / 1024;
}

}  // namespace

TEST_SUITE("column blocks") {
  TEST_CASE("a sequence gives back any integers, by group and one by one") {
    for (uint64_t seed = 1; seed <= 600; ++seed) {
      CAPTURE(seed);
      std::mt19937_64 rng(seed);
      RandomIntegers integers(rng);
      std::vector<uint64_t> values(1 + rng() % 260);
      for (uint64_t& value : values) value = integers.next();
      const auto count = static_cast<uint32_t>(values.size());
      BitWriter out;
      encode_sequence(values, static_cast<unsigned>(seed % 2 * 3), out);
      Bytes bits, groups;
      out.finish(bits);
      bits.append(kBitPaddingBytes, '\xFF');
      BitReader in(bits.data(), 0, static_cast<uint32_t>(out.size()));
      const ParsedSequence sequence = parse_sequence(in, count, groups);
      REQUIRE_EQ(in.position(), out.size());
      const SequenceReader reader{bits.data(), reinterpret_cast<const ParsedGroup*>(groups.data())};
      std::vector<uint64_t> by_group(count), singly(count);
      bool is_intact = true;
      for (uint32_t first = 0; first < count; first += kGroupRows)
        is_intact &=
            reader.read_group(sequence, first / kGroupRows, std::min(count - first, kGroupRows), &by_group[first]);
      for (uint32_t i = 0; i < count; ++i) is_intact &= reader.read_one(sequence, i, singly[i]);
      REQUIRE(is_intact);
      REQUIRE(by_group == values);
      REQUIRE(singly == values);
    }
  }

  TEST_CASE("a sparse group whose indexes do not ascend is corrupt") {
    for (const uint64_t second_index : {2u, 3u, 4u}) {
      CAPTURE(second_index);
      BitWriter residuals, out;
      for (const uint64_t index : {uint64_t{3}, second_index}) {
        residuals.bits(index, 6);
        residuals.number(6);
      }
      for (const uint64_t base_step_and_factor : {0u, 0u, 1u}) out.number(base_step_and_factor);
      out.flag(false);
      out.bits(static_cast<uint64_t>(Code::sparse) << 2, 11);
      out.signed_number(0);
      out.number(residuals.size());
      out.append(residuals);
      Bytes bits, groups;
      out.finish(bits);
      bits.append(kBitPaddingBytes, '\0');
      BitReader in(bits.data(), 0, static_cast<uint32_t>(out.size()));
      std::vector<uint64_t> values(6);
      const ParsedSequence sequence = parse_sequence(in, 6, groups);
      REQUIRE_FALSE(in.bad());
      const SequenceReader reader{bits.data(), reinterpret_cast<const ParsedGroup*>(groups.data())};
      CHECK_EQ(reader.read_group(sequence, 0, 6, values.data()), second_index == 4);
      if (second_index == 4) CHECK(values == std::vector<uint64_t>{0, 0, 0, 7, 7, 0});
    }
  }

  TEST_CASE("random rows come back byte for byte, in order and one by one, and searches find them") {
    for (uint64_t seed = 1; seed <= 300; ++seed) {
      CAPTURE(seed);
      std::mt19937_64 rng(seed);
      const TableRef table = random_series_table(rng);
      const Rows rows = random_series(rng, *table, 8 + rng() % 200);
      const Encoded encoded = encode(*table, rows);
      REQUIRE_EQ(encoded.rows, rows.size());
      REQUIRE(decode(encoded.block) == rows);
      REQUIRE(decode(encode(*table, rows, kSecondVersion).block) == rows);
      Bytes prepared;
      REQUIRE(prepare_block(encoded.block, prepared));
      ColumnCursor cursor;
      for (int i = 0; i < 20; ++i) {
        if (i % 2 == 0) cursor.open(prepared);
        Bytes target = std::next(rows.begin(), static_cast<ptrdiff_t>(rng() % rows.size()))->first;
        if (rng() % 3 == 0) target[rng() % target.size()] = static_cast<char>(rng());
        if (rng() % 3 == 0) target.resize(rng() % (target.size() + 2), rng() % 2 == 0 ? '\0' : '\xFF');
        const auto expected = rows.lower_bound(target);
        const uint32_t found = cursor.find_position(target);
        REQUIRE_EQ(found, std::distance(rows.begin(), expected));
        if (expected == rows.end()) continue;
        REQUIRE(cursor.row(found) == expected->second);
        REQUIRE(cursor.key(found) == kKeyBegin + expected->first + '\x01');
        REQUIRE_EQ(cursor.find_key(kKeyBegin + expected->first), found);
      }
    }
  }

  TEST_CASE("vector instructions and the scalar form measure residuals alike") {
    std::mt19937_64 rng(1);
    for (unsigned round = 0; round < 500; ++round) {
      const uint64_t bound = low_bits(round % 27);
      std::vector<uint64_t> residuals(rng() % (kGroupRows + 1));
      for (uint64_t& residual : residuals)
        residual = (rng() % 2 == 0 ? rng() : (bound >> rng() % 24) + rng() % 4) & bound;
      REQUIRE(measure_residuals(residuals, bound) == measure_residuals(residuals, UINT64_MAX));
      for (const unsigned k : {0u, 1u, round % 64})
        REQUIRE_EQ(total_rice_bits(residuals, bound, k), total_rice_bits(residuals, UINT64_MAX, k));
    }
  }

  TEST_CASE("columns give the same block as their rows, and any part of it decodes to them") {
    size_t plain_blocks = 0;
    for (uint64_t seed = 1; seed <= 200; ++seed) {
      CAPTURE(seed);
      std::mt19937_64 rng(seed);
      const TableRef table = random_series_table(rng);
      Rows rows = random_series(rng, *table, 8 + rng() % 200);
      RowColumns all, part;
      bool is_plain = true;
      for (auto& [position, row] : rows) {
        if (seed % 3 == 0) row = with_fewer_cells(rng, row);
        is_plain = is_plain && part.assign_row(position, row) && all.append(part, {0, 1}, kFirstVersion.columns_max);
      }
      const Bytes block = encode(*table, rows).block;
      const auto end = static_cast<uint32_t>(1 + rng() % rows.size()), begin = static_cast<uint32_t>(rng() % end);
      Bytes prepared, built;
      REQUIRE(prepare_block(block, prepared));
      REQUIRE_EQ(decode_columns(prepared, 0, static_cast<uint32_t>(rows.size()), part), is_plain);
      if (!is_plain) continue;
      ++plain_blocks;
      const KeyTail tail(*table);
      encode_block(*table, tail, kKeyBegin + all.positions.substr(0, all.position_bytes - tail.bytes()), all,
                   {0, all.rows()}, built);
      REQUIRE(built == block);
      REQUIRE((decode_columns(prepared, begin, end, part) && part.rows() == end - begin));
      size_t bytes = 0;
      for (size_t i = 0; i < part.rows(); ++i, bytes += built.size()) {
        part.build_row(i, built);
        REQUIRE((part.position(i) == all.position(begin + i) && built == rows.at(Bytes(part.position(i)))));
      }
      REQUIRE_EQ(part.row_bytes({0, part.rows()}), bytes);
    }
    CHECK_GT(plain_blocks, 70);
  }

  TEST_CASE("readings of one shape come back byte for byte, also where their timestamps change their length") {
    using enum TypeKind;
    const TableRef table = series_table({timestamp}, {double_, int_, float_});
    for (const int64_t first_timestamp : {int64_t{-100}, int64_t{8100}, int64_t{1'767'312'000'000'000}}) {
      Rows rows;
      for (int32_t i = 0; i < 200; ++i)
        rows[position_at(*table, i)] =
            inserted_row(first_timestamp + i, {double_value(i * i % 97 / 10.0), big_endian(-i * i),
                                               big_endian(std::bit_cast<uint32_t>(i % 3 == 0 ? 0.1F : 1e30F))});
      CHECK((decode(encode(*table, rows).block) == rows));
    }
  }

  TEST_CASE("a block ends before a row that it cannot hold") {
    const TableRef table = series_table({TypeKind::timestamp}, {TypeKind::text});
    const Bytes long_value(kFirstVersion.value_bytes_max + 1, 'x');
    const std::function<void(RowBuilder&)> others[] = {
        [](RowBuilder& row) { row.deletion({Timestamp{9}, Seconds{1}}); },
        [](RowBuilder& row) { row.complex_deletion(ColumnId{1}, {Timestamp{9}, Seconds{1}}); },
        [](RowBuilder& row) { row.cell({.column = ColumnId{1}, .at = Timestamp{9}, .has_path = true, .path = "p"}); },
        [](RowBuilder& row) { row.cell({.column = ColumnId{1}, .kind = CellKind::counter, .at = Timestamp{9}}); },
        [&](RowBuilder& row) { row.cell({.column = ColumnId{1}, .at = Timestamp{9}, .value = long_value}); },
        [](RowBuilder& row) {
          row.liveness({.at = Timestamp{9}});
          row.clustering_as_written("c");
        },
        [](RowBuilder& row) {
          row.liveness({Timestamp{9}, 5, Seconds{5}, 1});
          row.cell({.column = ColumnId{1},
                    .kind = CellKind::expiring,
                    .at = Timestamp{9},
                    .ttl = 5,
                    .local = Seconds{5},
                    .boot = 2});
        },
        [](RowBuilder& row) {
          for (uint32_t column = 1; column <= kFirstVersion.columns_max + 1; ++column)
            row.cell({.column = ColumnId{column}, .at = Timestamp{9}});
        }};
    for (const auto& build : others) {
      Rows rows;
      for (int64_t time = 0; time < 3; ++time) rows[position_at(*table, time)] = inserted_row(5, {"on"});
      const Rows before = rows;
      RowBuilder builder(rows[position_at(*table, 3)]);
      build(builder);
      builder.finish();
      rows[position_at(*table, 4)] = inserted_row(5, {"off"});
      CHECK(decode(encode(*table, rows).block) == before);
    }
  }

  TEST_CASE("timestamps and TTLs that follow a pattern take almost no space") {
    constexpr int64_t kNow = 1'767'312'000'000'000;
    const double alone = bytes_per_reading([](int64_t, int64_t) { return kNow; }, 0);
    CHECK_LT(alone, 0.5);
    CHECK_LT(bytes_per_reading([](int64_t index, int64_t) { return kNow + index; }, 0), alone + 0.01);
    CHECK_LT(bytes_per_reading([](int64_t index, int64_t) { return kNow + index; }, 2'592'000), alone + 0.03);
    const double jittered = bytes_per_reading([](int64_t, int64_t) { return kNow; }, 0, 200);
    CHECK_LT(jittered, alone + 1.2);
    CHECK_LT(bytes_per_reading([](int64_t, int64_t time) { return 1000 * time + 350; }, 2'592'000, 200),
             jittered + 0.03);
  }

  TEST_CASE("a block that is truncated or has more bytes is rejected") {
    std::mt19937_64 rng(3);
    const TableRef table = series_table({TypeKind::timestamp}, {TypeKind::double_, TypeKind::text});
    const Bytes block = encode(*table, random_series(rng, *table, 100)).block;
    Bytes prepared;
    for (size_t size = 0; size < block.size(); ++size) REQUIRE_FALSE(prepare_block(block.substr(0, size), prepared));
    CHECK_FALSE(prepare_block(block + '\0', prepared));
  }

  TEST_CASE("the bytes of a block stay as they are: version 1") {
    using enum TypeKind;
    const TableRef table = series_table({timestamp}, {double_, float_, decimal, text, int_}, true);
    constexpr uint64_t kDoubles[] = {0x4035800000000000, 0x403599999999999A, 0x3FD3333333333334, 0x8000000000000000,
                                     0x7FF8000000000001, 0xC05EDD2F1A9FBE77, 0x4035B33333333333, 0x4035CCCCCCCCCCCD};
    constexpr uint32_t kFloats[] = {0x41AC0000, 0x41ACCCCD, 0x3E99999A, 0xC2F6E979};
    Rows rows;
    for (uint32_t i = 0; i < 70; ++i) {
      const int64_t time = 1'767'225'600'000 + int64_t{1000} * i + i * i % 7;
      const std::vector<Bytes> values = {big_endian(kDoubles[i * i % 11 % 8]), big_endian(kFloats[i % 4]),
                                         big_endian(1 + i % 2) + big_endian(static_cast<uint16_t>(2001 + 3 * i)),
                                         i % 9 == 0 ? "alarm" : "ok", big_endian(i * i - 100)};
      rows[position_at(*table, time)] =
          inserted_row(1000 * time + i % 5, {values.begin(), values.end() - (i == 7 ? 2 : 0)}, i < 60 ? 3600 : 0);
    }
    constexpr std::string_view kGolden =
        "1d89e04c0ae430a158626f696c65722d31000102fd7ffffe6489244a7601076f6b616c61726d6e001900201023a4238308e2b82add1e"
        "0efdc0e00d12c641c23848180709e320611c248c83847190300e12c60d248cfcf92061f9e6200383cf29e014700a38059c024e01a780"
        "53c029e014700a38059c32e0144c1008534024c900a07893a2804892014061521410493200282c345ea83fe239041200009078ff1419"
        "8049915fea7c3f355ebacd80894160e5d02299bfffffffffffffff3f00000000000000a0200383cf700c2181e1184202c33184048663"
        "08090cc71012188e213402c34d8a02224906008544c289948650071601001badd9c668430b766820107f3320784b4b4b4b4b4b4b4b4b"
        "4b4b4b4b4b4b4bb3b493a280489201402106911850e40286f60f50680f00e80eb0670e60e70d10670dc0e60c70660c20e60bd0650b80"
        "e50a30650ae0e40990640940e408f06308a0e30750630700e306b0620660e205106205c0e10470610420e103d0600380e002306002e0"
        "df01905f0140df00f05e00a0de4f009a370086170072773208087119106076080260ae4180be490820b60b018ec62100cb632d408088"
        "27a3801827ddc71f001c6400eadc4c060201020408102040801870320a8871d27dfc01c0412020513542126386a8e0c1c1dfdddbd9d7"
        "d5d3d1cfcdcbc9c7c5c3e17f7f9fbfd7e7f1777b9d3e97c72190886442a9582e988c66c3e9785e40424446484a4c4e5052948a1248d0"
        "3f0078e8d1c50f28";
    Bytes golden;
    REQUIRE(from_hex(kGolden, golden));
    CHECK_EQ(to_hex(encode(*table, rows).block), to_hex(golden));
    CHECK(decode(golden) == rows);
  }

  TEST_CASE("a block of version 2 holds a thousand columns, and long texts in little space") {
    const TableRef wide = series_table({TypeKind::timestamp}, std::vector(1000, TypeKind::double_));
    const TableRef noted = series_table({TypeKind::timestamp}, {TypeKind::text, TypeKind::int_});
    Rows numbers, texts;
    for (int32_t i = 0; i < 40; ++i) {
      std::vector<Bytes> values;
      for (int32_t column = 0; column < 1000; ++column) values.push_back(double_value((column + i * i % 9) / 10.0));
      numbers[position_at(*wide, i)] = inserted_row(5, values);
      texts[position_at(*noted, i)] = inserted_row(5, {std::to_string(i) + Bytes(2000, 'x'), big_endian(i)});
    }
    CHECK((decode(encode(*wide, numbers, kSecondVersion).block) == numbers));
    const Bytes block = encode(*noted, texts, kSecondVersion).block;
    CHECK((decode(block) == texts));
    CHECK_LT(block.size(), 2000);
  }

  TEST_CASE("the bytes of a block stay as they are: version 2, whose summaries are checked") {
    using enum TypeKind;
    const TableRef table = series_table({timestamp}, {double_, text, int_});
    Rows rows;
    for (int32_t i = 0; i < 128; ++i)
      rows[position_at(*table, i)] = inserted_row(5, {double_value((i * i * i % 1009 - 500) / 10.0),
                                                      i == 3 ? Bytes(300, 'n') : "ok", big_endian(i * i * i % 127)});
    const Bytes block = encode(*table, rows, kSecondVersion).block;
    constexpr std::string_view kGolden =
        "001d89e04c0ae430a158626f696c65722d3100010202800000000000000001812e0e3f6f6b6e0100ff14506e6e6e6e6e0420b23d954003"
        "2c14929ecf8022000480c00640f481cd5500668bbe50cfce622d573cb43d71c9a9d3e2e20ec3aa771a80fbb6e2af84e0b9297c7cf22c23"
        "58c7b1d5f45ac9aced845de26376d9377665a9c8c3e0328878178a4a14cf0cced54a6c49e43678d9a2e6ba12de2093568860db496c6a86"
        "ea6a9a2a26e75960ca45e9763e4bdb8925c3e6ec5fc26fda5085b4c2af3c515c5a14779c1999d505404c1dedfe525866d438ae9df450b9"
        "ea7f56800c401d4a25934140244300201008c864e0104000b101f6b35982f7dd6b9a9a49d0b51ef0d7d7663641d667179849c1bec77cad"
        "118afbf555f00a6d40f30bf49b84de05f30645218398ef81ccbe9bf5959cd143bc6ce0179af9257b213d1485a8df29d09990d0b7cdf413"
        "41733fc9501401bf02f5b5c9b2322124b43799043ff2dd0f909ea7e82196e9c67d2ce801";
    CHECK_EQ(to_hex(block), kGolden);
    CHECK((decode(block) == rows));
    Bytes prepared;
    REQUIRE(prepare_block(block, prepared));
    const DigitSummary* const summary = summary_of(prepared, *find_slot(prepared, table->regulars[2].id));
    REQUIRE(summary != nullptr);
    int64_t sum = 0;
    for (int32_t i = 0; i < 128; ++i) sum += i * i * i % 127;
    CHECK((summary->least == 0 && summary->greatest == 126 && summary->sum == sum));
    Bytes altered = block;
    altered[altered.size() - 2] ^= 0x40;  // in the last sum
    RowColumns scratch;
    CHECK_FALSE((prepare_block(altered, prepared) && has_true_summaries(prepared, scratch)));
    if (std::getenv("RINGLET_WRITE_FUZZ_SEEDS") != nullptr)
      std::ofstream("tests/fuzz/corpus/columns_fuzz/block_of_version_2", std::ios::binary) << block;
  }

  // RINGLET_WRITE_FUZZ_SEEDS=1 writes the first of these blocks as seeds, from the repository's root.
  TEST_CASE("every processor encodes the same rows as the same bytes") {
    Bytes all;
    for (uint64_t seed = 1; seed <= 60; ++seed) {
      std::mt19937_64 rng(seed);
      const TableRef table = random_series_table(rng);
      const Bytes block = encode(*table, random_series(rng, *table, 70)).block;
      all += block;
      if (seed <= 30 && std::getenv("RINGLET_WRITE_FUZZ_SEEDS") != nullptr)
        std::ofstream("tests/fuzz/corpus/columns_fuzz/block_" + std::to_string(seed), std::ios::binary) << block;
    }
    CHECK_EQ(checksum32(all, 0), 1067776746u);
  }
}

}  // namespace ringlet::testing

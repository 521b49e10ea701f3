// Series blocks by themselves. These tests also run on the other processors.
#include "core/storage/columns/series_block.h"

#include <doctest/doctest.h>

#include "core/storage/sstable/sstable_block.h"
#include "tests/unit/storage/columns/column_kit.h"

namespace ringlet::testing {
namespace {

Bytes block_of_series(int count) {
  std::map<Bytes, Bytes> entries;
  for (int i = 0; i < count; ++i) {
    const Bytes name = "pump" + std::to_string(i * 37),
                prefix = prefix_of_series((i == 1 ? Bytes(1, '\0') : "id=") + name);
    const int64_t at = 1'767'312'000'000'000 + int64_t{5000} * (i % 2);
    entries[prefix + '\x01'] = tag_row(at, i == 2 ? "not in the key" : name);
    entries[prefix + "\x02t\x01"] =
        inserted_row(at + 9, {double_value(i == 3 ? 1 / 3.0 : (200 + i) / 10.0)}, i == 2 ? 60 : 0);
  }
  BlockBuilder block(kDataRestartInterval);
  for (const auto& [key, row] : entries) block.add(key, row);
  return Bytes(block.finish());
}

Bytes packed_series(BytesView block) {
  Bytes packed;
  REQUIRE(columns::pack_series_block(block, packed));
  return packed;
}

bool unpacks_to(BytesView packed, BytesView block) {
  Bytes unpacked(block.size(), 'x');
  return columns::unpack_series_block(packed, unpacked) && unpacked == block;
}

}  // namespace

TEST_SUITE("series blocks") {
  TEST_CASE("any bytes come back exactly, even if they are not a valid block") {
    const Bytes valid = block_of_series(5);
    for (size_t at = 0; at < valid.size(); ++at)
      for (const char byte : {'\0', '\x01', '\x08', '\xFE', '\xFF'}) {
        Bytes block = valid;
        block[at] = byte;
        REQUIRE(unpacks_to(packed_series(block), block));
      }
  }

  TEST_CASE("a block that is truncated or has more bytes is rejected") {
    Bytes block = block_of_series(5);
    const Bytes packed = packed_series(block);
    for (size_t size = 0; size < packed.size(); ++size)
      REQUIRE_FALSE(columns::unpack_series_block(packed.substr(0, size), block));
    CHECK_FALSE(columns::unpack_series_block(packed + '\0', block));
  }

  TEST_CASE("the bytes of a block stay as they are: version 1") {
    constexpr std::string_view kGolden =
        "1d2322c006e2ecfd18d7912f4afc51f021074a84519eab7aca174a2db90343001513000100f30269643d70756d703030300001010009"
        "10fe18001307080074140314027401011700610118083fd55501003300141a24000645000a4400f4070e6e6f7420696e20746865206b"
        "6579130322027401034b00933cf0d2ae157800011a090014084e00350013120b0012ff9d000a580012061f001d129b00021800004200"
        "11110700079b000a420011051c000f410003500000000000";
    Bytes golden;
    REQUIRE(from_hex(kGolden, golden));
    const Bytes block = block_of_series(4), packed = packed_series(block);
    CAPTURE(to_hex(packed));
    CHECK(unpacks_to(golden, block));
    CHECK(ByteReader(packed).sized_bytes() ==
          ByteReader(golden).sized_bytes());  // the rest depends on the version of LZ4
  }
}

}  // namespace ringlet::testing

// The DELTA encodings, on bytes written out from the format's description.
#include "core/formats/parquet/parquet_encodings.h"

#include <doctest/doctest.h>

#include <vector>

namespace ringlet {
namespace {

Bytes encoded(std::string_view hex) {
  Bytes bytes;
  REQUIRE(from_hex(hex, bytes));
  return bytes;
}

std::vector<int64_t> numbers_in(BytesView bytes) {
  std::vector<int64_t> numbers;
  ParquetDeltas deltas(bytes);
  while (const auto number = deltas.next()) numbers.push_back(static_cast<int64_t>(*number));
  return numbers;
}

std::vector<Bytes> strings_in(BytesView bytes, bool has_prefixes) {
  std::vector<Bytes> strings;
  ParquetDeltaStrings deltas(bytes, has_prefixes);
  while (const auto value = deltas.next()) strings.emplace_back(*value);
  return strings;
}

TEST_SUITE("parquet encodings") {
  TEST_CASE("deltas are summed, and the padding of the last miniblock is no value") {
    const Bytes bytes = encoded("800104080e0302ffffffc03f000000000000abcd");
    CHECK_EQ(numbers_in(bytes), std::vector<int64_t>{7, 5, 3, 1, 2, 3, 4, 5});
    CHECK_EQ(ParquetDeltas(bytes).bytes_after(), "\xab\xcd");
  }

  TEST_CASE("strings are made of their lengths and of the prefixes that they share") {
    const Bytes lengths = encoded("80010402060100000000");  // 3, 2
    CHECK_EQ(strings_in(lengths + "abcde", false), std::vector<Bytes>{"abc", "de"});
    CHECK_EQ(strings_in(encoded("80010402000400000000") + lengths + "abcde", true), std::vector<Bytes>{"abc", "abde"});
    CHECK_EQ(strings_in(encoded("80010402000800000000") + lengths + "abcde", true), std::vector<Bytes>{"abc"});
    CHECK_EQ(strings_in(lengths + "abcd", false), std::vector<Bytes>{"abc"});
  }

  TEST_CASE("malformed deltas end the values") {
    CHECK(numbers_in(encoded("800100080e")).empty());                                     // no miniblocks
    CHECK_EQ(numbers_in(encoded("800104080e0341000000")), std::vector<int64_t>{7});       // 65 bits
    CHECK_EQ(numbers_in(encoded("800104080e0302000000c0")), std::vector<int64_t>{7});     // truncated
    CHECK(ParquetDeltas(encoded("800104ffffffff0f0e0300000000")).bytes_after().empty());  // more values than blocks
  }
}

}  // namespace
}  // namespace ringlet

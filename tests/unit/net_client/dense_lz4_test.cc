// The library's decoder is the oracle.
#include "net/client/dense_lz4.h"

#include <doctest/doctest.h>

#include <random>

#include "net/client/cql_codec.h"
#include "net/cql/compression.h"

namespace ringlet::client {
namespace {

TEST_CASE("the LZ4 library decodes what the dense encoder writes") {
  std::mt19937 random(1);
  for (size_t round = 1; round < 600; ++round)
    for (const unsigned letters : {1, 3, 256}) {
      Bytes plain(round == 599 ? kDenseLz4BytesMax : round, '\0'), packed, unpacked;
      for (char& byte : plain) byte = static_cast<char>(random() % letters);
      append_dense_lz4(plain, packed);
      REQUIRE((wire::decompress_block(packed, plain.size(), unpacked) && unpacked == plain));
    }
}

TEST_CASE("a dense batch of 60 readings leaves room for its headers within 25 bytes a reading") {
  std::mt19937 random(1);
  const auto big = [](uint64_t number) {
    Bytes bytes;
    ByteWriter(bytes).big(number);
    return bytes;
  };
  std::vector<CqlBatchPart> parts;
  for (uint64_t i = 0, hundredths = 2150; i < 60; ++i, hundredths = hundredths + random() % 31 - 15) {
    const uint64_t time = 1'767'225'600'000 + i * 10'000 + random() % 100;
    const auto value = std::bit_cast<uint64_t>(static_cast<double>(hundredths) / 100);
    parts.push_back({"0123456789abcdef",
                     {"north", "sensor=boiler-1", big(time), Bytes(4, '\0'), big(value),
                      big(time * 1000 + random() % 20'000), Bytes(4, '\0')}});
  }
  Bytes request;
  append_unlogged_batch(0, parts, 6, request);
  compress_request(request, 0);
  CHECK_LE(request.size(), 22 * parts.size());
}

}  // namespace
}  // namespace ringlet::client

// The requests that an uplink compresses. The server's decoder is the oracle.
#include <doctest/doctest.h>

#include <random>

#include "net/client/cql_codec.h"
#include "net/cql/compression.h"

namespace ringlet::client {
namespace {

TEST_CASE("a compressed request has the same body, and is never larger") {
  std::mt19937 random(1);
  for (const size_t bytes : {0, 1, 12, 13, 20, 100, 599, 65'535, 65'536, 200'000})
    for (const unsigned letters : {1, 3, 256}) {
      Bytes payload(bytes, '\0'), plain, body;
      for (char& byte : payload) byte = static_cast<char>(random() % letters);
      append_call(0, 1, payload, plain);
      Bytes packed = plain;
      compress_request(packed, 0);
      if (letters == 1 && bytes >= 100) CHECK_LT(packed.size(), plain.size() / 2);
      if (packed == plain) continue;
      CHECK_LT(packed.size(), plain.size());
      REQUIRE(wire::decompress_body(BytesView(packed).substr(kCqlHeaderBytes), plain.size(), body));
      CHECK(body == plain.substr(kCqlHeaderBytes));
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

// The envelope that carries a trace's session id to a replica.
#include <doctest/doctest.h>

#include "core/replication/rpc/messages.h"

using namespace ringlet;

TEST_CASE("a traced message carries its session id in an envelope with its own checksum") {
  const Uuid session{{7}};
  const Bytes bare = encode_owing({RingVersion{1}, SchemaVersion{2}}), traced = with_trace(bare, session);
  CHECK_EQ(with_trace(bare, std::nullopt), bare);
  CHECK_EQ(to_hex(traced), "a4eaae313107000000000000000000000000000000" + to_hex(bare));
  CHECK(decode_message(traced).value().trace == session);
  const Horizons horizons({{TableId{{7}}, Timestamp{3}}});
  CHECK(decode_message(with_horizons(traced, horizons, true)).value().trace == session);
  for (size_t at = 0; at < traced.size(); ++at) {
    Bytes damaged = traced;
    damaged[at] ^= 2;
    CHECK_FALSE(decode_message(damaged));
    CHECK_FALSE(decode_message(traced.substr(0, at)));
  }
}

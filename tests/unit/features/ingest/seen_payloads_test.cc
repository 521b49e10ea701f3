// Which retained messages count as replays, given a topic's earlier payloads.
#include "core/features/ingest/mqtt/seen_payloads.h"

#include <doctest/doctest.h>

namespace ringlet::ingest {
namespace {

SeenPayloads after_live_payloads(std::initializer_list<uint32_t> payloads) {
  SeenPayloads seen;
  for (const uint32_t payload : payloads) seen.note(payload, Replay::unknown);
  return seen;
}

}  // namespace

TEST_CASE("a meter's old retained value is a repeat, and one that was never seen is not") {
  const SeenPayloads seen = after_live_payloads({1000, 1100, 1200, 1100, 1300});
  for (const bool was_subscribed : {false, true}) {
    CHECK(seen.judge(1000, was_subscribed) == Replay::repeat);
    CHECK(seen.judge(1300, was_subscribed) == Replay::repeat);
    CHECK(seen.judge(1400, was_subscribed) == Replay::unknown);
  }
}

TEST_CASE("a door may have opened again, unless the broker would have queued that") {
  constexpr uint32_t kClosed = 0, kOpen = 1;
  const SeenPayloads seen = after_live_payloads({kClosed, kOpen, kClosed});
  CHECK(seen.judge(kClosed, false) == Replay::repeat);
  CHECK(seen.judge(kOpen, false) == Replay::unknown);
  CHECK(seen.judge(kOpen, true) == Replay::delivered);
  CHECK(seen.left_open().judge(kClosed, false) == Replay::unknown);
}

TEST_CASE("a door's retained payload is a repeat once it is known to be old, until another one is replayed") {
  constexpr uint32_t kClosed = 0, kOpen = 1;
  SeenPayloads seen = after_live_payloads({kOpen, kClosed, kOpen, kClosed});
  seen.note(kOpen, seen.judge(kOpen, true), true);
  CHECK_EQ(to_hex(encode_seen_payloads(seen)), "0103000200000001030000000001");
  CHECK(seen.left_open().judge(kOpen, false) == Replay::repeat);
  seen.note(kClosed, seen.judge(kClosed, true), true);
  CHECK(seen.judge(kOpen, false) == Replay::unknown);
}

TEST_CASE("the first payloads and a replayed one outlast any number of later ones") {
  SeenPayloads seen;
  for (uint32_t payload = 0; payload < 1000; ++payload) {
    seen.note(payload, Replay::unknown);
    if (payload == 510) seen.note(500, seen.judge(500, false));
  }
  CHECK_EQ(seen.payloads.size(), SeenPayloads::kPayloadsMax);
  for (const uint32_t payload : {0U, 500U, 990U}) CHECK(seen.judge(payload, false) == Replay::repeat);
  CHECK(seen.judge(700, true) == Replay::delivered);
  CHECK(seen.judge(2000, false) == Replay::unknown);
}

TEST_CASE("a topic's payloads keep their bytes, and a record that is cut short is rejected") {
  const SeenPayloads seen = after_live_payloads({1, 2, 1, 3});
  const Bytes stored = encode_seen_payloads(seen);
  CHECK_EQ(to_hex(stored), "01030303000000010100000002010000000300");
  CHECK(decode_seen_payloads(stored).value() == seen);
  CHECK(decode_seen_payloads(encode_seen_payloads(seen.left_open())).value() == seen.left_open());
  for (size_t n = 0; n < stored.size(); ++n) CHECK_FALSE(decode_seen_payloads(stored.substr(0, n)).has_value());
}

}  // namespace ringlet::ingest

// The verdict on a replay, the choice of the payloads that stay, and the bytes.
#include "core/features/ingest/mqtt/seen_payloads.h"

#include <algorithm>

#include "core/base/fields.h"

namespace ringlet::ingest {
namespace {

constexpr uint8_t kSeenPayloadsVersion = 1;

void seen_payload_fields(Fields& f, SeenPayloads& seen) {
  f.version(kSeenPayloadsVersion);
  bool has_newest = seen.newest.has_value();
  f.flags({&seen.is_complete, &has_newest});
  f.optional(seen.newest, has_newest);
  f.list(seen.payloads, [&f](SeenPayloads::Payload& one) {
    f.big_endian(one.hash);
    f.flags({&one.recurs, &one.is_left_behind});
  });
  f.require(seen.payloads.size() <= SeenPayloads::kPayloadsMax);
}

}  // namespace

Replay SeenPayloads::judge(uint32_t payload, bool was_subscribed) const {
  const auto found = std::ranges::find(payloads, payload, &Payload::hash);
  const bool is_known = found != payloads.end();
  if (newest == payload || (is_known && (!found->recurs || found->is_left_behind))) return Replay::repeat;
  return was_subscribed && (is_known || !is_complete) ? Replay::delivered : Replay::unknown;
}

void SeenPayloads::note(uint32_t payload, Replay judged, bool was_subscribed) {
  auto found = std::ranges::find(payloads, payload, &Payload::hash);
  if (found == payloads.end()) {
    if (payloads.size() == kPayloadsMax) {
      payloads.erase(payloads.begin() + kKeptMax);
      is_complete = false;
    }
    found = payloads.insert(payloads.end(), Payload{payload});
  } else if (judged == Replay::unknown && newest.value_or(payloads.back().hash) != payload) {
    for (auto one = payloads.begin(); one != payloads.end(); ++one) one->recurs |= one >= found || one->hash == newest;
  }
  if (judged != Replay::unknown) {
    const bool is_left_behind = found->is_left_behind || (was_subscribed && newest && *newest != payload);
    for (Payload& one : payloads) one.is_left_behind = is_left_behind && one.hash == payload;
  }
  if (judged == Replay::unknown)
    newest = payload;
  else if (found - payloads.begin() >= static_cast<ptrdiff_t>(kKeptMax))
    std::rotate(payloads.begin() + kKeptMax - 1, found, found + 1);
}

Bytes encode_seen_payloads(const SeenPayloads& seen) { return encode_record(seen, seen_payload_fields); }

Result<SeenPayloads> decode_seen_payloads(BytesView bytes) {
  return decode_record<SeenPayloads>(bytes, seen_payload_fields, "the payloads of an MQTT topic");
}

}  // namespace ringlet::ingest

// SeenPayloads: hashes of the payloads that one topic has had, which tell a broker's replay from a retained message that is new. Pure.
//
// A broker clears the retain flag on live delivery, so any payload may be the retained one. A topic that comes back to its payloads, as a
// door does, may also have come back to one while nobody listened. Only its newest payload is sure to be a repeat then, and one that the
// broker is known to have kept while later ones were not retained.
//
// Version 1, from format version 5 on: u8 version, u8 flags (1: is_complete, 2: has a newest), vint newest if so, vint n, n x (u32, u8 flags
// (1: recurs, 2: is_left_behind)).
//
// Always holds: it has at most kPayloadsMax. The first kKeptMax, among them the last one that was replayed, are never displaced by live ones.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "core/base/bytes.h"
#include "core/base/result.h"

namespace ringlet::ingest {

// What is known about a message that a broker sent because it is retained.
enum class Replay : uint8_t {
  unknown,    // the stored rows decide
  delivered,  // the session had it before. Points with a time are still looked up, because that is exact
  repeat,     // this payload was stored
};

struct SeenPayloads {
  static constexpr size_t kPayloadsMax = 32, kKeptMax = 8;

  // `was_subscribed`: the broker has delivered or queued it, because it was published during this connection, or at QoS 1 or 2 during the session.
  Replay judge(uint32_t payload, bool was_subscribed) const;
  void note(uint32_t payload, Replay judged, bool was_subscribed = false);  // a live message is `unknown`
  // What to store if later payloads may not be stored.
  SeenPayloads left_open() const { return {.payloads = payloads, .newest = {}, .is_complete = false}; }

  struct Payload {
    uint32_t hash = 0;
    bool recurs = false;          // the topic has gone back to this payload, or from it to an earlier one
    bool is_left_behind = false;  // it was the last one replayed, and the topic had certainly had later ones
    friend bool operator==(const Payload&, const Payload&) = default;
  };
  std::vector<Payload> payloads;   // by their first arrival
  std::optional<uint32_t> newest;  // none: there is none, or later ones may have arrived
  bool is_complete = true;         // `payloads` has all that the topic had
  friend bool operator==(const SeenPayloads&, const SeenPayloads&) = default;
};

Bytes encode_seen_payloads(const SeenPayloads& seen);
Result<SeenPayloads> decode_seen_payloads(BytesView bytes);

}  // namespace ringlet::ingest

// CheckIn: the one periodic message between members. With it a node asks a peer whether it may act as a member, and both tell their epoch,
// clock and progress. It also carries a heartbeat and the peer's release.
//
// Release 0.1.0 rejects a check-in as a message of an unknown version, and 0.2.0 reads it up to the epoch. A later release may append
// fields, which the decoder skips.
//
// Message: u32 checksum of what follows (little-endian, seeded with the tag), u8 tag 0x7e, u8 kind, u8 standing, 8 bytes run (big-endian),
// sized address, sized twin, vint ring version, vint catalog version, signed vint wall clock, u8 flags (bit 0 it is trusted, 1 confirmed,
// 2 has future data), the epoch (epoch.h), [the status (member_status.h), [sized heartbeat, sized version]].
#pragma once

#include "core/catalog/ring.h"
#include "core/membership/epoch.h"
#include "core/membership/member_status.h"

namespace ringlet {

// What a peer says of the node that asked.
enum class Standing : uint8_t {
  member,
  unknown,      // the peer has not learned yet that it joined
  other_epoch,  // the two belong to different recoveries
  removed,
  lost,   // the ring was recovered without it
  clone,  // the peer reaches another process with its ID
};

struct CheckIn {
  enum class Kind : uint8_t {
    request,
    probe,  // a request that changes nothing at the peer
    reply,
  };
  Kind kind = Kind::request;
  Standing standing = Standing::member;  // in a reply
  uint64_t run = 0;                      // random for each start; 0: the sender has stopped acting as a member
  std::string address{};                 // the sender's HOST:PORT
  std::string twin{};                    // in a reply: where another process with the asking node's ID was seen
  RingVersion ring{};
  SchemaVersion catalog{};
  Timestamp wall{0};  // of the sender's machine
  bool is_clock_trusted = false;
  Epoch epoch{};
  bool is_clock_confirmed = false;  // it is trusted, and still shows the time that a trusted majority had
  std::optional<MemberStatus> status{};
  // Only beside a status; empty: none. A request has a greeting, and its reply the response to that (core/replication/rpc/heartbeat.h) and
  // a NodeVersion (version_messages.h).
  Bytes heartbeat{}, version{};
  bool has_future_data = false;  // on the sender itself (core/time/future_data_hint.h)
  bool operator==(const CheckIn&) const = default;
};

Bytes encode_check_in(const CheckIn& message);
Result<CheckIn> decode_check_in(BytesView bytes);  // Errc::corrupt
bool is_check_in(BytesView bytes);                 // by its tag

// The standing of `node`, which sent `request`, apart from clones. Pure.
Standing judge_standing(const Ring& ring, const Epoch& epoch, const NodeId& node, const CheckIn& request);

}  // namespace ringlet

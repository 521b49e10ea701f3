// What nodes that share a ring secret send each other, and how they prove that they have it. Pure.
//
// Always holds
//   - only keyed hashes (HMAC-SHA-256) of the secret leave a node, each kind with its own label
//   - a report is bound to the nonce of its request and names its sender's TLS key. A join proof is bound to that key and to the
//     joining node's key, so a relay can use neither. No clock takes part
//
// Request, version 1: u8 0x4d, u8 version, 16 bytes nonce. The first byte sets it apart from the questions of core/peer/admission.h.
// Report, version 1: u8 0x4d, u8 version, the fields of MemberReport in order (core/base/fields.h), 32 bytes keyed hash.
// A RingSummary is requested and sent in the same way, with 2 in the place of the version. That request ends with a keyed hash too,
// so that strangers do not learn the size of the data. Release 0.4.0 rejects it.
// Request for readmission (readmission.h), which it rejects too: u8 0x4d, u8 3, an AskEntry as core/peer/admission.h encodes it.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/peer/admission.h"

namespace ringlet {

inline constexpr size_t kReportNonceBytes = 16;

struct MemberReport {
  enum class State : uint8_t {
    empty,     // it belongs to no ring
    entering,  // it is founding a ring or asking for admission
    forming,   // it belongs to a ring, but has stored no catalog in which that ring is complete
    formed,    // its ring may have acknowledged writes
  };
  std::string name;  // NAME:PORT
  NodeId node;
  State state = State::empty;
  bool is_witness = false;
  FormatVersion format = kFirstFormat;  // the active one
  Bytes list;                           // list_digest() of its --members
  std::string key;                      // as NodeKey has it
  std::string authority;                // the fingerprint of its CA
  bool operator==(const MemberReport&) const = default;
};

// What a member says about its ring, so that an operator can tell two rings apart.
struct RingSummary {
  std::set<NodeId> members;
  uint64_t age_seconds = 0;        // for which the member is known to have been in that ring
  uint64_t tables = 0, bytes = 0;  // the users' tables, and their size on the member
  bool operator==(const RingSummary&) const = default;
};

Status check_ring_secret(BytesView secret);  // Errc::config if it is short or plainly not random
Bytes secret_fingerprint(BytesView secret);
Bytes list_digest(const std::vector<std::string>& names);

Bytes encode_report_request(const Bytes& nonce);
std::optional<Bytes> decode_report_request(BytesView bytes);  // its nonce
Bytes encode_member_report(const MemberReport& report, BytesView secret, BytesView nonce);
Result<MemberReport> decode_member_report(BytesView bytes, BytesView secret, BytesView nonce);

Bytes encode_summary_request(const Bytes& nonce, BytesView secret);
std::optional<Bytes> decode_summary_request(BytesView bytes, BytesView secret);  // its nonce
Bytes encode_ring_summary(const RingSummary& summary, BytesView secret, BytesView nonce);
std::optional<RingSummary> decode_ring_summary(BytesView bytes, BytesView secret, BytesView nonce);

Bytes encode_readmission_request(const AskEntry& entry);
std::optional<AskEntry> decode_readmission_request(BytesView bytes);

// Takes the place of an invitation's secret in `entry`, for the member that has `member_key`.
Bytes join_proof(BytesView secret, const std::string& member_key, AskEntry entry);

}  // namespace ringlet

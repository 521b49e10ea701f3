// What the nodes of a ring ask each other about an uplink. They are sent from format version 2 on, as Traffic::bulk.
//
// Both messages, version 1: u32 checksum of the rest (little-endian), u8 PeerTag::uplinks, u8 version, then
//   question  u8 kind, u64 uplink ID, table, u8 deep, signed vint first and last token and timestamp, vint n, n x u64 hash
//   answer    u8 0xFF, u8 flags (bit 0 known, 1 failing, 2 copying), vint buffer age in microseconds, rows spilled, signed vint floor, vint
//             settled, vint n, n bits (lowest first), the report's members in the order of messages.cc, text
// Texts are sized bytes, and u64 is big-endian.
#pragma once

#include <string>
#include <vector>

#include "core/catalog/ring.h"
#include "core/env/env.h"
#include "core/features/uplink/receipts.h"
#include "core/features/uplink/report.h"
#include "core/features/uplink/scheduler/replicas.h"

namespace ringlet {

struct UplinkQuestion {
  enum class Kind : uint8_t {
    receipts,  // and the ReplicaStatus of the table
    report,
    refused,  // the rows that were set aside
    noted,    // clear the record of losses
    skip,     // set the failing rows aside
    retry,    // do not wait for the backoff
    settled,  // the rows in `receipts` are about to be streamed to the node, which need not send them
  };
  Kind kind = Kind::receipts;
  uint64_t uplink = 0;
  std::string table = {};  // "keyspace.table"
  ReceiptQuery receipts = {};
  friend bool operator==(const UplinkQuestion&, const UplinkQuestion&) = default;
};

struct UplinkAnswer {
  bool is_known = false;  // the node runs this uplink
  ReplicaStatus status;
  std::vector<bool> found;
  UplinkReport report;
  std::string text;
  friend bool operator==(const UplinkAnswer&, const UplinkAnswer&) = default;
};

Bytes encode_uplink_question(const UplinkQuestion& question);
Result<UplinkQuestion> decode_uplink_question(BytesView bytes);
Bytes encode_uplink_answer(const UplinkAnswer& answer);
Result<UplinkAnswer> decode_uplink_answer(BytesView bytes);

// Asks the nodes concurrently, and waits a few seconds at most. nullopt: that node did not respond.
Task<std::vector<std::optional<UplinkAnswer>>> ask_about_uplink(Env& env, std::vector<NodeId> nodes, Bytes question);

}  // namespace ringlet

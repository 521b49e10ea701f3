// TransferMarks: how far the data of a node that joins or leaves has been brought, as it is remembered over restarts. Pure.
//
// Bytes, version 1: u8 version, vint ring version, n marks: 8 bytes key, 8 bytes token `next` (both big-endian), u8 1: done.
#pragma once

#include <map>
#include <string>

#include "core/catalog/ring.h"

namespace ringlet {

struct TransferMark {
  Token next{INT64_MIN};  // all before it has arrived
  bool done = false;
  friend bool operator==(const TransferMark&, const TransferMark&) = default;
};
struct TransferMarks {
  RingVersion ring{};  // they count for this one alone: between two versions, a node may have missed writes
  std::map<uint64_t, TransferMark> of_tables{};  // by transfer_key()
};

uint64_t transfer_key(const std::map<std::string, std::string>& replication, const TableId& table);
Bytes encode_transfer_marks(const TransferMarks& marks);
TransferMarks decode_transfer_marks(BytesView bytes);  // malformed: none, so that everything is brought again

}  // namespace ringlet

// RepairMarks: how far this node's tables are repaired, as it is remembered over restarts. Pure.
//
// Bytes, version 2: u8 version, n marks: 16 bytes table, signed vint seconds `through`, signed vint seconds `began`, 8 bytes token `next`
// (big-endian), vint ring version, u8 1: again.
// Replications, version 1: u8 version, n keyspaces: sized name, vint m, m times: vint k, k sized keys and values.
#pragma once

#include <map>

#include "core/catalog/ring.h"
#include "core/data/schema.h"

namespace ringlet {

struct RepairMark {
  Seconds through{0};     // all that was written before is on all replicas of this node's ranges; 0: nothing is known
  Seconds began{0};       // of a repair that is under way or wanted; 0: there is none
  Token next{INT64_MIN};  // it goes on with this one
  RingVersion ring{};     // it began under
  bool again = false;     // writes were missed since it began: another one follows
};
using RepairMarks = std::map<TableId, RepairMark>;

Bytes encode_repair_marks(const RepairMarks& marks);
RepairMarks decode_repair_marks(BytesView bytes);  // malformed: none, so that everything is repaired again

// By keyspace: the replication that the marks count for, last; before that, former ones whose rows this node has not handed over yet.
using Replications = std::map<std::string, std::vector<std::map<std::string, std::string>>>;
Bytes encode_replications(const Replications& replications);
Replications decode_replications(BytesView bytes);  // malformed: none

// The part of `first` to `last`, both included, that begins at `next` and is no wider than `width`.
Token end_of_part(Token next, Token last, uint64_t width);

}  // namespace ringlet

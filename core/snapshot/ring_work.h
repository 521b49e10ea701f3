// What the nodes of a ring ask of each other where a snapshot is of all of them (ring_snapshots.h), and what they answer. One encode and one
// decode; a peer's bad bytes are an error.
//
// Either, version 1: u32 checksum of what follows (little-endian, seeded with the version), u8 version, u8 kind, and then by kind
//   question 1 list      nothing
//            2 take      name, keyspace, table; u8 1: since a statement is about to take these tables away
//            3 delete    name
//            4 restore   u8 stage, 16 bytes id, name, keyspace, table, as keyspace, as table, kept as, u8 flags (bit 0 with backups, 1 incomplete,
//                        2 undo losses, 3 replace; from format version 2 on, 4 to all replicas; from format version 3 on, 5 until),
//                        [signed vint until]
//            5 estimate  from format version 4 on: keyspace, table, vint max_bytes, vint max_age
//   answer   1 refused   u8 code, why
//            2 snapshots vint n, n of them: name, damage, vint microseconds, vint shards, u8 flags (bit 0 whole; from format version 4 on,
//                        1 origin), vint run of backups, vint bytes alone, tables, [origin]
//            3 part      u8 bit 0 copied, 1 done, from format version 3 on 2 notes; vint per mille, step, tables, kept, vint microseconds;
//                        missing, left out, [notes]: vint n, n texts
//            4 estimate  u8 1 if there is data, vint rows that go, vint rows
// Tables: vint n, n times keyspace, table, 16 bytes id, vint files, bytes, damaged files, hidden rows. Texts are vint length and bytes.
#pragma once

#include <variant>

#include "core/snapshot/snapshots.h"

namespace ringlet {

inline constexpr FormatVersion kRestoreNotesFormat{3}, kLossEstimateFormat{4};

struct ListSnapshots {};
struct TakeSnapshot {
  std::string name;
  TableScope scope;
  bool before_loss = false;
};
struct DeleteSnapshot {
  std::string name;
};
// Asked until it has come so far, and again where it had to begin anew: the same question does no harm.
struct RestorePart {
  enum class Stage : uint8_t {
    copy,     // nobody sees anything yet
    commit,   // all nodes have copied
    give_up,  // one of them cannot
  };
  Stage stage = Stage::copy;
  RestoreRequest request;  // of_ring is set
};
struct EstimateLoss {
  TableScope scope;
  RetentionLimits limits;
};
using RingQuestion = std::variant<ListSnapshots, TakeSnapshot, DeleteSnapshot, RestorePart, EstimateLoss>;

struct PartState {
  bool copied = false, done = false;
  uint16_t per_mille = 0;
  std::string step;
  RestoreReport report{};  // when it is done
};
using RingAnswer = std::variant<Error, std::vector<SnapshotSummary>, PartState, LossEstimate>;

Bytes encode_ring_question(const RingQuestion& question);
Result<RingQuestion> decode_ring_question(BytesView bytes);  // Errc::corrupt
Bytes encode_ring_answer(const RingAnswer& answer);
Result<RingAnswer> decode_ring_answer(BytesView bytes);  // Errc::corrupt

}  // namespace ringlet

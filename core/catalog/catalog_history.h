// CatalogHistory: what the entries of the Raft log made of this node's catalog. Two members that have applied the same index must
// agree on it, so a difference proves that their catalogs have diverged. That takes a voter which has forgotten entries. Pure.
//
// It keeps the recent positions, and the older ones at which an absent member may return.
//
// Position: vint index, vint term, vint schema version, u32 command (big-endian).
// History, version 1: u8 version, then positions in ascending order. Earlier releases do not read it.
#pragma once

#include <deque>

#include "core/catalog/raft/raft.h"

namespace ringlet {

struct CatalogPosition {
  raft::Position applied;
  SchemaVersion version;
  uint32_t command = 0;  // from the ID of the proposal that made `version`; 0: not known, as after a snapshot
  bool operator==(const CatalogPosition&) const = default;
};
class Fields;
void fields_of(Fields& f, CatalogPosition& position);

struct AppliedCommands;

class CatalogHistory {
 public:
  // Beyond the limit it keeps the oldest and the recent ones, because an absent member returns at one of the oldest.
  static constexpr size_t kRecentPositions = 256, kPositionsMax = 16'384;

  // The catalog is at this position, as after a start or a snapshot. What is known of that index stays, and later ones go.
  void move_to(raft::Position applied, SchemaVersion version);
  // After one step of Raft. REQUIRES: move_to() was called
  void follow(const raft::Output& output, const AppliedCommands& applied);
  // Every member has been seen at this index or later. The recent positions stay, for members that go back to a copy.
  void forget_before(raft::LogIndex index);

  const CatalogPosition& newest() const;                 // REQUIRES: move_to() was called
  bool contradicts(const CatalogPosition& other) const;  // false if this history lacks that index

  Bytes encode() const;
  static Result<CatalogHistory> decode(BytesView bytes);

 private:
  static void fields(Fields& f, CatalogHistory& history);
  void append(const CatalogPosition& position);

  std::deque<CatalogPosition> positions_;
};

}  // namespace ringlet

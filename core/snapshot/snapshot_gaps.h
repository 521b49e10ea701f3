// What a set of nodes' parts lacks of a snapshot. Each part records its origin, so any one of them tells which others there should be. Pure.
//
// An origin, version 1, from format version 4 on: u8 version, 16 bytes node, sized Ring::encode() (empty: the node was alone), and the
// replications by keyspace, as core/base/fields.h encodes containers. Version 2, from format version 5 on and only where it is needed, adds
// the IDs of the tables with a gap (core/storage/gap.h). Before that, such a part has a node ID of zeros, so that for release 0.4.0 it covers
// nothing. Its real ID and those tables are then the replication of a keyspace without a name, which that release never looks up.
#pragma once

#include <set>

#include "core/snapshot/snapshots.h"

namespace ringlet {

inline constexpr FormatVersion kOriginFormat{4}, kOriginGapsFormat{5};

struct SnapshotOrigin {
  NodeId node;
  RingRef ring;               // null: the node had all tokens
  Replications replications;  // of each keyspace: the current one, and earlier ones that were not repaired yet
  std::set<TableId> with_gaps = {};
};
void move_gaps_to_version_1(SnapshotOrigin& origin);
Bytes encode_origin(const SnapshotOrigin& origin);
Result<SnapshotOrigin> decode_origin(BytesView bytes);

// `later` is a ring that the parts must cover as well, because their incremental backups are wanted. It counts only if it has a node
// that took one of the parts.
SnapshotGaps gaps_of(std::span<const SnapshotSummary> parts, const TableScope& scope, const RingRef& later = nullptr);

// Whether the other parts are known to have every write at QUORUM of the `corrupt` ones, which are indexes into `parts`.
bool is_covered_without(std::vector<SnapshotSummary> parts, const std::set<size_t>& corrupt, const TableScope& scope,
                        const RingRef& later = nullptr);

// Errc::invalid if the restore would replace rows that it cannot bring back, without the user's consent. `source` is "the snapshot NAME".
Status check_may_replace(const std::string& source, const RestoreRequest& request, const SnapshotGaps& gaps);

}  // namespace ringlet

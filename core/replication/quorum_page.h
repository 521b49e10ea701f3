// One page of a read, as the replicas that its level asks for hold it together.
//
// Always holds
//   - nothing is in it that a later read at the same level could miss: replicas that lack some of it are written to first
//   - one replica sends its rows, the others a digest; all send rows only where those differ
//   - a replica that does not answer costs what the table's `speculative_retry` says, and the next reads nothing. So does one that is slow at
//     taking what it lacks, where another can be asked in its place
//   - a replica with a gap (core/storage/gap.h) adds no rows, except at ONE when no other answers and the request can carry a warning
//   - where replicas find rows by their values, each by its own indexes, and differ, those rows are read again from all of them: one may
//     have a newer row without the value, and says nothing of it
#pragma once

#include "core/replication/replicas.h"
#include "core/replication/rules/quorum.h"

namespace ringlet {

// Whether a client's read needs the quorum of a write, because its range is moving.
bool needs_one_more(const Replicas& replicas, const Placement& placement, const ReplicaNodes& nodes, Consistency level,
                    TableId table);

// `nodes` hold all of the command's range. Deletions are applied to the page's rows. Errc::stale_ring: the ring is a newer one than `placement` has
// (ShardView::placement_after()). `slow`: replicas that are asked last.
Task<Result<ReplicaPage>> read_quorum_page(Replicas& replicas, PlacementRef placement, ReplicaNodes nodes,
                                           Consistency level, const PageCommand& command, const RequestContext& context,
                                           NodeSet slow = {});

}  // namespace ringlet

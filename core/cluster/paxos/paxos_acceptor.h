// This node as an acceptor of Paxos: what it has promised and accepted, in a table of its own, where a power cut leaves it.
//
// Always holds
//   - an answer is given when what it says is on the medium, whatever the log's mode
//   - what was decided is written to the partition before it counts as written
//   - a proposal in flight is forgotten after paxos::kInFlightSecondsMax, everything else after as long again: whoever knows that a proposal was
//     outvoted remembers it longer than whoever may still have it. By the clock that deletions are forgotten by, since the wall
//     clock may leap
// The state of a partition lies on the shard that owns it, under the partition's own key.
#pragma once

#include "core/cluster/fragment_page.h"
#include "core/cluster/paxos/paxos.h"
#include "core/shard/shard.h"
#include "core/storage/compaction/purge_clock.h"

namespace ringlet {

TableRef paxos_table();  // every engine of a node has it, though no catalog does

struct PaxosMedium {
  const PurgeClock* clock = nullptr;  // null: the wall clock
  CommitLog* unsynced = nullptr;      // the log, where a write is acknowledged before it is synced
  Seconds now(const Clock& wall) const { return clock != nullptr ? clock->now(wall) : to_seconds(wall.wall()); }
};

// Requests by which another replica learns what this page of a replica's paxos_table() says. Errc::corrupt.
Result<std::vector<paxos::Request>> lessons_of(const FragmentPage& page, Seconds now);

// On the executor of the shard that owns the partition.
Task<Result<paxos::Answer>> take_on_medium(Shard& shard, const Clock& clock, const PaxosMedium& medium,
                                           paxos::Request request, const RequestContext& context);

}  // namespace ringlet

// Fills a gap in this node's copy (core/storage/gap.h) from the other replicas, a page at a time.
//
// Always holds
//   - a page counts as filled only if the sound replicas that answered meet every quorum, or if all replicas answered and the doubt was
//     reported to the caller first (core/replication/rules/gap_sources.h)
//   - a value that only this node has is deleted only if it is known to have arrived before the last complete repair. That repair would
//     have copied it, had no tombstone hidden it. Every other such value is sent to the peers
// On shard 0's executor.
#pragma once

#include "core/replication/range_transfer.h"
#include "core/storage/gap.h"

namespace ringlet {

// What a fill needs from the node, and what it reports.
class GapFillHost {
 public:
  enum class Doubt : uint8_t { rows_missing, deleted_rows_back };

  // Every write of this node's copy with a lower timestamp arrived before the last complete repair. kNoTimestamp: that is known of none.
  virtual Task<Result<Timestamp>> repaired_below() = 0;
  virtual Task<Status> doubt(Doubt doubt) = 0;
  // All tokens below `next` are filled. An error ends the fill.
  virtual Task<Status> filled_below(Token next) = 0;

 protected:
  ~GapFillHost() = default;
};

// Errc::unavailable names the replicas that must answer first. Errc::stale_ring: the ring has changed. A later call goes on where this one ended.
Task<Status> fill_gap(Replicas& replicas, TableRef table, Gap gap, GapFillHost& host);

// The same for the acceptors of Paxos, in all keyspaces with several replicas. It reports no progress.
Task<Status> fill_paxos_gap(Replicas& replicas, RangeTransfer& transfer, Gap gap, GapFillHost& host);

}  // namespace ringlet

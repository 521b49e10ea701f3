// RowTrips: the short way to one small row in a ring. All reads that one turn of the loop has for a peer make one message there and one back.
//
// A trip serves the reads whose level one peer meets, alone or with this shard's copy. The row counts where both hold the very same
// fragments. Whatever else happens (they differ, the row is on the disk, the peer is slow or refuses) the read is made again by
// quorum_page.h, which alone repairs, speculates and words errors; so are reads that need more replicas.
//
// Always holds
//   - each waiter is told once, within kPeerSecondsMax, and never before the call returns
//   - a peer that is slow costs the table's `speculative_retry` once: the second attempt asks that peer last
// The shard's executor only.
#pragma once

#include <map>
#include <memory>

#include "core/cluster/rpc/courier.h"
#include "core/cluster/rpc/messages.h"
#include "core/ring/placement.h"

namespace ringlet {

class Replicas;

class RowTrips {
 public:
  RowTrips(Replicas& replicas, Shards& shards, ShardId home) : replicas_(replicas), shards_(shards), home_(home) {}

  // False: the table's rows may be large, and have to take turns (replication_load.h); `waiter` is not told.
  bool fetch(PlacementRef placement, const TableId& table, const ReadRange& one_row, Consistency level,
             RowWaiter& waiter);

 private:
  struct Read;
  struct Trip;
  bool board(Read read, const TableId& table, const ReadRange& one_row);
  Task<void> travel(std::shared_ptr<Trip> trip);
  Task<void> ask(std::shared_ptr<Trip> trip);
  void tell(Trip& trip, bool was_slow);
  Task<void> read_from_quorum(Read read, PageCommand command, Instant deadline, NodeSet slow);

  Replicas& replicas_;
  Shards& shards_;
  const ShardId home_;
  std::map<NodeId, std::shared_ptr<Trip>> boarding_;
};

}  // namespace ringlet

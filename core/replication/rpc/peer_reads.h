// PeerReads: reads single small rows from peers, many in one message (batcher.h).
//
// A batch serves the reads whose level one peer meets, alone or together with this node's copy. In the second case both must hold the same
// fragments. Every other read goes through quorum_page.h, which repairs, speculates and reports errors: the copies differ, the row is on
// disk, the peer is slow or rejects the request, or the level needs more replicas.
//
// Always holds
//   - each waiter is called once, within kPeerSecondsMax, and never before fetch() returns
//   - a slow peer costs the table's `speculative_retry` once: the second attempt asks that peer last
// Used only on the shard's executor.
#pragma once

#include <memory>

#include "core/replication/replica.h"
#include "core/replication/rules/consistency.h"
#include "core/replication/rules/placement.h"

namespace ringlet {

class Replicas;
template <class Batch>
class Batcher;

class PeerReads {
 public:
  explicit PeerReads(Replicas& replicas);
  ~PeerReads();

  // False: the table's rows may be large and need a permit (replication_load.h). `waiter` is then not called.
  bool fetch(const PlacementRef& placement, const TableId& table, const ReadRange& one_row, Consistency level,
             RowWaiter& waiter);

 private:
  class Batch;
  Replicas& replicas_;
  const std::unique_ptr<Batcher<Batch>> batcher_;
};

}  // namespace ringlet

// RoundPayload: a write of many partitions with the same replicas. It takes the place of the mutation in a round of replicated_write.cc,
// so consistency levels, lagging peers, hints, moving ranges and the fence apply to it as to any write.
#pragma once

#include "core/replication/replicas.h"

namespace ringlet {

class RoundPayload {
 public:
  virtual size_t bytes() const = 0;  // as encoded
  // `node` may be this one.
  virtual Task<Status> write_to(const RingNode& node, NodeIndex index, Instant deadline) = 0;
  virtual Task<Status> store_hint(NodeId peer, Hints::Until until) = 0;

 protected:
  ~RoundPayload() = default;
};

// As write_to_replicas(), for the replicas of `token`. Another ring may divide the partitions differently, so on Errc::stale_ring the
// caller waits for the next placement and tries again.
Task<Status> write_in_one_round(Replicas& replicas, PlacementRef placement, Token token,
                                std::shared_ptr<RoundPayload> payload, Consistency level, Instant deadline);

}  // namespace ringlet

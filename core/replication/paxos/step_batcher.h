// StepBatcher: sends one shard's Paxos steps to its peers. Steps of any partitions and phases share a message, and the peer syncs them
// in one log group.
//
// Always holds
//   - a step ends at most kStepDeadlinesApart after its deadline
//   - a batch is sent under the versions that its steps were made under
//   - a step that is large, has a large answer or must wait in a line travels alone
//   - at most kPeerRequestsMax steps are pending in a lane
//   - before the ring is finalized, every step goes through rpc/earlier_releases.h instead
// Used only on the shard's executor.
#pragma once

#include <map>

#include "core/replication/rpc/peer_client.h"

namespace ringlet {

template <class Batch>
class Batcher;

inline constexpr Duration kStepDeadlinesApart = millis(250);

// A Paxos request for several acceptors.
struct ReplicatedRequest {
  paxos::Request request;
  KnownVersions known;
  mutable Bytes step{};  // a small request is encoded once, when the first peer is asked
  mutable SharedMessage large_message{};
  std::optional<Uuid> trace{};  // a traced step travels alone
};

class StepBatcher {
 public:
  StepBatcher(ShardContext& context, PeerClient& peers);
  ~StepBatcher();

  // `peer` and `step` must outlive the task.
  Task<Result<paxos::Answer>> send(const RingNode& peer, const ReplicatedRequest& step, Instant deadline);
  bool is_enabled() const;  // whether the active format version has batches

 private:
  struct Pending;
  struct Batch;
  // A peer has two lanes, so that the steps of its lines (turn_lines.h) and those that need its disk do not wait for each other.
  struct Lane {
    size_t destination = 0, steps = 0;
  };
  void add(size_t destination, Pending& pending);

  ShardContext& context_;
  PeerClient& peers_;
  std::map<std::pair<NodeId, bool>, Lane> lanes_;  // never erased: pending steps refer to them
  const std::unique_ptr<Batcher<Batch>> batches_;
};

}  // namespace ringlet

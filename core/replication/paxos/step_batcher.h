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

#include "core/replication/rpc/batcher.h"
#include "core/replication/rpc/peer_client.h"

namespace ringlet {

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
  StepBatcher(ShardContext& context, PeerClient& peers) : context_(context), peers_(peers) {}

  // `peer` and `step` must outlive the task.
  Task<Result<paxos::Answer>> send(const RingNode& peer, const ReplicatedRequest& step, Instant deadline);
  bool is_enabled() const;  // whether the active format version has batches

 private:
  struct Pending;
  struct Batch {
    using Owner = PeerClient;
    explicit Batch(PeerClient& owner) : peers(owner) {}
    bool takes(const Pending& next) const;
    Bytes encode() const;
    PeerCall<PaxosAnswers> call();
    Task<void> run();

    PeerClient& peers;
    std::vector<Pending*> steps;
    size_t bytes = 0;
    Instant earliest, latest;  // of the deadlines
  };
  // A peer has two lanes, so that the steps of its lines (turn_lines.h) and those that need its disk do not wait for each other.
  struct Lane {
    size_t destination = 0, steps = 0;
  };
  void add(size_t destination, Pending& pending);

  ShardContext& context_;
  PeerClient& peers_;
  std::map<std::pair<NodeId, bool>, Lane> lanes_;  // never erased: pending steps refer to them
  Batcher<Batch> batches_{context_.background, peers_};
};

}  // namespace ringlet

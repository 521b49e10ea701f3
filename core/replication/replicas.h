// Replicas: one shard's access to any replica of the ring's data. write(), read() and ask() go to this node's replica directly,
// and through PeerClient to the others. Replicas also owns the parts that the coordinator's algorithms share.
//
// Used only on the shard's executor.
#pragma once

#include <string>

#include "core/replication/failure_detector.h"
#include "core/replication/paxos/ballot_source.h"
#include "core/replication/paxos/conditional_write.h"
#include "core/replication/paxos/step_batcher.h"
#include "core/replication/replication_load.h"
#include "core/replication/rpc/peer_client.h"
#include "core/replication/rpc/peer_reads.h"
#include "core/replication/rpc/peer_writes.h"
#include "core/replication/rpc/replica_service.h"
#include "core/replication/rules/quorum.h"
#include "core/replication/warm_up.h"
#include "core/time/resend.h"

namespace ringlet {

class Replicas {
 public:
  Replicas(Env& env, Shards& shards, ShardId home, RingMember& member, Replica& own)
      : context_{env, shards, home, member, own} {}
  Task<void> stop();  // waits for the background tasks. REQUIRES: the Net has stopped

  // --- any replica ---
  // Sorts replicas by preference: this node, then its data centre. Stalled and full disks come after those, and silent peers last.
  // The `cold` ones come last within their data centre.
  std::vector<NodeIndex> in_order(const Ring& ring, std::span<const NodeIndex> nodes, const NodeSet& cold = {}) const;
  ReplicatedRequest prepare(paxos::Request request, const Ring& ring) const;
  // One copy of a write that has its timestamps, outside any consistency level. The mutation is not changed.
  Task<Status> write(const RingNode& to, Mutation& mutation, Instant deadline, Traffic traffic);
  // Errc::would_block: the page exceeds the command's `bytes_max`, and its size has been recorded in load().
  Task<Result<ReplicaAnswer>> read(const RingNode& from, const PageCommand& command, Instant deadline);
  Task<Result<paxos::Answer>> ask(const RingNode& acceptor, const ReplicatedRequest& what, Instant deadline);
  Task<Status> store_hint(const RingNode& node, const Mutation& mutation, Hints::Until until);  // fails for this node
  uint64_t new_id();                                                                            // unique in the ring

  // --- parts ---
  const ShardContext& context() const { return context_; }
  ShardView& view() { return view_; }
  const ShardView& view() const { return view_; }
  FailureDetector& detector() { return detector_; }
  PeerClient& peers() { return peers_; }
  ReplicaService& service() { return service_; }
  StepBatcher& steps() { return steps_; }
  ConditionalWrites& conditional_writes() { return conditional_writes_; }
  BallotSource& ballots() { return ballots_; }
  ReplicationLoad& load() { return load_; }
  PeerReads& peer_reads() { return peer_reads_; }
  PeerWrites& peer_writes() { return peer_writes_; }
  WarmUp& warm_up() { return warm_up_; }
  ResendOrder& resend_order() { return resend_order_; }

  // --- shorthands for what most callers need of the parts ---
  const RingRef& ring() const { return view_.ring(); }
  TableRef table(const TableId& id) const { return view_.table(id); }
  PlacementRef placement_of(const TableId& table) { return view_.placement_of(table); }
  const PeerHealth& health() const { return detector_.health(); }
  RingMember& member() const { return context_.member; }
  const std::string& data_center() const { return member().info.data_center; }
  bool is_self(const RingNode& node) const { return context_.is_self(node); }
  Instant now() const { return context_.now(); }
  TaskGroup& behind() { return context_.background; }

  // Pages that were read while it rose may differ by rows that retention has cut, and must not be merged.
  Timestamp horizon_of(const TableId& table) const { return context_.shard().horizons.current->of(table); }

 private:
  Task<Result<paxos::Answer>> ask_self(const ReplicatedRequest& what, Instant deadline);

  ShardContext context_;
  ShardView view_{context_};
  HorizonExchange horizons_{context_};
  FailureDetector detector_{context_, view_, horizons_};
  PeerClient peers_{context_, view_, detector_, horizons_};
  ReplicaService service_{context_, view_, horizons_, *this};
  StepBatcher steps_{context_, peers_};
  ConditionalWrites conditional_writes_{*this};
  BallotSource ballots_{context_};
  ReplicationLoad load_{context_};
  PeerReads peer_reads_{*this};
  PeerWrites peer_writes_{*this};
  WarmUp warm_up_{*this, context_, detector_};
  ResendOrder resend_order_;
};

}  // namespace ringlet

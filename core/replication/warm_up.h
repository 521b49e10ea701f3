// WarmUp: keeps one shard's reads of single partitions away from replicas whose caches are cold, and warms those replicas.
//
// A cold replica is asked last for most partitions (rules/cache_heat.h). It is sent those reads anyway, but nobody waits for its answers.
//
// Always holds
//   - it decides only the order in which replicas are asked. A cold replica gets every write, and serves if no other can
//   - a few warming reads are in flight at most, so they adapt to the pace of the cold disk
// Used only on the shard's executor.
#pragma once

#include <cstdint>
#include <map>
#include <span>

#include "core/replication/failure_detector.h"
#include "core/replication/replica_page.h"
#include "core/replication/rules/cache_heat.h"
#include "core/replication/shard_context.h"

namespace ringlet {

class Replicas;

class WarmUp {
 public:
  WarmUp(Replicas& replicas, ShardContext& context, FailureDetector& detector)
      : replicas_(replicas), context_(context), detector_(detector), meter_(context.now()) {}

  CacheHeat own_heat();  // of this shard, which stands for its node

  // The replicas to ask last for a partition. Every read calls this, and it needs no lookup while all nodes are warm.
  NodeSet spared(const Placement& placement, Token token) {
    if (++reads_ % kReadsPerSample == 0) (void)own_heat();
    if (!meter_.heat().is_warming && !detector_.health().has_warming_peer()) return {};
    return cold_replicas(placement, token);
  }
  bool spares_this_node(const Placement& placement, Token token) {
    const NodeSet cold = spared(placement, token);
    return cold.any() && cold[placement.ring().find(context_.member.info.host_id).value_or(NodeIndex{}).raw];
  }
  // Sends the read to those of the replicas that have room for it.
  void warm(const RingRef& ring, const NodeSet& replicas, const TableId& table, const ReadRange& range, uint32_t rows);
  // For each read of a peer that was not served from its memory at once. Many of them may mean that the peer's heat has changed.
  void note_read(const NodeId& peer);

 private:
  static constexpr uint32_t kReadsPerSample = 32;
  struct Peer {
    uint32_t reads = 0;  // since its heat was last requested
    Instant requested{};
    bool is_requesting = false;
  };

  NodeSet cold_replicas(const Placement& placement, Token token);
  Task<void> send_warming_read(RingRef ring, NodeIndex replica, PageCommand command);
  Task<void> request_heat(NodeId peer);

  Replicas& replicas_;
  ShardContext& context_;
  FailureDetector& detector_;
  HeatMeter meter_;
  std::map<NodeId, Peer> peers_;
  uint32_t reads_ = 0, warming_reads_ = 0;
};

}  // namespace ringlet

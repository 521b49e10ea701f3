// FailureDetector: one shard's record of which peers respond, and the heartbeats that keep it current. It is the only writer of the shard's
// PeerHealth.
//
// Always holds
//   - a silent peer gets heartbeats until it responds or leaves the ring, so no client request has to discover that it is back
//   - heartbeats use the connections of client requests, because those are the ones that must work. They overtake large messages
//     (Net::probe()), so a peer that is busy with those is not marked down
// Used only on the shard's executor.
#pragma once

#include "core/replication/rpc/horizon_exchange.h"
#include "core/replication/rules/peer_health.h"
#include "core/replication/shard_view.h"

namespace ringlet {

class FailureDetector {
 public:
  FailureDetector(ShardContext& context, ShardView& view, HorizonExchange& horizons)
      : context_(context), view_(view), horizons_(horizons) {}

  const PeerHealth& health() const { return health_; }

  // Sends one heartbeat and records the outcome in health(). Returns the peer's versions, or nullopt without a readable reply.
  Task<std::optional<KnownVersions>> heartbeat(NodeId node);
  // For periodic callers on shard 0. The outcome of the heartbeat in the last check-in, while that is current and shows the same versions as
  // this node has. Otherwise heartbeat().
  Task<std::optional<KnownVersions>> current_heartbeat(NodeId node);
  // The two halves of a heartbeat, for the check-in that carries it.
  Bytes greeting_for(const NodeId& node) const;
  Task<std::optional<KnownVersions>> take_response(NodeId node, Result<Bytes> bytes);
  // Contacts every peer, so that health() is right from the first client request. True if this node was removed while it was down.
  Task<bool> check_removed();
  // Returns when every live peer has the ring and the schema that this shard has now, or at the deadline. It does not wait for the
  // schema of a peer whose disk is stalled.
  Task<void> await_propagation(Instant deadline);

  // The outcomes of other requests, from PeerClient.
  void record_reply(const NodeId& node) { health_.record_reply(node); }
  void record_timeout(const NodeId& node);
  void record_refusal(const Error& error, RingVersion peer_ring);

 private:
  Task<void> probe_silent_peers();
  Task<void> probe(NodeId node);
  Task<void> probe_until(NodeId node, Instant deadline);
  Task<void> await_versions(NodeId node, KnownVersions target, Instant deadline);

  ShardContext& context_;
  ShardView& view_;
  HorizonExchange& horizons_;
  PeerHealth health_;
  std::map<NodeId, KnownVersions> versions_;  // in each peer's last response
  bool probing_ = false;                      // probe_silent_peers() is running
};

}  // namespace ringlet

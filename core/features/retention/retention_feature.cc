// Gives Retention the node's clocks and what it needs to know of the ring.
#include "core/features/retention/retention_feature.h"

#include "core/catalog/catalog.h"
#include "core/membership/membership.h"
#include "core/replication/coordinator.h"
#include "core/replication/replicas.h"
#include "core/replication/rules/node_info.h"
#include "core/snapshot/ring_snapshots.h"

namespace ringlet {
namespace {

RetentionPeers peers_of(Node& node) {
  const Replicas* const replicas = node.coordinator(ShardId{0}).replicas();
  if (replicas == nullptr) return {{.is_in_ring = node.had_peers_before() || node.membership().entry().has_to_ask()}};
  PeerClocks clocks{.is_in_ring = replicas->ring()->nodes().size() > 1};
  for (const RingNode& peer : replicas->ring()->nodes()) {
    const PeerState& state = replicas->health().state(peer.id);
    if (peer.id == node.info().host_id || !state.report_is_fresh || state.is_silent) continue;
    const Timestamp wall{state.report.wall_offset_us + node.env().clock.now().nanos / 1000};
    clocks.latest = std::max(clocks.latest.value_or(wall), wall);
  }
  return {clocks, !replicas->view().has_caught_up()};
}

}  // namespace

RetentionFeature::RetentionFeature(Node& node, std::shared_ptr<RetentionHolds> holds)
    : holds_(std::move(holds)),
      retention_({.env = node.env(),
                  .local = node.local(),
                  .shards = node.shards(),
                  .holds = *holds_,
                  .time = node.time(),
                  .peers = [&node] { return peers_of(node); },
                  .holds_rows_of_others = [&node] { return node.ring_snapshots().is_committing(); },
                  .format = [&node] { return node.catalog().format(); }}) {}

}  // namespace ringlet

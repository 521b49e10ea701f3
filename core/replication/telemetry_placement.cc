// A node without tokens owns nothing, so clearing the tokens of the down nodes moves their ranges and no others.
#include "core/replication/telemetry_placement.h"

#include "core/base/must.h"
#include "core/data/own_telemetry.h"
#include "core/replication/replicas.h"

namespace ringlet {

PlacementRef telemetry_placement(const Table& table, const Placement& usual, const NodeSet& alive) {
  const Ring& ring = usual.ring();
  if (usual.factors().total != 1 || !is_telemetry_table(table) || alive.all()) return nullptr;
  std::vector<RingNode> nodes(ring.nodes().begin(), ring.nodes().end());
  for (size_t i = 0; i < nodes.size(); ++i) {
    if (alive[i]) continue;
    nodes[i].tokens.clear();
    nodes[i].move = {};
  }
  auto live_ring = Ring::make(ring.version(), std::move(nodes));
  MUST(live_ring.has_value());
  if ((*live_ring)->positions().size() == ring.positions().size())
    return nullptr;  // only a witness or a joiner is down
  return std::make_shared<const Placement>(*std::move(live_ring), usual.replication());
}

std::string telemetry_gap_warning(Replicas& replicas, const Table& table) {
  const PlacementRef usual = is_telemetry_table(table) ? replicas.placement_of(table.id) : nullptr;
  if (!usual || !telemetry_placement(table, *usual, replicas.health().alive(usual->ring()))) return {};
  return "A node is down, and the telemetry that it stores is missing from this result";
}

}  // namespace ringlet

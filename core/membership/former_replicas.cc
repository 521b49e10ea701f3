// Ownership changes only at the end of a range, so two placements are compared at the ends of the ranges of both.
#include "core/membership/former_replicas.h"

#include <algorithm>

#include "core/base/ring_limits.h"

namespace ringlet {
namespace {

bool owns(const Placement& placement, Token token, const NodeId& node) {
  return std::ranges::any_of(placement.replicas_of(token).owners,
                             [&](NodeIndex owner) { return placement.ring().node(owner).id == node; });
}

}  // namespace

bool stops_owning(const Placement& before, const Placement& after, const NodeId& node) {
  const auto is_lost = [&](const Placement::Range& range) {
    return owns(before, range.last, node) && !owns(after, range.last, node);
  };
  return std::ranges::any_of(before.ranges(), is_lost) || std::ranges::any_of(after.ranges(), is_lost);
}

std::vector<NodeId> former_replicas(const RingRef& ring, const std::vector<std::map<std::string, std::string>>& former,
                                    const std::map<std::string, std::string>& current) {
  const Placement after(ring, current);
  std::vector<NodeId> nodes;
  for (const auto& replication : former) {
    const Placement before(ring, replication);
    for (const RingNode& node : ring->nodes())
      if (std::ranges::count(nodes, node.id) == 0 && stops_owning(before, after, node.id)) nodes.push_back(node.id);
  }
  return nodes;
}

std::map<std::string, std::string> replication_on_all_nodes() {
  return {{"class", "org.apache.cassandra.locator.SimpleStrategy"},
          {"replication_factor", std::to_string(kRingNodesMax)}};
}

}  // namespace ringlet

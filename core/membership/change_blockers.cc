// A planned change is judged on the ring that it would produce.
#include "core/membership/change_blockers.h"

#include <algorithm>

#include "core/data/own_telemetry.h"
#include "core/data/replication_map.h"
#include "core/replication/rules/placement.h"

namespace ringlet {
namespace {

using State = RingNode::State;

NodeSet blockers_of_range(const Ring& ring, const ReplicaNodes& nodes, const NodeSet& down, const NodeSet& given_up) {
  NodeSet sources, needed;
  for (const NodeIndex node : nodes.owners) sources[node.raw] = ring.node(node).state != State::dead;
  sources &= ~(given_up & down);
  if (2 * (sources & down).count() >= sources.count()) needed = sources;
  for (const NodeIndex node : nodes.joining) needed[node.raw] = sources.any();
  return needed & down;
}

NodeSet blockers_of_ring(const RingState& state, const RingNode* newcomer, const NodeSet& given_up) {
  NodeSet blockers;
  const auto is_telemetry = [](const auto& table) { return is_telemetry_table(*table.second); };
  for (const auto& [name, keyspace] : state.schema->keyspaces) {
    if (state.down.none() || std::ranges::all_of(keyspace->tables, is_telemetry)) continue;
    const Placement placement(state.ring, keyspace->replication);
    const bool needs_any_range = newcomer != nullptr && placement.factors().in(newcomer->data_center) > 0;
    for (const Placement::Range& range : placement.ranges())
      if (needs_any_range || (range.joining > 0 && (newcomer == nullptr || placement.future_factors() == nullptr)))
        blockers |= blockers_of_range(*state.ring, placement.replicas_of(range), state.down, given_up);
  }
  return blockers;
}

std::vector<std::string> addresses_of_blockers(const RingState& state, const NodeSet& blockers) {
  std::vector<std::string> addresses;
  for (size_t i = 0; i < state.ring->nodes().size(); ++i)
    if (blockers[i]) addresses.push_back(state.ring->nodes()[i].address);
  return addresses;
}

}  // namespace

NodeSet blocking_nodes(const RingState& state, const NodeSet& given_up) {
  return blockers_of_ring(state, nullptr, given_up);
}

std::vector<std::string> change_blockers(const RingState& state, const NodeSet& given_up) {
  return addresses_of_blockers(state, blocking_nodes(state, given_up));
}

Status check_change_can_finish(const RingState& state, const RingNode& node, State change) {
  RingState planned = state;
  std::vector<RingNode> nodes(state.ring->nodes().begin(), state.ring->nodes().end());
  for (size_t i = 0; i < nodes.size(); ++i) {
    nodes[i].move = {};  // token moves and joins give way
    if (nodes[i].state == State::joining) nodes[i].tokens.clear();
    if (nodes[i].id != node.id) continue;
    nodes[i].state = change;
    planned.down.reset(i);
  }
  TRY(planned.ring, Ring::make(state.ring->version(), std::move(nodes)));
  const std::vector<std::string> blockers =
      addresses_of_blockers(planned, blockers_of_ring(planned, change == State::joining ? &node : nullptr, {}));
  if (blockers.empty()) return {};
  std::string message = "node " + node.address + " cannot ";
  message += change == State::joining ? "join" : change == State::leaving ? "leave" : "be replaced";
  message += ", because streaming its rows needs nodes that are down: " + name_list(blockers);
  message += ". Start them first. If they are permanently lost, ";
  message += change == State::replacing
                 ? "remove them and this node with `ringlet decommission ADDRESS`, and then add new nodes"
                 : "remove them with `ringlet decommission ADDRESS`";
  return fail(Errc::invalid, std::move(message));
}

Status check_enough_stay(const Ring& ring, const Schema& schema, const RingNode& leaving, const PeerHealth& health) {
  std::string down;
  for (const RingNode& node : ring.nodes())
    if (health.is_down(node.id)) down += (down.empty() ? "" : ", ") + node.address;
  for (const auto& [name, keyspace] : schema.keyspaces) {
    const ReplicationFactors factors = ReplicationFactors::of(keyspace->replication);
    const uint32_t copies = factors.in(leaving.data_center);
    const auto stays = [&](const RingNode& node) {
      return node.id != leaving.id && node.state == RingNode::State::normal && !health.is_down(node.id) &&
             (!factors.by_data_center || node.data_center == leaving.data_center);
    };
    const auto staying = static_cast<uint32_t>(std::ranges::count_if(ring.nodes(), stays));
    if (keyspace->tables.empty() || copies == 0 || staying > copies / 2) continue;
    const bool follows =
        follows_nodes(keyspace->replication) ||
        ((name == "ringlet_fleet" || name == "ringlet_alerts") && !keyspace->replication.contains(kFollowsNote));
    if (follows && staying > 0 && down.empty()) continue;
    return fail(
        Errc::invalid,
        "keyspace " + name + " has a replication factor of " + std::to_string(copies) +
            (factors.by_data_center ? " in " + leaving.data_center : "") + ", and only " + std::to_string(staying) +
            (down.empty() ? " nodes would remain, too few for a quorum: add another node first, or lower the "
                            "factor with ALTER KEYSPACE"
                          : " of the remaining nodes would be up, too few for a quorum: start " + down +
                                " first. To remove a node that is down instead, run `ringlet decommission ADDRESS`"));
  }
  return {};
}

}  // namespace ringlet

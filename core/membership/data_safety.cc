// Each assessment walks the token ranges of the groups of table_groups.h.
#include "core/membership/data_safety.h"

#include <algorithm>

#include "core/base/must.h"
#include "core/data/identifier.h"
#include "core/membership/table_groups.h"
#include "core/replication/rules/current_copies.h"
#include "core/replication/rules/placement.h"

namespace ringlet {
namespace {

using State = RingNode::State;
using Replication = std::map<std::string, std::string>;

constexpr size_t kNamesMax = 20;
constexpr size_t kAdvisedReplicas = 3;

template <class Predicate>
NodeSet nodes_where(const Ring& ring, Predicate holds) {
  NodeSet set;
  for (size_t i = 0; i < ring.nodes().size(); ++i) set[i] = holds(ring.nodes()[i]);
  return set;
}

std::vector<std::string> addresses_of(const Ring& ring, const NodeSet& nodes) {
  std::vector<std::string> addresses;
  for (size_t i = 0; i < ring.nodes().size(); ++i)
    if (nodes[i]) addresses.push_back(ring.nodes()[i].address);
  return addresses;
}

// Ranges whose replicas are all `gone`, and of which at least one is among `blamed`.
StrandedRows stranded(const RingState& state, const std::vector<TableGroup>& groups, const NodeSet& gone,
                      const NodeSet& blamed) {
  StrandedRows rows;
  NodeSet holders;
  for (const TableGroup& group : groups) {
    NodeSet of_group;
    for (const Replication& replication : group.replications) {
      double sum = 0;
      visit_ranges(state.ring, replication, group.without_copy, [&](const NodeSet& replicas, double share) {
        if ((replicas & ~gone).any() || (replicas & blamed).none()) return;
        of_group |= replicas;
        sum += share;
        rows.is_certain |= &replication == &group.replications.front();
      });
      rows.share = std::max(rows.share, sum);
    }
    if (of_group.none()) continue;
    holders |= of_group;
    for (const TableRef& table : group.tables) rows.tables.push_back(table->keyspace + "." + table->name);
  }
  std::ranges::sort(rows.tables);
  rows.nodes = addresses_of(*state.ring, holders);
  return rows;
}

// The other down nodes that together with `node` are a majority of some rows' replicas.
NodeSet down_in_quorum_with(const RingState& state, NodeIndex node) {
  const NodeSet gone = NodeSet(state.down).set(node.raw);
  NodeSet found;
  for (const TableGroup& group : table_groups(state))
    for (const Replication& replication : group.replications)
      visit_ranges(state.ring, replication, group.without_copy, [&](const NodeSet& replicas, double) {
        if (replicas[node.raw] && 2 * (replicas & gone).count() > replicas.count()) found |= replicas & gone;
      });
  return found.reset(node.raw);
}

std::optional<size_t> fewest_live_replicas(const RingState& state, const std::vector<TableGroup>& groups) {
  std::optional<size_t> fewest;
  for (const TableGroup& group : groups)
    for (const Replication& replication : group.replications)
      visit_ranges(state.ring, replication, group.without_copy, [&](const NodeSet& replicas, double) {
        fewest = std::min(fewest.value_or(SIZE_MAX), (replicas & ~state.down).count());
      });
  return fewest;
}

std::string cql_string(const std::string& text) {
  std::string literal = "'";
  for (const char c : text) literal.append(c == '\'' ? 2 : 1, c);
  return literal + "'";
}

// Keeps the strategy, and asks for no more replicas than there are nodes. It adds data centres only if the present ones have one node.
std::string alter_statement(const Ring& ring, const Keyspace& keyspace) {
  const ReplicationFactors factors = ReplicationFactors::of(keyspace.replication);
  std::map<std::string, size_t> all, used;
  for (const RingNode& node : ring.nodes()) {
    if (node.state != State::normal) continue;
    const std::string option = factors.by_data_center ? node.data_center : "replication_factor";
    ++all[option];
    if (factors.in(node.data_center) > 0) ++used[option];
  }
  const bool has_spare_nodes = std::ranges::any_of(used, [](const auto& nodes) { return nodes.second > 1; });
  std::string options = factors.by_data_center ? "'NetworkTopologyStrategy'" : "'SimpleStrategy'";
  for (const auto& [option, nodes] : has_spare_nodes ? used : all)
    options += ", " + cql_string(option) + ": " + std::to_string(std::min(nodes, kAdvisedReplicas));
  return "ALTER KEYSPACE " + quote_if_needed(keyspace.name) + " WITH replication = {'class': " + options + "}";
}

// Counts the replicas that the keyspace will have once the nodes that are joining or being replaced have their rows.
std::vector<SingleReplica> single_replicas(const RingState& state, const std::vector<TableGroup>& groups) {
  if (std::ranges::count(state.ring->nodes(), State::normal, &RingNode::state) < 2) return {};
  std::set<std::string> keyspaces;
  for (const TableGroup& group : groups) {
    const Placement placement(state.ring, group.replications.front());
    const auto has_one = [](const Placement::Range& range) { return range.owners + range.joining == 1; };
    if (std::ranges::none_of(placement.ranges(), has_one)) continue;
    for (const TableRef& table : group.tables) keyspaces.insert(table->keyspace);
  }
  std::vector<SingleReplica> found;
  found.reserve(keyspaces.size());
  for (const std::string& name : keyspaces)
    found.push_back({name, alter_statement(*state.ring, *state.schema->keyspace(name))});
  return found;
}

NodeSet down_voters(const RingState& state) {
  return state.down & nodes_where(*state.ring, [&](const RingNode& node) { return state.voters.contains(node.id); });
}

bool has_majority(const RingState& state) {
  return state.voters.empty() || 2 * down_voters(state).count() < state.voters.size();
}

Status check_quorum_writes_survive(const RingState& state, NodeIndex node) {
  const NodeSet others = down_in_quorum_with(state, node);
  if (others.none() || !has_majority(state)) return {};  // without a majority the removal fails for that reason
  return fail(Errc::invalid,
              "removing node " + state.ring->node(node).address +
                  " could lose recent writes at QUORUM, because it shares rows with other nodes that are down: " +
                  name_list(addresses_of(*state.ring, others)) +
                  ". Start them if you can. If they are all permanently lost, run `ringlet decommission ADDRESS "
                  "--accept-data-loss` for each");
}

// Mirrors the conditions of RingKeeper::let_go and RingKeeper::replace. A replacement is advised only if no other node is down,
// because it waits for the other replicas.
DownNode remedies_for(const RingState& state, size_t index) {
  const Ring& ring = *state.ring;
  const RingNode& node = ring.nodes()[index];
  DownNode down{.address = node.address, .is_being_removed = node.state == State::dead || node.state == State::left};
  if (!has_majority(state)) return down;
  const auto others_in = [&](State wanted) {
    return nodes_where(ring, [&](const RingNode& other) { return other.id != node.id && other.state == wanted; });
  };
  const bool is_blocked = (others_in(State::replacing) | others_in(State::joined) | others_in(State::left)).any();
  const bool is_another_down = (others_in(State::normal) & state.down).any();
  const bool is_another_leaving = (others_in(State::leaving) | others_in(State::dead)).any();
  const bool is_removable = (node.state == State::normal && others_in(State::normal).any()) ||
                            node.state == State::leaving || (node.state == State::replacing && is_another_down);
  down.can_remove = node.state == State::joining || node.is_witness() || (is_removable && !is_blocked);
  down.can_remove |= partner_of(ring, node.id) != nullptr && others_in(State::replacing).any();
  down.can_replace = (node.state == State::normal || node.state == State::replacing) && !is_blocked &&
                     !is_another_down && !is_another_leaving;
  return down;
}

std::optional<PairSafety> assess_pair(const RingState& state) {
  const Ring& ring = *state.ring;
  for (size_t i = 0; i < ring.nodes().size(); ++i) {
    const RingNode &first = ring.nodes()[i], *second = partner_of(ring, first.id);
    if (second == nullptr || first.copy != RingNode::Copy::current) continue;
    if (second->copy != RingNode::Copy::current || (state.voters.contains(first.id) && !second->is_moving()))
      return PairSafety{first.address, second->address, ring.witness().has_value(), state.down[i], second->copy};
  }
  return std::nullopt;
}

}  // namespace

DataSafety assess_safety(const RingState& state) {
  MUST(state.ring && state.schema);
  const std::vector<TableGroup> groups = table_groups(state);
  DataSafety safety;
  if (state.down.any()) safety.unavailable = stranded(state, groups, state.down, state.down);
  safety.single_replicas = single_replicas(state, groups);
  safety.fewest_live_replicas = fewest_live_replicas(state, groups);
  for (size_t i = 0; i < state.ring->nodes().size(); ++i)
    if (state.down[i]) safety.down.push_back(remedies_for(state, i));
  safety.has_majority = has_majority(state);
  safety.voters = state.voters.size();
  safety.down_voters = addresses_of(*state.ring, down_voters(state));
  safety.pair = assess_pair(state);
  return safety;
}

StrandedRows lost_without(const RingState& state, NodeIndex node) {
  MUST(state.ring && state.schema && node.raw < state.ring->nodes().size());
  const NodeSet removed = NodeSet().set(node.raw);
  const NodeSet dead = nodes_where(*state.ring, [](const RingNode& other) { return other.state == State::dead; });
  return stranded(state, table_groups(state), dead | removed, removed);
}

Status check_removal_is_lossless(const RingState& state, NodeIndex node, Removal how) {
  const StrandedRows lost = lost_without(state, node);
  if (lost.tables.empty() && !is_only_current_copy(*state.ring, state.ring->node(node).id))
    return how == Removal::decommission ? check_quorum_writes_survive(state, node) : Status{};
  const std::string& address = state.ring->node(node).address;
  const bool replaces = how == Removal::replace;
  const std::string problem =
      (replaces ? "replacing node " : "removing node ") + address +
      (lost.tables.empty() ? " would lose the only current copy: the other node has missed writes"
                           : " would lose the last copy of its rows in " + name_list(lost.tables)) +
      ". Start the node again if you can. ";
  if (!has_majority(state))
    return fail(Errc::invalid, problem +
                                   "No node can be removed or replaced while the ring has no majority of its voters. "
                                   "If the majority is permanently lost, use `ringlet ring recover`");
  return fail(Errc::invalid, problem + "If it is permanently lost, run `ringlet " +
                                 (replaces ? "invite --replace " : "decommission ") + address + " --accept-data-loss`" +
                                 (lost.tables.empty() ? "" : " and restore those tables from a backup") +
                                 ". An uplink can neither "
                                 "send nor count the rows that were waiting only on that node");
}

std::string name_list(const std::vector<std::string>& names) {
  std::string text;
  for (size_t i = 0; i < std::min(names.size(), kNamesMax); ++i) text += (i == 0 ? "" : ", ") + names[i];
  return names.size() > kNamesMax ? text + " and " + std::to_string(names.size() - kNamesMax) + " more" : text;
}

}  // namespace ringlet

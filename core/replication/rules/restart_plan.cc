// Quorums are counted for each token range, by the placement that requests use.
#include "core/replication/rules/restart_plan.h"

#include <algorithm>
#include <tuple>

#include "core/base/must.h"
#include "core/replication/rules/placement.h"

namespace ringlet {
namespace {

// With one of these findings, the running process holds data that the next start would not find.
constexpr const char* kLostByStopping[] = {"lost_files", "data_moved"};

NodeIndex index_of(size_t position) { return NodeIndex{static_cast<uint16_t>(position)}; }
size_t majority_of(size_t count) { return count / 2 + 1; }

// Addresses of equal length compare as text, which puts 10.0.0.9 before 10.0.0.10.
auto location_of(const RingNode& node) {
  return std::tuple<const std::string&, const std::string&, size_t, const std::string&, const NodeId&>(
      node.data_center, node.rack, node.address.size(), node.address, node.id);
}

std::optional<Outage::Kind> range_outage(NodeIndex stopped, const Placement& placement,
                                         std::span<const NodeIndex> owners, RingCondition nodes) {
  if (std::ranges::find(owners, stopped) == owners.end()) return std::nullopt;
  const std::string& data_center = placement.ring().node(stopped).data_center;
  const ReplicationFactors& factors = placement.factors();
  size_t readable = 0, available = 0, available_here = 0;  // of the other owners
  for (const NodeIndex owner : owners) {
    if (owner == stopped) continue;
    readable += nodes[owner.raw].up ? 1 : 0;
    if (!nodes[owner.raw].is_available()) continue;
    ++available;
    available_here += placement.ring().node(owner).data_center == data_center ? 1 : 0;
  }
  if (readable == 0) return Outage::Kind::no_replica;
  if (const auto witness = placement.ring().witness(); witness && factors.total == 2 && factors.in(data_center) == 2) {
    const NodeCondition& partner = nodes[owners[owners[0] == stopped ? 1 : 0].raw];
    const bool takes_over = partner.is_available() && partner.is_current && nodes[witness->raw].up;
    return takes_over ? std::nullopt : std::optional(Outage::Kind::quorum);
  }
  if (available + 1 == majority_of(factors.total)) return Outage::Kind::quorum;
  if (factors.by_data_center && available_here + 1 == majority_of(factors.in(data_center)))
    return Outage::Kind::local_quorum;
  return std::nullopt;
}

bool raft_survives(NodeIndex stopped, const Ring& ring, RingCondition nodes,
                   const std::optional<std::set<NodeId>>& voters) {
  constexpr size_t kVotersMax = 7;  // as ring_plan.cc assigns them: an odd number
  const size_t size = ring.nodes().size();
  const size_t votes = voters ? voters->size() : std::min(kVotersMax, size - (size % 2 == 0 ? 1 : 0));
  if (voters && !voters->contains(ring.node(stopped).id)) return true;
  size_t missing = 0;
  for (size_t i = 0; i < size; ++i)
    if ((i == stopped.raw || !nodes[i].is_available()) && (!voters || voters->contains(ring.nodes()[i].id))) ++missing;
  return missing + majority_of(votes) <= votes;
}

std::optional<std::string> regression_of(const Ring& ring, RingCondition before, RingCondition now, size_t index) {
  const NodeCondition &was = before[index], &is = now[index];
  const std::string node = "node " + ring.nodes()[index].address;
  if (!is.up) return node + " does not respond";
  if (was.serving && !is.serving) return node + " does not accept CQL connections";
  for (const auto& [code, title] : is.problems)
    if (!was.problems.contains(code)) return node + " is unhealthy (" + title + ")";
  if (was.takes_writes && !is.takes_writes) return node + " does not accept writes";
  if (was.is_current && !is.is_current) return node + " has not caught up with the writes that it missed";
  for (const NodeId& id : is.unreachable)
    if (const auto peer = ring.find(id); peer && before[peer->raw].up && now[peer->raw].up)
      return node + " cannot reach node " + ring.node(*peer).address;
  return std::nullopt;
}

}  // namespace

std::vector<NodeIndex> restart_order(const Ring& ring, NodeIndex contact, bool contact_relays) {
  std::vector<NodeIndex> order;
  for (size_t i = 0; i < ring.nodes().size(); ++i)
    if (i != contact.raw) order.push_back(index_of(i));
  std::ranges::sort(order, {}, [&ring](NodeIndex node) { return location_of(ring.node(node)); });
  order.insert(contact_relays ? order.end() : order.begin(), contact);
  return order;
}

const char* name_of(Outage::Kind kind) {
  constexpr const char* kNames[] = {"no_replica", "quorum", "local_quorum", "raft"};
  return kNames[static_cast<size_t>(kind)];
}

std::string describe(const Outage& outage) {
  if (outage.kind == Outage::Kind::raft) return "schema and role changes";
  const std::string keyspace = "keyspace " + outage.keyspace;
  if (outage.kind == Outage::Kind::no_replica) return keyspace + " at every consistency level";
  return keyspace +
         (outage.kind == Outage::Kind::quorum ? " at QUORUM and SERIAL" : " at LOCAL_QUORUM and LOCAL_SERIAL");
}

std::vector<Outage> outages_without(NodeIndex stopped, const RingRef& ring, RingCondition nodes,
                                    const ReplicationByKeyspace& keyspaces,
                                    const std::optional<std::set<NodeId>>& voters) {
  MUST(nodes.size() == ring->nodes().size());
  std::vector<Outage> outages;
  for (const auto& [keyspace, replication] : keyspaces) {
    const Placement placement(ring, replication);
    std::optional<Outage::Kind> gravest;
    for (const Placement::Range& range : placement.ranges()) {
      const auto kind = range_outage(stopped, placement, placement.replicas_of(range).owners, nodes);
      if (kind && (!gravest || *kind < *gravest)) gravest = kind;
    }
    if (gravest) outages.push_back({*gravest, keyspace});
  }
  if (!raft_survives(stopped, *ring, nodes, voters)) outages.push_back({Outage::Kind::raft, {}});
  return outages;
}

Status check_can_stop(NodeIndex node, const Ring& ring, RingCondition nodes) {
  MUST(nodes.size() == ring.nodes().size());
  for (size_t i = 0; i < nodes.size(); ++i)
    if (nodes[i].moving)
      return fail(Errc::invalid,
                  "node " + ring.nodes()[i].address +
                      " is joining or leaving the ring. Wait until `ringlet ring` shows that it is done");
  const std::string& address = ring.node(node).address;
  if (!nodes[node.raw].up)
    return fail(Errc::invalid, "node " + address + " is down. Start it, or name only the other nodes with --nodes");
  for (const char* code : kLostByStopping)
    if (const auto found = nodes[node.raw].problems.find(code); found != nodes[node.raw].problems.end())
      return fail(Errc::invalid, "node " + address + " would lose data if it stopped now (" + found->second +
                                     "). Run `ringlet status` there for the remedy");
  return {};
}

bool has_restarted(const NodeCondition& before, const NodeCondition& now) {
  if (!now.up) return false;
  if (before.run && now.run) return before.run != now.run;
  if (before.started_s && now.started_s) return before.started_s != now.started_s;
  return before.run.has_value() != now.run.has_value() || before.up_since_ms != now.up_since_ms;
}

std::optional<std::string> find_regression(const Ring& ring, RingCondition before, RingCondition now) {
  MUST(before.size() == ring.nodes().size() && now.size() == before.size());
  for (size_t i = 0; i < now.size(); ++i)
    if (auto found = before[i].up ? regression_of(ring, before, now, i) : std::nullopt) return found;
  return std::nullopt;
}

std::optional<NodeIndex> find_hint_holder(NodeIndex node, const Ring& ring, RingCondition nodes) {
  if (!nodes[node.raw].takes_writes) return std::nullopt;
  for (size_t i = 0; i < nodes.size(); ++i)
    if (nodes[i].up && nodes[i].hints_for.contains(ring.node(node).id)) return index_of(i);
  return std::nullopt;
}

}  // namespace ringlet

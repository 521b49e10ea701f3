// A membership change that was in progress is ended in whichever way keeps the survivors' ranges.
#include "core/membership/recovery_plan.h"

#include <algorithm>

#include "core/catalog/member_names.h"
#include "core/data/replication_map.h"
#include "core/replication/rules/current_copies.h"
#include "core/replication/rules/placement.h"

namespace ringlet {
namespace {

bool is_being_removed(const RingNode& node) {
  return node.state == RingNode::State::dead || node.state == RingNode::State::left;
}

bool owns_ranges(const RingNode& node) {
  return !node.tokens.empty() && node.state != RingNode::State::joining && node.state != RingNode::State::left;
}

Status check_reply(const RecoveryFacts& facts, const std::string& address, const std::optional<CheckIn>& reply) {
  const std::string node = "node " + address;
  if (!reply)
    return fail(Errc::invalid,
                node + " runs release 0.1.0, which cannot follow a recovery: restart it with this release first");
  const EpochOrder order = compare_epochs(facts.epoch, reply->epoch);
  if (reply->standing >= Standing::removed || order == EpochOrder::rival)
    return fail(Errc::invalid, node +
                                   " belongs to a ring that continues without this node. To save this node's rows, "
                                   "start it with `ringlet serve --export-only`");
  if (order == EpochOrder::behind)
    return fail(Errc::invalid,
                node + " reports that the ring has already been recovered: start this node, and it follows");
  return {};
}

const MemberStatus* status_of(const RecoveryFacts& facts, const NodeId& id) {
  const auto found = facts.replies.find(id);
  return found != facts.replies.end() && found->second && found->second->status ? &*found->second->status : nullptr;
}

bool is_other_side(const RecoveryFacts& facts, const NodeId& id) {
  const MemberStatus* const status = status_of(facts, id);
  return facts.split.other_side.contains(id) || (status != nullptr && status->is_other_side);
}

bool has_diverged(const RecoveryFacts& facts) {
  return facts.split.has_diverged ||
         std::ranges::any_of(facts.replies, [&](const auto& reply) { return is_other_side(facts, reply.first); });
}

bool abstains(const RecoveryFacts& facts, const NodeId& id) {
  const MemberStatus* const status = status_of(facts, id);
  return id == facts.self ? facts.is_copy : status != nullptr && status->abstains;
}

Result<std::set<NodeId>> find_survivors(const RecoveryFacts& facts) {
  const Ring& ring = *facts.catalog.ring;
  std::set<NodeId> survivors{facts.self};
  for (const auto& [id, reply] : facts.replies)
    if (!reply || reply->run != 0) survivors.insert(id);
  for (const std::string& name : facts.named) {
    const auto is_meant = [&](const RingNode& node) { return node.address == name || to_string(node.id) == name; };
    if (std::ranges::count_if(ring.nodes(), is_meant) != 1)
      return fail(
          Errc::invalid,
          "--survivors: '" + name +
              "' does not name exactly one node. Run the command without options to list the addresses and IDs");
    survivors.insert(std::ranges::find_if(ring.nodes(), is_meant)->id);
  }
  std::erase_if(survivors, [&](const NodeId& id) {
    return is_being_removed(ring.node(*ring.find(id))) || is_other_side(facts, id);
  });
  return survivors;
}

Status check_recovery_is_needed(const RecoveryFacts& facts, const std::set<NodeId>& survivors) {
  const Ring& ring = *facts.catalog.ring;
  const auto address_of = [&](const NodeId& id) { return ring.node(*ring.find(id)).address; };
  for (const auto& [id, reply] : facts.replies)
    if (survivors.contains(id)) TRY_STATUS(check_reply(facts, address_of(id), reply));
  const bool is_split = has_diverged(facts);
  if (!facts.epoch.ids.empty() && facts.voters == std::set{facts.self} && !is_split && !facts.is_copy)
    return fail(Errc::invalid,
                "the ring needs no recovery, because it was already recovered and this node has its only vote: start "
                "this node");
  // A node whose metadata.db was rebuilt knows no voters, and has lost its own vote.
  const auto votes = [&](const NodeId& id) {
    return (facts.voters.empty() ? id != facts.self : facts.voters.contains(id)) && !abstains(facts, id);
  };
  const size_t voters = facts.voters.empty() ? ring.nodes().size() : facts.voters.size();
  if (!is_split && 2 * static_cast<size_t>(std::ranges::count_if(survivors, votes)) > voters)
    return fail(
        Errc::invalid,
        "the ring needs no recovery, because the surviving nodes have a majority of its votes. Start them, and then "
        "remove a dead node with `ringlet decommission ADDRESS` or replace it with `ringlet invite --replace ADDRESS`");
  for (const auto& [id, reply] : facts.replies)
    if (survivors.contains(id) && reply->catalog > facts.catalog.schema->version)
      return fail(
          Errc::invalid,
          "node " + address_of(id) +
              " has a newer catalog than this node. Start this node again, stop that one and run the command there");
  return {};
}

CatalogChange entry_after_recovery(RingNode node, bool survives, bool pair_survives) {
  if (!survives && !owns_ranges(node)) return DropNode{node.id};
  node.move = {};
  if (!pair_survives) node.copy = RingNode::Copy::current;
  if (owns_ranges(node))
    node.state = survives ? RingNode::State::normal : RingNode::State::dead;
  else
    node.tokens.clear();
  return PutNode{std::move(node)};
}

}  // namespace

std::vector<std::string> keyspaces_without_quorum(const Schema& schema, std::span<const RingNode> survivors) {
  std::vector<std::string> names;
  for (const auto& [name, keyspace] : schema.keyspaces) {
    if (follows_nodes(keyspace->replication)) continue;
    const ReplicationFactors factors = ReplicationFactors::of(keyspace->replication);
    std::map<std::string, uint32_t> of_center;
    uint32_t replicas = 0;
    for (const RingNode& node : survivors)
      if (owns_ranges(node) && ++of_center[node.data_center] <= factors.in(node.data_center)) ++replicas;
    if (!keyspace->tables.empty() && factors.total > 1 && 2 * replicas <= factors.total) names.push_back(name);
  }
  return names;
}

Result<RecoveryPlan> plan_recovery(const RecoveryFacts& facts, Uuid id) {
  if (!facts.catalog.ring)
    return fail(Errc::invalid, "this node is standalone and needs no recovery: start it with `ringlet serve`");
  const Ring& ring = *facts.catalog.ring;
  const auto own = ring.find(facts.self);
  if (!own || !owns_ranges(ring.node(*own)) || is_being_removed(ring.node(*own)))
    return fail(Errc::invalid,
                "this node owns no rows, because it is a witness, has not finished joining or was removed: run the "
                "command on a surviving data node");
  if (facts.epoch.ids.size() == kEpochListMax)
    return fail(Errc::invalid, "this ring was recovered too often: take a snapshot and restore it into a new ring");
  TRY(const std::set<NodeId> survivors, find_survivors(facts));
  TRY_STATUS(check_recovery_is_needed(facts, survivors));

  RecoveryPlan plan{.survivors = {ring.node(*own)}, .epoch = {.ids = facts.epoch.ids}};
  plan.epoch.ids.push_back(id);
  plan.command.base = plan.epoch.base = facts.catalog.schema->version;
  const RingNode* partner = partner_of(ring, facts.self);
  const bool pair_survives = partner != nullptr && survivors.contains(partner->id);
  NodeSet lost;
  for (const RingNode& node : ring.nodes()) {
    const bool survives = survivors.contains(node.id);
    plan.command.changes.push_back(entry_after_recovery(node, survives, pair_survives));
    if (node.id == facts.self) continue;
    lost[ring.find(node.id)->raw] = !survives;
    (survives ? plan.survivors : plan.lost).push_back(node);
    (survives ? plan.epoch.pending : plan.epoch.lost).insert(node.id);
  }
  retire_secrets_of(plan.lost, *facts.catalog.entries, plan.command);
  for (const NodeId& earlier : facts.epoch.lost)
    if (!survivors.contains(earlier) && plan.epoch.lost.size() < kEpochListMax) plan.epoch.lost.insert(earlier);
  plan.lost_rows = assess_safety({facts.catalog.ring, facts.catalog.schema, lost, {}, {}}).unavailable;
  plan.short_keyspaces = keyspaces_without_quorum(*facts.catalog.schema, plan.survivors);
  // The partner and the witness may have marked this node stale without its knowledge.
  if (partner != nullptr && !pair_survives && partner->copy != RingNode::Copy::stale &&
      (ring.witness() || is_only_current_copy(ring, partner->id)))
    plan.current_copy = partner->address;
  return plan;
}

}  // namespace ringlet

// Changes are judged by their factors alone. One that is staged and adds no replica after all finishes at once.
#include "core/replication/rules/replication_change.h"

#include <algorithm>

#include "core/data/own_telemetry.h"
#include "core/replication/rules/placement.h"

namespace ringlet {
namespace {

bool is_own_keyspace(const std::string& name) {
  return name == "ringlet_alerts" || name == "ringlet_fleet" || name == "ringlet_mqtt";
}

bool has_only_telemetry(const Keyspace& keyspace) {
  return !keyspace.tables.empty() &&
         std::ranges::all_of(keyspace.tables, [](const auto& table) { return is_telemetry_table(*table.second); });
}

bool may_add_replicas(const ReplicationFactors& before, const ReplicationFactors& after, const NodesByCenter& nodes) {
  if (before.by_data_center != after.by_data_center) return true;
  if (!after.by_data_center) return std::min(after.total, count_nodes(nodes)) > before.total;
  return std::ranges::any_of(nodes, [&](const auto& center) {
    return std::min(after.in(center.first), center.second) > before.in(center.first);
  });
}

}  // namespace

NodesByCenter data_nodes_of(const Ring* ring) {
  if (ring == nullptr) return {{"", 1}};
  NodesByCenter nodes;
  for (const RingNode& node : ring->nodes())
    if (!node.is_witness()) ++nodes[node.data_center];
  return nodes;
}

uint32_t count_nodes(const NodesByCenter& nodes) {
  uint32_t sum = 0;
  for (const auto& [center, count] : nodes) sum += count;
  return sum;
}

bool keeps_replicas(const ReplicationMap& before, const ReplicationMap& after) {
  const auto was = ReplicationFactors::of(before), now = ReplicationFactors::of(after);
  return was.by_data_center == now.by_data_center && was.total <= now.total &&
         std::ranges::all_of(was.of_center, [&now](const auto& one) { return one.second <= now.in(one.first); });
}

ReplicationMap staged_replication(const Keyspace& keyspace, ReplicationMap wanted, const NodesByCenter& nodes) {
  if (is_own_keyspace(keyspace.name) && keyspace.replication.contains(kFollowsNote)) wanted.emplace(kFollowsNote, "no");
  const auto before = ReplicationFactors::of(stable_replication(keyspace.replication));
  const auto after = ReplicationFactors::of(stable_replication(wanted));
  if (keyspace.tables.empty() || count_nodes(nodes) < 2 || before.total == 0 || !may_add_replicas(before, after, nodes))
    return wanted;
  return with_former(std::move(wanted), serving_replication(keyspace.replication));
}

PutKeyspace with_replication(const Keyspace& keyspace, ReplicationMap replication) {
  return {keyspace.name, std::move(replication), keyspace.durable_writes, keyspace.options};
}

bool has_filling_keyspace(const Schema& schema) {
  return std::ranges::any_of(schema.keyspaces, [](const auto& known) { return is_filling(known.second->replication); });
}

std::vector<CatalogChange> shown_factor_changes(const Schema& schema, const RingRef& ring) {
  std::vector<CatalogChange> changes;
  for (const auto& [name, keyspace] : schema.keyspaces) {
    if (!follows_nodes(keyspace->replication) || is_filling(keyspace->replication)) continue;
    ReplicationMap wanted = following_replication(serving_nodes(*ring));
    if (wanted != keyspace->replication) changes.emplace_back(with_replication(*keyspace, std::move(wanted)));
  }
  return changes;
}

std::vector<KeyspaceRef> single_copy_keyspaces(const Schema& schema) {
  std::vector<KeyspaceRef> found;
  for (const auto& [name, keyspace] : schema.keyspaces)
    if (!is_system_keyspace(name) && !is_own_keyspace(name) && !has_only_telemetry(*keyspace) &&
        !follows_nodes(keyspace->replication) && ReplicationFactors::of(keyspace->replication).total == 1)
      found.push_back(keyspace);
  return found;
}

}  // namespace ringlet

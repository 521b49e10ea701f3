// Tables that have the same replicas share a group, so the cost grows with the number of replication settings, not of tables.
#include "core/membership/table_groups.h"

#include <algorithm>

#include "core/catalog/data_set_note.h"
#include "core/data/change_log.h"
#include "core/data/own_telemetry.h"
#include "core/replication/rules/placement.h"

namespace ringlet {
namespace {

using Replication = std::map<std::string, std::string>;

NodeSet set_of(std::span<const NodeIndex> nodes) {
  NodeSet set;
  for (const NodeIndex node : nodes) set.set(node.raw);
  return set;
}

}  // namespace

bool is_user_table(const Table& table) {
  return !table.is_virtual && !is_system_keyspace(table.keyspace) && !is_change_log(table.id) &&
         !is_telemetry_table(table) && !is_waiting(table);
}

std::vector<TableGroup> table_groups(const RingState& state) {
  std::vector<TableGroup> groups;
  for (const auto& [name, keyspace] : state.schema->keyspaces) {
    std::vector<Replication> replications{keyspace->replication};
    if (const auto earlier = state.unrepaired.find(name); earlier != state.unrepaired.end())
      replications.insert(replications.end(), earlier->second.begin(), earlier->second.end());
    for (const auto& [table_name, table] : keyspace->tables) {
      if (!is_user_table(*table)) continue;
      const NodeSet without_copy = nodes_left_out(*table, *state.ring);
      auto group = std::ranges::find_if(groups, [&](const TableGroup& known) {
        return known.replications == replications && known.without_copy == without_copy;
      });
      if (group == groups.end()) group = groups.insert(group, {replications, without_copy, {}});
      group->tables.push_back(table);
    }
  }
  return groups;
}

void visit_ranges(const RingRef& ring, const Replication& replication, const NodeSet& without_copy,
                  const std::function<void(const NodeSet&, double)>& visit) {
  const Placement placement(ring, replication);
  double start = -0x1p63;
  for (const Placement::Range& range : placement.ranges()) {
    const ReplicaNodes nodes = placement.replicas_of(range);
    const NodeSet replicas = set_of(nodes.owners.empty() ? nodes.joining : nodes.owners) & ~without_copy;
    const auto end = static_cast<double>(range.last.raw);
    if (replicas.any()) visit(replicas, (end - start) / 0x1p64);
    start = end;
  }
}

}  // namespace ringlet

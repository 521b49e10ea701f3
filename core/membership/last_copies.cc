// A node that is still streaming is no replica, but the rows should have it, so the number that they should have comes from the factor.
#include "core/membership/last_copies.h"

#include <algorithm>

#include "core/membership/table_groups.h"
#include "core/replication/rules/placement.h"

namespace ringlet {

std::vector<std::string> tables_on_last_copy(const RingState& state, const NodeSet& blamed, size_t copies) {
  std::vector<std::string> tables;
  const auto has_tokens = [](const RingNode& node) { return !node.tokens.empty(); };
  const auto data_nodes = static_cast<size_t>(std::ranges::count_if(state.ring->nodes(), has_tokens));
  if (blamed.none() || data_nodes < copies) return tables;
  for (const TableGroup& group : table_groups(state)) {
    if (ReplicationFactors::of(group.replications.front()).total < copies) continue;
    bool is_affected = false;
    visit_ranges(state.ring, group.replications.front(), group.without_copy, [&](const NodeSet& replicas, double) {
      is_affected |= (replicas & blamed).any() && (replicas & ~blamed & ~state.down).count() <= 1;
    });
    if (!is_affected) continue;
    for (const TableRef& table : group.tables) tables.push_back(table->keyspace + "." + table->name);
  }
  std::ranges::sort(tables);
  return tables;
}

// The ring is assessed once for each distinct set of nodes, because thousands of tables may share one.
std::vector<std::string> endangered_tables(const RingState& state, const NodeSet& wholly,
                                           const std::map<std::string, NodeSet>& by_table) {
  std::vector<NodeSet> sets{NodeSet()};
  for (const auto& [table, nodes] : by_table)
    if (std::ranges::count(sets, nodes) == 0) sets.push_back(nodes);
  std::vector<std::string> tables;
  for (const NodeSet& nodes : sets)
    for (std::string& table : tables_on_last_copy(state, wholly | nodes, 1))
      if (const auto own = by_table.find(table); (own == by_table.end() ? NodeSet() : own->second) == nodes)
        tables.push_back(std::move(table));
  std::ranges::sort(tables);
  return tables;
}

}  // namespace ringlet

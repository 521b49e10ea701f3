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

}  // namespace ringlet

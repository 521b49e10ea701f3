// The users' tables, grouped by where their replicas are, for the assessments of data_safety.h and last_copies.h. Pure.
#pragma once

#include <functional>

#include "core/membership/data_safety.h"

namespace ringlet {

bool is_user_table(const Table& table);

struct TableGroup {
  std::vector<std::map<std::string, std::string>> replications;  // the current one first
  NodeSet without_copy;                                          // nodes that a data set was not loaded on
  std::vector<TableRef> tables;
};
std::vector<TableGroup> table_groups(const RingState& state);

// Calls visit(replicas, share of all tokens) for each range that has replicas. A node that replaces the only replica stands for it.
void visit_ranges(const RingRef& ring, const std::map<std::string, std::string>& replication,
                  const NodeSet& without_copy, const std::function<void(const NodeSet&, double)>& visit);

}  // namespace ringlet

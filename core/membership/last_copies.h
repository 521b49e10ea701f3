// Finds the rows that have at most one usable replica left. It counts the same tables and replicas as data_safety.h. Pure.
#pragma once

#include <string>
#include <vector>

#include "core/membership/data_safety.h"

namespace ringlet {

// The tables, as keyspace.table, with rows that should have at least `copies` replicas, have one on a `blamed` node, and have at most
// one on a node that is neither blamed nor down.
std::vector<std::string> tables_on_last_copy(const RingState& state, const NodeSet& blamed, size_t copies);

// The same for any number of copies, where some nodes are blamed for all their tables, and others only for some.
std::vector<std::string> endangered_tables(const RingState& state, const NodeSet& wholly,
                                           const std::map<std::string, NodeSet>& by_table);

}  // namespace ringlet

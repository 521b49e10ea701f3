// A replacement stalls when a second replica of its rows goes down, because it streams from a majority of the others. An operator may
// give that replica up, and the replacement then streams from those that remain. Pure.
//
// Always holds
//   - a node is given up only for one replacement, and only while it is down. If it returns, its rows count again
//   - a ring of two data nodes never stalls in this sense: RingKeeper::let_go() handles its second loss
//
// The catalog entry ring/given-up/REPLACEMENT/NODE has no value. Release 0.4.0 ignores it.
#pragma once

#include <string>
#include <vector>

#include "core/catalog/catalog_command.h"
#include "core/membership/data_safety.h"

namespace ringlet {

NodeSet given_up_nodes(const Ring& ring, const CatalogEntries& entries);  // by the running replacement
// The down nodes that a running replacement waits for, unless the replacement is down itself.
NodeSet stalling_nodes(const RingState& state, const CatalogEntries& entries);
// What is at stake, and the command that ends the wait. REQUIRES: `node` is one of stalling_nodes()
std::string advice_for_stall(const RingState& state, NodeIndex node);

SetEntry give_up(const Ring& ring, const NodeId& node);  // REQUIRES: a replacement is running
// Removes the entries of replacements that have ended.
std::vector<CatalogChange> forget_given_up(const Ring& ring, const CatalogEntries& entries);

}  // namespace ringlet

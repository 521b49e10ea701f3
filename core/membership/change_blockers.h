// Decides which down nodes keep a change of the topology from finishing. Pure.
//
// Always holds
//   - the conditions are those of core/replication/range_transfer.h: a range needs all of its future owners, and a majority of the owners
//     that were not declared dead
//   - telemetry blocks nothing
#pragma once

#include "core/membership/data_safety.h"
#include "core/replication/rules/peer_health.h"

namespace ringlet {

// The down nodes that the running change waits for, and their addresses. `given_up`: see stalled_replacement.h.
NodeSet blocking_nodes(const RingState& state, const NodeSet& given_up);
std::vector<std::string> change_blockers(const RingState& state, const NodeSet& given_up = {});

// Errc::invalid, naming the down nodes, if `node` could not get through the state `change`: joining, replacing or leaving.
// A joining node has no tokens yet, so it may need any range.
Status check_change_can_finish(const RingState& state, const RingNode& node, RingNode::State change);

// Errc::invalid if some keyspace would have no quorum without the node that leaves, in all or in its data center.
Status check_enough_stay(const Ring& ring, const Schema& schema, const RingNode& leaving, const PeerHealth& health);

}  // namespace ringlet

// Drain: what a node does for its ring before it closes its ports, on SIGTERM as on a requested restart.
//
// Always holds
//   - the node serves requests throughout, so a client that ignores the news loses nothing by it
//   - every step is best effort: the ring also survives a node that vanishes without it
#pragma once

#include "core/node/node.h"

namespace ringlet {

inline constexpr Duration kDrainWithin = seconds(2);

// Tells the peers that this node serves no more clients, which they pass on to their drivers, and transfers Raft leadership. With
// `has_clients` it also waits until every peer has had time to hear of it. Returns within kDrainWithin. On shard 0's executor.
Task<void> drain(Node& node, bool has_clients);

}  // namespace ringlet

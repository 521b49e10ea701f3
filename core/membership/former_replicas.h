// Decides which nodes stop being replicas when a keyspace's replication or the ring changes. Pure.
//
// Such a node may hold writes that no remaining replica has, until it has handed its rows over (repairs.h).
#pragma once

#include <map>
#include <string>
#include <vector>

#include "core/replication/rules/placement.h"

namespace ringlet {

// Whether `node` owns a token under `before` that it does not own under `after`. The two may be of different rings.
bool stops_owning(const Placement& before, const Placement& after, const NodeId& node);

// The nodes of `ring` that own a token under one of the `former` replications and not under `current`.
std::vector<NodeId> former_replicas(const RingRef& ring, const std::vector<std::map<std::string, std::string>>& former,
                                    const std::map<std::string, std::string>& current);

// A replication under which every node owns every token.
std::map<std::string, std::string> replication_on_all_nodes();

}  // namespace ringlet

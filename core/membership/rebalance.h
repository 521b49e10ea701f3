// Rebalancing: the ring evens out its nodes' shares by moving the tokens of one node after another (core/replication/rules/ring_plan.h has the steps).
//
// Always holds
//   - the request is a catalog entry and the running move is part of the ring, so any leader continues after a power cut
//   - a token move starts only while that entry exists, and so never before format version 2
// Used on shard 0's executor.
#pragma once

#include "core/catalog/catalog.h"
#include "core/membership/data_safety.h"
#include "core/replication/rules/peer_health.h"

namespace ringlet {

inline constexpr const char* kRebalanceEntry = "ring/rebalance";

// The replication by which shares are shown and balanced: that of the keyspace with the most copies, or else three in each data centre.
struct UsualReplication {
  std::map<std::string, std::string> options;
  uint32_t copies = 1;  // 1 if there is no keyspace
};
UsualReplication usual_replication(const Schema& schema, const Ring& ring);

bool is_rebalance_wanted(const Catalog& catalog);
// Errc::invalid if the ring is not finalized or a node with tokens is down.
Task<Status> start_rebalance(Catalog& catalog, RingState state);
Task<Status> cancel_rebalance(Catalog& catalog);  // moves that have switched stay

// The leader's part. Returns true if it changed the catalog. `ring` is the catalog's at version `base`.
Task<bool> step_rebalance(Env& env, Catalog& catalog, RingRef ring, SchemaVersion base, NodeSet usable);
NodeSet usable_for_rebalance(const Ring& ring, const PeerHealth& health);  // neither down nor full

}  // namespace ringlet

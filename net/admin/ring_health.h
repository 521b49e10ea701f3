// The worst finding of every node of the ring, which `ringlet status` and `ringlet ring list` show.
//
// Always holds
//   - all peers that are up are asked concurrently and have one second, so a paused or hung node delays the response no longer
//   - the node that is asked never waits for its own disk, and a peer whose disk hangs responds with that finding
#pragma once

#include "net/admin/node_report.h"
#include "net/admin/routes.h"

namespace ringlet::http {

// `for_peers` are the routes of relay.h.
void add_ring_health_requests(Routes& routes, Routes& for_peers, Reporter& reporter, const HealthMonitor& monitor);

// Before a node that is down is removed or replaced. Errc::invalid if one that responds may still need its rows (core/storage/gap.h).
Task<Status> check_no_node_is_healing(Node& node);

}  // namespace ringlet::http

// The ring as its nodes, and the way in for further ones.
//
//   GET  /api/v1/ring           {"nodes": [{"name", "rack", "data_center", "address", "host_id", "state": up, full, down, joining or leaving,
//                               "since_ms", "owns": its share of all copies, 0 to 1, "progress": 0 to 1, while it joins or leaves}],
//                               "copies": of each row}; of the node that answers also "version", "disk_total", "disk_used", "memory_limit"
//   POST /api/v1/ring           {"leaves": "ADDRESS"}: the node begins to leave, and the answer is the ring; "" is the one that is asked
//   POST /api/v1/invitations    {"uses": 1, "hours": 24}: {"token": for ringlet serve --join, "port": where}
#pragma once

#include "core/node/node.h"
#include "net/admin/routes.h"

namespace ringlet::http {

// All outlive every request.
void add_ring_requests(Routes& routes, Routes& for_peers, Node& node);

}  // namespace ringlet::http

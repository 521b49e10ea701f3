// Uplinks: tables whose writes flow on to another cluster.
//
//   GET    /api/v1/uplinks            what there is, and how far it is; no password is shown
//   POST   /api/v1/uplinks            {"name": N, "to": [{"host": H, "port": P}], "tables": [{"keyspace": K, "table": T, "to_keyspace": K,
//                                     "to_table": T, "columns": [C], "where": W}]} makes one; with "user", "password", "tls", "authority" (PEM),
//                                     "keep_bytes", "keep_seconds", "bytes_per_second"
//                                     {"name": N, "paused": B} pauses it or lets it go on; {"name": N, "noted": true} forgets what it has
//                                     lost and what was refused; {"name": N, "copy": true} sends what its tables hold by now, too
//   DELETE /api/v1/uplinks            {"name": N}, with all that waits for it
//   GET    /api/v1/uplinks/refused    ?name=N: rows that the target refused, as statements
#pragma once

#include "core/node/node.h"
#include "net/admin/routes.h"

namespace ringlet::http {

void add_uplink_requests(Routes& routes, Node& node);  // which outlives them

}  // namespace ringlet::http

// One CQL statement for a page or a script: POST /api/v1/query.
//
// query_body.h reads the request. The RouteSpec in query_requests.cc describes its fields and the response.
//
// Always holds
//   - it runs as whoever is logged in, and only what that role may do
//   - values are bound to markers and never become part of the text; no number passes through a double
//   - a page has at most kQueryRowsMax rows, and ends early where they are large; a statement has a deadline
//   - at most kQueriesMax run at the same time, further ones wait
#pragma once

#include "core/node/node.h"
#include "net/admin/routes.h"

namespace ringlet::http {

// Cassandra's message for too few replicas names no node.
Task<Error> with_down_nodes(Node& node, Error error);

void add_query_requests(Routes& routes, Node& node);  // the node outlives every request

}  // namespace ringlet::http

// One CQL statement for a page or a script: POST /api/v1/query.
//
//   asked     {"text": T, and as wished: "keyspace": K, "consistency": "LOCAL_QUORUM", "page_size": 100, "page_state": S, "trace": true}
//   answered  {"columns": [{"name", "type"}], "rows": [[text or null]], "page_state": S or null, "keyspace": K (after USE),
//              "changed": {"change", "target", "keyspace", "name"} or null, "warnings": [], "micros": N,
//              "trace": {"id", "events": [[micros, thread, what]]} or null}
//   refused   400 {"error": E}, of a syntax error with the "line" (from 1) and "column" (from 0) where it is
//
// Always holds
//   - it runs as whoever is logged in, and only what that role may do
//   - a value is text, as `ringlet export` writes it, so that no number passes through a double
//   - a page has at most kQueryRowsMax rows, and ends early where they are large; a statement has a deadline
//   - at most kQueriesMax run at the same time, further ones wait
#pragma once

#include "core/node/node.h"
#include "net/admin/routes.h"

namespace ringlet::http {

void add_query_requests(Routes& routes, Node& node);  // the node outlives every request

}  // namespace ringlet::http

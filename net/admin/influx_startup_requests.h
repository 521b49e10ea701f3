// What InfluxDB's clients ask before they write: whether the server is up, which databases or buckets it has, and for a new one.
//
// Always holds
//   - a GET changes nothing
//   - a caller sees only the keyspaces in which it has a permission, and the requests without a login reveal only a version
//   - a request for a retention period is applied or refused, and never shortens the retention of existing rows;
//     every refusal says what to do instead
#pragma once

#include "core/influxql/parser.h"
#include "net/admin/routes.h"

namespace ringlet::http {

// Creates a database, or creates or alters a retention policy. Returns the refusal, if any.
Task<std::optional<Response>> change_database(Node& node, const Request& request, const Identity& who,
                                              const influxql::Statement& statement, std::string& warning);

void add_influx_startup_requests(Routes& routes, Node& node);  // which outlives every request

}  // namespace ringlet::http

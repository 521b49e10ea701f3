// GET and POST /query: InfluxQL with the responses of InfluxDB 1.8.
//
// Always holds
//   - a GET changes nothing, and a device token neither reads nor deletes data
//   - a few queries run at a time, each within its own memory. The others wait in order, and take no connections from writers
//   - a response that lacks rows has an error, and a client that leaves or stalls cancels its query
#pragma once

#include "net/admin/influxql/read_pace.h"
#include "net/admin/routes.h"

namespace ringlet::http {

void add_influxql_requests(Routes& routes, const std::shared_ptr<ReadPace>& pace,
                           Node& node);  // which outlives every request

}  // namespace ringlet::http

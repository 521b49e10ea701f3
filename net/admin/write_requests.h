// The write API of InfluxDB 1, 2 and 3: line protocol at /write, /api/v2/write and /api/v3/write_lp.
// /api/v1/import takes the same lines as history, and responds as import_report.h says.
//
// Always holds
//   - 204 means that every point is durable. 400 and 403 name a rejected line, and the other lines are durable
//   - every temporary failure is a 503, because Telegraf drops a batch on a 4xx
//   - a body is stored in slices as it arrives, so its size does not matter for memory. A line that is cut short is never stored
#pragma once

#include "net/admin/influxql/read_pace.h"
#include "net/admin/routes.h"

namespace ringlet::http {

void add_write_requests(Routes& routes, const std::shared_ptr<ReadPace>& pace,
                        Node& node);  // which outlives every request

}  // namespace ringlet::http

// POST /api/v1/report: a period as CSV, with a line for each window and a column for each series and field.
//
// Always holds
//   - every value comes from a CQL statement with the caller's permissions
//   - a report holds one block of values, however long its period is
//   - a report that fails after its first line ends with kReportFailure, and its transfer is broken off
#pragma once

#include <memory>

#include "core/node/node.h"
#include "net/admin/influxql/read_pace.h"
#include "net/admin/routes.h"

namespace ringlet::http {

void add_report_requests(Routes& routes, const std::shared_ptr<ReadPace>& pace, Node& node);

}  // namespace ringlet::http

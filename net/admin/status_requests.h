// The node's numbers: GET /api/v1/status the node as a whole, GET /metrics Prometheus' text.
#pragma once

#include "net/admin/file_commands.h"
#include "net/admin/node_report.h"
#include "net/admin/routes.h"

namespace ringlet::http {

void add_status_requests(Routes& routes, Reporter& reporter, const FileCommands& commands);

}  // namespace ringlet::http

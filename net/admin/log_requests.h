// The node's log for who operates it. Statements of clients are in it: only an administrator may read it.
//
//   GET /api/v1/log[?after=NUMBER][&level=warning]   the lines that are still in memory, oldest first, and the number to ask after next
#pragma once

#include "core/node/node.h"
#include "net/admin/routes.h"

namespace ringlet::http {

void add_log_requests(Routes& routes, Node& node);  // which outlives them

}  // namespace ringlet::http

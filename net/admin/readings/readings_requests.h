// The routes behind the console's lists and charts of readings. Their statements come from the planner (core/series/statements.h).
#pragma once

#include "core/node/node.h"
#include "net/admin/routes.h"

namespace ringlet::http {

void add_readings_requests(Routes& routes, Node& node);  // the node outlives every request

}  // namespace ringlet::http

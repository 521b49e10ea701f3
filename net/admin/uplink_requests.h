// The routes of uplinks, under /api/v1/uplinks. No response contains a password or a key.
#pragma once

#include "core/node/node.h"
#include "net/admin/routes.h"

namespace ringlet::http {

void add_uplink_requests(Routes& routes, Node& node);  // which outlives them

}  // namespace ringlet::http

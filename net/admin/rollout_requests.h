// The routes for firmware updates in a fleet: a hub's rollouts, and a site's permission.
#pragma once

#include "core/node/node.h"
#include "net/admin/routes.h"

namespace ringlet::http {

void add_rollout_requests(Routes& routes, Node& node);  // which outlives them

}  // namespace ringlet::http

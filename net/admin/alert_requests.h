// The routes under /api/v1/alerts.
//
// Always holds
//   - only a superuser changes anything, or learns a destination's host; nobody gets the rest of its URL back
//   - other roles see only health rules, and rules and alerts of tables that they may read
#pragma once

#include "net/admin/routes.h"

namespace ringlet::http {

void add_alert_requests(Routes& routes, Node& node);

}  // namespace ringlet::http

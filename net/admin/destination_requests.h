// The routes under /api/v1/alerts/destinations. All of them need a superuser.
#pragma once

#include "net/admin/routes.h"

namespace ringlet::http {

void add_alert_destination_routes(Routes& routes, Node& node);

}  // namespace ringlet::http

// POST /api/v1/mqtt/preview: what a rule would store for a sample message.
#pragma once

#include "net/admin/routes.h"

namespace ringlet::http {

void add_mqtt_preview_requests(Routes& routes, Node& node);

}  // namespace ringlet::http

// The brokers that the ring subscribes to, at /api/v1/mqtt/sources. No response contains a password or a key.
#pragma once

#include "net/admin/routes.h"

namespace ringlet {
class Node;
}

namespace ringlet::http {

void add_mqtt_source_requests(Routes& routes, Node& node);  // which outlives every request

}  // namespace ringlet::http

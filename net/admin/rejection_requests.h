// What this node has rejected: lines and MQTT messages at /api/v1/rejections, and the messages alone at /api/v1/mqtt/rejected.
#pragma once

#include "core/features/ingest/service/mqtt_ingest.h"
#include "net/admin/routes.h"

namespace ringlet::http {

// Both outlive every request.
void add_rejection_requests(Routes& routes, ingest::KeptRejections& kept, const ingest::MqttIngest& mqtt);

}  // namespace ringlet::http

// The ring's MQTT rules at /api/v1/mqtt.
#pragma once

#include "core/features/ingest/service/mqtt_ingest.h"
#include "net/admin/routes.h"

namespace ringlet::http {

ingest::RuleChange read_rule_change(const JsonBody& body);  // which has passed the checks of its route

void add_mqtt_requests(Routes& routes, ingest::MqttIngest& mqtt);  // which outlives every request

}  // namespace ringlet::http

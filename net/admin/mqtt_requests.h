// The ring's MQTT rules at /api/v1/mqtt.
#pragma once

#include "core/features/ingest/service/mqtt_ingest.h"
#include "net/admin/routes.h"

namespace ringlet::http {

RouteSpec with_rule_settings(RouteSpec spec);
ingest::RuleChange read_rule_change(const JsonBody& json);

void add_mqtt_requests(Routes& routes, ingest::MqttIngest& mqtt);  // which outlives every request

}  // namespace ringlet::http

// The ring's MQTT rules at /api/v1/mqtt.
#pragma once

#include "core/features/ingest/service/mqtt_ingest.h"
#include "net/admin/routes.h"

namespace ringlet::http {

Result<ingest::RuleChange> parse_rule_change(const std::string& body);

void add_mqtt_requests(Routes& routes, ingest::MqttIngest& mqtt);  // which outlives every request

}  // namespace ringlet::http

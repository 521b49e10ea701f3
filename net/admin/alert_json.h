// Alert rules and their state as the JSON of the admin API. Pure.
#pragma once

#include "core/features/alerts/status.h"
#include "net/admin/json_body.h"

namespace ringlet::http {

// A setting that the body omits keeps its value in `former`.
Result<alerts::Rule> read_alert_rule(const JsonBody& body, const std::optional<alerts::Rule>& former = {});
alerts::Tags read_alert_tags(const JsonBody& body);
void read_seconds(const JsonBody& body, const char* name, int64_t& into_ms);  // a missing member changes nothing

JsonBody alert_rule_json(const alerts::Rule& rule);  // its settings
JsonBody alert_json(const alerts::Overview& overview);
JsonBody alert_json(const std::vector<alerts::Change>& changes);

}  // namespace ringlet::http

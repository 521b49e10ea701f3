// The responses about alerts, and their types. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/features/alerts/alerts.h"
#include "net/admin/field.h"

namespace ringlet::http {

std::string alerts_json(alerts::Overview overview, std::optional<uint64_t> dismissed = {}, bool is_limited = false);
std::string alert_history_json(std::vector<alerts::Change> changes);
std::string attempt_json(const alerts::Attempt& attempt);

FieldType alerts_type();
FieldType alert_history_type();
FieldType attempt_type();

}  // namespace ringlet::http

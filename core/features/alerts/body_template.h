// JSON bodies with placeholders such as {{text}}. Pure.
//
// Always holds
//   - a template that passes the check gives valid JSON with any values, and a value never adds a member
//   - errors repeat nothing of the template, which may contain a secret
#pragma once

#include <functional>
#include <string>

#include "core/base/result.h"

namespace ringlet::alerts {

// Returns a placeholder's value as JSON. Inside a string of the template, it loses its quotes, and null becomes empty.
using TemplateValues = std::function<std::string(std::string_view name)>;
inline constexpr std::string_view kTagPlaceholder = "tag.";

Status check_template(std::string_view text);
bool describes_one_change(std::string_view text);  // then each change needs a request of its own
std::string fill_template(std::string_view text, const TemplateValues& value_of);

}  // namespace ringlet::alerts

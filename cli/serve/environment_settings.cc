// The names follow from the table of settings, so every setting has a variable.
#include "cli/serve/environment_settings.h"

#include <algorithm>
#include <charconv>
#include <concepts>
#include <limits>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "cli/serve/serve_settings.h"
#include "cli/words/nearest.h"
#include "core/base/ascii.h"

namespace ringlet::cli {
namespace {

constexpr std::string_view kServeVariablePrefix = "RINGLET_SERVE_";
constexpr std::string_view kGuardrailVariablePrefix = "RINGLET_SERVE_GUARDRAILS_";

std::string variable_of_setting(const Setting& setting) {
  std::string name = std::string(kServeVariablePrefix) + upper_case(setting.name);
  std::ranges::replace(name, '-', '_');
  return name;
}

// The Service NAME gives NAME_SERVICE_HOST, NAME_SERVICE_PORT..., NAME_PORT_9042_TCP... and NAME_PORT=tcp://...
bool is_service_variable(std::string_view name, std::string_view value) {
  return name.contains("_SERVICE_") || name.contains("_PORT_") || (name.ends_with("_PORT") && value.contains("://"));
}

Status parse_variable(std::string_view value, std::string& into) {
  into = value;
  return {};
}

Status parse_variable(std::string_view value, bool& into) {
  const std::string word = lower_case(value);
  into = word == "true" || word == "on" || word == "1";
  if (into || word == "false" || word == "off" || word == "0") return {};
  return fail(Errc::config, "the value must be true or false");
}

template <std::unsigned_integral T>
Status parse_variable(std::string_view value, T& into) {
  const auto [end, error] = std::from_chars(value.data(), value.data() + value.size(), into);
  if (error == std::errc() && end == value.data() + value.size()) return {};
  return fail(Errc::config, "the value must be an integer from 0 to " + std::to_string(std::numeric_limits<T>::max()));
}

Status set_from_variable(std::string_view name, std::string_view value, ServeConfig& config) {
  std::vector<std::string> known;
  for (const Setting& setting : serve_settings()) {
    if (known.emplace_back(variable_of_setting(setting)) != name) continue;
    TRY_STATUS(std::visit([&](auto member) { return parse_variable(value, config.*member); }, setting.member));
    config.given.emplace_back(setting.name);
    return check_texts(config);
  }
  if (name.substr(kServeVariablePrefix.size()) == "CONFIG")
    return fail(Errc::config, "a file of settings can only be named with --config");
  const std::string meant = did_you_mean(name, known);
  return fail(Errc::config, "unknown setting" + (meant.empty() ? "; `ringlet config` lists all settings" : meant));
}

std::string guardrail_toml_line(std::string_view name, std::string_view value) {
  const bool is_bare = value == "true" || value == "false" || value == "-1";
  return lower_case(name) + " = " + (is_bare ? std::string(value) : "'" + std::string(value) + "'") + "\n";
}

}  // namespace

Status read_environment(const char* const* environment, ServeConfig& config) {
  std::string guardrails;  // read together, because a warning's threshold must fit that of the failure
  for (; *environment != nullptr; ++environment) {
    const std::string_view entry = *environment, name = entry.substr(0, entry.find('='));
    const std::string_view value = entry.substr(std::min(name.size() + 1, entry.size()));
    if (!name.starts_with(kServeVariablePrefix) || value.empty() || is_service_variable(name, value)) continue;
    if (name.starts_with(kGuardrailVariablePrefix))
      guardrails += guardrail_toml_line(name.substr(kGuardrailVariablePrefix.size()), value);
    else if (const Status set = set_from_variable(name, value, config); !set)
      return fail(Errc::config, std::string(name) + ": " + set.error().detail);
  }
  if (guardrails.empty()) return {};
  return read_settings("[guardrails]\n" + guardrails, std::string(kGuardrailVariablePrefix) + "*", config);
}

}  // namespace ringlet::cli

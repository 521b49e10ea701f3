// Written from the table of settings, so that no setting can be missing.
#include "cli/serve/sample_config.h"

#include <algorithm>
#include <vector>

#include "cli/serve/serve_settings.h"
#include "cli/words/usage.h"

namespace ringlet::cli {
namespace {

constexpr size_t kWidth = 98;

// In the order of Guardrail.
constexpr const char* kGuardrailHelp[] = {
    "number of keyspaces",
    "number of tables",
    "columns in a table",
    "secondary indexes on a table",
    "fields in a user-defined type",
    "bytes in one value, element, key or field",
    "items in a collection",
    "bytes in a collection",
    "rows requested per page",
    "partition keys in a SELECT",
    "combinations of IN values in a SELECT",
    "percentage of the data disk in use when writing",
    "bytes of a partition in one sstable; exceeding either threshold is only logged",
    "tombstones of a partition in one sstable; exceeding either threshold is only logged"};
static_assert(std::size(kGuardrailHelp) == kGuardrails);

void add_comment(std::string& text, std::string_view sentence) {
  const std::string lines = wrapped(sentence, kWidth, 0, 0);
  for (size_t at = 0; at < lines.size();) {
    const size_t end = std::min(lines.find('\n', at), lines.size());
    text.append("# ").append(lines, at, end - at).append("\n");
    at = end + 1;
  }
}

std::string toml_of(const std::string& text) {
  std::string quoted = "\"";
  for (const char c : text) {
    if (c == '"' || c == '\\') quoted.push_back('\\');
    if (static_cast<uint8_t>(c) < ' ' || c == 0x7F)
      quoted.append("\\u00").append(to_hex({&c, 1}));
    else
      quoted.push_back(c);
  }
  return quoted + "\"";
}
std::string toml_of(bool value) { return value ? "true" : "false"; }
std::string toml_of(uint16_t value) { return std::to_string(value); }
std::string toml_of(uint32_t value) { return std::to_string(value); }

void add_setting(std::string& text, const Setting& setting, const ServeConfig& config) {
  const ServeConfig presets;
  text.append("\n");
  add_comment(text, setting.help);
  std::visit(
      [&](auto member) {
        if (config.*member == presets.*member) text.append("#");
        text.append(setting.name).append(" = ").append(toml_of(config.*member)).append("\n");
      },
      setting.member);
}

// A TOML file's tables come after all that belongs to none.
void add_guardrails(std::string& text, const Guardrails& guardrails) {
  text.append("\n\n");
  add_comment(text,
              "Guardrails limit what a statement may do, and use Cassandra's names. A statement gets a warning above "
              "the warn threshold and is rejected above the fail threshold. Superusers are exempt. -1 means no limit. "
              "Sizes are in bytes, or strings such as \"10MiB\".");
  text.append(guardrails.any() ? "[guardrails]\n" : "#[guardrails]\n");
  const auto add = [&text](Guardrail which, const char* level, uint64_t bound, uint64_t preset) {
    text.append(bound == preset ? "#" : "").append(name_of(which)).append(level).append(" = ");
    text.append(bound == Guardrails::kNoBound ? "-1" : std::to_string(bound)).append("\n");
  };
  const Guardrails presets;
  for (size_t i = 0; i < kGuardrails; ++i) {
    const auto which = static_cast<Guardrail>(i);
    text.append("\n");
    add_comment(text, kGuardrailHelp[i]);
    add(which, "_warn_threshold", guardrails.of(which).warn, presets.of(which).warn);
    add(which, "_fail_threshold", guardrails.of(which).fail, presets.of(which).fail);
  }
  const bool allows = guardrails.allows_filtering();
  text.append("\n");
  add_comment(text, "whether statements may use ALLOW FILTERING");
  text.append(allows ? "#" : "").append(kAllowFilteringEnabled).append(allows ? " = true\n" : " = false\n");
}

}  // namespace

std::string sample_config(const ServeConfig& config) {
  std::vector<std::string_view> groups;
  for (const Setting& setting : serve_settings())
    if (std::ranges::find(groups, setting.group) == groups.end()) groups.push_back(setting.group);
  std::string text;
  add_comment(
      text,
      "Settings for ringlet serve --config FILE. Each setting has a flag of the same name, and a variable such as "
      "RINGLET_SERVE_CQL_PORT. Both override this file. Commented-out settings show their defaults.");
  for (const std::string_view group : groups) {
    text.append("\n\n## ").append(group).append("\n");
    for (const Setting& setting : serve_settings())
      if (group == setting.group) add_setting(text, setting, config);
  }
  add_guardrails(text, config.guardrails);
  return text;
}

}  // namespace ringlet::cli

// A rule is written with the members of its kind only, and is rejected if it has others.
#include "net/admin/alert_json.h"

#include "core/base/json.h"
#include "net/admin/destination_json.h"

namespace ringlet::http {
namespace {

std::unexpected<Error> member_must(const char* name, const char* what) {
  return fail(Errc::invalid, std::string("\"") + name + "\" must " + what);
}

JsonBody null_if_zero(int64_t number) { return number == 0 ? JsonBody() : JsonBody(number); }
JsonBody null_if_none(std::optional<double> number) { return number ? JsonBody(*number) : JsonBody(); }

JsonBody alert_tags_json(const alerts::Tags& tags) {
  JsonBody json = JsonBody::object();
  for (const auto& [name, value] : tags) json[name] = value;
  return json;
}

JsonBody alert_rule_json(const alerts::Rule& rule) {
  JsonBody json;
  json["name"] = rule.name;
  json["kind"] = name_of(rule.kind);
  json["to"] = rule.to;
  if (rule.kind == alerts::RuleKind::health) {
    json["level"] = rule.level;
  } else {
    json["keyspace"] = rule.keyspace;
    json["table"] = rule.table;
    json["tags"] = alert_tags_json(rule.tags);
    json["late_seconds"] = rule.late_ms / 1000;
  }
  if (rule.has_limit()) {
    json["column"] = rule.column;
    json["limit"] = rule.limit;
    json["clear"] = null_if_none(rule.clear);
  }
  json["for_seconds"] = rule.for_ms / 1000;
  json["every_seconds"] = rule.every_ms / 1000;
  return json;
}

// Keeps only the settings that mean the same for the new kind.
alerts::Rule with_kind(alerts::Rule rule, alerts::RuleKind kind) {
  using enum alerts::RuleKind;
  if (kind == rule.kind) return rule;
  if (kind == silent || rule.kind == silent) rule.for_ms = 0;
  alerts::Rule changed{
      .name = rule.name, .kind = kind, .to = rule.to, .for_ms = rule.for_ms, .every_ms = rule.every_ms};
  if (kind == health) return changed;
  changed.keyspace = rule.keyspace;
  changed.table = rule.table;
  changed.tags = rule.tags;
  changed.late_ms = rule.late_ms;
  if (changed.has_limit()) changed.column = rule.column;
  return changed;
}

}  // namespace

void read_seconds(const JsonBody& body, const char* name, int64_t& into_ms) {
  if (const auto count = count_of(body, name)) into_ms = static_cast<int64_t>(*count) * 1000;
}

Result<alerts::Rule> read_alert_rule(const JsonBody& body, const std::optional<alerts::Rule>& former) {
  using enum alerts::RuleKind;
  alerts::Rule rule = former.value_or(alerts::Rule{});
  const std::string kind = string_of(body, "kind");
  if (kind.empty() && !former) return member_must("kind", "be above, below, silent or health");
  for (const alerts::RuleKind each : {above, below, silent, health})
    if (kind == name_of(each)) rule = with_kind(std::move(rule), each);
  for (const auto& [name, into] : {std::pair{"name", &rule.name},
                                   {"keyspace", &rule.keyspace},
                                   {"table", &rule.table},
                                   {"column", &rule.column},
                                   {"level", &rule.level}}) {
    std::string text = string_of(body, name);
    if (!text.empty()) *into = std::move(text);
  }
  for (const auto& [name, into] :
       {std::pair{"for_seconds", &rule.for_ms}, {"every_seconds", &rule.every_ms}, {"late_seconds", &rule.late_ms}})
    read_seconds(body, name, *into);
  if (body.contains("to")) rule.to = strings_of(body, "to");
  if (body.contains("tags")) rule.tags.clear();
  for (const auto& [name, value] : member_of(body, "tags").items()) rule.tags[name] = value.get<std::string>();
  if (rule.has_limit()) {
    if (!body.contains("limit") && !kind.empty()) return member_must("limit", "be a number");
    if (body.contains("limit")) rule.limit = body["limit"].get<double>();
    if (body.contains("clear")) rule.clear = body["clear"].get<double>();
  }
  const JsonBody used = alert_rule_json(rule);
  for (const auto& [name, value] : body.items())
    if (name != "replace" && name != "change" && !used.contains(name) && !value.empty() && value != "")
      return member_must(name.c_str(), "be omitted for this kind of rule");
  return rule;
}

JsonBody alert_json(const std::vector<alerts::Change>& changes) {
  JsonBody all = JsonBody::array();
  for (const alerts::Change& change : changes) {
    JsonBody json;
    json["key"] = change.key;
    json["rule"] = change.rule;
    json["series"] = change.series;
    json["tags"] = alert_tags_json(alerts::tags_of(change.series));
    json["state"] = name_of(change.state);
    json["value"] = null_if_none(change.value);
    json["time_ms"] = change.time_ms;
    json["since_ms"] = null_if_zero(change.since_ms);
    json["text"] = change.text;
    json["muted"] = change.is_muted;
    all.push_back(std::move(json));
  }
  return all;
}

JsonBody alert_json(const alerts::Overview& overview) {
  JsonBody all;
  all["evaluator"] = overview.evaluator;
  all["rules"] = JsonBody::array();
  for (const alerts::RuleStatus& status : overview.rules) {
    JsonBody json = alert_rule_json(status.rule);
    json["muted_until_ms"] = null_if_zero(status.is_muted ? status.rule.muted_until_ms : 0);
    json["evaluated_ms"] = null_if_zero(status.evaluated_ms);
    json["series"] = status.series;
    json["pending"] = status.pending;
    json["firing"] = status.firing;
    json["error"] = status.error;
    all["rules"].push_back(std::move(json));
  }
  all["firing"] = alert_json(overview.firing);
  all["destinations"] = JsonBody::array();
  for (const auto& destination : overview.destinations)
    all["destinations"].push_back(alert_destination_json(destination));
  return all;
}

}  // namespace ringlet::http

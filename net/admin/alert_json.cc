// A rule is written with the members of its kind only, and is rejected if it has others.
#include "net/admin/alert_json.h"

#include <algorithm>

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

// Keeps only the settings that mean the same for the new kind.
alerts::Rule with_kind(alerts::Rule rule, alerts::RuleKind kind) {
  using enum alerts::RuleKind;
  if (kind == rule.kind) return rule;
  if (kind == silent || rule.kind == silent) rule.for_ms = 0;
  alerts::Rule changed{.name = rule.name,
                       .kind = kind,
                       .to = rule.to,
                       .for_ms = rule.for_ms,
                       .every_ms = rule.every_ms,
                       .remind_ms = rule.remind_ms};
  if (kind == health) return changed;
  changed.keyspace = rule.keyspace;
  changed.table = rule.table;
  changed.tags = rule.tags;
  changed.tag_lists = rule.tag_lists;
  changed.late_ms = rule.late_ms;
  if (changed.has_limit()) changed.column = rule.column;
  return changed;
}

// The two members are one setting, so a change of either replaces both.
Status read_tag_filter(const JsonBody& body, alerts::Rule& rule) {
  if (!body.contains("tags") && !body.contains("tag_lists")) return {};
  rule.tags = read_alert_tags(body);
  rule.tag_lists.clear();
  for (const auto& [name, values] : member_of(body, "tag_lists").items()) {
    if (!values.is_array() || !std::ranges::all_of(values, &JsonBody::is_string))
      return member_must("tag_lists", "have a list of strings for each tag");
    auto& list = rule.tag_lists[name];
    for (const JsonBody& value : values) list.insert(value.get<std::string>());
  }
  return {};
}

Status read_limit(const JsonBody& body, const char* name, double& limit, const char* clear_name,
                  std::optional<double>& clear) {
  if (!body.contains(name) && !string_of(body, "kind").empty()) return member_must(name, "be a number");
  if (body.contains(name)) limit = body[name].get<double>();
  if (body.contains(clear_name)) clear = body[clear_name].get<double>();
  return {};
}

}  // namespace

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
    json["tag_lists"] = JsonBody::object();
    for (const auto& [name, values] : rule.tag_lists)
      for (const std::string& value : values) json["tag_lists"][name].push_back(value);
    json["column"] = rule.column;
    json["late_seconds"] = rule.late_ms / 1000;
  }
  if (rule.has_number()) {
    json["limit"] = rule.limit;
    json["clear"] = null_if_none(rule.clear);
  }
  if (rule.kind == alerts::RuleKind::outside) {
    json["lower"] = rule.lower;
    json["lower_clear"] = null_if_none(rule.lower_clear);
  }
  if (rule.kind == alerts::RuleKind::equals) json["text"] = rule.text;
  json["remind_seconds"] = rule.remind_ms / 1000;
  json["for_seconds"] = rule.for_ms / 1000;
  json["every_seconds"] = rule.every_ms / 1000;
  return json;
}

alerts::Tags read_alert_tags(const JsonBody& body) {
  alerts::Tags tags;
  for (const auto& [name, value] : member_of(body, "tags").items()) tags[name] = value.get<std::string>();
  return tags;
}

void read_seconds(const JsonBody& body, const char* name, int64_t& into_ms) {
  if (const auto count = count_of(body, name)) into_ms = static_cast<int64_t>(*count) * 1000;
}

Result<alerts::Rule> read_alert_rule(const JsonBody& body, const std::optional<alerts::Rule>& former) {
  using enum alerts::RuleKind;
  alerts::Rule rule = former.value_or(alerts::Rule{});
  const std::string kind = string_of(body, "kind");
  if (kind.empty() && !former) return member_must("kind", "be above, below, outside, equals, silent or health");
  for (const alerts::RuleKind each : {above, below, silent, health, outside, equals})
    if (kind == name_of(each)) rule = with_kind(std::move(rule), each);
  for (const auto& [name, into] : {std::pair{"name", &rule.name},
                                   {"keyspace", &rule.keyspace},
                                   {"table", &rule.table},
                                   {"column", &rule.column},
                                   {"text", &rule.text},
                                   {"level", &rule.level}}) {
    std::string text = string_of(body, name);
    if (!text.empty()) *into = std::move(text);
  }
  for (const auto& [name, into] : {std::pair{"for_seconds", &rule.for_ms},
                                   {"every_seconds", &rule.every_ms},
                                   {"late_seconds", &rule.late_ms},
                                   {"remind_seconds", &rule.remind_ms}})
    read_seconds(body, name, *into);
  if (body.contains("to")) rule.to = strings_of(body, "to");
  TRY_STATUS(read_tag_filter(body, rule));
  if (rule.has_number()) TRY_STATUS(read_limit(body, "limit", rule.limit, "clear", rule.clear));
  if (rule.kind == outside) TRY_STATUS(read_limit(body, "lower", rule.lower, "lower_clear", rule.lower_clear));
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
    json["past"] = change.is_past;
    json["unconfirmed"] = change.is_unconfirmed;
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
    json["mutes"] = JsonBody::array();
    for (const alerts::Mute& mute : status.rule.mutes) {
      JsonBody one;
      one["tags"] = alert_tags_json(mute.tags);
      one["until_ms"] = mute.until_ms;
      json["mutes"].push_back(std::move(one));
    }
    json["skipped_rows"] = status.skipped_rows;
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

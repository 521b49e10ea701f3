// Rules from and to JSON. Each change responds with all rules.
#include "net/admin/mqtt_requests.h"

#include <algorithm>

#include "core/base/json.h"
#include "core/features/ingest/mqtt/twin_names.h"
#include "core/features/ingest/sources/rule_binding.h"
#include "net/admin/answers.h"
#include "net/admin/json_body.h"
#include "net/admin/mqtt_rule_warnings.h"
#include "net/admin/setup/setup_kind.h"
#include "net/transport/peer_host.h"

namespace ringlet::http {
namespace {

using Json = JsonBody;
using ingest::MqttRule;

struct Choice {
  std::string_view name;
  int64_t value;
};
using Choices = std::span<const Choice>;

constexpr Choice kFormats[] = {{"auto", 0}, {"value", 1}, {"json", 2}, {"line", 3}};
constexpr Choice kUnknownMembers[] = {{"reject", 0}, {"ignore", 1}, {"add", 2}};
constexpr Choice kTimeUnits[] = {{"auto", 0}, {"s", 1'000'000'000}, {"ms", 1'000'000}, {"us", 1000}, {"ns", 1}};
constexpr Choice kLevels[] = {{"one", static_cast<int64_t>(Consistency::one)},
                              {"quorum", static_cast<int64_t>(Consistency::quorum)},
                              {"all", static_cast<int64_t>(Consistency::all)}};

std::string_view name_of(Choices choices, int64_t value) {
  const auto found = std::ranges::find(choices, value, &Choice::value);
  return found == choices.end() ? "unknown" : found->name;
}

std::optional<int64_t> choice_of(const Json& json, const char* member, Choices choices) {
  const auto found = std::ranges::find(choices, std::string_view(string_of(json, member)), &Choice::name);
  return found == choices.end() ? std::nullopt : std::optional(found->value);
}

constexpr const char* kChangePath = "/api/v1/mqtt/change";
constexpr const char* kChangedRuleAnswer =
    "The same as GET, `created` (whether the table is new), and `warnings`, such as about tables that lose topics to "
    "the rule.";

}  // namespace

ingest::RuleChange read_rule_change(const JsonBody& json) {
  ingest::RuleChange change;
  using Text = std::pair<const char*, std::string*>;
  for (const auto& [member, text] : {Text{"filter", &change.filter}, Text{"keyspace", &change.keyspace},
                                     Text{"table", &change.table}, Text{"column", &change.column},
                                     Text{"time_member", &change.time_member}, Text{"time_zone", &change.time_zone}}) {
    *text = string_of(json, member);
  }
  const auto format = choice_of(json, "format", kFormats);
  const auto unknown = choice_of(json, "unknown_members", kUnknownMembers);
  change.time_unit_ns = choice_of(json, "time_unit", kTimeUnits);
  const auto level = choice_of(json, "consistency", kLevels);
  change.flatten = flag_of(json, "flatten");
  change.arrival_time = flag_of(json, "arrival_time");
  if (json.contains("key")) change.keys = strings_of(json, "key");
  if (json.contains("points")) change.points = string_of(json, "points");
  if (json.contains("sources")) change.sources = strings_of(json, "sources");
  if (json.contains("source_key")) change.source_key = string_of(json, "source_key");
  if (format) change.format = static_cast<ingest::PayloadFormat>(*format);
  if (unknown) change.unknown = static_cast<ingest::UnknownNames>(*unknown);
  if (level) change.level = static_cast<Consistency>(*level);
  return change;
}

namespace {

void add_counts(const ingest::MessageCounts& counts, Json& json) {
  json["stored"] = counts.stored;
  json["rejected"] = counts.rejected;
  json["skipped_members"] = counts.skipped_members;
  json["repeats"] = counts.repeats;
  json["missing_values"] = counts.missing_values;
}

Json mqtt_rule_json(const MqttRule& rule) {
  Json one = Json::object();
  one["filter"] = rule.filter;
  one["keyspace"] = rule.keyspace;
  one["table"] = rule.table.empty() ? Json() : Json(rule.table);
  one["format"] = name_of(kFormats, static_cast<int64_t>(rule.format));
  one["column"] = rule.column;
  one["time_member"] = rule.time_member;
  one["time_unit"] = name_of(kTimeUnits, rule.time_unit_ns);
  one["unknown_members"] = name_of(kUnknownMembers, static_cast<int64_t>(rule.unknown));
  one["consistency"] = name_of(kLevels, static_cast<int64_t>(rule.level));
  one["flatten"] = rule.flatten;
  one["key"] = rule.keys;
  one["points"] = rule.points;
  one["sources"] = rule.sources;
  one["source_key"] = rule.source_key;
  one["arrival_time"] = rule.arrival_time;
  one["time_zone"] = rule.time_zone.empty() ? "UTC" : rule.time_zone;
  return one;
}

std::string rules_json(ingest::MqttIngest& mqtt, std::optional<bool> created,
                       const std::vector<std::string>& warnings) {
  Json json = Json::object();
  json["port"] = mqtt.listener().port ? Json(*mqtt.listener().port) : Json();
  json["connections"] = mqtt.listener().connections;
  json["sources"] = mqtt.source_count();
  add_counts(mqtt.counts(), json);
  json["suggestions"] = mqtt.suggestions();
  Json& list = json["rules"] = Json::array();
  const ingest::MqttIngest::Rules rules = mqtt.rules();
  for (const MqttRule& rule : *rules) {
    Json& one = list.emplace_back(mqtt_rule_json(rule));
    add_counts(mqtt.counts_of(rule), one);
    one["stores_objects_as_text"] = !rule.flatten && mqtt.counts_of(rule).has_objects_as_text;
  }
  if (!created) return dump(json);
  json["created"] = *created;
  json["warnings"] = warnings;
  return dump(json);
}

Task<Response> change_rules(const Call& call, const Identity& who, ingest::MqttIngest& mqtt) {
  const ingest::RuleChange wanted = read_rule_change(call.body);
  std::optional<bool> created;
  std::vector<std::string> warnings;
  if (call.request.method == "POST") {
    const ingest::Writer administrator{who, host_of(call.request.peer)};
    const CatalogState before = mqtt.catalog_state();
    Result<bool> done;
    if (call.request.path == kChangePath)
      done = co_await mqtt.change_rule(wanted, administrator);
    else
      done = co_await mqtt.add_rule(wanted.applied_to({}), wanted.unknown, administrator);
    if (!done) co_return refuse(done.error());
    created = *done;
    warnings = mqtt_rule_warnings(before, mqtt.catalog_state(), wanted);
  } else if (call.request.method == "DELETE") {
    if (const Status removed = co_await mqtt.remove_rule(wanted.filter); !removed) co_return refuse(removed.error());
  }
  co_return Response{.body = rules_json(mqtt, created, warnings)};
}

RouteSpec add_mqtt_rule_spec() {
  return with_rule_settings(
             RouteSpec("POST", "/api/v1/mqtt", Need::administrator,
                       "Adds an MQTT rule for the whole ring, and creates its keyspace and table if they are missing.")
                 .field("filter", field::string.required(),
                        "The topics. A level is literal, `{column}`, `+` or a final `#`. `$share/GROUP/` before them "
                        "makes a shared subscription.")
                 .field("keyspace", field::string.required(), ""))
      .example(R"({"filter": "plant/{site}/{sensor}", "keyspace": "plant", "table": "readings"})")
      .returns(kChangedRuleAnswer);
}

Status put_mqtt_rule(setup::Draft& draft, const JsonBody& body) {
  const ingest::RuleChange wanted = read_rule_change(body);
  TRY(const MqttRule named, ingest::with_existing_names(draft.schema(), wanted.applied_to({})));
  const TableRef table = draft.schema().table(named.keyspace, named.table);
  const MqttRule rule = ingest::with_defaults(named, wanted.unknown, draft.entries(), table);
  if (!ingest::find_rule(draft.entries(), rule.filter)) TRY_STATUS(ingest::plan_new_rule(draft.entries(), rule));
  TRY_STATUS(ingest::check_other_rules(draft.entries(), rule));
  TRY_STATUS(ingest::check_rule_format(rule, draft.format()));
  TRY_STATUS(ingest::check_share_format(draft.entries(), rule, draft.format()));
  TRY_STATUS(ingest::check_rule(rule, table));
  const Identity itself{kNodeItself};
  const auto planner = [&] { return ingest::SchemaPlanner{draft.schema(), itself, SIZE_MAX, draft.data_nodes()}; };
  if (!draft.schema().keyspace(rule.keyspace)) {
    TRY(const std::string statement, planner().create_keyspace(rule.keyspace));
    TRY_STATUS(draft.execute(statement));
  }
  if (!table && !rule.table.empty()) {
    TRY(const ingest::TableNeeds needs, ingest::table_for(rule));
    TRY(const std::string statement, planner().create_or_alter(needs));
    TRY_STATUS(draft.execute(statement));
  }
  return draft.set(ingest::entry_of(rule));
}

}  // namespace

SetupKind mqtt_rule_kind() {
  SetupKind kind{.section = "mqtt_rule",
                 .path = "/api/v1/mqtt",
                 .prefix = ingest::kMqttEntryPrefix,
                 .fields = add_mqtt_rule_spec().fields,
                 .key = {"filter"},
                 .put = put_mqtt_rule};
  kind.list = [](const CatalogState& state) {
    Json list = Json::array();
    for (const MqttRule& rule : ingest::rules_in(*state.entries)) {
      Json& one = list.emplace_back(mqtt_rule_json(rule));
      if (rule.sources.empty()) one.erase("sources");  // a site of an earlier release would reject them
      if (rule.source_key.empty()) one.erase("source_key");
    }
    return list;
  };
  kind.remove = [](setup::Draft& draft, const JsonBody& listed) {
    return draft.set(ingest::plan_rule_removal(draft.entries(), string_of(listed, "filter")));
  };
  kind.review = [](const CatalogState& before, const CatalogState& after,
                   const JsonBody& body) -> Result<std::vector<std::string>> {
    const ingest::RuleChange wanted = read_rule_change(body);
    TRY_STATUS(ingest::check_binding(*before.entries, *after.entries, wanted.applied_to({})));
    return mqtt_rule_warnings(before, after, wanted);
  };
  return kind;
}

RouteSpec with_rule_settings(RouteSpec spec) {
  return spec.field("table", field::string, "Without it, payloads are line protocol and each measurement is a table.")
      .field("format", field::string.one_of("auto|value|json|line"),
             "Of payloads: `auto` (the default), `value`, `json` or `line`.")
      .field("column", field::string, "Column for a bare value. Default: the only regular column, or `value`.")
      .field("flatten", field::boolean, "Each leaf of nested JSON gets a column, named by its path joined with `_`.")
      .field("key", field::string.list(), "JSON members that identify a series. They join a new table's partition key.")
      .field("points", field::string, "JSON member whose array holds the points. Empty: none.")
      .field(
          "sources", field::string.list(),
          "The only sources that subscribe to the rule and fill its table. `@listener` names the listener. Empty: all.")
      .field("source_key", field::string, "Key column or tag that gets the source's name. Empty: none.")
      .field("arrival_time", field::boolean, "Readings get their time of arrival, whatever time they state.")
      .field("time_member", field::string, "JSON member that holds the time. Default: `time`.")
      .field("time_unit", field::string.one_of("auto|s|ms|us|ns"), "`auto` (the default), `s`, `ms`, `us` or `ns`.")
      .field("time_zone", field::string, "Of times that name none, such as `Europe/Berlin`. Default: `UTC`.")
      .field("unknown_members", field::string.one_of("reject|ignore|add"),
             "JSON members without a column: `reject`, `ignore` or `add`. Default: `add` for a new table or with "
             "`flatten`, else `reject`.")
      .field("consistency", field::string.one_of("one|quorum|all"), "`one` (the default), `quorum` or `all`.");
}

void add_mqtt_requests(Routes& routes, ingest::MqttIngest& mqtt) {
  const auto handler = [&mqtt](const Call& call, const Identity& who) { return change_rules(call, who, mqtt); };
  routes.add_for_caller(
      RouteSpec("GET", "/api/v1/mqtt", Need::login, "Lists the MQTT rules, in the order in which they are tried.")
          .returns("`port` (null without a listener), `connections`, the number of `sources`, `suggestions` for rules, "
                   "and `rules`, each with "
                   "the fields of POST and "
                   "`stores_objects_as_text`. The node and each rule have counts since this node's start: the messages "
                   "`stored` and `rejected`, `skipped_members`, `repeats` of retained messages, and messages with "
                   "`missing_values`."),
      handler);
  routes.add_for_caller(add_mqtt_rule_spec(), handler);
  routes.add_for_caller(
      with_rule_settings(RouteSpec("POST", kChangePath, Need::administrator,
                                   "Changes an MQTT rule in place. Fields that are left out keep their "
                                   "values, instead of taking the defaults.")
                             .field("filter", field::string.required(), "The rule's filter.")
                             .field("keyspace", field::string, "Replaces the rule's keyspace and table."))
          .example(R"({"filter": "plant/{site}/{sensor}", "flatten": true})")
          .returns(kChangedRuleAnswer),
      handler);
  routes.add_for_caller(
      RouteSpec("DELETE", "/api/v1/mqtt", Need::administrator, "Removes an MQTT rule. Its table remains.")
          .field("filter", field::string.required(), "The rule's filter.")
          .example(R"({"filter": "plant/{site}/{sensor}"})")
          .returns("The same as GET."),
      handler);
}

}  // namespace ringlet::http

// A member that its route does not document is rejected, because a misspelled one would change when an alert fires.
#include "net/admin/alert_requests.h"

#include <algorithm>

#include "core/base/json.h"
#include "core/base/utf8.h"
#include "core/catalog/catalog.h"
#include "core/features/alerts/alerts.h"
#include "core/features/alerts/edits.h"
#include "core/features/alerts/table_pass.h"
#include "core/features/fleet/sites/site_list.h"
#include "core/node/node.h"
#include "core/query/authorization.h"
#include "net/admin/alert_json.h"
#include "net/admin/answers.h"
#include "net/admin/destination_requests.h"
#include "net/admin/json_body.h"
#include "net/admin/setup/setup_kind.h"
#include "net/admin/shapes.h"

namespace ringlet::http {
namespace {

constexpr size_t kAlertHistoryDefault = 100, kAlertHistoryMax = 1000;
constexpr FieldType kAlertSeconds = field::integer.between(0, uint64_t{3650} * 86400);

enum class AlertAction : uint8_t { list, history, dismiss, add, remove, mute };

// Removes what the caller may not see, also from `changes`. A rule's history may be of another table from before it was replaced.
void hide_alerts(const Schema& schema, const Identity& who, alerts::Overview& overview,
                 std::vector<alerts::Change>& changes) {
  if (is_superuser(schema, who.role)) return;
  std::erase_if(overview.rules, [&](const alerts::RuleStatus& status) {
    return status.rule.kind != alerts::RuleKind::health &&
           !need(schema, who, Permission::select, table_resource(status.rule.keyspace, status.rule.table));
  });
  const bool sees_sites = fleet::may_see_sites(schema, who);
  for (alerts::RuleStatus& status : overview.rules)
    if (!sees_sites && status.rule.kind == alerts::RuleKind::health) status.rule.mutes.clear();
  const bool is_history = &changes != &overview.firing;
  std::erase_if(changes, [&](const alerts::Change& change) {
    if (!sees_sites && alerts::tags_of(change.series)["finding"].starts_with("sites_")) return true;
    return std::ranges::none_of(overview.rules, [&](const alerts::RuleStatus& status) {
      return status.rule.name == change.rule && (!is_history || change.time_ms >= status.rule.created_ms);
    });
  });
  for (alerts::DestinationStatus& destination : overview.destinations) destination.hide_details();
}

Result<Task<Status>> alert_change(alerts::Alerts& service, const CatalogEntries& entries, AlertAction action,
                                  const std::string& name, const JsonBody& body) {
  const bool changes = flag_of(body, "change").value_or(false);
  const bool replaces = changes || flag_of(body, "replace").value_or(false);
  if (action == AlertAction::add) {
    std::optional<alerts::Rule> former;
    if (changes) {
      TRY(former, alerts::find_rule(entries, name));
    }
    TRY(alerts::Rule rule, read_alert_rule(body, former));
    return service.add_rule(std::move(rule), replaces);
  }
  if (action == AlertAction::mute) {
    int64_t for_ms = 0;
    read_seconds(body, "seconds", for_ms);
    return service.mute(name, for_ms, read_alert_tags(body));
  }
  return service.remove_rule(name);
}

Task<Result<std::string>> alert_history(Node& node, const Call& call, const Identity& who) {
  auto& service = node.service<alerts::Alerts>();
  const size_t limit = count_of(call.query, "limit").value_or(kAlertHistoryDefault);
  CO_TRY(auto changes, co_await service.history(string_of(call.query, "rule"), static_cast<uint32_t>(limit)));
  alerts::Overview overview = service.local_overview();
  hide_alerts(*node.catalog().schema(), who, overview, changes);
  JsonBody json;
  json["history"] = alert_json(changes);
  co_return dump(json);
}

Task<Result<std::string>> act_on_alerts(Node& node, AlertAction action, const Call& call, const Identity& who) {
  auto& service = node.service<alerts::Alerts>();
  const JsonBody& body = call.body;
  const std::string name = string_of(body, "name");
  if (name.empty() && action != AlertAction::list) co_return fail(Errc::invalid, "\"name\" is required");
  std::optional<uint64_t> dismissed;
  if (action == AlertAction::dismiss) {
    std::optional<std::string> series = string_of(body, "series");
    if (!body.contains("series")) series.reset();
    CO_TRY(dismissed, co_await service.dismiss(name, std::move(series), read_alert_tags(body)));
  } else if (action != AlertAction::list) {
    CO_TRY(Task<Status> change, alert_change(service, *node.catalog().entries(), action, name, body));
    CO_TRY_STATUS(co_await std::move(change));
  }
  alerts::Overview overview = co_await service.overview();
  hide_alerts(*node.catalog().schema(), who, overview, overview.firing);
  JsonBody json = alert_json(overview);
  if (dismissed) json["dismissed"] = *dismissed;
  co_return dump(json);
}

Task<Response> answer_alerts(Node& node, AlertAction action, const Call& call, const Identity& who) {
  if (node.find_service<alerts::Alerts>() == nullptr)
    co_return refuse(409, "this node runs no alerts: ask a data node");
  if (action == AlertAction::history) co_return answer(co_await alert_history(node, call, who));
  co_return answer(co_await act_on_alerts(node, action, call, who));
}

void add_alert_route(Routes& routes, Node& node, AlertAction action, const RouteSpec& spec) {
  routes.add_for_caller(
      spec, [&node, action](const Call& call, const Identity& who) { return answer_alerts(node, action, call, who); });
}

RouteSpec alert_change_spec(std::string_view method, std::string_view path, std::string_view help,
                            std::string_view example) {
  return RouteSpec(method, path, Need::administrator, help)
      .field("name", field::string.required(), "The rule.")
      .strict()
      .responds(field::object(kAlertsShape))
      .example(example)
      .returns("The same as `GET /api/v1/alerts`.");
}

RouteSpec alert_add_spec() {
  return alert_change_spec("POST", "/api/v1/alerts", "Adds a rule.",
                           R"({"name": "health", "kind": "health", "level": "warn"})")
      .field("kind", field::string.one_of("above|below|silent|health|outside|equals"),
             "`above`, `below`, `outside` (a band), `equals`, `silent` or `health`. Required except with `change`.")
      .field("to", field::string.list().or_null(), "Destinations.")
      .field("keyspace", field::string, "Required except for `health`.")
      .field("table", field::string, "Required except for `health`.")
      .field("tags", field::string.map().or_null(), "Tags and the values that a series must have.")
      .field("tag_lists", field::any.map().or_null(),
             "Tags, each with a list of values of which a series must have one.")
      .field("column", field::string, "The column to watch. For `silent` it is optional: without it, any row counts.")
      .field("limit", field::number.or_null(),
             "Required for `above` and `below`, and as the upper limit for `outside`.")
      .field("clear", field::number.or_null(), "The value at which an alert ends. Default: the limit.")
      .field("lower", field::number.or_null(), "Required for `outside`: the lower limit.")
      .field("lower_clear", field::number.or_null(), "Like `clear`, for the lower limit.")
      .field("text", field::string, "Required for `equals`: the value that fires.")
      .field("remind_seconds", kAlertSeconds, "The interval of reminders while an alert fires. Default: 0, for none.")
      .field("level", field::string, "For `health`: `note`, `warn` (the default) or `bad`.")
      .field("for_seconds", kAlertSeconds, "How long the value, silence or finding must last.")
      .field("every_seconds", kAlertSeconds, "The interval of evaluations. Default: 30.")
      .field("late_seconds", kAlertSeconds, "Older rows are ignored. Default: 3600.")
      .field("change", field::boolean, "Change only the given settings of an existing rule.")
      .field("replace", field::boolean, "Replace a rule of this name.");
}

JsonBody list_alert_rules(const CatalogState& state) {
  JsonBody all = JsonBody::array();
  for (const alerts::Rule& rule : alerts::rules_in(*state.entries))
    all.emplace_back(alert_rule_json(rule))["id"] = rule.id;
  return all;
}

Status put_alert_rule(setup::Draft& draft, const JsonBody& body) {
  TRY(alerts::Rule rule, read_alert_rule(body));
  rule.id = draft.new_id();
  rule.created_ms = draft.now().raw / 1000;
  TRY(SetEntry entry, alerts::plan_rule(draft.entries(), rule, true));
  TRY_STATUS(alerts::check_against(rule, draft.schema()));
  return draft.set(std::move(entry));
}

Status remove_alert_rule(setup::Draft& draft, const JsonBody& listed) {
  return draft.set(alerts::plan_rule_removal(draft.entries(), string_of(listed, "name")));
}

}  // namespace

SetupKind alert_rule_kind() {
  return {.section = "alert",
          .path = "/api/v1/alerts",
          .prefix = alerts::kRulePrefix,
          .fields = alert_add_spec().fields,
          .key = {"name"},
          .actions = {"change", "replace"},
          .list = list_alert_rules,
          .put = put_alert_rule,
          .remove = remove_alert_rule};
}

void add_alert_requests(Routes& routes, Node& node) {
  const auto add = [&](AlertAction action, const RouteSpec& spec) { add_alert_route(routes, node, action, spec); };
  add(AlertAction::list,
      RouteSpec("GET", "/api/v1/alerts", Need::login,
                "Lists the ring's alerts, except those on tables that the caller may not read.")
          .responds(field::object(kAlertsShape))
          .returns("`evaluator`, a node's address; `rules`, each with its settings, `muted_until_ms`, `mutes`, "
                   "`evaluated_ms`, "
                   "`error` and the counts `series`, `pending`, `firing` and `skipped_rows`; `firing`, the newest "
                   "1,000 alerts in the "
                   "form of the history; and `destinations`, each with `name`, `format`, `paused`, the counts "
                   "`waiting`, `delivered` and `dropped`, and for a superuser a masked `url` and `attempts`."));
  add(AlertAction::history,
      RouteSpec("GET", "/api/v1/alerts/history", Need::login, "Lists changes of state, newest first.")
          .parameter("rule", field::string, "Default: all rules.")
          .parameter("limit", field::integer.between(1, kAlertHistoryMax), "At most 1,000. Default: 100.")
          .responds(field::object(kAlertHistoryShape))
          .returns("`history`, each with `key`, `rule`, `series`, `tags`, `state`, `value`, `time_ms`, `text`, `past`, "
                   "`unconfirmed` and "
                   "`muted`."));
  add(AlertAction::add, alert_add_spec());
  add(AlertAction::mute, alert_change_spec("POST", "/api/v1/alerts/mute", "Stops a rule's messages for a time.",
                                           R"({"name": "health", "seconds": 3600})")
                             .field("seconds", kAlertSeconds.required(), "0 ends the muting.")
                             .field("tags", field::string.map().or_null(), "Only the series with these tags."));
  add(AlertAction::dismiss, alert_change_spec("POST", "/api/v1/alerts/dismiss",
                                              "Forgets series until they report again.", R"({"name": "health"})")
                                .field("series", field::string, "Default: all that are firing.")
                                .field("tags", field::string.map().or_null(),
                                       "The series with these tags, also those that are not silent yet.")
                                .returns("The same as `GET /api/v1/alerts`, and the count `dismissed`."));
  add(AlertAction::remove, alert_change_spec("DELETE", "/api/v1/alerts", "Removes a rule.", R"({"name": "health"})"));
  add_alert_destination_routes(routes, node);
}

}  // namespace ringlet::http

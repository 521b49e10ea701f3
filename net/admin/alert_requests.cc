// A member that its route does not document is rejected, because a misspelled one would change when an alert fires.
#include "net/admin/alert_requests.h"

#include <algorithm>
#include <set>
#include <string_view>

#include "core/base/utf8.h"
#include "core/catalog/catalog.h"
#include "core/features/alerts/alerts.h"
#include "core/features/alerts/edits.h"
#include "core/features/alerts/history.h"
#include "core/features/alerts/own_alerts.h"
#include "core/features/alerts/table_pass.h"
#include "core/features/fleet/sites/site_list.h"
#include "core/node/node.h"
#include "core/query/authorization.h"
#include "core/query/limited_access.h"
#include "net/admin/alert_json.h"
#include "net/admin/answers.h"
#include "net/admin/destination_requests.h"
#include "net/admin/rules/alert_rule.h"
#include "net/admin/rules/put.h"

namespace ringlet::http {
namespace {

constexpr size_t kAlertHistoryDefault = 100, kAlertHistoryMax = 1000;

enum class AlertAction : uint8_t { list, history, dismiss, add, remove, mute };

// A new kind keeps only the settings that mean the same for it.
void begin_alert_rule(const JsonBody& body, alerts::Rule& rule) {
  using enum alerts::RuleKind;
  alerts::Rule given = rule;
  read_into(given, body);
  if (given.kind == rule.kind) return;
  alerts::Rule changed{.name = rule.name,
                       .kind = given.kind,
                       .to = rule.to,
                       .for_ms = given.kind == silent || rule.kind == silent ? 0 : rule.for_ms,
                       .every_ms = rule.every_ms,
                       .remind_ms = rule.remind_ms,
                       .hours = rule.hours,
                       .time_zone = rule.time_zone};
  if (changed.kind != health) {
    changed.keyspace = rule.keyspace;
    changed.table = rule.table;
    changed.tags = rule.tags;
    changed.tag_lists = rule.tag_lists;
    changed.late_ms = rule.late_ms;
  }
  if (changed.has_limit()) changed.column = rule.column;
  rule = std::move(changed);
}

Status complete_alert_rule(JsonBody& body, const alerts::Rule& former, alerts::Rule& rule) {
  const bool names_kind = !string_of(body, "kind").empty();
  if (!names_kind && former.name.empty())
    return invalid("\"kind\" must be above, below, outside, equals, not_equals, silent or health");
  if (names_kind && rule.has_number() && !body.contains("limit")) return invalid("\"limit\" must be a number");
  if (names_kind && rule.kind == alerts::RuleKind::outside && !body.contains("lower"))
    return invalid("\"lower\" must be a number");
  if (rule.hours.empty() && !body.contains("time_zone")) rule.time_zone.clear();
  // These two members are one setting, so a change of either replaces both.
  if (!body.contains("tags") && !body.contains("tag_lists")) return {};
  if (!body.contains("tags")) rule.tags.clear();
  rule.tag_lists.clear();
  for (const auto& [name, values] : member_of(body, "tag_lists").items()) {
    if (!values.is_array() || !std::ranges::all_of(values, &JsonBody::is_string))
      return invalid("\"tag_lists\" must have a list of strings for each tag");
    rule.tag_lists[name] = values.get<std::set<std::string>>();
  }
  return {};
}

constexpr Editing<alerts::Rule> kAlertEditing{.begin = begin_alert_rule,
                                              .complete = complete_alert_rule,
                                              .unused_member = "must be omitted for this kind of rule"};

alerts::Tags alert_tags_in(const JsonBody& body) { return body.value("tags", alerts::Tags()); }

bool may_see_rule(const Schema& schema, const Identity& who, const alerts::Rule& rule) {
  return rule.kind == alerts::RuleKind::health ||
         need(schema, who, Permission::select, table_resource(rule.keyspace, rule.table));
}

bool is_about_sites(const alerts::Change& change) {
  return alerts::tags_of(change.series)["finding"].starts_with("sites_");
}

// Removes what the caller may not see.
void hide_alerts(const Schema& schema, const Identity& who, alerts::Overview& overview) {
  if (is_superuser(schema, who.role)) return;
  std::erase_if(overview.rules,
                [&](const alerts::RuleStatus& status) { return !may_see_rule(schema, who, status.rule); });
  const bool sees_sites = fleet::may_see_sites(schema, who);
  for (alerts::RuleStatus& status : overview.rules)
    if (!sees_sites && status.rule.kind == alerts::RuleKind::health) status.rule.mutes.clear();
  std::set<std::string_view> names;
  for (const alerts::RuleStatus& status : overview.rules) names.insert(status.rule.name);
  std::erase_if(overview.firing, [&](const alerts::Change& change) {
    return !names.contains(change.rule) || (!sees_sites && is_about_sites(change));
  });
  for (alerts::DestinationStatus& destination : overview.destinations) destination.hide_details();
}

alerts::MayReadTable readable_by_limited(SchemaRef schema, RoleId role) {
  return [schema = std::move(schema), role](const alerts::Rule& rule) {
    const TableRef table = schema->table(rule.keyspace, rule.table);
    return table && may_read_limited(*schema, role, *table);
  };
}

Task<Result<std::string>> limited_alerts(Node& node, AlertAction action, const Call& call, const Identity& who) {
  const SchemaRef schema = node.catalog().schema();
  const TagLimit limit = limit_of(*schema, who.role);
  const alerts::MayReadTable may_read = readable_by_limited(schema, who.role);
  if (action == AlertAction::history) {
    const size_t count = count_of(call.query, "limit").value_or(kAlertHistoryDefault);
    CO_TRY(auto changes, co_await alerts::own_history(node, string_of(call.query, "rule"), count, limit, may_read));
    co_return alert_history_json(std::move(changes));
  }
  if (action != AlertAction::list) co_return refuse_limited(who);
  auto& service = node.service<alerts::Alerts>();
  const alerts::Overview all = co_await service.overview();
  co_return alerts_json(alerts::own_overview(service, all, limit, may_read), std::nullopt, true);
}

Result<Task<Status>> alert_change(alerts::Alerts& service, const CatalogEntries& entries, AlertAction action,
                                  const std::string& name, const JsonBody& body) {
  const bool changes = flag_of(body, "change").value_or(false);
  const bool replaces = changes || flag_of(body, "replace").value_or(false);
  if (action == AlertAction::add) {
    TRY(const alerts::Rule former, changes ? alerts::find_rule(entries, name) : alerts::Rule{});
    TRY(alerts::Rule rule, put(kAlertEditing, body, former));
    return service.add_rule(std::move(rule), replaces);
  }
  if (action == AlertAction::mute)
    return service.mute(name, static_cast<int64_t>(count_of(body, "seconds").value_or(0)) * 1000, alert_tags_in(body));
  return service.remove_rule(name);
}

Task<Result<std::string>> alert_history(Node& node, const Call& call, const Identity& who) {
  auto& service = node.service<alerts::Alerts>();
  const size_t limit = count_of(call.query, "limit").value_or(kAlertHistoryDefault);
  const std::string name = string_of(call.query, "rule");
  const SchemaRef schema = node.catalog().schema();
  if (is_superuser(*schema, who.role)) {
    CO_TRY(auto all, co_await service.history(name, static_cast<uint32_t>(limit)));
    co_return alert_history_json(std::move(all));
  }
  std::vector<alerts::Rule> rules = alerts::rules_in(*node.catalog().entries());
  std::erase_if(rules, [&](const alerts::Rule& rule) {
    return (!name.empty() && rule.name != name) || !may_see_rule(*schema, who, rule);
  });
  const bool sees_sites = fleet::may_see_sites(*schema, who);
  const auto is_shown = [sees_sites](const alerts::Change& change) { return sees_sites || !is_about_sites(change); };
  CO_TRY(auto changes, co_await alerts::read_history_where(node, std::move(rules), limit, is_shown));
  co_return alert_history_json(std::move(changes));
}

Task<Result<std::string>> act_on_alerts(Node& node, AlertAction action, const Call& call, const Identity& who) {
  auto& service = node.service<alerts::Alerts>();
  const JsonBody& body = call.body;
  const std::string name = string_of(body, "name");
  if (name.empty() && action != AlertAction::list) co_return fail(Errc::invalid, "\"name\" is required");
  // To a help desk, a rule on a table that it may not read does not exist.
  if (const auto rule = alerts::find_rule(*node.catalog().entries(), name);
      action == AlertAction::mute && rule && !may_see_rule(*node.catalog().schema(), who, *rule))
    co_return fail(alerts::find_rule({}, name).error());
  std::optional<uint64_t> dismissed;
  if (action == AlertAction::dismiss) {
    std::optional<std::string> series = string_of(body, "series");
    if (!body.contains("series")) series.reset();
    CO_TRY(dismissed, co_await service.dismiss(name, std::move(series), alert_tags_in(body)));
  } else if (action != AlertAction::list) {
    CO_TRY(Task<Status> change, alert_change(service, *node.catalog().entries(), action, name, body));
    CO_TRY_STATUS(co_await std::move(change));
  }
  alerts::Overview overview = co_await service.overview();
  hide_alerts(*node.catalog().schema(), who, overview);
  co_return alerts_json(std::move(overview), dismissed);
}

Task<Response> answer_alerts(Node& node, AlertAction action, const Call& call, const Identity& who) {
  if (node.find_service<alerts::Alerts>() == nullptr)
    co_return refuse(409, "this node runs no alerts: ask a data node");
  if (is_limited(*node.catalog().schema(), who.role))
    co_return answer(co_await limited_alerts(node, action, call, who));
  if (action == AlertAction::history) co_return answer(co_await alert_history(node, call, who));
  co_return answer(co_await act_on_alerts(node, action, call, who));
}

Status put_alert_rule(setup::Draft& draft, const JsonBody& body) {
  TRY(alerts::Rule rule, put(kAlertEditing, body));
  rule.id = draft.new_id();
  rule.created_ms = draft.now().raw / 1000;
  TRY_STATUS(require_format(draft.format(), format_needed_by(rule), "such a rule"));
  TRY(SetEntry entry, alerts::plan_rule(draft.entries(), rule, true, draft.room()));
  TRY_STATUS(alerts::check_against(rule, draft.schema()));
  return draft.set(std::move(entry));
}

Status remove_alert_rule(setup::Draft& draft, const JsonBody& listed) {
  return draft.set(alerts::plan_rule_removal(draft.entries(), string_of(listed, "name")));
}

}  // namespace

SetupKind alert_rule_kind() {
  return declared_kind<alerts::Rule>(
      {.section = "alert",
       .noun = "the alert rule",
       .path = "/api/v1/alerts",
       .prefix = alerts::kRulePrefix,
       .example = R"({"name": "health", "kind": "health", "level": "warn"})",
       .key_example = R"({"name": "health"})",
       .listing = alerts_type(),
       .list = [](const CatalogState& state) { return stored_json(alerts::rules_in(*state.entries)); },
       .put = put_alert_rule,
       .remove = remove_alert_rule});
}

void add_alert_requests(Routes& routes, Node& node) {
  const SetupKind kind = alert_rule_kind();
  const auto add = [&](AlertAction action, RouteSpec spec) {
    if (spec.method != "GET") spec.strict().hides_rejected_input();
    if (action == AlertAction::mute) spec.need = Need::muting_alerts;
    if (spec.method == "GET") spec.for_limited_logins();
    routes.add_for_caller(std::move(spec), [&node, action](const Call& call, const Identity& who) {
      return answer_alerts(node, action, call, who);
    });
  };
  add(AlertAction::list,
      RouteSpec("GET", "/api/v1/alerts", Need::login,
                "Lists the ring's alerts, except those on tables that the caller may not read.")
          .responds(kind.listing)
          .returns("`evaluator`, a node's address; `rules`, each with its settings, `muted_until_ms`, `mutes`, "
                   "`evaluated_ms`, "
                   "`error` and the counts `series`, `pending`, `firing` and `skipped_rows`; `firing`, the newest "
                   "1,000 alerts in the "
                   "form of the history; and `destinations`, each with `name`, `format`, `paused`, the counts "
                   "`waiting`, `delivered` and `dropped`, and for a superuser a masked `url` and `attempts`. For a "
                   "limited login, `limited` is true, and the destinations, `to`, `series`, `pending` and "
                   "`skipped_rows` are withheld."));
  add(AlertAction::history,
      RouteSpec("GET", "/api/v1/alerts/history", Need::login, "Lists changes of state, newest first.")
          .parameter("rule", field::string, "Default: all rules.")
          .parameter("limit", field::integer.between(1, kAlertHistoryMax), "At most 1,000. Default: 100.")
          .responds(alert_history_type())
          .returns("`history`, each with `key`, `rule`, `series`, `tags`, `state`, `value`, `time_ms`, `text`, `past`, "
                   "`unconfirmed` and "
                   "`muted`."));
  add(AlertAction::add, kind.add_route("Adds a rule."));
  add(AlertAction::mute,
      kind.key_route("POST", "/api/v1/alerts/mute", "mute",
                     "Stops a rule's messages for a time. A [help desk](security.md#give-a-help-desk-a-login) may call "
                     "it too.")
          .field("seconds", field::integer.between(0, Codec<InSeconds>::kSecondsMax).required(), "0 ends the muting.")
          .field("tags", field::string.map().or_null(), "Only the series with these tags.")
          .example(R"({"name": "health", "seconds": 3600})"));
  add(AlertAction::dismiss,
      kind.key_route("POST", "/api/v1/alerts/dismiss", "dismiss series of", "Forgets series until they report again.")
          .field("series", field::string, "Default: all that are firing.")
          .field("tags", field::string.map().or_null(),
                 "The series with these tags, also those that are not silent yet.")
          .returns("The same as `GET /api/v1/alerts`, and the count `dismissed`."));
  add(AlertAction::remove, kind.remove_route("Removes a rule."));
  add_alert_destination_routes(routes, node);
}

}  // namespace ringlet::http

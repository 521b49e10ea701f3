// What a node gets from alerts.
#include "core/features/alerts/alerts_spec.h"

#include "core/features/alerts/alerts.h"

namespace ringlet::alerts {
namespace {

void add_alerts(Node& node, const FeatureContext& context) {
  node.add_service(make_alerts(node, context.options.alert_sender));
}

void add_passive_alerts(Node& node, const FeatureContext& /*context*/) { node.add_service(make_alerts(node, nullptr)); }

std::optional<Finding> find_alerts_failing(Node& node) {
  return alerts_failing(node.service<Alerts>().failing_destinations());
}

std::optional<Finding> find_alerts_skip_rows(Node& node) {
  const std::vector<std::string> rules = node.service<Alerts>().skipping_rules();
  if (rules.empty()) return {};
  return Finding{
      .title = "Alert rules have skipped live readings in the last hour.",
      .means = in_a_row(rules) + ". Such readings raise no alert.",
      .todo =
          "Correct the sender's clock or time zone, or raise the limit with `ringlet alert set RULE --late DURATION`.",
      .action_label = "Show the rules",
      .action_way = "#/alerts"};
}

Overview alerts_of(const Samples& m) {
  const auto* service = m.node.find_service<Alerts>();
  return service == nullptr ? Overview{} : service->local_overview();
}

void per_alert_rule(Samples& m, uint64_t (*get)(const RuleStatus&)) {
  const Overview overview = alerts_of(m);
  for (const auto& status : overview.rules) m.add(get(status), {status.rule.name});
}

void per_alert_destination(Samples& m, uint64_t DestinationStatus::* count) {
  const Overview overview = alerts_of(m);
  for (const auto& status : overview.destinations) m.add(status.*count, {status.name});
}

constexpr Metric kAlerts[] = {
    {"ringlet_alert_series", "gauge", "rule", "Series that the rule watches, on the evaluating node.",
     [](Samples& m) { per_alert_rule(m, [](const auto& r) { return r.series; }); }},
    {"ringlet_alert_firing", "gauge", "rule", "Firing alerts of the rule.",
     [](Samples& m) { per_alert_rule(m, [](const auto& r) { return r.firing; }); }},
    {"ringlet_alert_rule_failing", "gauge", "rule", "1 while the rule cannot be evaluated.",
     [](Samples& m) { per_alert_rule(m, [](const auto& r) { return static_cast<uint64_t>(!r.error.empty()); }); }},
    {"ringlet_alert_skipped_rows_total", "counter", "rule",
     "Rows of the rule's table that were too old to be evaluated, on the evaluating node.",
     [](Samples& m) { per_alert_rule(m, [](const auto& r) { return r.skipped_rows; }); }},
    {"ringlet_alert_waiting_changes", "gauge", "destination", "Changes of state that wait for delivery.",
     [](Samples& m) { per_alert_destination(m, &DestinationStatus::waiting); }},
    {"ringlet_alert_delivered_changes_total", "counter", "destination", "Changes of state that were delivered.",
     [](Samples& m) { per_alert_destination(m, &DestinationStatus::delivered); }},
    {"ringlet_alert_dropped_changes_total", "counter", "destination",
     "Changes of state that were dropped from a full queue.",
     [](Samples& m) { per_alert_destination(m, &DestinationStatus::dropped); }},
};

}  // namespace

std::optional<Finding> alerts_failing(const std::vector<std::string>& errors) {
  if (errors.empty()) return {};
  return Finding{.title = "Alerts are not being delivered.",
                 .means = in_a_row(errors) + ".",
                 .todo = "Fix the cause, then run `ringlet alert destination test NAME` to retry immediately.",
                 .action_label = "Show the destinations",
                 .action_way = "#/alerts"};
}

FeatureSpec alerts_spec() {
  return {
      .add_services = add_alerts,
      .add_passive_services = add_passive_alerts,
      .entry_kinds = {destination_entries(), rule_entries()},
      .health = {.findings = {{"alerts_failing", find_alerts_failing, true, "alerts are delivered again"},
                              {"alerts_skip_rows", find_alerts_skip_rows, true}}},
      .metrics = {{.heading = "Alerts", .metrics = kAlerts, .after = "Roll-ups"}},
  };
}

}  // namespace ringlet::alerts

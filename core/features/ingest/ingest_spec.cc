// What a node gets from line protocol and MQTT.
#include "core/features/ingest/ingest_spec.h"

#include "core/features/ingest/mqtt/twin_names.h"
#include "core/features/ingest/service/late_readings.h"
#include "core/features/ingest/service/mqtt_ingest.h"
#include "core/features/ingest/service/mqtt_sources.h"
#include "core/features/ingest/sources/rule_binding.h"

namespace ringlet::ingest {
namespace {

void add_ingest(Node& node, const FeatureContext& context) {
  node.add_service(std::make_unique<LateReadings>(node));
  auto& points = node.add_service(std::make_unique<Ingest>(node));
  node.add_service(std::make_unique<MqttIngest>(node, points));
  node.add_service(std::make_unique<MqttSources>(node, context.options.broker_client));
}

void add_idle_ingest(Node& node, const FeatureContext& /*context*/) {
  add_idle<MqttIngest>(node, add_idle<Ingest>(node));
  add_idle<MqttSources>(node, nullptr);
}

std::optional<Finding> find_points_rejected(Node& node) {
  return points_rejected(node.service<Ingest>().recent_rejections().causes(node.env().clock.now()));
}

std::string places_of(Node& node, Notice notice) {
  return node.service<Ingest>().recent_notices().places(notice, node.env().clock.now());
}

std::optional<Finding> find_readings_replaced(Node& node) {
  const std::string by_clock = places_of(node, Notice::replaced_by_clock),
                    at_once = places_of(node, Notice::replaced_at_once);
  if (by_clock.empty() && at_once.empty()) return {};
  std::string means = "The earlier values are lost.";
  if (!by_clock.empty()) means += " A device's clock seems to be unset or stuck: " + by_clock + ".";
  if (!at_once.empty())
    means +=
        " A device sent a time more than once, or times within one millisecond to a table without `nanos`: " + at_once +
        ".";
  return make_finding(by_clock.empty() ? HealthLevel::note : HealthLevel::warn,
                      "Readings replaced different ones with the same time in the last hour.", means,
                      "Unless these were corrections, set the device's clock, send no time, or run `ringlet mqtt set "
                      "FILTER --arrival-time`. If devices share a topic, name them with `--key`.");
}

std::optional<Finding> find_numbers_as_text(Node& node) {
  const std::string places = places_of(node, Notice::numbers_as_text);
  if (places.empty()) return {};
  return make_finding(
      HealthLevel::note, "Numbers or booleans were stored only as text in the last hour.",
      "Charts, roll-ups and alerts cannot use them, because no column could be added for " + places + ".",
      "Grant the role `ALTER` and give the rule `--unknown-members add`, or add the double column `\"NAME::float\"` "
      "with CQL.");
}

std::optional<Finding> find_mqtt_suggestions(Node& node) {
  const std::vector<std::string> all = node.service<MqttIngest>().suggestions();
  if (all.empty()) return {};
  std::string means = all.front();
  for (size_t i = 1; i < std::min(all.size(), kRejectionCausesKept); ++i) means += " " + all[i];
  return make_finding(HealthLevel::note, "An MQTT rule may not suit its messages.", means,
                      "Change the rule with `ringlet mqtt set FILTER`. A table's key cannot change, so `--key` usually "
                      "needs a new `--table` too.");
}

std::optional<Finding> find_series_mixed(Node& node) {
  const std::string places = node.service<MqttIngest>().mixed_series();
  if (places.empty()) return {};
  return make_finding(HealthLevel::warn, "Two MQTT sources filled the same series in the last hour.",
                      "Their readings are mixed, so charts, totals and alerts can be wrong: " + places + ".",
                      "If these are different devices, run `ringlet mqtt set FILTER --source-column source --table "
                      "KEYSPACE.NEW_TABLE`. If they are the same, bind the rule to one source with `--source NAME`.");
}

// A finding about rules, of which every node knows the same. It names the first few cases, each of which begins with "the".
std::optional<Finding> about_rules(HealthLevel level, const char* title, std::vector<std::string> cases,
                                   const char* todo) {
  if (cases.empty()) return {};
  if (const size_t count = cases.size(); count > kRejectionCausesKept) {
    cases.resize(kRejectionCausesKept);
    cases.push_back("there are " + std::to_string(count - kRejectionCausesKept) + " more");
  }
  cases.front().front() = 'T';
  return Finding{.level = level,
                 .title = title,
                 .means = in_a_row(cases) + ".",
                 .todo = todo,
                 .action_label = "Show the rules",
                 .action_way = "#/flows/mqtt",
                 .is_local = false};
}

std::optional<Finding> find_twin_tables(Node& node) {
  HealthLevel level = HealthLevel::note;
  std::vector<std::string> cases;
  for (const TwinName& one : twin_names(*node.catalog().schema(), *node.service<MqttIngest>().rules())) {
    if (one.hides_readings) level = HealthLevel::warn;
    cases.push_back("the rule " + one.filter + " fills " + one.filled + " and not " + one.twin);
  }
  return about_rules(
      level, "An MQTT rule's table differs from another only in case.", std::move(cases),
      "Queries, alerts and retention concern only the table that they name. Choose one with `ringlet mqtt set "
      "FILTER --table KEYSPACE.TABLE`, copy the rows that you need, and drop the other.");
}

std::optional<Finding> find_source_missing(Node& node) {
  const MqttIngest::Rules rules = node.service<MqttIngest>().rules();
  std::vector<std::string> cases;
  for (const MqttRule& rule : *rules)
    for (const std::string& name : missing_sources(*node.catalog().entries(), rule))
      cases.push_back("the rule " + rule.filter + " gets nothing from " + name);
  return about_rules(HealthLevel::note, "An MQTT rule is bound to a source that does not exist.", std::move(cases),
                     "Add the source again, name the rule's sources with `ringlet mqtt set FILTER --source NAME`, or "
                     "remove the rule.");
}

// `trouble_of` is empty for a source that the finding is not about.
std::optional<Finding> about_sources(Node& node, std::string (*trouble_of)(const SourceStatus&), const char* title,
                                     const char* todo) {
  Finding finding{.title = title,
                  .todo = todo,
                  .action_label = "Show the sources",
                  .action_way = "#/flows/mqtt",
                  .is_local = false};
  std::vector<std::string> troubles;
  for (const SourceOverview& one : node.service<MqttSources>().overview())
    if (const std::string trouble = trouble_of(one.status); !trouble.empty())
      troubles.push_back(one.source.name + ": " + trouble);
  if (troubles.empty()) return {};
  finding.means = in_a_row(troubles) + ".";
  return finding;
}

std::optional<Finding> find_source_failing(Node& node) {
  return about_sources(
      node, [](const SourceStatus& status) { return status.failing_ms < kFailingSourceMillis ? "" : status.error; },
      "Messages from an MQTT broker are not being stored.",
      "Fix the cause soon, because a broker drops messages once its queue is full. The node keeps trying.");
}

std::optional<Finding> find_source_incomplete(Node& node) {
  return about_sources(
      node, [](const SourceStatus& status) { return status.warning; }, "An MQTT source may be missing messages.",
      "Change the broker's settings, or those of the source with `ringlet mqtt source set NAME`.");
}

// The restore has its own finding for a source that it has left paused.
std::optional<Finding> find_source_paused(Node& node) {
  std::vector<std::string> cases;
  for (const MqttSource& source : sources_in(*node.catalog().entries()))
    if (source.is_paused && !source.generated_id.empty()) cases.push_back("the source " + source.name + " is paused");
  return about_rules(HealthLevel::warn, "An MQTT source stores no messages.", std::move(cases),
                     "A broker drops messages once its queue is full. Run `ringlet mqtt source resume NAME`, or remove "
                     "the source.");
}

std::optional<Finding> find_session_lost(Node& node) {
  std::string means;
  for (const Reminder& loss : node.service<MqttSources>().lost_sessions()) means += loss.text + ". ";
  if (means.empty()) return {};
  if (!means.contains("The broker of "))
    return Finding{.title = "An MQTT source has given up its broker's queue.",
                   .means = means + "Messages that were published since its previous connection may be missing.",
                   .todo = "Send them again if you can. Then run `ringlet status --dismiss mqtt_session_lost`.",
                   .is_local = false,
                   .is_dismissible = true};
  return Finding{
      .title = "An MQTT broker has lost its session with Ringlet.",
      .means = means + "Messages that were published between the previous connection and that time are missing.",
      .todo =
          "Let the broker store its sessions (in Mosquitto, `persistence true`), and keep them for longer than an "
          "outage. Then run `ringlet status --dismiss mqtt_session_lost`.",
      .is_local = false,
      .is_dismissible = true};
}

void per_protocol(Samples& m, uint64_t IngestCounts::* count) {
  const auto& service = m.node.service<Ingest>();
  m.add(service.counts(Protocol::http).*count, {"http"});
  m.add(service.counts(Protocol::mqtt).*count, {"mqtt"});
}

constexpr Metric kIngest[] = {
    {"ringlet_ingest_stored_points_total", "counter", "protocol",
     "Points from line protocol or MQTT that this node stored.",
     [](Samples& m) { per_protocol(m, &IngestCounts::stored); }},
    {"ringlet_ingest_rejected_points_total", "counter", "protocol",
     "Points that were malformed, did not fit their table or lacked a permission.",
     [](Samples& m) { per_protocol(m, &IngestCounts::rejected); }},
    {"ringlet_ingest_failures_total", "counter", "protocol",
     "Attempts to store points that failed for a temporary reason, such as a full disk or too few replicas.",
     [](Samples& m) { per_protocol(m, &IngestCounts::failures); }},
    {"ringlet_mqtt_connections", "gauge", "", "Open MQTT connections.",
     [](Samples& m) { m.add(m.node.service<MqttIngest>().listener().connections); }},
    {"ringlet_mqtt_stored_messages_total", "counter", "", "MQTT messages that were stored.",
     [](Samples& m) { m.add(m.node.service<MqttIngest>().counts().stored); }},
    {"ringlet_mqtt_rejected_messages_total", "counter", "",
     "MQTT messages that were not stored. `ringlet mqtt rejected` shows the last ones.",
     [](Samples& m) { m.add(m.node.service<MqttIngest>().counts().rejected); }},
    {"ringlet_mqtt_skipped_members_total", "counter", "",
     "JSON members that were skipped, while the rest of their message was stored.",
     [](Samples& m) { m.add(m.node.service<MqttIngest>().counts().skipped_members); }},
    {"ringlet_mqtt_source_subscribed", "gauge", "source",
     "1 while a node of the ring is subscribed to the broker and can store its messages.",
     [](Samples& m) {
       for (const SourceOverview& one : m.node.service<MqttSources>().overview())
         m.add(one.status.is_subscribed && one.status.error.empty(), {one.source.name});
     }},
};

}  // namespace

std::optional<Finding> points_rejected(const std::vector<RejectionCause>& causes) {
  if (causes.empty()) return {};
  std::string means, advice;
  for (const RejectionCause& cause : causes) {
    means += (means.empty() ? "" : " ") + cause.what + ".";
    if (!advice.contains(cause.fix)) advice += cause.fix + " ";
  }
  return make_finding(
      std::ranges::all_of(causes, &RejectionCause::is_unwanted) ? HealthLevel::note : HealthLevel::warn,
      "Data from devices was rejected in the last hour.", means,
      advice + "For details, see `ringlet mqtt rejected`, or `/api/v1/rejections` for line protocol too.");
}

FeatureSpec ingest_spec() {
  return {
      .add_services = add_ingest,
      .add_passive_services = add_idle_ingest,
      .entry_kinds = {rule_entries(), source_entries()},
      .health = {.findings = {{"mqtt_source_failing", find_source_failing, true, "no MQTT source is failing any more"},
                              {"mqtt_source_incomplete", find_source_incomplete, true},
                              {"mqtt_source_paused", find_source_paused},
                              {kSessionLost, find_session_lost, true},
                              {"mqtt_series_mixed", find_series_mixed, true},
                              {"mqtt_twin_tables", find_twin_tables},
                              {"mqtt_source_missing", find_source_missing},
                              {"points_rejected", find_points_rejected},
                              {"readings_replaced", find_readings_replaced},
                              {"numbers_as_text", find_numbers_as_text},
                              {"mqtt_suggestions", find_mqtt_suggestions}}},
      .metrics = {{.heading = "Line protocol and MQTT", .metrics = kIngest, .after = "Statements"}},
  };
}

}  // namespace ringlet::ingest

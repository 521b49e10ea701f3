// What a node gets from line protocol and MQTT.
#include "core/features/ingest/ingest_spec.h"

#include "core/features/ingest/service/mqtt_ingest.h"

namespace ringlet::ingest {
namespace {

void add_ingest(Node& node, const FeatureContext& /*context*/) {
  auto& points = node.add_service(std::make_unique<Ingest>(node));
  node.add_service(std::make_unique<MqttIngest>(node, points));
}

void add_idle_ingest(Node& node, const FeatureContext& /*context*/) {
  add_idle<MqttIngest>(node, add_idle<Ingest>(node));
}

std::optional<Finding> find_points_rejected(Node& node) {
  return points_rejected(node.service<Ingest>().recent_rejections().causes(node.env().clock.now()));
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
      .entry_kinds = {rule_entries()},
      .health = {.findings = {{"points_rejected", find_points_rejected}}},
      .metrics = {{.heading = "Line protocol and MQTT", .metrics = kIngest, .after = "Statements"}},
  };
}

}  // namespace ringlet::ingest

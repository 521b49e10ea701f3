// Services start in the order of this list, and stop in reverse.
#include "core/features/features.h"

#include <tuple>

#include "core/base/numbers.h"
#include "core/catalog/catalog.h"
#include "core/catalog/entry_limits.h"
#include "core/catalog/logins/api_tokens.h"
#include "core/features/alerts/alerts_spec.h"
#include "core/features/alerts/destination.h"
#include "core/features/alerts/settings.h"
#include "core/features/backup/backup_spec.h"
#include "core/features/dataset/data_set_spec.h"
#include "core/features/fleet/sites/sites_spec.h"
#include "core/features/fleet/updates/installer.h"
#include "core/features/fleet/updates/updates_spec.h"
#include "core/features/health/member_findings.h"
#include "core/features/health/telemetry.h"
#include "core/features/influxql/influxql_spec.h"
#include "core/features/ingest/ingest_spec.h"
#include "core/features/ingest/mqtt/mqtt_rule.h"
#include "core/features/jobs/ring_jobs.h"
#include "core/features/origins/origin_watch.h"
#include "core/features/overview/board.h"
#include "core/features/overview/display_links.h"
#include "core/features/retention/retention_feature.h"
#include "core/features/retention/retention_spec.h"
#include "core/features/rollup/rollup_spec.h"
#include "core/features/setup/setup_spec.h"
#include "core/features/uplink/uplink_feature.h"
#include "core/features/uplink/uplink_spec.h"
#include "core/features/verify/verify_spec.h"
#include "core/node/offline/recover_role.h"

namespace ringlet {
namespace {

FeatureSpec members_spec() { return {.health = member_health(), .has_passive_health = true}; }

// A node with more memory, a restore, or this node before its --memory was lowered has added them.
std::optional<Finding> find_rules_exceed_memory(Node& node) {
  const std::tuple<std::string_view, size_t, const char*> kinds[] = {
      {alerts::kRulePrefix, alerts::kRulesLeast, "alert rule"},
      {alerts::kDestinationPrefix, alerts::kDestinationsLeast, "destination"},
      {ingest::kMqttEntryPrefix, ingest::kRulesLeast, "MQTT rule"},
      {overview::tile_entries().prefix, overview::kTilesLeast, "tile"},
      {overview::link_entries().prefix, overview::kLinksLeast, "display link"}};
  const EntryRoom room{node.catalog().format(), node.info().memory_bytes};
  std::vector<std::string> excess;
  for (const auto& [prefix, least, noun] : kinds)
    if (const size_t count = count_under(*node.catalog().entries(), prefix); count > room.limit(least))
      excess.push_back(counted(count, noun));
  if (excess.empty()) return {};
  return Finding{.title = "The ring has more rules or tiles than this node's memory is meant for.",
                 .means = "It has " + in_a_row(excess) + ". They all work, but this node may exceed its --memory.",
                 .todo = "Give this node 256M of --memory for each 1,000 of them, or remove some."};
}

FeatureSpec entry_limits_spec() {
  return {.health = {.findings = {{"rules_exceed_memory", find_rules_exceed_memory}}}};
}

constexpr FeatureSpec (*kFeatures[])() = {
    retention_spec,
    rollup_spec,
    data_set_spec,
    backup_spec,  // after those that watch restores
    verify_spec,
    alerts::alerts_spec,
    ingest::ingest_spec,
    influxql_spec,
    origins_spec,  // after ingest, and before the uplinks send
    uplink_spec,
    fleet::sites_spec,
    updates_spec,             // needs sites
    overview::overview_spec,  // needs alerts
    setup::setup_spec,
    members_spec,
    entry_limits_spec,
};

std::vector<FeatureHealth> health_of_features(bool is_passive) {
  std::vector<FeatureHealth> all;
  for (const FeatureSpec& feature : feature_specs())
    if (!is_passive || feature.has_passive_health) all.push_back(feature.health);
  return all;
}

// Uplinks start first, so that their holds are complete before retention raises a horizon.
void make_early_features(Node& node, EarlyFeatures& features) {
  const auto holds = std::make_shared<RetentionHolds>();
  features.add(std::make_unique<UplinkFeature>(node, holds));
  features.add(std::make_unique<RetentionFeature>(node, holds));
}

}  // namespace

std::span<const FeatureSpec> feature_specs() {
  static const auto specs = [] {
    std::vector<FeatureSpec> all;
    for (const auto describe : kFeatures) all.push_back(describe());
    return all;
  }();
  return specs;
}

std::vector<std::string_view> finding_codes() {
  std::vector<std::string_view> codes;
  for (const FindingDescription& kind : describe_findings(health_of_features(false))) codes.emplace_back(kind.code);
  return codes;
}

EntryKinds entry_kinds() {
  static const auto kinds = [] {
    std::vector<EntryKind> all{token_entries()};
    for (const FeatureSpec& feature : feature_specs())
      for (const EntryKind& kind : feature.entry_kinds) all.push_back(kind);
    return all;
  }();
  return kinds;
}

Task<Result<std::unique_ptr<Node>>> start_node(Env& env, NodeOptions options) {
  return Node::start(env, std::move(options), make_early_features);
}

void add_services(Node& node, ServiceOptions options) {
  node.add_service(std::make_unique<RingJobs>(node));
  node.add_service(std::make_unique<UpdateInstaller>(node, options.update_key));
  const bool is_passive = node.info().is_witness || node.info().is_export_only;
  if (!is_passive) {
    node.add_service(make_role_recovery(node.env(), node.local(), node.catalog()));
    if (options.telemetry) node.add_service(std::make_unique<Telemetry>(node, options.probe));
  }
  node.add_service(std::make_unique<HealthMonitor>(node, options.probe, std::move(options.certificate),
                                                   health_of_features(is_passive),
                                                   is_passive ? EntryKinds() : entry_kinds()));
  const FeatureContext context{options, feature_specs(), entry_kinds()};
  for (const FeatureSpec& feature : feature_specs())
    if (const auto add = is_passive ? feature.add_passive_services : feature.add_services) add(node, context);
}

}  // namespace ringlet

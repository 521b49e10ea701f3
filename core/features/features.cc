// Services start in the order of this list, and stop in reverse.
#include "core/features/features.h"

#include "core/catalog/catalog.h"
#include "core/catalog/logins/api_tokens.h"
#include "core/features/alerts/alerts.h"
#include "core/features/backup/remote_backups.h"
#include "core/features/dataset/data_set_entries.h"
#include "core/features/dataset/data_sets.h"
#include "core/features/fleet/intake/intake.h"
#include "core/features/fleet/sites/hub.h"
#include "core/features/fleet/sites/hub_client.h"
#include "core/features/fleet/updates/rollouts.h"
#include "core/features/fleet/updates/site_updates.h"
#include "core/features/health/telemetry.h"
#include "core/features/ingest/service/mqtt_ingest.h"
#include "core/features/jobs/ring_jobs.h"
#include "core/features/retention/retention_feature.h"
#include "core/features/rollup/rollups.h"
#include "core/features/uplink/uplink_feature.h"
#include "core/node/offline/recover_role.h"

namespace ringlet {
namespace {

// Adds a part that is not a Service, but has `void start()` and `Task<void> stop()`.
template <class Part>
void add_part(Node& node, std::shared_ptr<Part> part) {
  const auto start = [part]() -> Task<Status> {
    part->start();
    co_return Status{};
  };
  node.services().add_steps(*part, {.start = start, .stop = [part] { return part->stop(); }});
}

std::vector<std::string> stopped_rollups(const Rollups& rollups) {
  std::vector<std::string> stopped;
  for (const RollupStatus& rollup : rollups.status())
    if (!rollup.trouble.empty()) stopped.push_back(rollup.keyspace + "." + rollup.target + ": " + rollup.trouble);
  return stopped;
}

std::vector<std::pair<std::string, std::string>> rollup_gaps(const Rollups& rollups) {
  std::vector<std::pair<std::string, std::string>> gaps;
  for (const RollupStatus& rollup : rollups.status())
    if (!rollup.gap.empty())
      gaps.emplace_back(rollup.keyspace + "." + rollup.target + ": " + rollup.gap, rollup.gap_advice);
  return gaps;
}

HealthFacts::Rejections recent_rejections(ingest::Ingest& points, Instant now) {
  HealthFacts::Rejections rejections;
  for (ingest::RejectionCause& cause : points.recent_rejections().causes(now)) {
    rejections.causes.emplace_back(std::move(cause.what), std::move(cause.fix));
    rejections.are_all_unwanted &= cause.is_unwanted;
  }
  return rejections;
}

Task<Status> start_uplinks(Node& node, UplinkDialer dialer) {
  if (dialer) co_await node.service<Uplinks>().begin(std::move(dialer));
  co_return Status{};
}

// The admin API finds the part and reports it as idle.
template <class Part, class... Arguments>
Part& add_idle(Node& node, Arguments&&... arguments) {
  const auto part = std::make_shared<Part>(node, std::forward<Arguments>(arguments)...);
  node.services().add_steps(*part, {.stop = [part]() -> Task<void> { co_return; }});  // the step owns it
  return *part;
}

// For a witness, and for a node that only exports its rows.
void add_passive_services(Node& node, ServiceOptions options) {
  node.add_service(std::make_unique<HealthMonitor>(node, options.probe, std::move(options.certificate)));
  node.add_service(alerts::make_alerts(node, nullptr));
  add_idle<Rollups>(node);
  add_idle<DataSets>(node, options.open_store);
  add_idle<ingest::MqttIngest>(node, add_idle<ingest::Ingest>(node));
}

void add_updates(Node& node, fleet::Hub& hub, fleet::HubClient& client) {
  auto& rollouts = node.add_service(std::make_unique<Rollouts>(node));
  hub.offer_update = std::bind_front(&Rollouts::take_status, &rollouts);
  SiteUpdates::Link link{[&client] { return client.is_reporter(); },
                         std::bind_front(&fleet::HubClient::call, &client, CallKind::update_chunk),
                         [&client] { client.report_soon(); }};
  auto& updates = node.add_service(std::make_unique<SiteUpdates>(node, std::move(link)));
  client.update_status = [&updates] { return updates.status(); };
  client.on_offer = std::bind_front(&SiteUpdates::take_offer, &updates);
}

// Uplinks start first, so that their holds are complete before retention raises a horizon.
void make_early_features(Node& node, EarlyFeatures& features) {
  const auto holds = std::make_shared<RetentionHolds>();
  features.add(std::make_unique<UplinkFeature>(node, holds));
  features.add(std::make_unique<RetentionFeature>(node, holds));
}

}  // namespace

EntryKinds entry_kinds() {
  static const std::array kinds{
      token_entries(),           uplink_entries(),          ingest::rule_entries(),    backup_job_entries(),
      backup_schedule_entries(), data_set_source_entries(), data_set_follow_entries(), alerts::destination_entries(),
      alerts::rule_entries(),    fleet::hub_link_entries()};
  return kinds;
}

Task<Result<std::unique_ptr<Node>>> start_node(Env& env, NodeOptions options) {
  return Node::start(env, std::move(options), make_early_features);
}

void add_services(Node& node, ServiceOptions options) {
  auto& jobs = node.add_service(std::make_unique<RingJobs>(node));
  node.add_service(std::make_unique<UpdateInstaller>(node, options.update_key));
  if (node.info().is_witness || node.info().is_export_only) return add_passive_services(node, std::move(options));
  node.add_service(make_role_recovery(node.env(), node.local(), node.catalog()));
  if (options.telemetry) node.add_service(std::make_unique<Telemetry>(node, options.probe));

  auto& health = node.add_service(std::make_unique<HealthMonitor>(node, options.probe, std::move(options.certificate)));
  health.watch_secrets([&node] { return stored_secrets(entry_kinds(), *node.catalog().entries()); });
  health.watch_rollups([&node] { return stopped_rollups(node.service<Rollups>()); });
  health.watch_rollup_gaps([&node] { return rollup_gaps(node.service<Rollups>()); });

  auto rollups = std::make_shared<Rollups>(node);
  rollups->postpone_new_while([&node] { return is_committing_restore(*node.catalog().entries()); });
  add_part(node, std::move(rollups));

  auto data_sets = std::make_shared<DataSets>(node, options.open_store);
  jobs.add_source(*data_sets);
  add_part(node, std::move(data_sets));

  Executor& transfers = options.transfers != nullptr ? *options.transfers : node.env().asked;
  auto& backups = node.add_service(std::make_unique<RemoteBackups>(node, entry_kinds(), options.open_store, transfers));
  jobs.add_source(backups);
  health.watch_backups([&backups] { return backups.problems(); });

  auto& alerts = node.add_service(alerts::make_alerts(node, std::move(options.alert_sender)));
  health.watch_alerts([&alerts] { return alerts.failing_destinations(); });

  auto& points = node.add_service(std::make_unique<ingest::Ingest>(node));
  node.add_service(std::make_unique<ingest::MqttIngest>(node, points));
  health.watch_rejections([&node, &points] { return recent_rejections(points, node.env().clock.now()); });

  node.services().add_steps({.start = [&node, dialer = options.dial_uplink] { return start_uplinks(node, dialer); }});

  auto& hub = node.add_service(std::make_unique<fleet::Hub>(node));
  auto& hub_client = node.add_service(std::make_unique<fleet::HubClient>(node, options.dial_uplink));
  serve_intake(node, std::bind_front(&fleet::Hub::store_serial, &hub));
  add_updates(node, hub, hub_client);
  health.watch_rollouts([&node] { return stopped_rollouts(node.catalog()); });
  health.watch_fleet([&hub, &hub_client](HealthFacts& facts) {
    facts.sites = hub.facts();
    facts.hub_trouble = hub_client.lasting_trouble();
  });
}

}  // namespace ringlet

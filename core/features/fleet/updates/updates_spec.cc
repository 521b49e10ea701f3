// What a node gets from firmware updates and setups that a hub offers to its sites.
#include "core/features/fleet/updates/updates_spec.h"

#include "core/features/fleet/sites/hub.h"
#include "core/features/fleet/sites/hub_client.h"
#include "core/features/fleet/updates/rollouts.h"
#include "core/features/fleet/updates/site_setups.h"
#include "core/features/fleet/updates/site_updates.h"
#include "core/features/fleet/updates/target_tests.h"
#include "core/features/ingest/service/rule_trial.h"

namespace ringlet {
namespace {

void add_updates(Node& node, const FeatureContext& context) {
  auto& client = node.service<fleet::HubClient>();
  auto& rollouts = node.add_service(std::make_unique<Rollouts>(node));
  auto& hub = node.service<fleet::Hub>();
  hub.on_report = std::bind_front(&Rollouts::note_report, &rollouts);
  hub.offer_update = std::bind_front(&Rollouts::take_status, &rollouts);
  hub.order_trials = std::bind_front(&Rollouts::trial_orders, &rollouts);
  SiteUpdates::Link link{[&client] { return client.is_reporter(); },
                         std::bind_front(&fleet::HubClient::call, &client, CallKind::update_chunk),
                         [&client] { client.report_soon(); }};
  auto& updates = node.add_service(std::make_unique<SiteUpdates>(node, std::move(link)));
  client.update_status = [&updates] { return updates.status(); };
  client.on_offer = std::bind_front(&SiteUpdates::take_offer, &updates);
  if (context.options.hub_setup_key.empty()) return;
  node.add_service(std::make_unique<ingest::RuleTrial>(node, node.service<ingest::Ingest>()));
  node.add_service(std::make_unique<TargetTests>(node, context.options.dial_uplink));
  node.add_service(std::make_unique<SetupTrial>(node));
  auto& setups = node.add_service(
      std::make_unique<SiteSetups>(node, context.options.hub_setup_key, context.options.hub_offline_key));
  client.setup_details = [&setups] { return setups.details(); };
  client.setup_status = [&setups] { return setups.report(); };
  client.on_setup_offer = std::bind_front(&SiteSetups::take_offer, &setups);
}

std::optional<Finding> find_rollout_stopped(Node& node) { return rollout_stopped(stopped_rollouts(node.catalog())); }

}  // namespace

std::optional<Finding> rollout_stopped(const std::vector<std::string>& reasons) {
  if (reasons.empty()) return {};
  Finding found = make_finding(HealthLevel::warn, "The rollout of an update has stopped.",
                               in_a_row(reasons) + ". No further site installs it.",
                               "`ringlet rollout` gives the reason, and lists the sites. Offer a newer update, or run "
                               "`ringlet rollout resume` or `ringlet rollout remove`.");
  found.action_label = "Show the sites";
  found.action_way = "#/sites";
  found.is_local = false;
  return found;
}

FeatureSpec updates_spec() {
  return {
      .add_services = add_updates,
      .entry_kinds = {site_setup_entries()},
      .health = {.findings = {{"rollout_stopped", find_rollout_stopped}}},
  };
}

}  // namespace ringlet

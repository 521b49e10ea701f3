// What a node gets from hubs and their sites.
#include "core/features/fleet/sites/sites_spec.h"

#include "core/base/numbers.h"
#include "core/features/fleet/intake/delivery_records.h"
#include "core/features/fleet/intake/intake.h"
#include "core/features/fleet/sites/diagnosis.h"
#include "core/features/fleet/sites/hub.h"
#include "core/features/fleet/sites/hub_backup.h"
#include "core/features/fleet/sites/hub_client.h"
#include "core/features/fleet/sites/shared_windows.h"

namespace ringlet::fleet {
namespace {

void add_diagnosis(Node& node, const FeatureContext& context) {
  node.add_service(std::make_unique<Diagnosis>(node, context.options.shown_settings));
}

void add_hub_and_client(Node& node, const FeatureContext& context) {
  auto& hub = node.add_service(std::make_unique<Hub>(node));
  add_diagnosis(node, context);
  auto& client = node.add_service(std::make_unique<HubClient>(node, context.options.dial_uplink));
  if (context.options.allows_hub_diagnosis) client.diagnose = [&node] { return node.service<Diagnosis>().text(); };
  serve_intake(node, std::bind_front(&Hub::store_serial, &hub),
               [&node](const Call& call, WriteBlock& block) { return merge_shared_windows(node, call, block); });
  node.service<DeliveryRecords>().ended_boxes = losses_of_ended_boxes;
}

// Its sentences quote nothing that a site has reported.
std::optional<Finding> about_sites(const std::vector<std::string>& sites, const char* what, const char* todo) {
  if (sites.empty()) return {};
  Finding found =
      make_finding(HealthLevel::warn, counted(sites.size(), "site") + (sites.size() == 1 ? " is " : " are ") + what,
                   "Affected: " + name_list(sites) + ".", todo);
  found.action_label = "Show the sites";
  found.action_way = "#/sites";
  found.is_local = false;
  found.subjects = sites;
  return found;
}

std::optional<Finding> find_sites_cloned(Node& node) { return sites_cloned(node.service<Hub>().facts()); }

std::optional<Finding> find_sites_silent(Node& node) { return sites_silent(node.service<Hub>().facts()); }

std::optional<Finding> find_sites_unhealthy(Node& node) { return sites_unhealthy(node.service<Hub>().facts()); }

std::optional<Finding> find_sites_lack_ca(Node& node) { return sites_lack_ca(node.service<Hub>().facts()); }

std::optional<Finding> find_sites_on_one_node(Node& node) {
  return about_sites(node.service<Hub>().facts().on_one_node, "dependent on one node of the hub.",
                     "Give each site several nodes: run `ringlet uplink set hub --to HOST,HOST` there.");
}

std::optional<Finding> find_sites_need_review(Node& node) { return sites_need_review(node.service<Hub>().facts()); }

// Anyone can claim a name, so this is a warning only after a restore.
std::optional<Finding> find_sites_unknown(Node& node) {
  auto& hub = node.service<Hub>();
  auto found = about_sites(hub.unknown_sites(), "unknown to this hub, and cannot log in.",
                           "If the hub was restored from before a site joined, invite it again with `ringlet site "
                           "add`. Its rows wait there.");
  if (found && !hub.facts().need_review) found->level = HealthLevel::note;
  return found;
}

std::optional<Finding> find_hub_move_failed(Node& node) {
  const std::string trouble = node.service<HubClient>().move_trouble();
  if (trouble.empty()) return {};
  return make_finding(HealthLevel::warn, "The hub's new addresses fail, so this site uses the previous ones.",
                      trouble + ".",
                      "Make the addresses work, or offer a setup with others. The site tries again every six hours, "
                      "and with `ringlet hub report`.");
}

std::optional<Finding> find_hub_unreachable(Node& node) {
  return hub_unreachable(node.service<HubClient>().lasting_trouble());
}

}  // namespace

std::optional<Finding> sites_cloned(const SiteFacts& sites) {
  return about_sites(sites.cloned, "running on two boxes, which can overwrite each other's rows.",
                     "Run `ringlet hub leave` on the copy, and invite it under a name of its own.");
}

std::optional<Finding> sites_silent(const SiteFacts& sites) {
  return about_sites(sites.silent, "silent.", "Check the site's power and network. Its rows wait there.");
}

std::optional<Finding> sites_unhealthy(const SiteFacts& sites) {
  auto found = about_sites(sites.unhealthy, "unhealthy.", "`ringlet site list` shows each site's findings.");
  if (found) found->causes = sites.causes;
  return found;
}

std::optional<Finding> sites_lack_ca(const SiteFacts& sites) {
  return about_sites(sites.without_ca, "without the hub's newest CA.",
                     "A site gets a prepared CA with its next report. After the rotation, it needs `ringlet site "
                     "invite --replace`.");
}

std::optional<Finding> sites_need_review(const SiteFacts& sites) {
  if (!sites.need_review) return {};
  Finding found = make_finding(HealthLevel::warn, "The hub was restored, so its sites need a review.",
                               "Boxes and tokens that were revoked, replaced or used after the backup may have access "
                               "again. Rollouts wait for the review.",
                               "Check `ringlet site list`, revoke them again, and run `ringlet site reviewed`.");
  found.is_local = false;
  return found;
}

std::optional<Finding> hub_unreachable(const std::string& trouble) {
  if (trouble.empty()) return {};
  return make_finding(HealthLevel::warn, "This site cannot join its hub or report to it.", trouble + ".",
                      "Fix the cause. The node keeps trying, and `ringlet hub report` tries at once.");
}

FeatureSpec sites_spec() {
  return {
      .add_services = add_hub_and_client,
      .add_passive_services = add_diagnosis,
      .entry_kinds = {hub_link_entries()},
      .health = {.findings = {{"sites_cloned", find_sites_cloned, true},
                              {"sites_silent", find_sites_silent, true},
                              {"sites_unhealthy", find_sites_unhealthy, true},
                              {kSitesUnmerged, find_sites_unmerged, true},
                              {"sites_lack_ca", find_sites_lack_ca, true},
                              {"sites_on_one_node", find_sites_on_one_node, true},
                              {"sites_need_review", find_sites_need_review, true},
                              {"sites_unknown", find_sites_unknown, true},
                              {"hub_move_failed", find_hub_move_failed, true},
                              {"hub_unreachable", find_hub_unreachable, true}}},
      .backup = hub_backup_share(),
  };
}

}  // namespace ringlet::fleet

// Each finding follows from the catalog, so it survives a restart.
#include "core/features/health/member_findings.h"

#include "core/catalog/member_names.h"
#include "core/catalog/reminder_entry.h"
#include "core/membership/ring_keeper.h"
#include "core/node/node.h"

namespace ringlet {
namespace {

std::optional<Finding> find_member_replaced(Node& node) {
  std::string means;
  for (const Reminder& reminder : reminders_in(*node.catalog().entries(), kMemberReplaced))
    means += "The member " + reminder.text + ". ";
  if (means.empty()) return {};
  return Finding{
      .level = HealthLevel::warn,
      .title = "A member lost its data and was replaced.",
      .means = means + "Writes at ONE that only its old disk had are missing, and so is its uplinks' backlog.",
      .todo =
          "If the old data directory still exists, save its rows with `ringlet serve --export-only`. If it may have "
          "been stolen, change the ring's secret. Then run `ringlet status --dismiss member_replaced`.",
      .is_local = false,
      .is_dismissible = true};
}

std::optional<Finding> find_ring_secret_retired(Node& node) {
  const std::vector<Bytes> secrets = node.ring_keeper().own_listing().secrets;
  if (secrets.empty() || !is_retired_secret(*node.catalog().entries(), secrets.front())) return {};
  return Finding{.level = HealthLevel::warn,
                 .title = "This node's ring secret must be changed.",
                 .means =
                     "A dead member that knew it was removed, and may have been stolen. The secret admits no node any "
                     "more, so a member that loses its disk cannot return by itself.",
                 .todo = "Put a new secret into the `ring-secret-file` of every node, and restart them one by one.",
                 .is_local = false};
}

std::optional<Finding> find_address_changed(Node& node) {
  const RingRef& ring = node.ring_keeper().ring();
  const NodeInfo& info = node.info();
  const auto own = ring ? ring->find(info.host_id) : std::nullopt;
  if (!own || ring->node(*own).address == info.address || node.catalog().leader()) return {};
  return Finding{
      .level = HealthLevel::warn,
      .title = "This node's address has changed, and it has not found a majority of its ring.",
      .means = "It runs at " + info.address + ", and the ring lists it at " + ring->node(*own).address +
               ". The nodes that seem to be down may have new addresses too.",
      .todo =
          "Check that the members' names resolve to their new addresses. If they have no names, restart this node with "
          "`--join` and the new address of another member. Do not recover the ring while they run.",
      .is_local = false};
}

}  // namespace

FeatureHealth member_health() {
  return {.findings = {{"member_replaced", find_member_replaced, true},
                       {"ring_secret_retired", find_ring_secret_retired, true},
                       {"address_changed", find_address_changed}}};
}

}  // namespace ringlet

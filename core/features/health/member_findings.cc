// Each finding follows from the catalog, so it survives a restart.
#include "core/features/health/member_findings.h"

#include <algorithm>

#include "core/base/numbers.h"
#include "core/catalog/member_names.h"
#include "core/catalog/reminder_entry.h"
#include "core/env/run_on.h"
#include "core/membership/formation.h"
#include "core/membership/last_copies.h"
#include "core/membership/readmission.h"
#include "core/membership/ring_keeper.h"
#include "core/membership/stalled_replacement.h"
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
      .means = means +
               "Writes at ONE that only its old disk had are missing, and so are its uplinks' backlog and its local "
               "snapshots. Its incremental backups are off, unless its settings turn them on.",
      .todo =
          "If it had incremental backups, run `ringlet backup on` there. If the old data directory still exists, as in "
          "that node's folder `set-aside`, save its rows with `ringlet serve --export-only`. If it may have "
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

std::string describe_ring(const RingSummary& ring) {
  return "is at least " + rough_span(static_cast<double>(ring.age_seconds)) + " old, and has " +
         counted(ring.tables, "table") + " with " + byte_size(ring.bytes) + " on a node.";
}

std::optional<Finding> find_members_split(Node& node) {
  const MemberSplit& split = node.membership().formation().split();
  if (split.rivals.empty()) return {};
  return Finding{
      .level = HealthLevel::bad,
      .title = "The listed members belong to different rings.",
      .means = "These have data of their own, and never get this node's writes: " + name_list(split.rivals) +
               ". This node's ring " + describe_ring(split.own) + " Theirs " +
               (split.other ? describe_ring(*split.other) : "runs an earlier release, which reports no age or size.") +
               (split.is_outnumbered ? " This node is in the minority, and accepts no writes." : ""),
      .todo =
          "Choose the ring that has the data you need, and stop every node of the other. Save their rows with `ringlet "
          "serve --export-only` if you need them too. Then start those nodes with their original disks if these were "
          "not mounted, or else with an empty `--data`.",
      .stops_writes = split.is_outnumbered,
      .is_local = false};
}

constexpr const char* kEnlargeDisk =
    "Enlarge its disk, or remove other programs' files from it. It then continues by itself. Do not delete rows for "
    "this, because that deletes them on every node.";

bool is_receiving_rows(const RingNode& node) {
  return node.state == RingNode::State::joining || node.state == RingNode::State::replacing;
}

std::optional<Finding> find_member_lacks_space(Node& node) {
  const RingRef& ring = node.ring_keeper().ring();
  if (!ring) return {};
  for (const RingNode& member : ring->nodes()) {
    if (!is_receiving_rows(member)) continue;
    if (member.id == node.info().host_id ? node.local().reserve().full()
                                         : node.ring_keeper().sight_of(member.id).is_full)
      return Finding{.level = HealthLevel::warn,
                     .title = "Node " + member.address + " has no room for its rows.",
                     .means = "Its disk is full, so it cannot finish streaming, and does not count as a replica yet.",
                     .todo = kEnlargeDisk,
                     .is_local = false};
  }
  return {};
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

// The folder takes space until an operator removes it, also after member_replaced was dismissed.
Task<std::optional<Finding>> find_directory_set_aside(Node& node) {
  if (!node.membership().has_member_list()) co_return std::nullopt;
  const auto list = [&node] { return node.env().disk.list(kSetAsideFolder).value_or(std::vector<std::string>()); };
  std::vector<std::string> folders = co_await run_on(node.env().local, list);
  if (folders.empty()) co_return std::nullopt;
  for (std::string& folder : folders) folder = node.env().disk.place() + "/" + kSetAsideFolder + "/" + folder;
  co_return Finding{.level = HealthLevel::note,
                    .title = "This node keeps its former data directory.",
                    .means = "The ring could not use it any more, so the node moved it to " + name_list(folders) +
                             ". It takes disk space, and the node never deletes it.",
                    .todo =
                        "If you need writes that only this node had, export them from that folder with `ringlet serve "
                        "--export-only`. Then delete the folder `set-aside`.",
                    .is_local = false};
}

// A pair's last copy is the normal state during a restart, and has findings of its own. So do unavailable rows and a lost majority.
std::optional<Finding> find_last_copy(Node& node, const HealthFacts& facts) {
  constexpr size_t kCopiesMin = 3;
  const RingRef& ring = node.ring_keeper().ring();
  if (!ring || facts.ring.down.empty() || facts.ring.fewest_live_replicas != 1 || !facts.ring.has_majority ||
      facts.has_diverged)
    return {};
  const RingState state = node.ring_keeper().state_of(ring, {});
  const std::vector<std::string> tables = tables_on_last_copy(state, state.down, kCopiesMin);
  if (tables.empty()) return {};
  return Finding{.level = HealthLevel::bad,
                 .title = "Some rows are down to their last copy.",
                 .means = "Only one replica is up for some rows of " + name_list(tables) +
                          ". Requests for them at QUORUM fail, and they are lost if that node is lost too.",
                 .todo = "Start the nodes that are down, or check their network.",
                 .is_local = false};
}

Task<std::vector<Finding>> survey_members(Node& node, const HealthFacts& facts) {
  std::vector<Finding> found;
  add_finding(found, "last_copy", find_last_copy(node, facts));
  add_finding(found, "directory_set_aside", co_await find_directory_set_aside(node));
  co_return found;
}

// Empty unless a replacement is streaming while another node is down. That node can be neither replaced nor removed meanwhile.
std::string advice_during_replacement(Node& node, const RingRef& ring) {
  const RingState state = node.ring_keeper().state_of(ring, {});
  const CatalogEntriesRef entries = node.catalog().entries();
  if (state.down.none() || !node.catalog().leader()) return {};
  const NodeSet stalling = stalling_nodes(state, *entries);
  for (NodeIndex index{0}; index.raw < ring->nodes().size(); ++index.raw)
    if (stalling[index.raw]) return "The replacement " + advice_for_stall(state, index) + ".";
  if ((given_up_nodes(*ring, *entries) & state.down) != state.down) return {};
  return "Keep the other nodes running until `ringlet ring` shows that the streaming has finished.";
}

// Empty unless exactly one member is down, and an empty node runs in its place.
std::string advice_for_empty_member(Node& node, const Ring& ring) {
  std::vector<const RingNode*> down;
  for (const RingNode& member : ring.nodes())
    if (!node.ring_keeper().sight_of(member.id).answers) down.push_back(&member);
  if (std::ranges::count(ring.nodes(), RingNode::State::replacing, &RingNode::state) > 0 && down.size() == 1 &&
      down.front()->state != RingNode::State::replacing)
    return {};
  if (down.size() != 1 || !node.ring_keeper().sight_of(down.front()->id).has_lost_data) return {};
  const std::string name = member_name(*node.catalog().entries(), down.front()->id);
  if (name.empty() || !node.membership().has_member_list() || !node.catalog().leader()) return {};
  if (!node.membership().formation().is_empty(*down.front()))
    return "A different node runs at " + name +
           ", and has not confirmed that it is empty. Check its log, its `--members` and its ring secret.";
  return "A node without that member's data runs at " + name +
         ", and its log says why it waits. If its disk is not mounted, mount it. If the data is lost, run `ringlet "
         "invite --replace " +
         name + "`, which names any rows that would be lost.";
}

}  // namespace

void advise_for_members(Node& node, Verdict& verdict) {
  const RingRef& ring = node.ring_keeper().ring();
  const auto own = ring ? ring->find(node.info().host_id) : std::nullopt;
  if (!own) return;
  std::string for_down = advice_during_replacement(node, ring);
  if (for_down.empty()) for_down = advice_for_empty_member(node, *ring);
  if (const auto silent = std::ranges::find(verdict.findings, "nodes_silent", &Finding::code);
      silent != verdict.findings.end())
    for (Finding& finding : verdict.findings)
      if (finding.code == "last_copy") finding.todo = silent->todo;
  const auto split = std::ranges::find(verdict.findings, "members_split", &Finding::code);
  const bool is_split = split != verdict.findings.end();
  // It comes first, because the other findings about the ring only follow from it.
  if (is_split) std::rotate(verdict.findings.begin(), split, split + 1);
  for (Finding& finding : verdict.findings) {
    const std::string_view code = finding.code;
    if (code == "disk_full" && is_receiving_rows(ring->node(*own))) finding.todo = kEnlargeDisk;
    const bool is_about_down_nodes = code == "nodes_silent" || code == "data_unavailable" || code == "last_copy";
    if (is_about_down_nodes && !for_down.empty()) finding.todo = for_down;
    if (is_split && (is_about_down_nodes || code == "majority_lost" || code == "one_current_copy" ||
                     code == "takeover_blocked" || code == "address_changed"))
      finding.todo = "Follow the advice about the two rings first. Until then, do not replace or remove any node.";
  }
}

FeatureHealth member_health() {
  return {.findings = {{"member_replaced", find_member_replaced, true},
                       {"ring_secret_retired", find_ring_secret_retired, true},
                       {"members_split", find_members_split, true},
                       {"member_lacks_space", find_member_lacks_space, true},
                       {"address_changed", find_address_changed},
                       {"last_copy", nullptr, true},
                       {"directory_set_aside", nullptr}},
          .survey = survey_members};
}

}  // namespace ringlet

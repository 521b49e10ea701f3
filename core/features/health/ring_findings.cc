// Words the decisions of core/membership/data_safety.h.
#include "core/features/health/ring_findings.h"

#include <algorithm>
#include <cmath>

#include "core/base/numbers.h"

namespace ringlet {
namespace {

constexpr size_t kStatementsMax = 3;

std::string start_advice(size_t nodes) {
  return nodes == 1 ? "Start the node, or check its network." : "Start the nodes, or check their network.";
}

// What to do if the nodes never return; empty if no command can work yet.
std::string removal_advice(const DataSafety& ring) {
  if (!ring.has_majority || ring.down.empty()) return {};
  if (std::ranges::all_of(ring.down, &DownNode::is_being_removed))
    return "The removal is in progress; `ringlet ring` shows when it is done.";
  if (ring.pair && ring.pair->has_witness && ring.unavailable.tables.empty() && ring.down.front().can_replace) {
    const bool is_only_current = ring.pair->is_first_down && ring.pair->second_copy != RingNode::Copy::current;
    return "If it is permanently down, replace it with `ringlet invite --replace " + ring.down.front().address +
           (is_only_current ? " --accept-data-loss`, which gives up the writes that only it has." : "`.");
  }
  const bool loses_rows = !ring.unavailable.tables.empty();
  const auto node =
      std::ranges::find_if(ring.down, [](const DownNode& down) { return down.can_remove || down.can_replace; });
  if (node == ring.down.end()) return "No node can be removed until the change that `ringlet ring` shows has finished.";
  const std::string arguments = node->address + (loses_rows ? " --accept-data-loss`" : "`");
  const std::string replace = "replace it with `ringlet invite --replace " + arguments;
  const std::string remove = "remove it with `ringlet decommission " + arguments;
  const std::string choices = !node->can_remove                  ? replace
                              : node->can_replace && !loses_rows ? replace + " or " + remove
                                                                 : remove;
  return "If " + node->address + " is permanently down, " + choices + "." +
         (ring.down.size() > 1 ? " Do the same for every other node that is permanently down." : "") +
         (ring.down.size() > 1 && !loses_rows
              ? " If they share rows, recent writes may be only on them, and the command asks you to accept that loss."
              : "") +
         (loses_rows ? " That gives up the unavailable rows; only a backup can restore them." : "");
}

std::string joined(const std::string& first, const std::string& second) {
  return second.empty() ? first : first + " " + second;
}

}  // namespace

std::optional<Finding> catalogs_diverged(const HealthFacts& facts) {
  if (!facts.has_diverged || facts.has_left_ring) return {};
  const std::string sides = facts.other_side.empty()
                                ? "Two other nodes have different histories"
                                : "This node's history differs from that of " + name_list(facts.other_side);
  return Finding{.level = HealthLevel::bad,
                 .title = "The ring's catalogs have diverged.",
                 .means = sides +
                          ", because a node was started from an older copy of its data directory. Both sides serve "
                          "only at ONE, change no schema and purge no tombstones.",
                 .todo =
                     "Choose the side whose tables and rows you want to keep. Stop one of its data nodes, run `ringlet "
                     "ring recover --data DIR` there and start it again. Then save the other side's rows with `ringlet "
                     "serve --export-only`.",
                 .is_local = false};
}

std::optional<Finding> rival_ring(const HealthFacts& facts) {
  if (facts.rival.empty() || facts.has_left_ring) return {};
  const std::string recovered = facts.was_rival_recovered ? facts.rival : "this node's ring";
  const std::string majority = facts.was_rival_recovered ? "this node" : facts.rival;
  return Finding{.level = HealthLevel::bad,
                 .title = "A recovery has made two rings of one.",
                 .means = "The majority around " + majority + " kept running while " + recovered +
                          " was recovered without it. Each ring accepts writes that the other never gets.",
                 .todo =
                     "Stop the ring that you do not want, and save its rows with `ringlet serve --export-only`. "
                     "If you keep the majority, remove the stopped nodes there with `ringlet decommission ADDRESS`.",
                 .is_local = false};
}

std::optional<Finding> older_copy(const HealthFacts& facts) {
  if (facts.older_copies.empty() || facts.has_left_ring || facts.has_diverged) return {};
  return Finding{
      .level = HealthLevel::bad,
      .title = "A node was started from an older copy of its data directory: " + name_list(facts.older_copies) + ".",
      .means =
          "It has forgotten writes or votes, so it neither votes nor counts toward a quorum until it has "
          "caught up.",
      .todo =
          "Start all other nodes, and it catches up by itself. Remove one that is permanently lost with `ringlet "
          "decommission ADDRESS`. If the ring has no majority for that, stop the data node with the newest data and "
          "run `ringlet ring recover --data DIR` there.",
      .is_local = false};
}

std::optional<Finding> data_unavailable(const HealthFacts& facts) {
  const StrandedRows& rows = facts.ring.unavailable;
  if (rows.tables.empty() || facts.has_diverged) return {};
  const std::string todo = joined(start_advice(rows.nodes.size()), removal_advice(facts.ring));
  if (!rows.is_certain)
    return Finding{
        .level = HealthLevel::bad,
        .title = "Some rows may have no live replica.",
        .means = "The replication of " + name_list(rows.tables) +
                 " was changed, and this node has not confirmed that the new replicas have the earlier rows of " +
                 name_list(rows.nodes) + (rows.nodes.size() == 1 ? ", which is down." : ", which are down.") +
                 " Requests may miss those rows.",
        .todo = todo,
        .is_local = false};
  const long percent = std::max(1L, std::lround(rows.share * 100));
  return Finding{.level = HealthLevel::bad,
                 .title = "Some rows have no live replica.",
                 .means = std::string(rows.tables.size() == 1 ? "About " : "Up to ") + std::to_string(percent) +
                          " % of the partitions of " + name_list(rows.tables) + " are stored only on " +
                          name_list(rows.nodes) + (rows.nodes.size() == 1 ? ", which is down." : ", which are down.") +
                          " Requests for them fail or miss rows.",
                 .todo = todo,
                 .is_local = false};
}

std::optional<Finding> majority_lost(const HealthFacts& facts) {
  const DataSafety& ring = facts.ring;
  if (ring.has_majority || facts.has_diverged) return {};
  const std::string voters = ring.voters == 1
                                 ? "Its only voting node is down: "
                                 : std::to_string(ring.down_voters.size()) + " of its " + std::to_string(ring.voters) +
                                       " voting nodes " + (ring.down_voters.size() == 1 ? "is" : "are") + " down: ";
  return Finding{.level = HealthLevel::bad,
                 .title = "The ring has lost its majority.",
                 .means = voters + name_list(ring.down_voters) +
                          ". The schema and the roles cannot change, and no node can be added, replaced or removed. "
                          "Rows with enough live replicas can still be read and written.",
                 .todo = start_advice(ring.down_voters.size()) +
                         " If the majority is permanently lost, stop one surviving data node and run `ringlet ring "
                         "recover --data DIR` there.",
                 .is_local = false};
}

std::optional<Finding> peer_port_blocked(const HealthFacts& facts) {
  if (facts.one_way_peers.empty() || facts.has_left_ring) return {};
  return Finding{
      .level = HealthLevel::bad,
      .title = "This node cannot be reached from " + name_list(facts.one_way_peers) + ".",
      .means =
          "Its own connections work, but it counts as down there and misses writes and schema changes. Its requests at "
          "QUORUM may time out.",
      .todo = "Check that `ringlet ring` shows its right address, and that no firewall blocks its peer port.",
      .is_local = false};
}

std::optional<Finding> peer_disk_fails(const HealthFacts& facts) {
  if (facts.nodes_with_failing_log.empty()) return {};
  return Finding{
      .level = facts.is_only_copy_failing ? HealthLevel::bad : HealthLevel::warn,
      .title = "The disk of " + name_list(facts.nodes_with_failing_log) + " hangs or fails.",
      .means = facts.is_only_copy_failing
                   ? "That node has the only current copy, so no node can take over, and writes at QUORUM fail."
                   : "That node cannot write its commit log.",
      .todo = "Check its disk and its kernel log, and restart that machine.",
      .is_local = false};
}

std::optional<Finding> nodes_silent(const HealthFacts& facts) {
  const std::vector<std::string>& nodes = facts.silent_nodes;
  if (nodes.empty() || facts.has_diverged) return {};
  const bool is_all_available = facts.ring.unavailable.tables.empty();  // otherwise that finding has the advice
  return Finding{.level = HealthLevel::warn,
                 .title = (nodes.size() == 1 ? "A node is down: " : counted(nodes.size(), "node") + " are down: ") +
                          name_list(nodes) + ".",
                 .means = std::string(is_all_available ? "Every row still has a live replica. " : "") +
                          "A request fails if too few replicas are up for its consistency level. Missed writes are "
                          "stored as hints for a limited time.",
                 .todo = joined(start_advice(nodes.size()), is_all_available ? removal_advice(facts.ring) : ""),
                 .is_local = false,
                 .subjects = nodes};
}

std::optional<Finding> single_replica(const HealthFacts& facts) {
  const std::vector<SingleReplica>& found = facts.ring.single_replicas;
  if (found.empty()) return {};
  std::vector<std::string> names;
  std::string statements;
  for (const SingleReplica& one : found) {
    if (names.size() < kStatementsMax) statements += (names.empty() ? "`" : " and `") + one.alter + "`";
    names.push_back(one.keyspace);
  }
  if (names.size() > kStatementsMax) statements += ", and likewise for the others";
  const bool is_one = names.size() == 1;
  return Finding{
      .level = HealthLevel::warn,
      .title = (is_one ? "Keyspace " + names.front() + " has" : counted(names.size(), "keyspace") + " have") +
               " only one replica.",
      .means = std::string(is_one ? "Each row of keyspace " : "Each row of the keyspaces ") + name_list(names) +
               " is stored on a single node. It is unavailable while that node is down, and lost if that node is lost.",
      .todo = with_all_nodes(facts, "Run " + statements + ", then `ringlet repair` on every node."),
      .is_local = false};
}

std::optional<Finding> one_current_copy(const HealthFacts& facts) {
  const std::optional<PairSafety>& pair = facts.ring.pair;
  if (!pair || pair->second_copy == RingNode::Copy::current || facts.has_diverged) return {};
  if (pair->is_first_down)
    return Finding{
        .level = HealthLevel::bad,
        .title = "The only current copy is on " + pair->first + ", which is down.",
        .means =
            "Node " + pair->second +
            " has missed writes, so requests at QUORUM and conditional writes fail. Reads at ONE may return old rows.",
        .todo = joined(start_advice(1), removal_advice(facts.ring)),
        .is_local = false};
  return Finding{.level = HealthLevel::warn,
                 .title = "There is only one current copy, on " + pair->first + ".",
                 .means = "Node " + pair->second + " has missed writes. If " + pair->first +
                          " fails now, QUORUM stops, and if it is lost, so are those writes.",
                 .todo = pair->second_copy == RingNode::Copy::catching_up
                             ? "Keep both nodes running until " + pair->second + " has caught up."
                             : "Make sure that " + pair->second +
                                   " is running and reachable, and that its disk works and has free space. It then "
                                   "catches up by itself.",
                 .is_local = false};
}

std::optional<Finding> takeover_blocked(const HealthFacts& facts) {
  if (facts.witness.blocking_takeover.empty()) return {};
  return Finding{.level = HealthLevel::bad,
                 .title = "This node cannot take over from the node that is down.",
                 .means = "The replication of " + name_list(facts.witness.blocking_takeover) +
                          " was changed, and this node may not have all of those rows yet. Requests at QUORUM and "
                          "conditional writes therefore fail in every keyspace.",
                 .todo = joined(start_advice(1), removal_advice(facts.ring)),
                 .is_local = false};
}

std::optional<Finding> witness_unused(const HealthFacts& facts) {
  if (facts.witness.unprotected.empty()) return {};
  return Finding{.level = HealthLevel::warn,
                 .title = "The witness does not protect every keyspace.",
                 .means = "The replication factor of " + name_list(facts.witness.unprotected) +
                          " is above 2, so QUORUM fails there while either data node is down.",
                 .todo = with_all_nodes(facts, "Lower the factor to 2 with `ALTER KEYSPACE`."),
                 .is_local = false};
}

std::optional<Finding> ring_of_two(const HealthFacts& facts) {
  const std::optional<PairSafety>& pair = facts.ring.pair;
  if (!pair || pair->has_witness || facts.ring.voters != 1 || !facts.ring.down.empty()) return {};
  return Finding{.level = HealthLevel::note,
                 .title = "This ring of two has no witness.",
                 .means = "While " + pair->second + " is down, QUORUM and conditional writes fail. While " +
                          pair->first +
                          " is down, the schema and the roles cannot change either, because it has the only vote. If " +
                          pair->first + " is permanently lost, the other node needs `ringlet ring recover`.",
                 .todo = "Add a third node, or a witness with `ringlet serve --witness`.",
                 .is_local = false};
}

std::optional<Finding> node_rejected(const HealthFacts& facts) {
  if (facts.rejected_nodes.empty()) return {};
  std::string means;
  for (const std::string& sentence : facts.rejected_nodes) means = joined(sentence + ".", means);
  return Finding{.level = HealthLevel::warn,
                 .title = "A node was kept out of the ring in the last hour.",
                 .means = std::move(means),
                 .todo =
                     "Stop that node. If it has rows that you need, start it with `ringlet serve --export-only` and "
                     "export them. Then erase its data directory.",
                 .is_local = false};
}

std::optional<Finding> too_few_nodes(const HealthFacts& facts) {
  if (facts.short_keyspaces.empty()) return {};
  return Finding{.level = HealthLevel::warn,
                 .title = "The ring has too few nodes for QUORUM.",
                 .means = "Requests at QUORUM and conditional writes fail in " + name_list(facts.short_keyspaces) +
                          ", even while every node is up.",
                 .todo = "Add nodes, or lower the replication factor with `ALTER KEYSPACE`.",
                 .is_local = false};
}

std::optional<Finding> export_only(const HealthFacts& facts) {
  if (!facts.is_export_only) return {};
  return Finding{.level = HealthLevel::warn,
                 .title = "This node runs only to export its rows.",
                 .means = "It contacts no other node and accepts no changes, and its rows may be out of date.",
                 .todo = "Save the tables that you need with `ringlet export`, and then stop it.",
                 .stops_writes = true};
}

// This is only a note, because the ring cannot know whether the disk was stolen or erased.
std::optional<Finding> secrets_exposed(const HealthFacts& facts) {
  if (facts.removed_nodes.empty() || facts.has_left_ring) return {};
  std::string secrets = facts.is_ca_exposed ? "the key of the ring's CA; " : "";
  for (const std::string& secret : facts.exposed_secrets) secrets += secret + "; ";
  return Finding{.level = HealthLevel::note,
                 .title = "The disk of a removed node holds secrets of this ring.",
                 .means = "The data directory of the node that was removed at " + name_list(facts.removed_nodes) +
                          " exposes " + secrets + "the password hashes of any roles.",
                 .todo =
                     "Unless the disk was erased, change these secrets. `ringlet cert rotate-ca` replaces the CA and "
                     "ends this note; clients then need the new certs/ca.pem.",
                 .is_local = false};
}

std::string with_all_nodes(const HealthFacts& facts, const std::string& advice) {
  return facts.silent_nodes.empty() ? advice : "Wait until every node of the ring is up. " + advice;
}

}  // namespace ringlet

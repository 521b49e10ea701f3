// The kinds of findings, and their words. What a finding says must be true whenever its facts hold.
#include "core/features/health/findings.h"

#include <algorithm>
#include <ranges>

#include "core/base/numbers.h"
#include "core/env/clock.h"
#include "core/features/health/disk_findings.h"
#include "core/features/health/ring_findings.h"

namespace ringlet {
namespace {

using Found = std::optional<Finding>;
using Facts = const HealthFacts&;

constexpr double kDiskDaysLeast = 7;      // at the pace of late: fewer are told
constexpr uint64_t kDiskShareLeast = 10;  // percent free
// Before its end. The node renews its own certificate much earlier: if it is so near, it could not.
constexpr int64_t kBroughtEndsDays = 21, kOwnEndsDays = 7;
constexpr uint64_t kMemoryShareMost = 97;  // percent of the cap
constexpr double kCardDaysLeft = 180;      // time to send somebody with another card
constexpr unsigned kCardUsedMost = 90;     // percent of its life
constexpr int64_t kDay = 86400;

std::string were(uint64_t count, const char* what) { return counted(count, what) + (count == 1 ? " was" : " were"); }

constexpr const char* kMakeRoom = "Remove other programs' files from the disk, or enlarge the disk.";

constexpr const char* kSaidUntilSnapshot = "To clear this finding, take a full snapshot with `ringlet snapshot`.";

Finding against_writes(Finding found) {
  found.stops_writes = true;
  return found;
}

Found disk_full(Facts facts) {
  if (!facts.disk_full) return {};
  return against_writes(make_finding(
      HealthLevel::bad, "The disk is full. Writes are rejected.", "Stored data is intact, and reads still work.",
      std::string(kMakeRoom) +
          " You can also limit a table with the `retention` option, `TRUNCATE` or `DROP` one, or `DELETE` old rows. An "
          "uplink repeats a `DELETE` at its target." +
          (facts.clock_trusted ? "" : " If rows have expired and the time is right, run `ringlet clock trust`.")));
}

Found disk_guardrail(Facts facts) {
  if (facts.disk_full || !facts.disk || facts.disk->total_bytes == 0) return {};
  const uint64_t percent = 100 - facts.disk->free_bytes * 100 / facts.disk->total_bytes;
  if (percent <= facts.disk_percent_max) return {};
  return against_writes(make_finding(HealthLevel::bad, "Disk usage is above its guardrail. Writes are rejected.",
                                     "Stored data is intact. The disk is " + std::to_string(percent) +
                                         " % full, and `data_disk_usage_percentage_fail_threshold` is " +
                                         std::to_string(facts.disk_percent_max) + ".",
                                     kMakeRoom));
}

bool stores_nothing(Facts facts) { return facts.data_gone || !facts.write_error.empty(); }

Found writes_fail(Facts facts) {
  if (facts.data_gone)
    return against_writes(
        make_finding(HealthLevel::bad, "The data directory is missing.",
                     "New writes are rejected or will be lost when the node stops, and more and more reads will fail.",
                     "Do not stop the node. Save the tables that it can still read with `ringlet export`."));
  if (facts.write_error.empty() || facts.disk_full || !facts.disk) return {};
  return against_writes(
      make_finding(HealthLevel::bad, "Writes fail because of a disk error.",
                   facts.write_error + ". Data that had not reached the disk is lost if the node stops.",
                   "Check the disk and the kernel log. The node keeps retrying."));
}

Found data_moved(Facts facts) {
  if (!facts.data_moved || facts.data_gone) return {};
  return make_finding(HealthLevel::bad, "The data directory was moved.",
                      "The node still writes to the moved directory, but will not find its data at the next start.",
                      "Stop the node, move the directory back, and start the node again.");
}

Found lost_files(Facts facts) {
  if (facts.lost_files == 0 || stores_nothing(facts)) return {};
  return make_finding(HealthLevel::bad, were(facts.lost_files, "file") + " deleted while the node was running.",
                      "The node is rewriting the deleted files. If it stops first, their data is lost.",
                      "Keep the node running, and make sure that the disk has free space.");
}

Found disk_silent(Facts facts) {
  if (facts.disk) return {};
  return make_finding(HealthLevel::bad, "The disk is not responding.",
                      facts.disk.error().detail + ". Reads and writes may fail.", "Check the disk and the kernel log.");
}

Found flush_fails(Facts facts) {
  if (facts.flush_error.empty() || facts.disk_full || !facts.disk || stores_nothing(facts)) return {};
  return make_finding(
      HealthLevel::bad, "Memtables cannot be flushed to disk.",
      facts.flush_error + ". Writes still go to the commit log, but will be rejected once memory is full.",
      "Check the disk and the permissions of the data directory. The node keeps retrying.");
}

Found disk_nearly_full(Facts facts) {
  if (facts.disk_full || !facts.disk || facts.disk->total_bytes == 0) return {};
  const bool soon = facts.disk_seconds_left && *facts.disk_seconds_left < kDiskDaysLeast * kDay;
  if (!soon && facts.disk->free_bytes >= facts.disk->total_bytes / 100 * kDiskShareLeast) return {};
  if (facts.disk->free_bytes == 0)
    return make_finding(HealthLevel::warn, "The disk has no free space.",
                        "The node is using its reserved space. When that runs out, writes will be rejected.",
                        kMakeRoom);
  const std::string when = facts.disk_seconds_left ? "At the current rate it will be full in " +
                                                         rough_span(*facts.disk_seconds_left) + ". Then writes"
                                                   : "Once it is full, writes";
  return make_finding(HealthLevel::warn, "The disk is nearly full: " + byte_size(facts.disk->free_bytes) + " free.",
                      when + " will be rejected.", kMakeRoom);
}

Found failed_syncs(Facts facts) {
  if (facts.failed_syncs == 0 || stores_nothing(facts)) return {};
  return make_finding(
      HealthLevel::warn, "The disk reported a write error.",
      "An fsync failed " + counted(facts.failed_syncs, "time") +
          " since the node started. The node rewrites the affected data to a new file before it acknowledges it.",
      "The disk may be failing. Copy a backup to another device, and plan to replace the disk.");
}

Found write_mismatch(Facts facts) {
  if (facts.write_mismatches == 0) return {};
  return make_finding(
      HealthLevel::warn, counted(facts.write_mismatches, "new data file") + " did not read back as written.",
      "The node discards such a file, keeps its input, and writes the rows again without compression. They "
      "then take more space, which counts against a table's `max_bytes`.",
      "The cause is faulty memory or a bug in Ringlet. `ringlet log` names the table. Test the machine's "
      "memory, and report the log line if the memory is sound. This finding clears at a restart.");
}

Found damaged_files(Facts facts) {
  if (facts.damaged_files == 0) return {};
  return make_finding(
      HealthLevel::bad, counted(facts.damaged_files, "data file") + " cannot be read.",
      "Reads that need the corrupt parts fail. All other data is intact.",
      "A table with other replicas heals by itself once the disk has room. For the others, run `ringlet verify` to "
      "list the corrupt files and `ringlet scrub` to salvage the readable rows. A snapshot may have the rest.");
}

Found healing(Facts facts) {
  constexpr size_t kNamesMax = 3;
  if (facts.healing.empty()) return {};
  std::string names;
  for (const std::string& name : facts.healing | std::views::take(kNamesMax))
    names += (names.empty() ? "" : ", ") + name;
  if (facts.healing.size() > kNamesMax) names += " and " + std::to_string(facts.healing.size() - kNamesMax) + " more";
  const bool is_stuck = !facts.healing_problem.empty();
  return make_finding(
      is_stuck ? HealthLevel::bad : HealthLevel::warn, "This node is recovering from corruption.",
      "It may lack rows of " + names +
          ", and is fetching them from its peers. Until then, reads of those rows use the other replicas." +
          (is_stuck ? " Its last attempt failed: " + facts.healing_problem + "." : ""),
      is_stuck ? "Start the nodes that are down, or remove one that is gone for good with `ringlet decommission "
                 "ADDRESS --accept-data-loss`. "
                 "This node keeps trying, and the finding clears by itself."
               : "This finding clears by itself. If it returns, replace the memory card or disk.");
}

Found log_holes(Facts facts) {
  if (facts.log_holes.empty()) return {};
  std::string where;
  for (const std::string& hole : facts.log_holes) where += (where.empty() ? "" : "; ") + hole;
  Finding found = make_finding(
      HealthLevel::bad, "The commit log was corrupt.", "Writes from before a restart may be missing: " + where + ".",
      with_all_nodes(facts,
                     std::string("Restore them from a snapshot or a backup if you have one. ") + kSaidUntilSnapshot));
  found.since = facts.log_holes_since;
  return found;
}

Found quarantined_files(Facts facts) {
  if (facts.quarantined_files == 0) return {};
  return make_finding(HealthLevel::warn, were(facts.quarantined_files, "file") + " quarantined.",
                      "Quarantined files are corrupt or belong to another node. Queries do not read them.",
                      std::string(facts.healing.empty() ? "If rows are missing, restore a snapshot."
                                                        : "Wait until the node has healed.") +
                          " Then delete the files from `quarantine/` in the data directory.");
}

Found partition_damaged(Facts facts) {
  if (!facts.partition_was_damaged) return {};
  return make_finding(
      HealthLevel::warn, "The data partition was corrupt.",
      "The file system was repaired at boot. Rows or settings may be missing even if no other finding reports it.",
      "Compare the tables with another copy, and replace the memory card. This finding clears after a week.");
}

Found crashed(Facts facts) {
  if (facts.crash.empty()) return {};
  return make_finding(HealthLevel::warn, "The node crashed before this start.", "Its report is: " + facts.crash + ".",
                      "Send the report and the output of `ringlet log` to the maintainers. This finding clears after a "
                      "week, or at the next restart.");
}

Found scrub_losses(Facts facts) {
  if (facts.scrub_losses.empty()) return {};
  std::string tables, losses;
  for (const auto& [table, loss] : facts.scrub_losses) {
    if (!(tables + ",").contains(table + ",")) tables += (tables.empty() ? "" : ", ") + table;
    losses += (losses.empty() ? "" : "; ") + table + ": " + loss;
  }
  Finding found =
      make_finding(HealthLevel::warn, "Corruption has left rows of " + tables + " missing or in doubt.",
                   "Scrub salvaged the readable rows. " + losses + ".",
                   with_all_nodes(facts,
                                  "Restore the rest from a snapshot with `ringlet restore`. This finding clears "
                                  "when you restore the table or take a full snapshot."));
  found.since = facts.scrub_losses_since;
  found.action_label = "Show snapshots";
  found.action_way = "#/backups";
  return found;
}

Found rebuilt(Facts facts) {
  if (facts.rebuilt_why.empty()) return {};
  Finding found = make_finding(HealthLevel::warn, "The node's metadata was rebuilt.",
                               facts.rebuilt_why + ". Tables or settings may be missing.",
                               "Check with `ringlet tables` that all tables exist. " + std::string(kSaidUntilSnapshot));
  found.since = facts.rebuilt_since;
  return found;
}

Found clock_behind(Facts facts) {
  if (!facts.clock_behind) return {};
  return make_finding(HealthLevel::warn, "The clock is behind the data.",
                      "Stored writes have timestamps later than this machine's clock, so rows may expire late.",
                      "Set the system clock. If it is right and was ahead before, run `ringlet clock trust` and then "
                      "`ringlet clock repair`. `ringlet clock` shows the details.");
}

Found clocks_differ(Facts facts) {
  constexpr int64_t kSecondsApartMax = 10;
  const int64_t apart_s = std::abs(facts.other_time_ahead_s);
  if (apart_s <= kSecondsApartMax) return {};
  return make_finding(
      HealthLevel::warn,
      "The clock of node " + facts.node_of_other_time + " is " + rough_span(static_cast<double>(apart_s)) +
          (facts.other_time_ahead_s > 0 ? " ahead of" : " behind") + " this node's.",
      "Rows expire at different times on different nodes. Writes timestamped by a clock that is over an "
      "hour ahead override later writes.",
      "Run an NTP client on every node.");
}

Found clock_overruled(Facts facts) {
  if (facts.overruled_clocks.empty()) return {};
  const auto& [address, ahead_s] = *facts.overruled_clocks.begin();
  return make_finding(HealthLevel::warn,
                      "The clock of node " + address + " is " + rough_span(static_cast<double>(std::abs(ahead_s))) +
                          (ahead_s > 0 ? " ahead of" : " behind") + " the ring's time.",
                      "That node ignores its clock and uses the time of the ring's trusted majority, so its reads and "
                      "writes are correct.",
                      "Correct the clock of that machine, preferably with NTP.");
}

Found clock_untrusted(Facts facts) {
  if (facts.clock_trusted || facts.clock_behind) return {};
  return make_finding(HealthLevel::note, "The clock is not known to be synchronized.",
                      "The system reports no time synchronization. Write timestamps and expiry depend on this clock.",
                      "Run an NTP client, or confirm that the time is correct with `ringlet clock trust`.");
}

Found data_from_future(Facts facts) {
  if (!facts.future_horizons.empty() && facts.clock_trusted)
    return make_finding(
        HealthLevel::warn, "A retention horizon is in the future.",
        "New rows of " + name_list(facts.future_horizons) +
            " are kept, but overwriting a value may have no effect and max_age removes nothing.",
        "Check the time with `ringlet clock`. A single node lowers the horizon by itself, or its log says why not. "
        "In a ring, save the rows with `ringlet export`, TRUNCATE the table and import them again.");
  if (facts.future_files == 0 || facts.clock_behind) return {};
  return make_finding(HealthLevel::warn, "Some data has timestamps in the future.",
                      counted(facts.future_files, "file") + (facts.future_files == 1 ? " holds" : " hold") +
                          " writes with future timestamps. New writes and deletes to the same cells have no effect.",
                      std::string("Check the time with `ringlet clock`. If it is correct, ") +
                          (facts.clock_trusted ? "" : "run `ringlet clock trust`. Then ") +
                          "`ringlet clock repair` resets those "
                          "timestamps to now. In a ring, run it on every node.");
}

Found flash_over_budget(Facts facts) {
  if (facts.flash_budget == 0 || facts.flash_last_day <= facts.flash_budget) return {};
  return make_finding(HealthLevel::warn, "The daily flash write budget is exceeded.",
                      byte_size(facts.flash_last_day) + " was written in the last day, and the budget is " +
                          byte_size(facts.flash_budget) +
                          ". No data is at risk, but compactions are postponed and reads may slow down.",
                      "Write less, or raise `--flash-write-budget`.");
}

Found card_worn(Facts facts) {
  const bool says_so = facts.card_used_percent.value_or(0) >= kCardUsedMost;
  if (!says_so && facts.card_seconds_left.value_or(1e18) > kCardDaysLeft * kDay) return {};
  const std::string when = facts.card_seconds_left
                               ? "At the current write rate it will wear out in " + rough_span(*facts.card_seconds_left)
                               : "It is wearing out";
  return make_finding(
      HealthLevel::warn, "The memory card is near the end of its life.",
      when + (says_so ? ", and it reports that its life is nearly used up." : ", assuming a low-cost card.") +
          " A worn card can lose data.",
      "Copy a snapshot to another device and replace the card soon. Setting `--flash-write-budget` extends its life.");
}

Found backups_gap(Facts facts) {
  if (!facts.backups_on || (facts.backups_made && facts.backups_gap_why.empty())) return {};
  Finding found =
      facts.backups_made
          ? make_finding(HealthLevel::warn, "Incremental backups have a gap.",
                         "Backups have resumed, but lack the data that was flushed during the gap: " +
                             facts.backups_gap_why + ".",
                         "Take a full snapshot with `ringlet snapshot` to start a complete backup.")
          : make_finding(HealthLevel::warn, "Incremental backups have stopped.",
                         facts.backups_why + ". New data is not backed up.",
                         "They resume automatically once the cause is fixed. Then take a full snapshot to start "
                         "a complete backup.");
  found.since = facts.backups_made ? facts.backups_gap_since : facts.backups_since;
  return found;
}

Found certificate_ends(Facts facts) {
  if (!facts.certificate_ends || facts.clock_behind) return {};
  const int64_t left = facts.certificate_ends->raw - to_seconds(facts.now).raw;
  if (left > (facts.certificate_brought ? kBroughtEndsDays : kOwnEndsDays) * kDay) return {};
  const std::string todo = facts.certificate_brought
                               ? "Replace the certificate file. The node reloads it without a restart."
                               : "Renew it with `ringlet cert renew`.";
  if (left <= 0)
    return make_finding(HealthLevel::bad, "The certificate has expired.",
                        "Clients that verify it cannot connect. Stored data is not affected.", todo);
  return make_finding(HealthLevel::warn, "The certificate expires in " + rough_span(static_cast<double>(left)) + ".",
                      "After that, clients that verify it cannot connect.", todo);
}

std::string all_silent(Facts facts) {
  std::string all;
  for (const std::string& address : facts.silent_nodes) all += (all.empty() ? "" : ", ") + address;
  return all;
}

Found requests_timed_out(Facts facts) {
  if (facts.timeouts == 0) return {};
  const std::string title = counted(facts.timeouts, "request") + " timed out in the last 5 minutes.";
  const std::string late = !facts.late_nodes.empty() ? facts.late_nodes : all_silent(facts);
  if (!late.empty())
    return make_finding(
        HealthLevel::warn, title,
        "No response arrived in time from " + late + ". A write that timed out may or may not have been applied.",
        "Run `ringlet ring` to see which nodes are up. If the slow node is up, check its disk load, its network and "
        "`ringlet status --host ADDRESS`.");
  return make_finding(
      HealthLevel::warn, title, "A write that timed out may or may not have been applied.",
      "Scans of many rows are the usual cause: query by partition key, or use smaller pages. If writes time "
      "out, check whether the disk is slow.");
}

Found requests_refused(Facts facts) {
  if (facts.refusals == 0 || facts.disk_full) return {};
  return make_finding(
      HealthLevel::warn, were(facts.refusals, "request") + " rejected in the last 5 minutes.",
      "The node was short of memory or disk space, or held back a site. Clients have to retry rejected writes.",
      "If the disk has free space, send fewer concurrent requests or raise `--memory`.");
}

Found left_ring(Facts facts) {
  if (!facts.has_left_ring) return {};
  if (const size_t end = facts.stop_reason.find(". "); end != std::string::npos)
    return against_writes(make_finding(HealthLevel::bad, "This node has left its ring.",
                                       "Requests to it fail, because " + facts.stop_reason.substr(0, end + 1),
                                       "Stop this node." + facts.stop_reason.substr(end + 1) + "."));
  return against_writes(
      make_finding(HealthLevel::bad, "This node has left its ring.",
                   "It owns no data, and requests to it fail. The other nodes serve the ring's data.",
                   "Stop this node. To rejoin the ring, start it with an empty data directory and a new invitation."));
}

Found ring_looks_here(Facts facts) {
  if (!facts.looked_for) return {};
  const auto& [means, todo] = *facts.looked_for;
  return Finding{.level = HealthLevel::bad,
                 .title = "A ring expects one of its nodes at this address.",
                 .means = means,
                 .todo = todo,
                 .stops_writes = true,
                 .is_dismissible = true};
}

Found memory_near_cap(Facts facts) {
  if (!facts.memory_resident || *facts.memory_resident < facts.memory_limit / 100 * kMemoryShareMost) return {};
  return make_finding(HealthLevel::warn, "The node is at its memory limit.",
                      byte_size(*facts.memory_resident) + " of " + byte_size(facts.memory_limit) +
                          " is in use. Stored data is not at risk, but requests may be rejected.",
                      "Raise `--memory`, or connect fewer clients.");
}

constexpr FindingKind kUrgentFindings[] = {
    {"left_ring", left_ring},
    {"ring_looks_here", ring_looks_here},
    {"catalogs_diverged", catalogs_diverged},
    {"rival_ring", rival_ring},
    {"older_copy", older_copy},
    {"disk_full", disk_full},
    {"disk_guardrail", disk_guardrail, true},
    {"disk_silent", disk_silent, true},
    {"writes_fail", writes_fail, true, "writes succeed again"},
    {"data_moved", data_moved, true, "the data directory is back at its path"},
    {"lost_files", lost_files},
    {"flush_fails", flush_fails},
    {"damaged_files", damaged_files},
    {"data_unavailable", data_unavailable, true, "every row has a live replica again"},
    {"healing", healing},
    {"log_holes", log_holes},
    {"scrub_losses", scrub_losses},
    {"certificate_ends", certificate_ends, true},
    {"disk_nearly_full", disk_nearly_full, true},
    {"failed_syncs", failed_syncs, true},
    {"disk_slow", disk_slow, true, "the disk is no longer slow"},
    {"write_mismatch", write_mismatch},
    {"majority_lost", majority_lost, true, "the ring has a majority again"},
    {"peer_port_blocked", peer_port_blocked},
    {"peer_disk_fails", peer_disk_fails, true},
    {"peer_disk_slow", peer_disk_slow, true},
    {"takeover_blocked", takeover_blocked, true},
    {"one_current_copy", one_current_copy},
    {"nodes_silent", nodes_silent},
    {"node_rejected", node_rejected},
    {"requests_timed_out", requests_timed_out},
    {"requests_refused", requests_refused},
    {"too_few_nodes", too_few_nodes},
    {"witness_unused", witness_unused, true},
    {"export_only", export_only},
    {"single_replica", single_replica, true},
    {"clock_behind", clock_behind},
    {"clocks_differ", clocks_differ, true, "the ring's clocks agree again"},
    {"clock_overruled", clock_overruled, true, "no clock is overruled by the ring's time any more"},
    {"data_from_future", data_from_future},
    {"backups_gap", backups_gap},
};

constexpr FindingKind kLesserFindings[] = {
    {"flash_over_budget", flash_over_budget, true},
    {"card_worn", card_worn, true},
    {"memory_near_cap", memory_near_cap, true},
    {"crashed", crashed},
    {"partition_damaged", partition_damaged, true},
    {"quarantined_files", quarantined_files},
    {"rebuilt", rebuilt},
    {"ring_of_two", ring_of_two},
    {"secrets_exposed", secrets_exposed, true},
    {"clock_untrusted", clock_untrusted},
};

}  // namespace

std::span<const FindingKind> urgent_findings() { return kUrgentFindings; }

std::span<const FindingKind> lesser_findings() { return kLesserFindings; }

}  // namespace ringlet

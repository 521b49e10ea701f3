// The kinds of findings, and their words. What a finding says must be true whenever its facts hold.
#include "core/health/findings.h"

#include <algorithm>

#include "core/base/numbers.h"
#include "core/env/clock.h"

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

Finding finding(HealthLevel level, std::string title, std::string means, std::string todo) {
  return {.level = level, .title = std::move(title), .means = std::move(means), .todo = std::move(todo)};
}

std::string were(uint64_t count, const char* what) { return counted(count, what) + (count == 1 ? " was" : " were"); }

constexpr const char* kMakeRoom = "Delete snapshots that nothing needs, or give the disk more room.";

constexpr const char* kSaidUntilSnapshot = "This is said until a snapshot of everything is taken: `ringlet snapshot`.";

Finding against_writes(Finding found) {
  found.stops_writes = true;
  return found;
}

Finding with_snapshots(Finding found) {
  found.action_label = "Choose snapshots to delete";
  found.action_way = "#/backups";
  return found;
}

Found disk_full(Facts facts) {
  if (!facts.disk_full) return {};
  return against_writes(with_snapshots(
      finding(HealthLevel::bad, "The disk is full. Writes are refused.",
              "Reads and deletes go on. Writing resumes by itself as soon as there is room.", kMakeRoom)));
}

Found disk_guardrail(Facts facts) {
  if (facts.disk_full || !facts.disk || facts.disk->total_bytes == 0) return {};
  const uint64_t percent = 100 - facts.disk->free_bytes * 100 / facts.disk->total_bytes;
  if (percent <= facts.disk_percent_max) return {};
  return against_writes(
      with_snapshots(finding(HealthLevel::bad, "The disk is fuller than its guardrail allows. Writes are refused.",
                             std::to_string(percent) + " % are used; data_disk_usage_percentage_fail_threshold is " +
                                 std::to_string(facts.disk_percent_max) + ".",
                             kMakeRoom)));
}

bool stores_nothing(Facts facts) { return facts.data_gone || !facts.write_error.empty(); }

Found writes_fail(Facts facts) {
  if (facts.data_gone)
    return against_writes(finding(HealthLevel::bad, "The data directory is gone.",
                                  "Writes are refused, or do not outlive the node's end, and reads fail one by one.",
                                  "Leave the node running, and take out what it still reads: `ringlet export`."));
  if (facts.write_error.empty() || facts.disk_full || !facts.disk) return {};
  return against_writes(
      finding(HealthLevel::bad, "Writes fail: the disk stores nothing.",
              facts.write_error + ". What was not on the disk before is in memory alone, if anywhere.",
              "Look at the disk, and at what the system's log says of it. The node goes on trying."));
}

Found data_moved(Facts facts) {
  if (!facts.data_moved || facts.data_gone) return {};
  return finding(
      HealthLevel::bad, "The data directory is not in its place any more.",
      "The node goes on in the one that it began with, wherever that is now. Its next start would not find it.",
      "Stop the node, put the directory back, and start it again.");
}

Found lost_files(Facts facts) {
  if (facts.lost_files == 0 || stores_nothing(facts)) return {};
  return finding(HealthLevel::bad, were(facts.lost_files, "file") + " deleted under the running node.",
                 "It still has what was in them, and writes it again. Until then this is lost where the node ends.",
                 "Leave the node running, and see to it that the disk has room.");
}

Found disk_silent(Facts facts) {
  if (facts.disk) return {};
  return finding(HealthLevel::bad, "The disk does not answer.", facts.disk.error().detail + ".",
                 "Look at the disk, and at what the system's log says of it.");
}

Found flush_fails(Facts facts) {
  if (facts.flush_error.empty() || facts.disk_full || !facts.disk || stores_nothing(facts)) return {};
  return finding(
      HealthLevel::bad, "New data does not get out of memory.",
      facts.flush_error + ". The commit log still takes what is written; once memory is full, writes are refused.",
      "Look at the disk, and at who may write into the data directory. The node goes on trying.");
}

Found disk_nearly_full(Facts facts) {
  if (facts.disk_full || !facts.disk || facts.disk->total_bytes == 0) return {};
  const bool soon = facts.disk_seconds_left && *facts.disk_seconds_left < kDiskDaysLeast * kDay;
  if (!soon && facts.disk->free_bytes >= facts.disk->total_bytes / 100 * kDiskShareLeast) return {};
  if (facts.disk->free_bytes == 0)
    return with_snapshots(finding(HealthLevel::warn, "The disk has no room left.",
                                  "The node lives on what it has kept back for this. After that, writes are refused.",
                                  kMakeRoom));
  const std::string when = facts.disk_seconds_left ? "At the pace of late it is full in " +
                                                         rough_span(*facts.disk_seconds_left) + ". Then writes"
                                                   : "Once it is full, writes";
  return with_snapshots(finding(HealthLevel::warn,
                                "The disk is nearly full: " + byte_size(facts.disk->free_bytes) + " are free.",
                                when + " are refused.", kMakeRoom));
}

Found failed_syncs(Facts facts) {
  if (facts.failed_syncs == 0 || stores_nothing(facts)) return {};
  return finding(
      HealthLevel::warn, "The disk failed to store something.",
      "It happened " + counted(facts.failed_syncs, "time") +
          " since the start. What was in it is written again elsewhere, before anybody is told that it is safe.",
      "A disk that does this is often near its end: see to a backup on another one.");
}

Found damaged_files(Facts facts) {
  if (facts.damaged_files == 0) return {};
  return finding(HealthLevel::bad, counted(facts.damaged_files, "file") + " of the data cannot be read.",
                 "Reads that need what is damaged fail. Everything else is whole.",
                 "`ringlet verify` names what is damaged, `ringlet scrub` saves what can be read; a snapshot may have "
                 "all of it.");
}

Found log_holes(Facts facts) {
  if (facts.log_holes.empty()) return {};
  std::string where;
  for (const std::string& hole : facts.log_holes) where += (where.empty() ? "" : "; ") + hole;
  Finding found = finding(HealthLevel::bad, "The commit log was damaged.",
                          "Writes from before a start may be missing: " + where + ".",
                          std::string("A snapshot or a backup may have them. ") + kSaidUntilSnapshot);
  found.since = facts.log_holes_since;
  return found;
}

Found quarantined_files(Facts facts) {
  if (facts.quarantined_files == 0) return {};
  return finding(
      HealthLevel::warn, counted(facts.quarantined_files, "file") + " in quarantine.",
      "They were damaged, or are not this node's, and are not read.",
      "Restore a snapshot of what is missing. Delete them from quarantine/ in the data directory when nobody "
      "misses anything.");
}

Found partition_damaged(Facts facts) {
  if (!facts.partition_was_damaged) return {};
  return finding(
      HealthLevel::warn, "The data partition was damaged.",
      "A start has mended its file system. Rows or settings may be missing, also where nothing else tells of it.",
      "Compare the tables with another copy, and replace the card. This is told for a week.");
}

Found scrub_losses(Facts facts) {
  if (facts.scrub_losses.empty()) return {};
  std::string tables, losses;
  for (const auto& [table, loss] : facts.scrub_losses) {
    if (!(tables + ",").contains(table + ",")) tables += (tables.empty() ? "" : ", ") + table;
    losses += (losses.empty() ? "" : "; ") + table + ": " + loss;
  }
  Finding found = finding(HealthLevel::warn, "Data of " + tables + " was damaged.",
                          "Scrub saved what could be read. " + losses + ".",
                          "A snapshot may have the rest: `ringlet restore`. This is said until the "
                          "table is restored, or a snapshot of everything is taken.");
  found.since = facts.scrub_losses_since;
  found.action_label = "See the snapshots";
  found.action_way = "#/backups";
  return found;
}

Found rebuilt(Facts facts) {
  if (facts.rebuilt_why.empty()) return {};
  Finding found = finding(HealthLevel::warn, "The node's own records were made anew.", facts.rebuilt_why + ".",
                          std::string("See whether all tables are there. ") + kSaidUntilSnapshot);
  found.since = facts.rebuilt_since;
  return found;
}

Found clock_behind(Facts facts) {
  if (!facts.clock_behind) return {};
  return finding(HealthLevel::warn, "The clock is behind the data.",
                 "There are writes from a time that this machine's clock has not reached.",
                 "Set the clock; `ringlet clock` says more.");
}

Found clocks_differ(Facts facts) {
  constexpr int64_t kSecondsApartMax = 10;
  const int64_t apart_s = std::abs(facts.other_time_ahead_s);
  if (apart_s <= kSecondsApartMax) return {};
  return finding(
      HealthLevel::warn,
      "The clock of node " + facts.node_of_other_time + " is " + rough_span(static_cast<double>(apart_s)) +
          (facts.other_time_ahead_s > 0 ? " ahead of" : " behind") + " this node's.",
      "Rows expire at different times. What a clock stamps that is over an hour ahead wins over later writes.",
      "Run an NTP client on every node.");
}

Found clock_untrusted(Facts facts) {
  if (facts.clock_trusted || facts.clock_behind) return {};
  return finding(HealthLevel::note, "Nothing says whether the clock is right.",
                 "The system does not report that its clock is kept in time.",
                 "Run an NTP client, or vouch for the clock: `ringlet clock trust`.");
}

Found data_from_future(Facts facts) {
  if (facts.future_files == 0 || facts.clock_behind) return {};
  return finding(HealthLevel::warn, "There is data from the future.",
                 counted(facts.future_files, "file") + (facts.future_files == 1 ? " holds" : " hold") +
                     " writes with a later time than now: newer writes do not win over them.",
                 "`ringlet clock` says more; `ringlet clock repair` brings them down to now.");
}

Found flash_over_budget(Facts facts) {
  if (facts.flash_budget == 0 || facts.flash_last_day <= facts.flash_budget) return {};
  return finding(HealthLevel::warn, "More was written to flash than its budget allows.",
                 byte_size(facts.flash_last_day) + " in the last day, of " + byte_size(facts.flash_budget) +
                     ". Merges of files wait, and reads may become slower.",
                 "Write less, or allow more with --flash-write-budget.");
}

Found card_worn(Facts facts) {
  const bool says_so = facts.card_used_percent.value_or(0) >= kCardUsedMost;
  if (!says_so && facts.card_seconds_left.value_or(1e18) > kCardDaysLeft * kDay) return {};
  const std::string when = facts.card_seconds_left
                               ? "At the pace of late it is worn out in " + rough_span(*facts.card_seconds_left)
                               : "It wears";
  return finding(HealthLevel::warn, "The memory card is near the end of its life.",
                 when + (says_so ? ", and says itself that its life is nearly used." : ", as cheap cards go."),
                 "Put another one in its place in time, with a snapshot of this node's data. A --flash-write-budget "
                 "makes it last longer.");
}

Found backups_gap(Facts facts) {
  if (!facts.backups_on || (facts.backups_made && facts.backups_gap_why.empty())) return {};
  Finding found =
      facts.backups_made
          ? finding(HealthLevel::warn, "Incremental backups have a gap.",
                    "They are made again, and lack what was flushed meanwhile: " + facts.backups_gap_why + ".",
                    "Take a snapshot of everything, `ringlet snapshot`: it starts a whole backup.")
          : finding(HealthLevel::warn, "Incremental backups are not made.", facts.backups_why + ".",
                    "They begin again by themselves. Take a snapshot then: it starts a whole backup.");
  found.since = facts.backups_made ? facts.backups_gap_since : facts.backups_since;
  return found;
}

Found certificate_ends(Facts facts) {
  if (!facts.certificate_ends || facts.clock_behind) return {};
  const int64_t left = facts.certificate_ends->raw - to_seconds(facts.now).raw;
  if (left > (facts.certificate_brought ? kBroughtEndsDays : kOwnEndsDays) * kDay) return {};
  const std::string todo = facts.certificate_brought
                               ? "Put a new one in its file's place: the node takes it without a restart."
                               : "`ringlet cert renew` makes a new one.";
  if (left <= 0) return finding(HealthLevel::bad, "The certificate has ended.", "Clients refuse the node.", todo);
  return finding(HealthLevel::warn, "The certificate ends in " + rough_span(static_cast<double>(left)) + ".",
                 "After that, clients refuse the node.", todo);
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
    return finding(
        HealthLevel::warn, title,
        "There was no answer in time from " + late + ". A write among them may have happened or not.",
        "`ringlet ring` shows who answers now, and `ringlet status --host` with an address how that node is. "
        "Where it runs, its disk is busy, or the network between is not whole.");
  return finding(HealthLevel::warn, title,
                 "Their clients got no answer in time. A write among them may have happened or not.",
                 "Scans of many rows are the usual cause: ask by partition key, or in smaller pages. If writes are "
                 "among them, the disk is slow.");
}

Found requests_refused(Facts facts) {
  if (facts.refusals == 0 || facts.disk_full) return {};
  return finding(HealthLevel::warn, were(facts.refusals, "request") + " refused in the last 5 minutes.",
                 "The node had no room for more at the time, in memory or on the disk.",
                 "Where the disk has room now: send fewer at once, or give the node more with --memory.");
}

Found left_ring(Facts facts) {
  if (!facts.has_left_ring) return {};
  return finding(HealthLevel::bad, "This node has left its ring.",
                 "It owns nothing any more, and requests to it fail: the ring's other nodes have its data.",
                 "Stop it. To join again, it begins with an empty data directory.");
}

Found ring_looks_here(Facts facts) {
  if (!facts.looked_for) return {};
  const auto& [means, todo] = *facts.looked_for;
  return against_writes(finding(HealthLevel::bad, "The nodes of a ring look here for one of theirs.", means, todo));
}

Found nodes_silent(Facts facts) {
  if (facts.silent_nodes.empty()) return {};
  const std::string all = all_silent(facts);
  const bool one = facts.silent_nodes.size() == 1;
  return finding(
      HealthLevel::warn,
      one ? "A node of the ring does not answer: " + all + "."
          : counted(facts.silent_nodes.size(), "node") + " of the ring do not answer: " + all + ".",
      "What they miss is kept for them for a while. Requests that need more copies than there are now fail.",
      "Start them, or look at the network between. `ringlet ring` shows all nodes; one that will not come "
      "back is taken out by `ringlet decommission`, and one that has lost its data comes back empty with what "
      "`ringlet invite --replace` prints.");
}

std::string in_a_row(const std::vector<std::string>& all) {
  std::string text;
  for (const std::string& one : all) text += (text.empty() ? "" : "; ") + one;
  return text;
}

Found uplinks_stuck(Facts facts) {
  if (facts.stuck_uplinks.empty()) return {};
  return finding(HealthLevel::warn, "An uplink does not get through.", in_a_row(facts.stuck_uplinks) + ".",
                 "What is written waits for it, within its bounds, and is sent once the way is free. `ringlet uplink` "
                 "says how much there is.");
}

Found uplink_losses(Facts facts) {
  if (facts.uplink_losses.empty()) return {};
  return finding(
      HealthLevel::warn, "An uplink has rows that never arrived.",
      in_a_row(facts.uplink_losses) + ". They are still here.",
      "`ringlet uplink` says from when they are, `ringlet uplink refused NAME` shows those that the target did "
      "not take; `ringlet uplink noted NAME` ends this.");
}

Found memory_near_cap(Facts facts) {
  if (!facts.memory_resident || *facts.memory_resident < facts.memory_limit / 100 * kMemoryShareMost) return {};
  return finding(HealthLevel::warn, "The node is at the cap of its memory.",
                 byte_size(*facts.memory_resident) + " are in use, of " + byte_size(facts.memory_limit) + ".",
                 "Give it more with --memory, or connect fewer clients.");
}

}  // namespace

constinit const std::array<FindingKind, kFindingKinds> kFindings = {
    {{"left_ring", left_ring},
     {"ring_looks_here", ring_looks_here},
     {"disk_full", disk_full},
     {"disk_guardrail", disk_guardrail, true},
     {"disk_silent", disk_silent, true},
     {"writes_fail", writes_fail, true, "writes are stored again"},
     {"data_moved", data_moved, true, "the data directory is in its place again"},
     {"lost_files", lost_files},
     {"flush_fails", flush_fails},
     {"damaged_files", damaged_files},
     {"log_holes", log_holes},
     {"scrub_losses", scrub_losses},
     {"certificate_ends", certificate_ends, true},
     {"disk_nearly_full", disk_nearly_full, true},
     {"failed_syncs", failed_syncs, true},
     {"requests_timed_out", requests_timed_out},
     {"requests_refused", requests_refused},
     {"nodes_silent", nodes_silent},
     {"clock_behind", clock_behind},
     {"clocks_differ", clocks_differ, true, "the ring's clocks agree again"},
     {"data_from_future", data_from_future},
     {"backups_gap", backups_gap},
     {"uplinks_stuck", uplinks_stuck, true, "uplinks get through again"},
     {"uplink_losses", uplink_losses},
     {"flash_over_budget", flash_over_budget, true},
     {"card_worn", card_worn, true},
     {"memory_near_cap", memory_near_cap, true},
     {"partition_damaged", partition_damaged, true},
     {"quarantined_files", quarantined_files},
     {"rebuilt", rebuilt},
     {"clock_untrusted", clock_untrusted}}};

}  // namespace ringlet

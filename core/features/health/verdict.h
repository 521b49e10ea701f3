// What is wrong with a node, in words: judged from facts and from the findings of its features. Pure.
//
// Always holds
//   - a fact that is not known speaks for nothing and against nothing
//   - the gravest finding comes first; each code is there once at most, and says what to do
//   - the node is healthy while no finding is bad
//   - /healthz and /readyz depend only on local findings: a fault of another node never takes this one out of service
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/types.h"
#include "core/env/disk.h"
#include "core/env/disk_pace.h"
#include "core/features/health/witness_limits.h"
#include "core/membership/data_safety.h"

namespace ringlet {

struct HealthFacts {
  Timestamp now{};  // wall clock

  uint64_t disk_percent_max = 100;  // by the guardrail
  bool disk_full = false;           // writes are refused
  Result<DiskSpace> disk = DiskSpace{};
  std::optional<double> disk_seconds_left;  // until it is full at the pace of late
  bool data_gone = false;                   // the data directory, or metadata.db in it
  bool data_moved = false;                  // its place does not lead to the data directory any more
  uint64_t lost_files = 0;    // that somebody has deleted under the node, and that are not written again yet
  std::string write_error;    // why nothing can be stored; empty: it can
  uint64_t failed_syncs = 0;  // since the start; 0 once the last one is kFailedSyncToldDays old
  DiskPace disk_pace;
  uint64_t write_mismatches = 0;  // new sstables that did not read back as written, since the start
  std::string flush_error;        // why memtables do not become files; empty: they do

  uint64_t damaged_files = 0;          // that count, and cannot be read whole
  std::vector<std::string> healing;    // the tables with a gap (core/storage/gap.h)
  std::string healing_problem;         // why the last attempt to fill one failed
  uint64_t quarantined_files = 0;      // that lie there now
  bool partition_was_damaged = false;  // as a gateway's start has noted
  // What scrub could not read of a table's damaged files, and nobody has restored since: [table, how much, in words].
  std::vector<std::pair<std::string, std::string>> scrub_losses;
  Timestamp scrub_losses_since{};
  // What starts found, since the last snapshot of everything.
  std::vector<std::string> log_holes;
  std::string rebuilt_why;  // metadata.db was made anew; empty: it was not
  Timestamp log_holes_since{}, rebuilt_since{};

  bool clock_trusted = true, clock_behind = false;
  uint64_t future_files = 0;                 // with timestamps that the clock has not reached
  std::vector<std::string> future_horizons;  // tables whose retention horizon the clock has not reached

  uint64_t flash_budget = 0, flash_last_day = 0;  // bytes a day; no budget: 0
  std::optional<double> card_seconds_left;        // until a memory card is worn, at the pace of late
  std::optional<unsigned> card_used_percent;      // of its life, as it says itself

  bool backups_on = false, backups_made = false;
  std::string backups_why;    // they are not made
  Timestamp backups_since{};  // of the gap, or of the run
  // They are made again, and no snapshot of everything was taken since:
  std::string backups_gap_why;
  Timestamp backups_gap_since{};

  std::optional<Seconds> certificate_ends;  // of the one that clients are shown
  bool certificate_brought = false;         // by an operator: the node cannot renew it

  std::vector<std::string> removed_nodes;    // their addresses, since the CA was last changed
  bool is_ca_exposed = false;                // one of them had its key
  std::vector<std::string> exposed_secrets;  // their names

  bool has_left_ring = false;
  bool is_export_only = false;
  std::vector<std::string> short_keyspaces;  // the ring has too few nodes for their quorums
  std::string stop_reason;                   // why its peers have rejected this node, and what to do
  std::vector<std::string> rejected_nodes;   // each a sentence without its full stop
  std::vector<std::string> older_copies;     // addresses of nodes that have not caught up
  bool has_diverged = false;
  std::vector<std::string> other_side;              // addresses
  std::string rival;                                // a node of the other ring that a recovery has made
  bool was_rival_recovered = false;                 // otherwise this node's side was
  std::map<std::string, int64_t> overruled_clocks;  // seconds ahead of the ring's time, by address
  // A ring's nodes look here for one of theirs: what that means, and what to do.
  std::optional<std::pair<std::string, std::string>> looked_for;
  std::string node_of_other_time;                   // whose clock is furthest from this node's,
  int64_t other_time_ahead_s = 0;                   // and how far
  std::vector<std::string> nodes_with_failing_log;  // other nodes, by their own report
  bool is_only_copy_failing = false;
  std::map<std::string, DiskPace> peer_disk_paces;  // by address
  std::vector<std::string> one_way_peers;           // which this node reaches, and which do not reach it
  std::vector<std::string> silent_nodes;            // addresses of the ring's other nodes that do not answer
  DataSafety ring;                                  // empty on a standalone node
  WitnessLimits witness;

  // In the last kRefusalSeconds.
  uint64_t timeouts = 0, refusals = 0;
  std::string late_nodes;  // for whose answers requests that timed out have waited; empty: for none

  std::string crash;  // the report of the previous run, for kCrashShownDays of this one

  uint64_t memory_limit = 0;
  std::optional<uint64_t> memory_resident;
};
inline constexpr int64_t kRefusalSeconds = 300, kFailedSyncToldDays = 7, kCrashShownDays = 7;

enum class HealthLevel : uint8_t { note, warn, bad };
const char* name_of(HealthLevel level);

// What is wrong with one subject of a finding, such as one finding of one site. Its code and text may be that site's claims.
struct FindingCause {
  std::string subject, code;
  HealthLevel level = HealthLevel::warn;
  std::string text;  // sentences
};

struct Finding {
  std::string code;  // for programs: disk_full
  HealthLevel level = HealthLevel::warn;
  std::string title, means, todo;        // sentences
  std::string action_label, action_way;  // a button of the page and the view that it leads to; empty: there is none
  Timestamp since{};                     // 0: not known
  bool stops_writes = false;
  bool is_local = true;                    // false: it is about the ring, and this node itself works
  std::vector<std::string> subjects = {};  // such as sites; each is an alert of its own
  bool is_dismissible = false;
  std::vector<FindingCause> causes = {};  // if there are any, each is an alert of its own instead of `subjects`
};
Finding make_finding(HealthLevel level, std::string title, std::string means, std::string todo);
std::string in_a_row(const std::vector<std::string>& all);  // separated by semicolons

// A line of the page's short list: "Disk", "lasts 14 months at this pace".
struct HealthCheck {
  const char* about;
  std::string text;
  const char* level;  // good, warn, bad; quiet: neither good nor bad
};

struct Verdict {
  std::vector<Finding> findings;
  std::vector<HealthCheck> checks;
  std::optional<double> card_seconds_left;
  bool healthy() const { return findings.empty() || findings.front().level != HealthLevel::bad; }
  const Finding* against_writes() const;  // null: they go on
  const Finding* local_fault() const;     // the first bad finding about this node itself; null if there is none
};
Verdict judge(const HealthFacts& facts, std::vector<Finding> of_features = {});

// The section of the manual that explains a finding, as a link between its pages: "troubleshooting.md#disk_full".
std::string manual_link_of(std::string_view code);

}  // namespace ringlet

// UplinkReport: the counts and the condition of an uplink on one shard, one node or a whole ring. Pure.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/features/uplink/records.h"

namespace ringlet {

inline constexpr uint64_t kUplinkStalledSeconds = 900;  // shorter outages are normal on a mobile network

struct MissingColumns {
  std::string table;  // on the target
  std::vector<std::string> columns;
  std::string statement;  // that adds them
  std::string advice;     // a sentence with all of that
  friend bool operator==(const MissingColumns&, const MissingColumns&) = default;
};

struct UplinkReport {
  uint64_t waiting_rows = 0, waiting_bytes = 0, waiting_files = 0;
  uint64_t waiting_thousandths = 0;        // of rows, each divided by its number of replicas
  Timestamp oldest{INT64_MAX};             // of the writes that wait
  uint64_t sent_rows = 0, sent_bytes = 0;  // since the start
  uint64_t refused_rows = 0;
  uint64_t failing_rows = 0;  // among those that wait
  RowSpan losses;
  uint64_t expired_rows = 0;    // among the losses
  uint64_t keep_bytes = 0;      // the limit in force
  std::optional<Uuid> host_id;  // of the target's node that answered last
  bool is_checked = true;       // the target was reached and has every table
  std::string trouble;          // why something does not get through; empty: nothing is in its way
  std::string failing_row;  // the partition of a row that keeps failing. It is data, so `trouble` does not contain it
  Timestamp trouble_since{INT64_MAX};
  bool needs_operator = false;   // the trouble will not pass by itself
  uint64_t stalled_seconds = 0;  // how long the trouble has lasted, or rows have waited without any being delivered
  std::vector<MissingColumns> missing_columns = {};  // not sent to peers, because each node finds them itself
  uint64_t month_bytes = 0;                          // on the wire; only an uplink with fleet options counts them
  bool is_over_budget = false;                       // a node has used its share of the month's bytes
  Timestamp newest_sent{INT64_MIN};                  // write timestamp, of an uplink with a site; not sent to peers
  std::vector<HubSerial> serials = {};               // likewise
  bool has_suspect_rows = false;  // some of the failing rows may be at fault themselves, unlike at a full target
  uint64_t unsent_deletions = 0;  // which the target's format cannot express
  std::string distortion = {};    // UplinkTarget::distortion(); not sent to peers

  void add(const UplinkReport& more);
  std::string trouble_with_row() const;
  const char* state(bool is_paused) const;
  std::string stall(bool is_paused) const;  // for a health warning; empty: it is not stalled
  friend bool operator==(const UplinkReport&, const UplinkReport&) = default;
};

}  // namespace ringlet

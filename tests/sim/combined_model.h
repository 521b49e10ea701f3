// Model: every write to every cell of the combined simulation's table, and the stated rules by which a value may be gone.
// It shares no code with the product. Times are microseconds since 1970, and one write ends before the next begins.
//
// A value may be gone only if
//   - its write was not acknowledged, or power failed within the period of a periodic commit log
//   - a later write or deletion has replaced it, or its TTL has ended
//   - no cell of its row was written at or above the retention horizon, unless that retention was undone
//   - the operator has truncated or restored the table, or dropped the column
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "tests/sim/combined_values.h"

namespace ringlet::sim::combined {

using Cell = std::optional<std::string>;
inline constexpr int64_t kEndOfTime = INT64_MAX / 2, kSecond = 1'000'000;
inline constexpr int64_t kStaticRow = INT64_MIN;  // in the place of a row's time

struct RowKey {
  std::string series;
  int64_t time_ms = 0;
  auto operator<=>(const RowKey&) const = default;
};
using Rows = std::map<RowKey, std::map<std::string, std::string>>;  // what a read returned, without the nulls

struct Interval {
  int64_t from = 0, to = 0;
};

// One request. Its timestamp lies in `time`.
struct Write {
  Interval time;
  int64_t ttl_seconds = 0;
  int64_t running_time = 0;  // at its end, without the idle time that the simulation has skipped
  uint64_t bytes = 0;        // more than it can take in a file
  bool is_acknowledged = false;
  bool is_import = false;            // `time` begins at its oldest point
  int64_t unsynced_at = kEndOfTime;  // a power cut at that time may have lost it
  bool is_sure() const { return is_acknowledged && unsynced_at == kEndOfTime; }
  Interval expiry() const;
};

struct Version {
  size_t write = 0;
  Cell value;  // nullopt: a deletion
  double number = 0;
  bool is_local = false;     // it comes from TRUNCATE, DROP or a restore, which uplinks and roll-ups do not follow
  bool is_clearing = false;  // it is the TRUNCATE or DROP itself, which no replica can miss
  int64_t retired_at = kEndOfTime;  // retention may have removed it since then
  bool is_retired_by_size = false;
  bool is_single = false;  // a deletion that names one time
  bool is_back = false;    // an undo has restored it since
  bool is_retired() const { return retired_at != kEndOfTime && !is_back; }
};
using History = std::vector<Version>;  // oldest first
using RowHistory = std::map<std::string, History>;

struct ColumnModel {
  const ColumnType* type = nullptr;
  bool is_static = false;
  int64_t added_at = 0;
};

// How a copy of the table was read.
struct Reading {
  Interval time;
  bool is_forwarded = false;        // it is an uplink's target, where neither retention nor local versions apply
  bool may_miss_deletions = false;  // tombstones may have been purged before every replica had them
};

class Model {
 public:
  size_t begin_write(int64_t now, int64_t ttl_seconds, bool is_import = false);
  void put(const RowKey& key, const std::string& column, const Sample& sample);
  void erase(const std::string& series, Interval times_ms, const std::string& column = "");  // "": every column
  void end_write(int64_t now, int64_t running_time, bool is_acknowledged);

  void lose_unsynced(int64_t since_running_time, int64_t now);
  // Marks what retention may have removed since `time.from`: in one series, or with "" in all.
  void retire(int64_t horizon, Interval time, bool is_by_size, const std::string& series = "");
  void clear(int64_t now, const std::string& column = "");  // TRUNCATE, or DROP of a column
  Model backup(int64_t began) const;                        // what a backup that began then, and has just ended, holds
  void restore(const Model& backup, int64_t now);
  void undo_retention(const Model& before);  // what that earlier state of this model had not retired is back

  // The values that a read may return for a cell. The pointers are into `history`, and null stands for no value.
  std::vector<const std::string*> allowed(const History& history, const Reading& reading) const;
  bool allows(const History& history, const std::string* value, const Reading& reading) const;
  // The first cell in which `found` breaks the rules, or "". With a series, only that series was read.
  std::string first_difference(const Rows& found, const Reading& reading, const std::string& series = "") const;
  std::string first_invented(const Rows& found) const;
  std::string describe(const RowKey& key, const std::string& column, const std::string* found) const;
  uint64_t bytes_since(int64_t time) const;

  const std::map<RowKey, RowHistory>& rows() const { return rows_; }
  const Write& write_of(const Version& version) const { return writes_[version.write]; }

  std::map<std::string, ColumnModel> columns;  // besides the key

 private:
  bool holds_row(const History& history, int64_t horizon, int64_t now) const;

  std::vector<Write> writes_;
  std::map<RowKey, RowHistory> rows_;
};

const std::string* value_in(const Rows& rows, const RowKey& key, const std::string& column);
std::string shown_time(int64_t time);  // seconds of the simulated day

}  // namespace ringlet::sim::combined

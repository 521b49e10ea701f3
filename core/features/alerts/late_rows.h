// LateRows: the writes that a pass over a table's new rows would not find, because they are out of order or too old. Pure.
//
// Always holds
//   - a row that overwrites or precedes another of its series, and is not too old for every rule, is noted. Others may be noted too
//   - all sizes are limited. Beyond a limit, a note applies to every series of its table
#pragma once

#include <map>
#include <set>
#include <string>
#include <unordered_map>

#include "core/env/clock.h"
#include "core/features/alerts/settings.h"
#include "core/features/ingest/late_series.h"
#include "core/series/description.h"
#include "core/storage/write_observer.h"

namespace ringlet::alerts {

uint64_t series_hash(const series::Description& description, BytesView partition_key);  // the same for all its buckets

// From which time on the series of one table must be evaluated again.
struct Rewinds {
  void add(uint64_t series, int64_t time_ms);
  void add(const Rewinds& other);
  int64_t of(uint64_t series) const;  // INT64_MAX: not at all

  std::map<uint64_t, int64_t> by_series;
  int64_t all_ms = INT64_MAX;
};

// Tells a live series from an import, when its rows are too old: they stay equally far behind while time passes.
struct SteadyLag {
  bool add(int64_t arrival_ms, int64_t time_ms);  // of a write's newest row; returns whether the series is live

  int64_t first_arrival_ms = 0, first_time_ms = 0;
  uint32_t writes = 0;
};

struct SkippedSeries {
  Tags tags;
  int64_t lag_ms = 0;
};
inline constexpr size_t kSkippedSeriesMax = 32;  // of a table

struct LateRowsOfTable {
  Rewinds rewinds;
  std::map<int64_t, uint64_t> skipped;       // by the rules' --late in milliseconds
  std::map<uint64_t, SkippedSeries> live{};  // some of them. They are not sent, because each node reports its own
};
using LateRows = std::map<TableId, LateRowsOfTable>;
void add_late_rows(LateRows& sum, const LateRows& more);

// Version 1 (core/base/fields.h), from format version 4 on.
Bytes encode_late_rows(const LateRows& rows);
Result<LateRows> decode_late_rows(BytesView bytes);

struct WatchedTable {
  TableRef table;             // its first clustering column is the time
  std::set<int64_t> late_ms;  // of its rules
  int64_t window_ms = 0;      // of a roll-up
  // The rows of these sites age until they arrive. Those of other sites age only until the site writes them.
  std::set<std::string, std::less<>> unmarked_sites;
  bool has_sites = false;
  bool has_late_windows = false;  // it is a roll-up whose readings may arrive at any age
  std::shared_ptr<const ingest::LateSeries> from_mqtt{};
};

// Of one shard.
class LateRowObserver final : public WriteObserver {
 public:
  LateRowObserver(const Clock& clock, size_t series_max) : clock_(clock), series_max_(series_max) {}

  void watch(const std::map<TableId, WatchedTable>& tables);
  LateRows take() { return std::exchange(found_, {}); }

  void written(const Table& table, BytesView mutation) override;
  void written(const ReadingBlock& block) override;

 private:
  struct Watch : WatchedTable {
    series::Description description;
    int64_t since_ms = 0;  // `newest` lacks the rows that were written before
    std::unordered_map<uint64_t, int64_t> newest;
    std::map<uint64_t, SteadyLag> lags{};
    uint32_t unlisted = 0;  // writes of series that `lags` had no room for
  };
  struct Write {  // to one partition
    Watch& watch;
    BytesView key;
    int64_t now_ms = 0, oldest_ms = INT64_MAX, newest_ms = INT64_MIN;
    int64_t skipped_ms = INT64_MIN, skipped_aged_ms = 0;  // the newest row that is too old, and until when it has aged
    bool is_marked = false;                               // it has a late reading from MQTT
  };
  static bool is_late_reading(const Write& write, int64_t time_ms);
  void follow_lag(const Write& write);
  void add_row(Write& write, BytesView position, Timestamp written);
  void finish(const Write& write);

  const Clock& clock_;
  const size_t series_max_;
  size_t series_ = 0;
  std::map<TableId, Watch> watches_;
  LateRows found_;
  Bytes position_;
};

}  // namespace ringlet::alerts

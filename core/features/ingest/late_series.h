// Marks of the series whose readings came over MQTT long after their own times. A stored row does not show how it came, and alerts
// must tell such a reading from an import. Pure.
//
// Always holds
//   - a mark reaches beyond its newest reading, so a device whose clock is behind needs only two marks an hour
//   - the hash of a series at a hub follows from its hash at the site
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "core/base/fields.h"

namespace ringlet::series {
struct Description;
}

namespace ringlet::ingest {

// Milliseconds since 1970.
struct LateSpan {
  static constexpr int64_t kReachMillis = 3'600'000;
  static constexpr int64_t kGapMillis = 7 * 86'400'000;  // readings that are further apart come from an unset clock

  bool covers(int64_t time_ms) const { return from_ms <= time_ms && time_ms <= until_ms; }
  // A queue counts as a whole. Other readings count only while the newest one of their series is among them.
  bool counts(int64_t newest_ms, int64_t now_ms) const;
  void add(const LateSpan& other);

  int64_t from_ms = INT64_MAX, until_ms = INT64_MIN;  // the readings' own times
  int64_t marked_ms = INT64_MIN;                      // when they arrived
  bool is_queued = false;                             // they came from a source or a bridge
};

inline constexpr uint64_t kAllSeries = 0;  // stands for the series that there was no room for
using LateSeries = std::map<uint64_t, LateSpan>;
const LateSpan* find_late_span(const LateSeries& all, uint64_t series);

uint64_t late_series_hash(const series::Description& description, BytesView partition_key);
uint64_t late_series_hash_at_hub(const std::string& site, uint64_t hash_at_site);

struct LateMark {
  std::string table;  // KEYSPACE.TABLE
  uint64_t series = 0;
  LateSpan span;
};
void fields_of(Fields& f, LateMark& mark);  // without `marked_ms`, which a hub takes from its own clock

}  // namespace ringlet::ingest

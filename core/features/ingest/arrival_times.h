// ArrivalTimes: the times of points that bring none. Pure.
//
// Always holds
//   - two arrivals get different times, so the second point of a series never overwrites the first
//   - that also holds across restarts of a node whose clock is behind its data, provided that its writes are stamped at or above newest()
//   - nodes of a ring whose clocks are behind count from the same data, so each takes only the times of its own lane
//   - a time is a whole millisecond where that is free, which compresses better
#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

#include "core/base/must.h"
#include "core/base/types.h"

namespace ringlet::ingest {

inline constexpr int64_t kNanosPerMilli = 1'000'000;

struct ArrivalLane {
  int64_t index = 0, count = 1;
  Timestamp after{0};  // the newest write that this node knows of, on any node

  int64_t first_from(int64_t time) const { return time + ((index - (time % count) + count) % count); }
};

class ArrivalTimes {
 public:
  // True while the shard's Stamps count on from the newest data instead of following the clock.
  static bool is_frozen(Timestamp stamp, Timestamp wall) { return stamp.raw > wall.raw + 1000; }

  // In nanoseconds. `now` is from the shard's Stamps, which increase unless the clock is set back.
  int64_t next(Timestamp now, bool is_frozen = false, ArrivalLane lane = {}) {
    MUST(lane.index >= 0 && lane.index < lane.count);
    if (now < last_now_) *this = {};
    last_now_ = now;
    lane_ = lane;
    const int64_t whole = now.raw - now.raw % 1000;
    // The newest data may have a row in the millisecond at which frozen stamps begin.
    last_us_ = std::max(last_us_ + 1, is_frozen ? whole + 1000 : whole > last_us_ ? whole : now.raw);
    last_us_ = lane.first_from(std::max(last_us_, lane.after.raw + 1));
    return last_us_ * 1000;
  }

  // For a table that has one row per millisecond: the first millisecond from `arrival_ns` on that the series has not had yet.
  int64_t in_free_millisecond(uint64_t series_hash, int64_t arrival_ns) {
    slots_.resize(kSlots);
    Slot& slot = slots_[static_cast<size_t>(series_hash % kSlots)];
    if (slot.arrival_ns != arrival_ns)
      slot = {arrival_ns, lane_.first_from(std::max(arrival_ns / kNanosPerMilli, slot.ms + 1))};
    newest_ms_ = std::max(newest_ms_, slot.ms);
    return slot.ms * kNanosPerMilli;
  }

  Timestamp newest() const { return Timestamp{std::max(last_us_, newest_ms_ * 1000)}; }  // of the times returned

 private:
  static constexpr size_t kSlots = 4096;  // series that share one only get later times
  struct Slot {
    int64_t arrival_ns = -1, ms = -1;
  };

  Timestamp last_now_{0};
  ArrivalLane lane_;
  int64_t last_us_ = 0, newest_ms_ = 0;
  std::vector<Slot> slots_;
};

}  // namespace ringlet::ingest

// ArrivalTimes: the times of points that bring none. Pure.
//
// Always holds
//   - two arrivals get different times, so the second point of a series never overwrites the first
//   - a time is a whole millisecond where that is free, which compresses better
#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

#include "core/base/types.h"

namespace ringlet::ingest {

inline constexpr int64_t kNanosPerMilli = 1'000'000;

class ArrivalTimes {
 public:
  // In nanoseconds. `now` is from the shard's Stamps, which increase unless the clock is set back.
  int64_t next(Timestamp now) {
    if (now.raw < last_us_) slots_.clear();
    const int64_t whole = now.raw - now.raw % 1000;
    last_us_ = whole > last_us_ ? whole : now.raw;
    return last_us_ * 1000;
  }

  // For a table that has one row per millisecond: the first millisecond from `arrival_ns` on that the series has not had yet.
  int64_t in_free_millisecond(uint64_t series_hash, int64_t arrival_ns) {
    slots_.resize(kSlots);
    Slot& slot = slots_[static_cast<size_t>(series_hash % kSlots)];
    if (slot.arrival_ns != arrival_ns) slot = {arrival_ns, std::max(arrival_ns / kNanosPerMilli, slot.ms + 1)};
    return slot.ms * kNanosPerMilli;
  }

 private:
  static constexpr size_t kSlots = 4096;  // series that share one only get later times
  struct Slot {
    int64_t arrival_ns = -1, ms = -1;
  };

  int64_t last_us_ = 0;
  std::vector<Slot> slots_;
};

}  // namespace ringlet::ingest

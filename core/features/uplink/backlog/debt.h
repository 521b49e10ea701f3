// ShardDebt: what one shard of a site still owes its hub, and what it has lost. The shard writes it, and any shard reads the atomics.
//
// Always holds: a write lowers the times as it arrives, so a time that is out of date is too early and never too late.
#pragma once

#include <atomic>
#include <cstdint>
#include <vector>

#include "core/env/clock.h"
#include "core/features/uplink/records.h"

namespace ringlet {

class ShardDebt {
 public:
  struct Survey {
    Instant undelivered_since = kNever;  // the arrival of the oldest write that the target can expect
    Timestamp oldest_write{INT64_MAX};   // of all that wait, including copies and failing rows
    bool is_stalled = false;
  };

  // `reading_ms` is the oldest time of its rows, which can be long before the write.
  void note_write(Instant arrived, int64_t reading_ms);
  void note_rejected(Timestamp oldest, Timestamp newest) { rejected_.add({1, oldest, newest}); }
  void publish(const Survey& survey, const UplinkProgress& progress, Instant now, Timestamp wall, Duration patience);

  std::atomic<int64_t> undelivered_since{INT64_MIN};  // an Instant, which is unknown at first
  std::atomic<int64_t> oldest_ms{INT64_MAX};          // of the readings and writes that wait
  std::atomic<int64_t> old_rows_since{INT64_MAX};  // an Instant, since which rows wait that are older than the patience
  std::atomic<bool> is_stalled{false};
  std::atomic<int64_t> lost_first_ms{INT64_MAX}, lost_last_ms{INT64_MIN};

 private:
  struct Arrivals {
    Instant first, last;
    int64_t oldest_ms;
  };

  std::vector<Arrivals> arrivals_;  // of the writes that may still wait, since the start
  RowSpan rejected_;                // since the start
  uint64_t missing_rows_ = 0;
};

}  // namespace ringlet

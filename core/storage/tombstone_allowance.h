// TombstoneAllowance: keeps deletions that free nothing from using up the last space of a full disk. Pure.
//
// Always holds
//   - a deletion is rejected only if space is short and thousands of its kind have been accepted since a rewrite last freed space
//   - deletions of single rows are counted apart from those of ranges and partitions, so the second kind remains as a way out
//   - a few more are accepted once the rejected deletions have paused, so an operator can always try others
#pragma once

#include <algorithm>
#include <cstdint>
#include <utility>

#include "core/data/mutation.h"
#include "core/env/clock.h"

namespace ringlet {

class TombstoneAllowance {
 public:
  static constexpr uint64_t kTombstones = 4096, kAfterPause = 256;  // of all shards; of each
  static constexpr uint64_t kTombstoneBytes = 64;                   // a deletion with long keys counts as several
  static constexpr Duration kPause = seconds(10);

  explicit TombstoneAllowance(uint16_t shards) : allowed_(std::max(kTombstones / shards, kAfterPause)) {}

  // Counts the deletion unless it returns false.
  bool admit(const Mutation& deletion, Instant now) {
    auto& [count, asked_at] = deletion.ranges.empty() && deletion.partition_deletion.none() ? of_rows_ : of_ranges_;
    if (now - std::exchange(asked_at, now) >= kPause) count = std::min(count, allowed_ - kAfterPause);
    if (is_space_short_ && count >= allowed_) return false;
    const uint64_t tombstones = std::max<uint64_t>(deletion.bytes() / kTombstoneBytes, 1);
    count += tombstones;
    since_measured_ += tombstones;
    return true;
  }
  void renew() { of_rows_ = of_ranges_ = {}; }  // space was freed

  bool has_spare_space() const { return !is_space_short_; }
  bool wants_measurement() const { return since_measured_ >= allowed_; }
  void begin_measurement() { since_measured_ = 0; }
  void set_space_short(bool is_short) { is_space_short_ = is_short; }

 private:
  struct Kind {
    uint64_t count = 0;
    Instant asked_at;
  };
  const uint64_t allowed_;
  Kind of_rows_, of_ranges_;
  uint64_t since_measured_ = 0;
  bool is_space_short_ = false;
};

}  // namespace ringlet

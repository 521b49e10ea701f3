// SlowDriverClock: the clock of the drivers that are more than an hour behind the node, as one shard sees it across their connections.
// Either clock may be the wrong one. Pure, with times in microseconds.
//
// Always holds
//   - timestamps count as a clock's only if they advance with the monotonic clock. Deliberately old ones stand still or leap
//   - it follows one clock, the one seen last
// On the shard's thread, except last_reading().
#pragma once

#include <atomic>
#include <cstdint>
#include <cstdlib>
#include <optional>

namespace ringlet {

class SlowDriverClock {
 public:
  struct Reading {
    int64_t offset = 0;   // from the monotonic clock
    int64_t seen_at = 0;  // monotonic
  };

  // `is_running`: the timestamp's own connection has shown that already.
  void observe(int64_t timestamp, int64_t monotonic, bool is_running) {
    const bool is_same = matches(timestamp, monotonic);
    if (!is_same || is_running || monotonic - anchor_->seen_at >= kRunsForMicros) {
      anchor_ = Reading{timestamp - monotonic, monotonic};
      is_running_ = is_same || is_running;
    }
    if (!is_running_) return;
    offset_.store(timestamp - monotonic, std::memory_order_relaxed);
    seen_at_.store(monotonic, std::memory_order_release);
  }
  bool shows(int64_t timestamp, int64_t monotonic) const { return is_running_ && matches(timestamp, monotonic); }

  std::optional<Reading> last_reading() const {
    const int64_t seen_at = seen_at_.load(std::memory_order_acquire);
    if (seen_at == kNeverSeen) return std::nullopt;
    return Reading{offset_.load(std::memory_order_relaxed), seen_at};
  }

 private:
  static constexpr int64_t kDelayMicros = 200'000, kRunsForMicros = 2'000'000, kNeverSeen = INT64_MIN;

  bool matches(int64_t timestamp, int64_t monotonic) const {
    return anchor_ && std::abs(timestamp - monotonic - anchor_->offset) <= kDelayMicros;
  }

  std::optional<Reading> anchor_;
  bool is_running_ = false;
  std::atomic<int64_t> offset_{0}, seen_at_{kNeverSeen};
};

}  // namespace ringlet

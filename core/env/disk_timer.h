// DiskTimer: times the commit log's fsyncs, and notices while they or calls to metadata.db do not return. Other fsyncs are not timed,
// because that of a large file takes long on any card. SyncHistory, which is pure, decides whether the disk is slow.
//
// Always holds
//   - one pause, however long, does not make a disk slow, and neither do pauses below kLongPause
//   - it has no task and never touches the disk. Any thread may call it
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <deque>

#include "core/env/clock.h"
#include "core/env/disk_pace.h"

namespace ringlet {

class SyncHistory {
 public:
  static constexpr Duration kSlowSync = millis(250), kLongPause = seconds(5), kRemembered = seconds(600);

  void add(Instant ended, Duration took, uint64_t bytes);
  [[nodiscard]] DiskPace pace(Instant now) const;  // without `stall_ms`
  [[nodiscard]] Duration usual() const { return usual_; }
  [[nodiscard]] Duration total() const { return total_; }

 private:
  uint32_t were_slow_ = 0;  // a bit for each of the last 32 fsyncs
  Instant slow_since_ = kNever, last_{};
  Duration usual_{}, total_{};
  std::deque<Instant> long_pauses_;
};

class DiskTimer {
 public:
  enum class Work : uint8_t { log, metadata };
  explicit DiskTimer(const Clock& clock) : clock_(clock) {}

  Instant begin(Work work);
  void end_sync(Instant begun, uint64_t bytes);  // of Work::log
  void end_metadata();

  [[nodiscard]] DiskPace pace() const;
  [[nodiscard]] bool delays_requests() const;  // as pace() says, without a lock
  [[nodiscard]] SyncHistory history() const;
  [[nodiscard]] Duration log_stalled() const;  // the sum of its stalls, including one that lasts

 private:
  struct Queue {
    std::atomic<uint32_t> waiting{0};
    std::atomic<int64_t> since{0};  // an Instant: the last progress. It is stored before `waiting` changes
  };
  void end(Work work, Instant now);
  [[nodiscard]] uint32_t stall_ms() const;

  const Clock& clock_;
  std::array<Queue, 2> queues_;
  mutable std::atomic_flag history_busy_;
  SyncHistory history_;
  std::atomic<int64_t> log_stalled_{0};  // a Duration
  std::atomic<int64_t> slow_until_{0};   // an Instant; 0 while fsyncs are not slow
};

}  // namespace ringlet

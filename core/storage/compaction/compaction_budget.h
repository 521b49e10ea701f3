// What all merges of a node share: the bytes a second that they may read and write together, what the daily budget of flash
// leaves them (flash_day.h), who goes first, and whether deletions may be forgotten at all.
//
// Two merges take turns, a step at a time: one of any size, and a small one, which the large one stands still for, so that new
// files do not pile up behind an hour's work on a deep level. That bounds their memory, too. The semaphores belong to the
// background executor's thread; all else may be called from any.
#pragma once

#include <atomic>
#include <cstdint>

#include "core/env/clock.h"
#include "core/env/event.h"
#include "core/storage/compaction/flash_day.h"

namespace ringlet {

inline constexpr uint64_t kCompactionBytesPerSecond = 64u << 20;  // where nothing else is asked for

class CompactionBudget {
 public:
  explicit CompactionBudget(uint64_t bytes_per_second = 0) : bytes_per_second_(bytes_per_second) {}
  void set(uint64_t bytes_per_second) { bytes_per_second_.store(bytes_per_second, std::memory_order_relaxed); }
  uint64_t bytes_per_second() const { return bytes_per_second_.load(std::memory_order_relaxed); }  // 0: no bound

  void stop() {
    stopped_.store(true, std::memory_order_relaxed);
  }  // the node stops: running merges end at their next step
  bool stopped() const { return stopped_.load(std::memory_order_relaxed); }

  // Counts logged batches that were applied in part and will be applied again. While there are any, merges purge no
  // deletion: it may have to hide what such a batch brings.
  void add_late_writes(int more) { late_writes_.fetch_add(more, std::memory_order_relaxed); }
  bool any_late_writes() const { return late_writes_.load(std::memory_order_relaxed) > 0; }

  // The daily budget of flash, from any thread. grant(): what the budget leaves to compaction now, `elapsed` after the
  // last grant.
  void grant(const FlashShare& share, bool merged_today, Duration elapsed);
  void grant_all() { flash_bounded_.store(false, std::memory_order_relaxed); }  // there is no budget
  FlashAllowance allowance() const;
  void spend(int64_t bytes) { credit_.fetch_sub(bytes, std::memory_order_relaxed); }  // below 0: gives back

  Semaphore& turn(bool small) { return small ? small_turn_ : turn_; }
  Instant take(uint64_t bytes, Instant now);  // charges `bytes`; returns when to go on

  void begin(bool small) { small_running_.fetch_add(small ? 1 : 0, std::memory_order_relaxed); }
  void end(bool small) { small_running_.fetch_sub(small ? 1 : 0, std::memory_order_relaxed); }
  bool must_wait(bool small) const { return !small && small_running_.load(std::memory_order_relaxed) > 0; }

  // Tables whose files wait for merges (kBacklogHurries): merges then take a share of the processor (compaction_pause.h).
  void add_waiting(int more) { tables_waiting_.fetch_add(more, std::memory_order_relaxed); }
  bool hurries() const { return stopped() || tables_waiting_.load(std::memory_order_relaxed) > 0; }

  // A merge's step on the idle thread took so long: after one that waited for the processor, merges stay off that thread.
  void note_idle_step(Duration took, Instant now) {
    if (took >= kStepUnheard) busy_until_nanos_.store((now + kBusyFor).nanos, std::memory_order_relaxed);
  }
  bool may_idle(Instant now) const {
    return !hurries() && now.nanos >= busy_until_nanos_.load(std::memory_order_relaxed);
  }
  static constexpr Duration kStepUnheard = millis(100);  // of a step that has the processor, on any machine and medium
  static constexpr Duration kBusyFor = seconds(60);

 private:
  std::atomic<uint64_t> bytes_per_second_;
  std::atomic<int64_t> free_at_nanos_ = 0, busy_until_nanos_ = 0;
  std::atomic<uint64_t> taken_at_rate_ = 0;  // the rate that free_at_nanos_ was computed with
  std::atomic<int> small_running_ = 0, tables_waiting_ = 0;
  std::atomic<bool> stopped_ = false;
  std::atomic<int> late_writes_ = 0;
  std::atomic<bool> flash_bounded_ = false, merged_today_ = false;
  std::atomic<int64_t> credit_ = 0;
  std::atomic<uint64_t> left_ = 0;
  Semaphore turn_{1}, small_turn_{1};
};

}  // namespace ringlet

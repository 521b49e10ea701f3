// A disk is slow once three quarters of its last fsyncs have been slow for half a minute, and until fewer than half are.
#include "core/env/disk_timer.h"

#include <algorithm>
#include <bit>

#include "core/base/must.h"

namespace ringlet {
namespace {

constexpr Duration kStall = seconds(1), kSlowFor = seconds(30);
constexpr int kSlowSyncsToBegin = 24, kSlowSyncsToStay = 16;
constexpr int64_t kNanosPerByte = 500;  // an fsync of many bytes may take longer, at 2 MB/s
constexpr int64_t kSyncsAveraged = 8;
constexpr size_t kLongPausesMin = 3, kLongPausesMax = 128;

uint32_t to_millis(Duration time) {
  return static_cast<uint32_t>(std::clamp<int64_t>(time.nanos / millis(1).nanos, 0, UINT32_MAX));
}

class FlagLock {
 public:
  explicit FlagLock(std::atomic_flag& busy) : busy_(busy) {
    while (busy_.test_and_set(std::memory_order_acquire)) busy_.wait(true, std::memory_order_relaxed);
  }
  FlagLock(const FlagLock&) = delete;
  FlagLock& operator=(const FlagLock&) = delete;
  ~FlagLock() {
    busy_.clear(std::memory_order_release);
    busy_.notify_one();
  }

 private:
  std::atomic_flag& busy_;
};

}  // namespace

void SyncHistory::add(Instant ended, Duration took, uint64_t bytes) {
  if (ended - last_ > kRemembered) were_slow_ = 0;
  last_ = ended;
  total_.nanos += took.nanos;
  usual_.nanos += (took.nanos - usual_.nanos) / kSyncsAveraged;
  const Duration beyond_transfer{took.nanos - (static_cast<int64_t>(bytes) * kNanosPerByte)};
  were_slow_ = (were_slow_ << 1U) | (beyond_transfer >= kSlowSync ? 1U : 0U);
  if (std::popcount(were_slow_) >= kSlowSyncsToBegin) slow_since_ = std::min(slow_since_, ended);
  if (std::popcount(were_slow_) < kSlowSyncsToStay) slow_since_ = kNever;
  if (beyond_transfer < kLongPause) return;
  if (long_pauses_.size() == kLongPausesMax) long_pauses_.pop_front();
  long_pauses_.push_back(ended);
}

DiskPace SyncHistory::pace(Instant now) const {
  DiskPace pace;
  if (slow_since_ != kNever && last_ - slow_since_ >= kSlowFor && now - last_ <= kRemembered)
    pace.slow_sync_ms = std::max(to_millis(usual_), 1U);
  const auto recent = std::ranges::count_if(long_pauses_, [now](Instant at) { return now - at <= kRemembered; });
  if (static_cast<size_t>(recent) >= kLongPausesMin) pace.long_pauses = static_cast<uint32_t>(recent);
  return pace;
}

Instant DiskTimer::begin(Work work) {
  const Instant now = clock_.now();
  Queue& queue = queues_.at(static_cast<size_t>(work));
  if (queue.waiting == 0) queue.since = now.nanos;
  ++queue.waiting;
  return now;
}

void DiskTimer::end(Work work, Instant now) {
  Queue& queue = queues_.at(static_cast<size_t>(work));
  const Duration pause = now - Instant{queue.since.exchange(now.nanos)};
  if (work == Work::log && pause >= kStall) log_stalled_ += pause.nanos;
  const uint32_t were_waiting = queue.waiting--;
  MUST(were_waiting > 0);
}

void DiskTimer::end_sync(Instant begun, uint64_t bytes) {
  const Instant now = clock_.now();
  end(Work::log, now);
  const FlagLock lock(history_busy_);
  history_.add(now, now - begun, bytes);
  const bool is_slow = history_.pace(now).slow_sync_ms != 0;
  slow_until_.store(is_slow ? (now + SyncHistory::kRemembered).nanos : 0, std::memory_order_relaxed);
}

void DiskTimer::end_metadata() { end(Work::metadata, clock_.now()); }

uint32_t DiskTimer::stall_ms() const {
  Instant since = kNever;
  for (const Queue& queue : queues_)
    if (queue.waiting != 0) since = std::min(since, Instant{queue.since});
  const Duration stall = since == kNever ? Duration{} : clock_.now() - since;
  return stall >= kStall ? to_millis(stall) : 0;
}

Duration DiskTimer::log_stalled() const {
  const int64_t ended = log_stalled_;
  const Queue& queue = queues_.at(static_cast<size_t>(Work::log));
  const Duration pause = queue.waiting == 0 ? Duration{} : clock_.now() - Instant{queue.since};
  return {ended + (pause >= kStall ? pause.nanos : 0)};
}

DiskPace DiskTimer::pace() const {
  const FlagLock lock(history_busy_);
  DiskPace pace = history_.pace(clock_.now());
  pace.stall_ms = stall_ms();
  return pace;
}

bool DiskTimer::delays_requests() const {
  const Instant slow_until{slow_until_.load(std::memory_order_relaxed)};
  return (slow_until != Instant{} && clock_.now() <= slow_until) || stall_ms() != 0;
}

SyncHistory DiskTimer::history() const {
  const FlagLock lock(history_busy_);
  return history_;
}

}  // namespace ringlet

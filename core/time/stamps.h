// Stamps: this shard's clock for whatever needs a time of its own: the wall clock's microseconds, made unique. Shards draw from
// disjoint residues, so two shards never hand out the same stamp.
//
// Always holds
//   - a jump of the wall clock forward is followed at once
//   - one back is followed too, unless there is data from later: then stamps go on above that, over restarts as well, until the
//     clock is trusted; nobody knows before which of the two times is wrong
// The shard's thread only, newest() and newest_ahead() apart. What a write gets in the end is for write_order.h to say.
#pragma once

#include <algorithm>
#include <atomic>

#include "core/base/must.h"
#include "core/base/types.h"
#include "core/env/clock.h"
#include "core/env/executor.h"
#include "core/time/clock_trust.h"

namespace ringlet {

class Stamps {
 public:
  // `home`: the shard's executor, which alone may draw; null: anybody.
  Stamps(const Clock& clock, ShardId shard, uint16_t shard_count, const Executor* home = nullptr)
      : clock_(clock), home_(home), shard_(shard.raw), count_(shard_count) {}

  // Before the first one: the newest time that is in the data. Stamps begin above it.
  void begin(Timestamp newest) {
    last_ = newest.raw;
    newest_.store(newest.raw, std::memory_order_relaxed);
  }

  Timestamp next() {
    MUST(home_ == nullptr || home_->is_current());
    const int64_t wall = clock_.wall().raw;
    if (wall < last_ - kClockStepMicros && !stands_before_data(wall)) last_ = wall - 1;
    last_ = align(std::max(last_ + 1, wall));
    return Timestamp{last_};
  }
  // The wall clock is wrong, or was: there is data from later than it says.
  bool behind(Timestamp wall) { return stands_before_data(wall.raw); }
  bool behind() { return behind(clock_.wall()); }

  // The newest timestamp in the data that tells what time it was: by this clock, or by a client's that goes with it.
  Timestamp newest() const { return Timestamp{newest_.load(std::memory_order_relaxed)}; }
  void note(Timestamp written) {
    if (written > newest()) newest_.store(written.raw, std::memory_order_relaxed);
  }
  // The newest timestamp in the data that nobody meant, from clients whose clocks are fast too: a write that comes later has to lie
  // above. This clock does not follow.
  Timestamp newest_ahead() const { return std::max(newest(), Timestamp{ahead_.load(std::memory_order_relaxed)}); }
  void note_ahead(Timestamp written) {
    if (written > newest_ahead()) ahead_.store(written.raw, std::memory_order_relaxed);
  }
  // The clock is right: what lies ahead of it was wrong.
  void forget_future(Timestamp now) {
    for (std::atomic<int64_t>* newest : {&newest_, &ahead_})
      newest->store(std::min(newest->load(std::memory_order_relaxed), now.raw), std::memory_order_relaxed);
  }

 private:
  bool stands_before_data(int64_t wall) {
    const auto is_behind = [&](bool is_confirmed) {
      return judge_clock(Timestamp{wall}, newest(), is_confirmed) == ClockTrust::behind_data;
    };
    return is_behind(false) && is_behind(trusted());  // most writes need no answer from the kernel
  }
  int64_t align(int64_t t) const { return t + (shard_ - t % count_ + count_) % count_; }
  bool trusted() {
    if (clock_.now() >= look_at_) {
      look_at_ = clock_.now() + seconds(1);
      trusted_ = clock_.trusted();
    }
    return trusted_;
  }

  const Clock& clock_;
  const Executor* const home_;
  const int64_t shard_, count_;
  int64_t last_ = 0;
  std::atomic<int64_t> newest_{0}, ahead_{0};
  Instant look_at_{INT64_MIN};
  bool trusted_ = false;
};

}  // namespace ringlet

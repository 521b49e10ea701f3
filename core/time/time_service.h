// TimeService: the node's one opinion of its clock. It publishes the time, how far it is trusted, and up to which time data may be
// destroyed. A shard's writes get the same verdict from its TimestampPolicy, which reads nothing of other shards.
//
// Always holds
//   - purge_until() is never later than now(), and follows an unconfirmed jump only after an hour (purge_clock.h)
//   - a horizon spreads to the whole ring, so its time is never later than a second node's (clock_history.h)
//   - it neither waits nor stores. core/node/startup/clock_mark.h stores the purge time, and retention the Memory with its horizons
// On shard 0's executor, except where it says otherwise.
#pragma once

#include <atomic>
#include <functional>

#include "core/env/clock.h"
#include "core/time/clock_history.h"
#include "core/time/clock_trust.h"
#include "core/time/majority_time.h"
#include "core/time/purge_clock.h"
#include "core/time/slow_driver_clock.h"

namespace ringlet {

struct PeerClocks {
  bool is_in_ring = false;
  std::optional<Timestamp> latest{};  // among the peers that respond
};

class TimeService {
 public:
  // `newest_write` returns the newest stored timestamp that is evidence of the time, on any thread.
  TimeService(Clock& clock, std::function<Timestamp()> newest_write)
      : clock_(clock), newest_write_(std::move(newest_write)) {}

  // --- the verdict, on any thread ---------------------------------------------------------------------------------------
  Timestamp now() const { return clock_.wall(); }
  Timestamp newest_write() const { return newest_write_(); }
  ClockTrust trust() const { return judge_clock(now(), newest_write(), clock_.trusted()); }
  bool is_trusted() const { return trust() == ClockTrust::trusted; }
  bool is_behind_data() const { return trust() == ClockTrust::behind_data; }
  Seconds purge_until() const;  // for expired cells, tombstones and Paxos state

  // --- the verdict on horizons, as of the last review() -----------------------------------------------------------------
  Timestamp aged_below(int64_t max_age_micros) const;
  Timestamp horizon_limit() const { return horizon_limit_; }  // a higher horizon would hide new writes
  // Whether a wrong clock has left this horizon in the future, and no other node can have it.
  bool may_lower(Timestamp horizon) const { return is_alone_ && is_in_future(horizon, now()) && !is_behind_data(); }

  // --- the inputs -------------------------------------------------------------------------------------------------------
  void resume_purge_time(PurgeTime stored);
  PurgeTime advance_purge_time();  // at least once a minute
  void follow_majority(std::span<const NodeClock> peers, size_t nodes);
  void learn_majority_time(Timestamp remembered);  // by a peer; ignored if this node knows one
  bool review(const PeerClocks& peers);            // returns true if memory() must be stored again
  // Drivers that have not followed a jump of this node's clock may be right, so rows age by their time while they write. Returns true
  // if that is new.
  bool observe_drivers(SlowDriverClock::Reading drivers);

  struct Memory {
    Timestamp agreed_time{0};
    std::optional<Timestamp> unset_from;
    std::vector<ClockStep> steps;
  };
  Memory memory() const { return {agreed_.last(), history_.unset_from, history_.steps}; }
  void recall(Memory memory);  // before the first review()

 private:
  int64_t monotonic_micros() const { return clock_.now().nanos / 1000; }

  Clock& clock_;
  const std::function<Timestamp()> newest_write_;
  PurgeTime purge_;
  int64_t purge_advanced_at_ = 0;
  std::atomic<int64_t> purge_offset_{0};  // from the monotonic clock
  ClockHistory history_;
  AgreedTime agreed_;
  std::optional<SlowDriverClock::Reading> drivers_;
  Timestamp age_time_{0}, horizon_limit_{0};
  bool is_alone_ = false;
};

}  // namespace ringlet

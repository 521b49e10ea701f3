// Reads the clocks and passes them to the pure rules of this folder.
#include "core/time/time_service.h"

#include <algorithm>
#include <utility>

#include "core/base/must.h"
#include "core/base/planted.h"

namespace ringlet {

Seconds TimeService::purge_until() const {
  const Timestamp wall = now(), held{monotonic_micros() + purge_offset_.load(std::memory_order_relaxed)};
  return to_seconds(clock_.trusted() ? wall : std::min(wall, held));
}

Timestamp TimeService::aged_below(int64_t max_age_micros) const {
  const Timestamp aged = history_.aged_below(age_time_, max_age_micros);
  const int64_t since = monotonic_micros() - max_age_micros;
  return drivers_ && drivers_->seen_at >= since ? std::min(aged, Timestamp{since + drivers_->offset}) : aged;
}

void TimeService::resume_purge_time(PurgeTime stored) {
  purge_ = stored;
  purge_advanced_at_ = monotonic_micros();
  advance_purge_time();
}

PurgeTime TimeService::advance_purge_time() {
  const int64_t monotonic = monotonic_micros(), elapsed = monotonic - std::exchange(purge_advanced_at_, monotonic);
  MUST(elapsed >= 0);
  purge_ = advance(purge_, elapsed, now().raw, clock_.trusted());
  purge_offset_.store(purge_.now - monotonic, std::memory_order_relaxed);
  return purge_;
}

void TimeService::follow_majority(std::span<const NodeClock> peers, size_t nodes) {
  MUST(peers.size() < nodes);
  clock_.set_ring_time(
      majority_time({clock_.system_wall(), clock_.system_trusted()}, peers, nodes, clock_.ring_time()));
}

void TimeService::learn_majority_time(Timestamp remembered) {
  if (!clock_.ring_time()) clock_.set_ring_time(remembered);
}

bool TimeService::review(const PeerClocks& peers) {
  const Timestamp wall = now(), newest = newest_write();
  const int64_t monotonic = monotonic_micros();
  const ClockTrust verdict = judge_clock(wall, newest, clock_.trusted());
  const bool is_behind = verdict == ClockTrust::behind_data;
  is_alone_ = !peers.is_in_ring;
  const Timestamp own = std::min(wall, Timestamp{(purge_until().raw + 1) * 1'000'000});  // purging counts whole seconds
  const bool has_changed = history_.observe({wall, monotonic, newest, is_behind, verdict == ClockTrust::trusted,
                                             is_alone_ ? std::optional(own) : std::nullopt});
  const Timestamp agreed = agreed_.advance(own, is_alone_ ? own : peers.latest, monotonic);
  age_time_ = PLANTED(lone_clock_raises_horizon) ? own : agreed;
  MUST(age_time_ <= wall);
  horizon_limit_ = is_behind && is_alone_ ? newest : age_time_;  // timestamps then continue from the data's time
  return has_changed;
}

bool TimeService::observe_drivers(SlowDriverClock::Reading drivers) {
  if (drivers_ && drivers.seen_at <= drivers_->seen_at) return false;
  if (!history_.explains_lag(now().raw - monotonic_micros() - drivers.offset)) return false;
  return !std::exchange(drivers_, drivers).has_value();
}

void TimeService::recall(Memory memory) {
  agreed_ = AgreedTime(memory.agreed_time);
  history_.unset_from = memory.unset_from;
  history_.steps = std::move(memory.steps);
}

}  // namespace ringlet

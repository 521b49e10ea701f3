// How the purge clock follows the wall clock.
#include "core/time/purge_clock.h"

#include <algorithm>

namespace ringlet {
namespace {

constexpr int64_t kAboutTheSameMicros = 60'000'000;  // drift and small steps: data is not kept to the minute
constexpr int64_t kHoldMicros = 3'600'000'000;

}  // namespace

PurgeTime advance(PurgeTime time, int64_t elapsed, int64_t wall, bool trusted) {
  time.now += elapsed;
  if (trusted || wall <= time.now + kAboutTheSameMicros) return {wall, 0, 0};
  if (time.ahead != 0) time.ahead += elapsed;
  time.held += elapsed;
  if (time.ahead == 0 || wall < time.ahead - kAboutTheSameMicros) return {time.now, wall, 0};
  if (time.held < kHoldMicros) return time;
  // A second jump since the first one has to hold for an hour of its own.
  const int64_t proven = time.ahead;
  return advance({proven, 0, 0}, 0, wall, false);
}

void PurgeClock::begin(PurgeTime time, const Clock& clock) {
  time_ = time;
  at_ = clock.now();
  (void)tick(clock);
}

PurgeTime PurgeClock::tick(const Clock& clock) {
  const Instant now = clock.now();
  time_ = advance(time_, (now - at_).nanos / 1000, clock.wall().raw, clock.trusted());
  at_ = now;
  ahead_of_monotonic_.store(time_.now - now.nanos / 1000, std::memory_order_relaxed);
  return time_;
}

Seconds PurgeClock::now(const Clock& clock) const {
  const Timestamp wall = clock.wall();
  const int64_t mine = clock.now().nanos / 1000 + ahead_of_monotonic_.load(std::memory_order_relaxed);
  return to_seconds(clock.trusted() ? wall : Timestamp{std::min(wall.raw, mine)});
}

}  // namespace ringlet

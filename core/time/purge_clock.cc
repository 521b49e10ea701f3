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

}  // namespace ringlet

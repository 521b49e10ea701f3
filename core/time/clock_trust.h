// ClockTrust: how far the node believes its wall clock. judge_clock() is the only rule for that. Pure.
#pragma once

#include "core/base/types.h"

namespace ringlet {

// Steps of a clock and differences between clocks up to this size are normal.
inline constexpr int64_t kClockStepMicros = 10'000'000;
// While the node's clock is behind the data, clients know the time better, and the node may have been off for this long.
inline constexpr int64_t kLongestOffMicros = int64_t{3653} * 86400 * 1'000'000;

constexpr bool is_in_future(Timestamp at, Timestamp now) { return at.raw > now.raw + kClockStepMicros; }

enum class ClockTrust : uint8_t {
  behind_data,  // stored writes are later than the clock, and nothing says which of the two is wrong
  unconfirmed,
  trusted,  // by the kernel, an operator, a majority of the ring or a site's hub
};

constexpr ClockTrust judge_clock(Timestamp wall, Timestamp newest_write, bool is_confirmed) {
  if (is_confirmed) return ClockTrust::trusted;
  return is_in_future(newest_write, wall) ? ClockTrust::behind_data : ClockTrust::unconfirmed;
}

}  // namespace ringlet

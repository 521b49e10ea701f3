// A window has one row, so it follows either all of its deletions or none.
#include "core/features/rollup/rollup_housekeeping.h"

#include <algorithm>

namespace ringlet {

std::optional<LeftReason> reason_to_leave(const Removals& removals, const Remains& remains) {
  const auto has_older = [&remains](int64_t ticks) { return remains.oldest && *remains.oldest < ticks; };
  if (removals.range && !has_older(*removals.range)) return LeftReason::period;
  if (removals.row && !has_older(*removals.row) && !remains.has_earlier) return LeftReason::housekeeping;
  // The tally cannot say which rows a range took, so it would also explain those that the window was left for.
  if (removals.range && remains.was_left && remains.was_left != LeftReason::readings_gone)
    return LeftReason::readings_gone;
  return std::nullopt;
}

void DeletionRun::note(int64_t ticks, int64_t at_us) {
  if (ticks < oldest_ && oldest_ <= newest_ && at_us > last_us_) {
    steps_back_ = std::min(steps_back_ + 1, kStepsOfAJob);
    longest_step_us_ = std::max(longest_step_us_, at_us - last_us_);
  }
  oldest_ = std::min(oldest_, ticks);
  newest_ = std::max(newest_, ticks);
  last_us_ = std::max(last_us_, at_us);
}

int64_t DeletionRun::ends_at(int64_t window_ms) const {
  constexpr int64_t kStepsOfAPause = 3;
  const int64_t least = std::min(kPauseUs, window_ms * 1000);
  return last_us_ + (goes_backward() ? std::clamp(kStepsOfAPause * longest_step_us_, least, kPauseUsMax) : least);
}

}  // namespace ringlet

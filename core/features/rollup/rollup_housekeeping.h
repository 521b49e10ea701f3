// The decision whether deletions in a source correct a window, or only free space. Pure.
//
// Always holds
//   - rows that were deleted one by one are a correction only if an older reading of their series remains
//   - a range is a correction only for a window in which an older reading remains
//   - a job that deletes newest first leaves older readings for a while, so the decision waits until the series' deletions pause
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>

#include "core/features/rollup/rollup_left.h"

namespace ringlet {

// Where the deletions of rows that concern one window begin, in the source's ticks.
struct Removals {
  std::optional<int64_t> row, range;

  void note_row(int64_t ticks) { row = std::min(row.value_or(ticks), ticks); }
  void note_range(int64_t from) { range = std::min(range.value_or(from), from); }
  bool any() const { return row || range; }
};

struct Remains {
  std::optional<int64_t> oldest;            // of the window's readings, in ticks
  bool has_earlier = false;                 // the series has a reading before the window
  std::optional<LeftReason> was_left = {};  // by an earlier change
};

// Why the window must stay as it is. None: the deletions are a correction.
std::optional<LeftReason> reason_to_leave(const Removals& removals, const Remains& remains);

// The recent deletions of one series. Times are microseconds of the node's clock.
class DeletionRun {
 public:
  static constexpr int64_t kPauseUs = 30'000'000, kPauseUsMax = 600'000'000;

  void note(int64_t ticks, int64_t at_us);
  bool goes_backward() const { return steps_back_ >= kStepsOfAJob; }
  // When it has paused for long enough. A job that goes backward gets more time the slower it is.
  int64_t ends_at(int64_t window_ms) const;
  bool is_current(int64_t now_us) const { return now_us >= last_us_ - kPauseUs && now_us < last_us_ + kPauseUsMax; }
  int64_t newest_ticks() const { return newest_; }

 private:
  static constexpr int kStepsOfAJob = 2;
  int64_t oldest_ = INT64_MAX, newest_ = INT64_MIN, last_us_ = 0, longest_step_us_ = 0;
  int steps_back_ = 0;
};

}  // namespace ringlet

// Operators on the step from one reading of a series to the next: the increase of a meter, and the time-weighted mean. Pure.
#pragma once

#include "core/series/summary.h"

namespace ringlet::series {

// A meter that shows less than before was reset, and has counted its new value since then.
inline double increase(Kind kind, Word before, Word after) {
  if (is_less(kind, after, before)) return real_of(kind, after);
  return kind == Kind::real ? real_of(kind, after) - real_of(kind, before) : static_cast<double>(after - before);
}

// Each value counts for as long as it held. If none held for any time, the readings count equally.
class TimeWeightedMean {
 public:
  void add_reading(double value) {
    readings_.add(value);
    ++count_;
  }
  void hold(double value, Time from, Time until) {
    if (until <= from) return;
    const auto ticks = static_cast<double>(word_of(until) - word_of(from));
    area_.add(value * ticks);
    ticks_ += ticks;
  }
  bool empty() const { return count_ == 0; }
  double value() const { return ticks_ > 0 ? area_.value() / ticks_ : readings_.value() / static_cast<double>(count_); }

 private:
  RealSum area_, readings_;
  double ticks_ = 0;
  uint64_t count_ = 0;
};

}  // namespace ringlet::series

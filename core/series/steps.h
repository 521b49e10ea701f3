// The time-weighted mean, from the holds between one reading of a series and the next. Pure.
#pragma once

#include <cmath>

#include "core/series/summary.h"

namespace ringlet::series {

// The values that several series hold at one time. The sum keeps what rounding loses, so a huge value leaves no trace once it is removed.
class HeldValues {
 public:
  void add(double value) { change(value, 0, 1); }
  void add(const HeldValues& other) { change(other.sum_, other.lost_, other.count_); }
  void remove(const HeldValues& other) { change(-other.sum_, -other.lost_, -other.count_); }
  int64_t count() const { return count_; }
  double mean() const { return (sum_ + lost_) / static_cast<double>(count_); }

 private:
  void change(double value, double lost, int64_t count) {
    const double sum = sum_ + value;
    lost_ += lost + (std::abs(sum_) >= std::abs(value) ? (sum_ - sum) + value : (value - sum) + sum_);
    sum_ = sum;
    count_ += count;
    if (count_ == 0) sum_ = lost_ = 0;
  }

  double sum_ = 0, lost_ = 0;
  int64_t count_ = 0;
};

// Of one window. Each value counts for as long as it held. If none held for any time, the readings count equally.
// A value that holds over several windows is noted only in the first and the last of them, and carry() adds it to those between.
class TimeWeightedMean {
 public:
  void add_reading(double value) {
    readings_.add(value);
    ++count_;
  }
  void hold(double value, Time from, Time until, int64_t series = 1) {
    if (until <= from) return;
    const double ticks = static_cast<double>(word_of(until) - word_of(from)) * static_cast<double>(series);
    area_.add(value * ticks);
    ticks_ += ticks;
  }
  void begin_long_hold(double value) { begun_.add(value); }
  void end_long_hold(double value) { ended_.add(value); }
  // Is called for the windows in order. `held` changes from what holds before this window to what holds after it.
  void carry(HeldValues& held, Time from, Time until) {
    held.remove(ended_);
    if (held.count() > 0) hold(held.mean(), from, until, held.count());
    held.add(begun_);
  }
  bool empty() const { return count_ == 0 && ticks_ == 0; }
  double value() const { return ticks_ > 0 ? area_.value() / ticks_ : readings_.value() / static_cast<double>(count_); }

 private:
  RealSum area_, readings_;
  HeldValues begun_, ended_;
  double ticks_ = 0;
  uint64_t count_ = 0;
};

}  // namespace ringlet::series

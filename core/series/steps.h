// Operators on the step from one reading of a series to the next: the increase of a meter, and the time-weighted mean. Pure.
//
// Always holds
//   - a step depends only on its reading and the two before it, so steps add up however a period is split
#pragma once

#include <algorithm>
#include <cmath>

#include "core/series/summary.h"

namespace ringlet::series {

// The last two readings of a meter. A drop of less than a tenth is a negative step. After a larger drop the meter was reset, and has
// counted its new value since then. A single zero between two readings within a tenth of each other is ignored.
class Meter {
 public:
  // Returns the increase since the last reading, or 0 for the first.
  double step_to(Kind kind, Word value) {
    double increase = has_reading_ ? step(kind, last_, value) : 0;
    if (has_reading_ && real_of(kind, last_) == 0 && are_near(real_of(kind, earlier_), real_of(kind, value)))
      increase = step(kind, earlier_, value) - step(kind, earlier_, last_);
    earlier_ = last_;
    last_ = value;
    has_reading_ = true;
    return increase;
  }

 private:
  static bool are_near(double a, double b) { return 10 * std::abs(a - b) <= std::max(std::abs(a), std::abs(b)); }
  static double difference(Kind kind, Word from, Word to) {
    if (kind == Kind::real) return real_of(kind, to) - real_of(kind, from);
    return integer_of(to) < integer_of(from) ? -static_cast<double>(from - to) : static_cast<double>(to - from);
  }
  static double step(Kind kind, Word from, Word to) {
    const double rise = difference(kind, from, to);
    return rise >= 0 || -10 * rise < std::abs(real_of(kind, from)) ? rise : real_of(kind, to);
  }

  Word earlier_ = 0, last_ = 0;
  bool has_reading_ = false;
};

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

// A meter's readings as a list of levels, and the test of whether the step between two levels is plain. Pure.
//
// Equal readings in a row are one level, so a glitch or a sleep that repeats a value is one level however long it lasts. A plain step is
// one that the steps around it make credible. It counts as it is. All other steps are for meter_verdicts.h.
//
// Always holds
//   - whether a step is plain depends only on the kNearSteps steps on either side, and more readings never make a plain step doubtful
//   - thin_out() keeps those steps around each step that is not plain, and at both ends
#pragma once

#include <algorithm>
#include <cmath>
#include <span>
#include <vector>

#include "core/series/meter_facts.h"
#include "core/series/number.h"

namespace ringlet::series {

inline constexpr size_t kNearSteps = 5;
inline constexpr double kUsualFactor = 3;     // a step may be so many times one that the meter has certainly taken
inline constexpr double kCredibleFactor = 8;  // beyond so many times the pace around it, a step stands out
inline constexpr double kEstablishedSteps =
    300;                                       // a reading of so many steps is more than a day of quarter-hourly ones
inline constexpr double kJitterSteps = 0.125;  // a drop of this part of a step is jitter
inline constexpr double kFlickerShare = 1e-5;  // of the reading: a change in its last digits
inline constexpr double kDayTicks = 86'400'000.;
inline constexpr double kCycleTicksMax = 35 * kDayTicks;  // a counter that starts again does so at least monthly

struct MeterRules {
  Kind kind = Kind::real;
  MeterFacts facts = {};
};

// The members after `last` describe the step from the previous level to this one.
struct Level {
  static constexpr uint32_t kNoOwner = UINT32_MAX;

  Word value = 0;
  Time first = 0, last = 0;
  uint32_t skipped = 0;       // levels that were left out before this one. All their steps were plain
  float peak = 0;             // the largest of those steps
  uint32_t owner = kNoOwner;  // for the caller, who has yet to count the step
  bool is_plain = false;      // if false, it may not have been tested yet
};

// Step i leads from level i - 1 to level i.
class MeterSteps {
 public:
  MeterSteps(std::span<const Level> levels, const MeterRules& rules) : levels_(levels), rules_(rules) {}

  bool is_plain(size_t i) const;
  // A quick test that only plain steps pass, and most of them do: the third of three similar rises.
  // REQUIRES: none of them has skipped levels
  bool keeps_rising(size_t i) const {
    if (i < 3 || !levels_[i - 1].is_plain || !levels_[i - 2].is_plain) return false;
    const double size = rise(i), last = rise(i - 1);
    return size > 0 && 4 * size <= value(i - 1) && std::max(size, last) <= kUsualFactor * std::min(last, rise(i - 2)) &&
           !is_too_fast(i) && !spans_years(i);
  }

  double value(size_t i) const { return real_of(rules_.kind, levels_[i].value); }
  double difference(size_t from, size_t to) const {  // exact for large integers too
    const Word a = levels_[from].value, b = levels_[to].value;
    if (rules_.kind == Kind::real) return value(to) - value(from);
    return integer_of(b) < integer_of(a) ? -static_cast<double>(a - b) : static_cast<double>(b - a);
  }
  double rise(size_t i) const { return difference(i - 1, i); }

 protected:
  static double ticks_between(Time from, Time to) {
    return to > from ? static_cast<double>(word_of(to) - word_of(from)) : 1;
  }
  double ticks(size_t i) const { return ticks_between(levels_[i - 1].last, levels_[i].first); }
  bool is_step(size_t i) const { return i >= 1 && i < levels_.size() && levels_[i].skipped == 0; }
  bool is_net() const { return rules_.facts.kind == MeterKind::net; }
  bool is_lifetime() const { return rules_.facts.kind == MeterKind::lifetime; }
  bool is_resetting() const { return rules_.facts.kind == MeterKind::resetting; }
  // The reading drops by a tenth or more, or it more than doubles.
  bool is_fall(size_t i) const { return !is_net() && -10 * rise(i) >= std::abs(value(i - 1)); }
  bool is_steep(size_t i) const { return !is_net() && rise(i) > value(i - 1); }
  // Whether so much time has passed that a daily counter has started again.
  bool spans_a_day(size_t i) const { return ticks(i) >= 0.9 * kDayTicks; }
  // No meter is read so seldom, so a wrong clock has dated one of the two readings.
  bool spans_years(size_t i) const { return ticks(i) > 3 * 365 * kDayTicks; }
  // A meter that has just started may send 0 with a time of years ago. So long a gap would explain any reading after it.
  bool follows_old_zero(size_t i) const { return value(i - 1) == 0 && ticks(i) > kCycleTicksMax; }

  // The owner's largest rate rules steps out. Over a long gap it allows almost any new meter or false reading, so it settles only the
  // short steps of a meter whose kind is declared too: a lifetime meter's rises, and all steps of a counter that starts again.
  bool has_max_rate() const { return rules_.facts.max_rate > 0; }
  bool exceeds_rate(double amount, size_t from,
                    size_t to) const;  // between two levels, with all the time that the first was held
  bool is_too_fast(size_t i) const { return has_max_rate() && exceeds_rate(std::abs(rise(i)), i - 1, i); }
  double allowance(size_t i) const;  // what such a counter may count in this step. Certain unless it spans a day

  // What the meter counts in that time at the pace of step i, but at least that step: clocks jitter, and registers count whole units.
  double at_pace_of(size_t i, double time) const {
    const double own = ticks(i), size = std::abs(rise(i));
    return time > own ? size * (time / own) : size;
  }
  // The same for the smaller of the steps i - 1 and i, or 0 unless they go the same way. A glitch never takes two such steps.
  double sustained(size_t i, double time) const;

  bool is_flicker(size_t i) const;  // of a drop

  std::span<const Level> levels_;
  const MeterRules& rules_;
};

// Leaves out the levels that no verdict can depend on. REQUIRES: no plain step has an owner
void thin_out(std::vector<Level>& levels, const MeterRules& rules);

}  // namespace ringlet::series

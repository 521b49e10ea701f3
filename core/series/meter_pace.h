// MeterPace: how fast a meter counts around a step, and what can therefore have flowed during it. Pure.
//
// Always holds: a pace depends only on the kNearSteps steps on either side.
#pragma once

#include <array>

#include "core/series/meter_levels.h"

namespace ringlet::series {

class MeterPace : protected MeterSteps {
 protected:
  enum class Sides : uint8_t { both, before, after };

  MeterPace(std::span<const Level> levels, const MeterRules& rules) : MeterSteps(levels, rules) {}

  // Whether a step next to this rise undoes it, as at an end of a short excursion.
  bool is_mirrored(size_t i) const {
    if (is_step(i - 1) ? 2 * rise(i - 1) <= -rise(i) && value(i) >= 0.99 * value(i - 2) : is_steep(i)) return true;
    return is_step(i + 1) && 2 * rise(i + 1) <= -rise(i) && value(i - 1) > 0 && value(i + 1) >= 0.99 * value(i - 1);
  }

  // What the meter counts in that time, to judge by the steps before `first` and after `last`. 0: they do not tell.
  double pace(size_t first, size_t last, double time, Sides sides = Sides::both) const {
    std::array<double, 2 * kNearSteps> singles{};
    size_t count = 0;
    double most = 0;
    for (size_t away = 1; away < kNearSteps; ++away) {
      const size_t before = first > away && sides != Sides::after ? first - away : 0;
      const size_t after = sides != Sides::before ? last + away : levels_.size();
      most = std::max({most, sustained(before, time), sustained(after + 1, time)});
      for (const size_t i : {before, after})
        if (is_step(i) && (is_net() || (rise(i) > 0 && !is_mirrored(i)))) singles[count++] = at_pace_of(i, time);
    }
    if (count == 0) return most;
    std::ranges::sort(std::span(singles).first(count));
    return std::max(most, singles[(count - 1) / 2]);
  }

  // The same around one step. Where it leads from or to a level that took long to count, the other side may be garbage.
  double pace_at(size_t i) const {
    if (paces_.empty()) paces_.assign(levels_.size(), -1);
    if (paces_[i] < 0) paces_[i] = find_pace_at(i);
    return paces_[i];
  }
  double find_pace_at(size_t i) const {
    if (is_steep(i) || is_fall(i)) {
      const Sides lower = is_steep(i) ? Sides::before : Sides::after;
      const double step = pace(i, i, ticks(i), lower);
      if (step > 0 && std::min(value(i - 1), value(i)) >= kEstablishedSteps * step) return step;
    }
    return pace(i, i, ticks(i));
  }

  // The most that can have flowed during the step without raising suspicion.
  double credible(size_t i) const { return std::max(kCredibleFactor * pace_at(i), allowance(i)); }
  bool is_allowed(size_t i, double amount) const { return amount <= allowance(i) && !spans_a_day(i); }
  bool is_mild(size_t i) const { return !is_fall(i) && !is_too_fast(i) && std::abs(rise(i)) <= credible(i); }
  bool may_have_restarted(size_t i) const { return value(i) >= 0 && !exceeds_rate(value(i), i - 1, i); }
  bool falls_to_start(size_t i) const { return is_fall(i) && may_have_restarted(i) && value(i) <= credible(i); }

 private:
  mutable std::vector<double> paces_;  // by level: pace_at(), or -1 until it is needed
};

}  // namespace ringlet::series

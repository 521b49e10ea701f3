// is_plain() runs for every reading, and usually ends at the first pair of steps that it looks at.
#include "core/series/meter_levels.h"

#include "core/base/must.h"

namespace ringlet::series {

bool MeterSteps::exceeds_rate(double amount, size_t from, size_t to) const {
  constexpr double kTicksMin = 1000;
  const double time = std::max(kTicksMin, ticks_between(levels_[from].first, levels_[to].first)) + rules_.facts.lag;
  return has_max_rate() && amount > rules_.facts.max_rate * time * (1 + kFlickerShare);
}

double MeterSteps::allowance(size_t i) const {
  const bool is_lifetime_rise =
      rules_.facts.kind == MeterKind::lifetime && rise(i) > 0 && !is_steep(i) && !spans_a_day(i);
  return is_resetting() || is_lifetime_rise ? rules_.facts.max_rate * ticks(i) * (1 + kFlickerShare) : 0;
}

// The rounding of a float beside a rise, or last digits that go back and forth.
bool MeterSteps::is_flicker(size_t i) const {
  const double size = -rise(i), level = std::abs(value(i - 1));
  const bool is_beside_rise = (is_step(i - 1) && rise(i - 1) > 0) || (is_step(i + 1) && rise(i + 1) > 0);
  if (rules_.kind == Kind::real && size <= 0x1p-22 * level && is_beside_rise) return true;
  return size <= kFlickerShare * level &&
         ((is_step(i - 1) && difference(i - 2, i) == 0) || (is_step(i + 1) && difference(i - 1, i + 1) == 0));
}

double MeterSteps::sustained(size_t i, double time) const {
  if (!is_step(i) || !is_step(i - 1)) return 0;
  const bool rises = rise(i) > 0;
  if (rises != (rise(i - 1) > 0)) return 0;
  if (rises ? is_steep(i) && is_steep(i - 1) : is_fall(i) || is_fall(i - 1)) return 0;
  return std::min(at_pace_of(i, time), at_pace_of(i - 1, time));
}

bool MeterSteps::is_plain(size_t i) const {
  if (levels_[i].is_plain) return true;
  if (spans_years(i)) return false;
  const double size = std::abs(rise(i));
  const bool drops = !is_net() && rise(i) < 0;
  if (drops ? is_flicker(i) : size <= kFlickerShare * std::abs(value(i - 1))) return true;
  if (is_fall(i) || (!is_net() && 4 * rise(i) > value(i - 1))) return false;  // garbage takes such steps all the time
  if (is_too_fast(i) || follows_old_zero(i) || (drops && 1000 * size > value(i - 1))) return false;
  const bool follows_rise = i >= 2 && (!is_step(i - 1) || rise(i - 1) > 0);
  if (!drops && follows_rise && size <= allowance(i) && !spans_a_day(i)) return true;
  // A false value is easily near a small counter's true one. So a step that is large beside the reading must also begin at a
  // reading to which the counter has climbed in an ordinary way.
  const bool is_small = !is_net() && kEstablishedSteps * size > value(i - 1);
  if (is_small && !follows_rise) return false;
  const double time = drops ? 0 : ticks(i), most = is_small && is_step(i - 1) ? std::max(size, rise(i - 1)) : size;
  const double factor = drops ? kJitterSteps : kUsualFactor;
  for (size_t away = 1; away < kNearSteps; ++away)
    if ((i > away && most <= factor * sustained(i - away, time)) || most <= factor * sustained(i + away + 1, time))
      return true;
  return false;
}

// A level is left out by adding it to the `skipped` of the next one, whose step then spans both.
void thin_out(std::vector<Level>& levels, const MeterRules& rules) {
  const MeterSteps steps(levels, rules);
  const auto as_peak = [](double rise) { return static_cast<float>(std::clamp(rise, 0., 1e38)); };
  const size_t count = levels.size();
  size_t kept = 0, previous_open = 0, next_open = 0;  // the nearest steps that are not plain; both ends count as such
  for (size_t i = 0; i < count; ++i) {
    if (next_open <= i) {
      previous_open = i;
      for (next_open = i + 1; next_open < count && levels[next_open].is_plain;) ++next_open;
    }
    if (i - previous_open <= kNearSteps || next_open - i <= kNearSteps + 1) {
      levels[kept++] = levels[i];
      continue;
    }
    Level& next = levels[i + 1];
    MUST(levels[i].owner == Level::kNoOwner);
    if (levels[i].skipped == 0) levels[i].peak = as_peak(steps.difference(kept - 1, i));
    if (next.skipped == 0) next.peak = as_peak(steps.rise(i + 1));
    next.peak = std::max(next.peak, levels[i].peak);
    next.skipped = static_cast<uint32_t>(std::min<uint64_t>(uint64_t{1} + next.skipped + levels[i].skipped, INT32_MAX));
  }
  levels.resize(kept);
}

}  // namespace ringlet::series

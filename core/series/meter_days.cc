// A climb is a stretch of positive readings without a fall. A daily counter's climb is shorter than a day, so if the climbs on both
// sides of a zero take a day or more together, the counter has started again between them.
#include "core/series/meter_days.h"

#include "core/series/meter_verdicts.h"

namespace ringlet::series {
namespace {

constexpr double kJitterTicks = 60'000;      // of a device's schedule
constexpr double kSummerTicks = 3'600'000.;  // by which a local midnight moves

class DayJudge : MeterSteps {
 public:
  DayJudge(std::span<const Level> levels, const MeterRules& rules) : MeterSteps(levels, rules) {
    for (size_t i = 1; i < levels.size(); ++i)
      if (is_step(i) && -100 * rise(i) > value(i - 1)) falls_.push_back(i);
  }

  bool is_within_a_day(size_t zero) const {
    if (counts_equal_batches(zero) || has_long_climb() || restarts_at_any_time()) return false;
    const auto next = std::ranges::upper_bound(falls_, zero);
    const size_t previous = next - falls_.begin() < 2 ? 0 : next[-2];
    const Time begin = climb_begin(previous);
    if (ticks_between(begin, climb_end(next)) >= kDayTicks - kJitterTicks) return false;
    if (next != falls_.end() || previous == 0 || !is_held(zero - 1)) return true;
    // The second climb has not ended yet, so the hour of the previous restart must tell.
    const Time restart = levels_[previous].first;
    const double days = std::ceil(ticks_between(restart, begin) / kDayTicks);
    return ticks_between(restart, levels_[zero + 1].first) < (days * kDayTicks) - kJitterTicks;
  }

 private:
  using Fall = std::vector<size_t>::const_iterator;

  bool is_held(size_t level) const { return levels_[level].first != levels_[level].last; }
  Time climb_begin(size_t fall) const {
    if (value(fall) > 0) return levels_[fall].first;
    return fall + 1 < levels_.size() ? levels_[fall + 1].first : levels_[fall].last;
  }
  Time climb_end(Fall next) const { return levels_[(next == falls_.end() ? levels_.size() : *next) - 1].last; }

  // Or is a switch.
  bool counts_equal_batches(size_t zero) const {
    const auto is_either = [&](const Level& level) {
      return level.value == levels_[zero].value || level.value == levels_[zero + 1].value;
    };
    const bool is_habit =
        is_held(zero - 1) ? ticks_between(levels_[0].first, levels_.back().last) >= kDayTicks : levels_.size() > 4;
    return (is_habit || value(zero + 1) == 1) && std::ranges::all_of(levels_, is_either);
  }

  bool has_long_climb() const {
    for (auto next = falls_.begin();; ++next) {
      const Time begin = climb_begin(next == falls_.begin() ? 0 : next[-1]);
      if (ticks_between(begin, climb_end(next)) > kDayTicks + kSummerTicks) return true;
      if (next == falls_.end()) return false;
    }
  }

  // Neither a false zero, after which the counter is back at once, nor the end of a spike.
  bool is_certain_restart(size_t fall) const {
    const bool ends_spike = is_step(fall - 1) && value(fall - 2) > 0 && value(fall) >= value(fall - 2);
    return fall + 1 < levels_.size() && (value(fall) > 0 ? !ends_spike : value(fall + 1) < value(fall - 1));
  }

  // Whether two restarts cannot have been at the same time of day. Each lies between the end of a climb and the beginning of the next.
  bool restarts_at_any_time() const {
    const auto differ = [&](size_t earlier, size_t later) {
      const double least = ticks_between(climb_begin(earlier), levels_[later - 1].last) - kSummerTicks;
      const double most = ticks_between(levels_[earlier - 1].last, climb_begin(later)) + kSummerTicks;
      return std::max(1., std::ceil(least / kDayTicks)) * kDayTicks > most;
    };
    for (auto later = falls_.begin(); later != falls_.end(); ++later)
      for (auto earlier = falls_.begin(); earlier != later && is_certain_restart(*later); ++earlier)
        if (is_certain_restart(*earlier) && differ(*earlier, *later)) return true;
    return false;
  }

  std::vector<size_t> falls_;
};

class PauseJudge : MeterSteps {
 public:
  using MeterSteps::MeterSteps;

  bool is_used_once_a_cycle(size_t fall) const {
    if (is_lifetime() || is_net() || value(fall) != 0 || levels_[fall].first == levels_[fall].last) return false;
    if (is_step(fall + 1) && is_too_fast(fall + 1)) return false;
    constexpr size_t kAroundSteps = 2 * kNearSteps;
    size_t pauses = 0;
    bool grows = false, is_unlike_lifetime = false;
    for (size_t i = fall - std::min(fall - 1, kAroundSteps); i <= fall + kAroundSteps && i < levels_.size(); ++i) {
      if (!is_step(i) || (value(i) == 0) == (value(i - 1) == 0)) return false;
      pauses += value(i) == 0 ? 1 : 0;
      if (i < 2 || value(i) == 0) continue;
      const double gain = difference(i - 2, i);
      grows |= gain > 0;
      is_unlike_lifetime |= gain < -value(i) / 1000 || gain > value(i) / 50;
    }
    return pauses >= 2 && (is_unlike_lifetime || !grows);
  }
};

}  // namespace

bool is_used_once_a_cycle(std::span<const Level> levels, const MeterRules& rules, size_t fall) {
  return PauseJudge(levels, rules).is_used_once_a_cycle(fall);
}

bool is_zero_within_a_day(std::span<const Level> levels, const MeterRules& rules, size_t zero) {
  const size_t begin = zero - std::min(zero, kContextLevels), end = std::min(levels.size(), zero + kContextLevels);
  return DayJudge(levels.subspan(begin, end - begin), rules).is_within_a_day(zero - begin);
}

}  // namespace ringlet::series

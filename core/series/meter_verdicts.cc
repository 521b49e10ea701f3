// Finds the excursions first, because both their ends would pass for restarts or jumps, and then judges the steps that remain.
//
// A healthy meter climbs by steps of a size that it is seen to take, and a counter that starts again falls to no more than such a step.
// Every other step is in doubt, unless it is jitter, rolls over or belongs to an excursion from a level that is too high for such a counter. A doubt
// then spreads to the steps around it, because any of them may begin or end at the false reading.
#include "core/series/meter_verdicts.h"

#include <array>
#include <optional>
#include <ranges>
#include <tuple>

#include "core/series/meter_days.h"
#include "core/series/meter_pace.h"

namespace ringlet::series {
namespace {

constexpr size_t kExcursionPlacesMax = 64;       // see `places_`
constexpr size_t kAroundSteps = 2 * kNearSteps;  // how far a doubt spreads
constexpr double kFarFactor = 30;                // times the pace: no jitter and no restart is so large
constexpr double kImpossibleFactor = 1000;       // times every step nearby
constexpr double kYoungReadingMax = 100;  // what a counter may reach from 0 in a step, if no other step gives a measure
constexpr double kHabitTicks = 5 * kDayTicks;  // in so long a time, a meter has shown its largest steps

struct Register {
  double size = 0;  // the value at which it shows 0 again
  bool is_binary = false, is_scaled = false;
};

// The smallest register that can show the value: decimal digits, or 16 to 32 bits with up to three decimal places.
Register register_for(double value) {
  Register best{1000};
  while (best.size <= value && best.size < 1e18) best.size *= 10;
  for (const double bits : {0x1p16, 0x1p24, 0x1p31, 0x1p32})
    for (const double scale : {1., 10., 100., 1000.})
      if (bits / scale > value && bits / scale < best.size) best = {bits / scale, true, scale != 1};
  return best;
}

class StepJudge : MeterPace {
 public:
  StepJudge(std::span<const Level> levels, const MeterRules& rules, Beginning beginning)
      : MeterPace(levels, rules), beginning_(beginning), verdicts_(levels.size()), is_taken_(levels.size()) {}

  std::vector<Verdict> run() && {
    for (size_t i = 1; i < levels_.size(); ++i)
      if (is_plain(i))
        verdicts_[i].amount = rise(i);
      else
        open_.push_back(i);
    // The first level may be a false value that was held, and only the step to it can show that.
    if (is_step(1)) verdicts_[1].wants_earlier = is_held(0) || (rise(1) < 0 && !is_net());
    if (open_.empty()) return std::move(verdicts_);
    measure();
    const std::vector<Excursion> excursions = find_excursions();
    for (const Excursion& excursion : excursions) count_excursion(excursion);
    for (const Excursion& excursion : excursions) doubt_excursion(excursion);
    for (const size_t i : open_) {
      want_changes(i, i, i, kAroundSteps + 1);
      if (is_open(i - 1) && is_open(i - 2))
        verdicts_[i].wants_earlier |= changes_[i] < kExcursionPlacesMax;  // see spread_doubts()
      if (is_taken_[i]) continue;
      if (is_fall(i))
        judge_fall(i);
      else
        rise(i) < 0 && !is_net() ? judge_drop(i) : judge_jump(i);
    }
    spread_doubts();
    return std::move(verdicts_);
  }

 private:
  struct Excursion {
    size_t leaves, returns;
    bool is_doubtful = false;
  };
  struct Cycle {  // what shows that a counter starts again by itself
    bool is_known = false;
    size_t other_restart = 0;  // 0: only that it is young
  };

  bool is_open(size_t i) const { return std::ranges::binary_search(open_, i); }

  void measure() {
    changes_.assign(levels_.size(), 0);
    places_.assign(levels_.size(), 0);
    for (size_t i = 1, previous = 0; i < levels_.size(); ++i) {
      changes_[i] = changes_[i - 1] + 1 + levels_[i].skipped;
      places_[i] = places_[previous] + std::min<uint64_t>(changes_[i] - changes_[previous], 2 * kNearSteps + 2);
      if (is_open(i)) previous = i;
    }
  }

  bool is_short() const { return changes_.back() <= kAroundSteps; }
  bool is_near_start(size_t i) const { return places_[i] < kContextLevels; }
  bool is_near_end(size_t i) const { return places_.back() - places_[i] < kContextLevels; }
  bool are_in_reach(size_t earlier, size_t later) const {
    return places_[later] - places_[earlier] <= kExcursionPlacesMax &&
           changes_[later] - changes_[earlier] < kContextChanges;
  }

  // Notes that the verdict on `step` needs so many changes before `first` and after `last`.
  void want_changes(size_t step, size_t first, size_t last, uint64_t changes) {
    verdicts_[step].wants_earlier |= is_near_start(first) && changes_[first] < changes;
    verdicts_[step].wants_later |= is_near_end(last) && changes_.back() - changes_[last] < changes;
  }
  void want_all(size_t step) { want_changes(step, step, step, kContextChanges); }

  // --- the steps that the meter is seen to take ---

  // A meter that is not ready yet sends 0, so this step may be its whole register.
  bool leaps_from_zero(size_t i) const { return value(i - 1) == 0 && rise(i) > kYoungReadingMax && !is_resetting(); }

  bool is_held(size_t level) const { return levels_[level].first != levels_[level].last; }
  bool climbs(size_t i) const { return is_step(i) && !is_taken_[i] && (is_net() || rise(i) > 0); }

  // What step i proves that the meter can count in that time. False values make two large rises in a row only if one is held while
  // the meter moves on, or next to a drop that the rises undo. A plain step may be somewhat too large, so it proves half its size.
  double proven_by(size_t i, double time) const {
    if (is_taken_[i]) return 0;
    if (levels_[i].skipped != 0) return levels_[i].peak / 2;
    if (!climbs(i)) return 0;
    const auto open = std::ranges::upper_bound(open_, i + 3);
    if (open == open_.begin() || open[-1] + 3 < i) return std::abs(rise(i)) / 2;  // as if thin_out() had left it out
    const double own = at_pace_of(i, time), alone = is_plain(i) ? own / 2 : 0;
    if (!climbs(i - 1)) return alone;
    const double pair = std::min(own, at_pace_of(i - 1, time));
    if (climbs(i - 2) && climbs(i + 1) &&
        std::abs(rise(i)) > kImpossibleFactor * std::max(std::abs(rise(i - 2)), std::abs(rise(i + 1))))
      return alone;  // two false values in a row
    const bool undoes_drop = is_step(i - 2) && -10 * rise(i - 2) > rise(i - 1) && value(i) >= value(i - 3);
    const bool is_undone =
        is_step(i + 1) && -10 * rise(i + 1) > rise(i) && value(i - 2) > 0 && value(i + 1) >= value(i - 2);
    if (!is_held(i - 1) && !undoes_drop && !is_undone) return std::max(alone, pair);
    return climbs(i - 2) ? std::max(alone, std::min(pair, at_pace_of(i - 2, time))) : alone;
  }

  // Whether the meter is seen to count about so much in that time, by proof or in two separate bursts. Looks nearby first.
  // REQUIRES: the step is not plain
  bool is_usual(size_t step, double amount, double time) const {
    if (amount <= 0) return amount == 0;
    const double limit = kImpossibleFactor * std::max(amount, pace_at(step));  // garbage proves nothing
    size_t bursts = 0;
    const auto is_seen = [&](size_t i) {  // a stretch of plain steps is seen whole or not at all, as after thin_out()
      if (i == 0 || i >= levels_.size()) return false;
      const auto next = std::ranges::upper_bound(open_, i);
      return i < step ? are_in_reach(*next, step) : are_in_reach(step, next[-1]);
    };
    for (size_t away = 0; is_seen(step - away) || is_seen(step + away); ++away)
      for (const size_t i : {step - away, step + away}) {
        if (!is_seen(i)) continue;
        if (const double proven = proven_by(i, time); amount <= kUsualFactor * proven && proven <= limit) return true;
        if (i == step || !is_open(i) || !climbs(i - 1) || !climbs(i) || !climbs(i + 1) || is_held(i - 1) || is_held(i))
          continue;
        if (std::max(amount / std::abs(rise(i)), std::abs(rise(i)) / amount) > 2 ||
            amount > kEstablishedSteps * pace_at(step))
          continue;
        if (++bursts == 2) return true;
      }
    return false;
  }

  // Whether a healthy counter could have taken the step. A series that is too short to show its habits has the benefit of the doubt.
  bool is_ordinary(size_t i) {
    const double amount = is_fall(i) ? value(i) : std::abs(rise(i));
    if (exceeds_rate(amount, i - 1, i)) return false;
    if (leaps_from_zero(i) && follows_old_zero(i) && !is_usual(i, amount, 0)) {
      want_all(i);
      return false;
    }
    if (is_allowed(i, amount) || is_usual(i, amount, ticks(i))) return true;
    want_all(i);
    if (!is_mild(i) && !falls_to_start(i)) return false;
    const bool is_new = ticks_between(levels_[0].first, levels_.back().last) < kHabitTicks;
    return is_net() ||
           (is_short() && !leaps_from_zero(i) && (is_new || amount <= (kUsualFactor + 1) * largest_near(i)));
  }

  // --- counters that start again ---

  bool is_restart(size_t i) const {
    if (!is_step(i + 1) || !is_fall(i) || rise(i + 1) <= 0 || value(i + 1) >= 0.9 * value(i - 1)) return false;
    const auto is_burst = [&](double amount) {
      return amount <= kEstablishedSteps * pace_at(i) && is_usual(i, amount, 0);
    };
    return (falls_to_start(i) || is_burst(value(i))) &&
           (rise(i + 1) <= kCredibleFactor * pace(i, i + 1, ticks(i + 1)) || is_burst(rise(i + 1)));
  }

  // A daily or session counter has another restart within a cycle of this fall, or has grown as if it had begun within one.
  Cycle cycle_around(size_t fall, std::initializer_list<size_t> askers) {
    if (is_lifetime() || is_resetting()) return {is_resetting()};
    const auto is_near = [&](size_t earlier, size_t later) {
      return ticks_between(levels_[earlier].last, levels_[later - 1].first) <= kCycleTicksMax;
    };
    const auto at = std::ranges::lower_bound(open_, fall);
    const double top = value(fall - 1);
    const bool reaches_start = is_near_start(fall) && is_near(0, fall);
    // In a new series, a lifetime meter that is a few weeks old grows just as a monthly counter does.
    const double cycle = reaches_start && beginning_ == Beginning::of_series ? kHabitTicks : kCycleTicksMax;
    bool only_climbs = true, grows_fast = false;
    for (auto i = at; i != open_.begin() && are_in_reach(i[-1], fall) && is_near(i[-1], fall); --i) {
      const size_t step = i[-1];
      if (is_restart(step)) return {true, step};
      only_climbs &= rise(step) > 0 && (rise(step) <= top / 4 || is_mild(step));
      const double share = 1 - value(step) / top, time = ticks_between(levels_[step].first, levels_[fall - 1].first);
      grows_fast |= only_climbs && share >= 0.05 && time <= share * cycle;
    }
    for (const size_t asker : askers) verdicts_[asker].wants_earlier |= reaches_start;
    for (auto i = at + 1; i != open_.end() && are_in_reach(fall, *i) && is_near(fall, *i); ++i)
      if (is_restart(*i)) return {true, *i};
    const bool began_low =
        only_climbs && beginning_ == Beginning::of_series && value(0) <= top / 2 && (is_plain(1) || is_mild(1));
    if (grows_fast || (reaches_start && began_low)) return {true};
    if (!reaches_start || beginning_ != Beginning::open)
      for (const size_t asker : askers)
        verdicts_[asker].wants_later |= is_near_end(fall) && is_near(fall, levels_.size());
    return {};
  }

  // Whether the counter is read daily or less often, and falls again within three readings.
  bool is_read_too_seldom(size_t fall) const {
    const auto falls_too = [&](size_t i) { return is_step(i) && !is_taken_[i] && is_fall(i) && value(i) > 0; };
    return spans_a_day(fall) && value(fall) > 0 &&
           std::ranges::any_of(std::array{fall - 3, fall - 2, fall - 1, fall + 1, fall + 2, fall + 3}, falls_too);
  }

  // --- excursions ---

  // Whether the second step leads back to the level that the first has left.
  std::optional<Excursion> excursion_between(size_t leaves, size_t returns) {
    const double level = value(leaves - 1), gain = difference(leaves - 1, returns), off = value(returns - 1) - level;
    const double depth = std::abs(rise(leaves)), away = std::min(depth, std::abs(off));
    const uint64_t length = changes_[returns] - changes_[leaves];
    if (gain < -away / 10 || (off < 0 ? rise(returns) <= 0 : gain >= off / 2) || (level <= 0 && !is_net())) return {};
    if (length > 1 && is_mild(returns)) return {};
    if (is_resetting() && is_fall(leaves) && !is_too_fast(returns) &&
        (std::abs(rise(returns)) <= allowance(returns) || pace(leaves, returns, 0) == 0))
      return {};

    // A meter does not come back below its level.
    const double step = pace(leaves, returns, 0);
    const double jitter = step > 0 ? std::clamp(away / 1000, step, kCredibleFactor * step) : away / 1000;
    if (gain < -std::max(jitter, kFlickerShare * std::abs(level))) return {};
    if (is_lifetime() && is_fall(leaves) && gain <= away / 10) return Excursion{leaves, returns};
    // A reading that rose and went on moving is a counter's day, unless the level or the rise is huge.
    const bool is_spike = off > 0 && away > kImpossibleFactor * std::max(level, step);
    const bool has_wandered =
        (off > 0) != (rise(leaves) > 0) || (off > 0 && kCredibleFactor * std::abs(off - depth) > level);
    if (has_wandered && !is_spike && (depth < level / 2 || level < kImpossibleFactor * step)) return {};
    // The level must stand out from the pace. Otherwise this is how any small counter behaves.
    if (!is_lifetime() && !is_spike && std::min(depth, is_net() ? depth : level) < kCredibleFactor * step) return {};
    const bool is_odd = (gain == 0 && length > 1) || gain < -std::abs(level) / 100 || (gain > level && !is_net());
    if (step == 0) {
      if (gain > away / 10 || (level == 1 && gain == 0)) return {};  // the second is a switch
      return Excursion{leaves, returns, is_odd || gain <= 0 || gain > away / 100};
    }

    // It lands where the meter would be by now. If it does not, only a direct return to a high level is taken for one.
    const double time = ticks_between(levels_[leaves - 1].last, levels_[returns].first);
    const double reach = pace(leaves, returns, time);
    const bool lands = gain <= kCredibleFactor * reach;
    if (!lands && gain > away / 10 && (length > 1 || depth < kFarFactor * step || gain > kImpossibleFactor * reach))
      return {};

    // A counter that starts again can pass its old level in a step, in a burst or during an outage.
    const size_t fall = off < 0 ? leaves : returns;
    const size_t other = off < 0 ? returns : leaves;
    if (is_fall(fall) && !is_lifetime() && std::max(value(fall), rise(other)) <= kImpossibleFactor * pace_at(other)) {
      const bool is_small = level < kImpossibleFactor * step;
      if (is_small)
        for (const size_t end : {leaves, returns}) want_all(end);
      const bool is_close =
          length == 1 && gain <= std::max(4 * step, away / 100) && depth >= kFarFactor * step && !is_resetting();
      const bool has_climbed = length > 1 && is_small && (off > 0 || rise(leaves + 1) > 0);
      const bool is_healthy =
          is_usual(fall, value(fall), ticks(fall)) && is_usual(other, rise(other), is_close ? 0 : ticks(other));
      if ((has_climbed || is_healthy) && cycle_around(fall, {leaves, returns}).is_known) return {};
    }
    const bool has_gained_much = gain > kUsualFactor * reach && !is_usual(returns, gain, time);
    return Excursion{leaves, returns, !lands || has_gained_much || is_odd};
  }

  // The time between two glitches of the same value looks like an excursion too. So where two share a step or cross, the one wins in
  // which the meter moved least, then the one after which it had advanced. Returns the inner ones first.
  std::vector<Excursion> find_excursions() {
    std::vector<Excursion> all;
    for (auto leaves = open_.begin(); leaves != open_.end(); ++leaves) {
      if (is_mild(*leaves) || is_used_once_a_cycle(levels_, rules_, *leaves)) continue;
      std::optional<Excursion> found;
      for (auto back = leaves + 1; !found && back != open_.end() && are_in_reach(*leaves, *back); ++back)
        found = excursion_between(*leaves, *back);
      if (found) all.push_back(*found);
    }
    std::ranges::sort(all, {}, [this](const Excursion& one) {
      const bool borders_plain_step =
          (one.leaves > 1 && is_plain(one.leaves - 1)) || (is_step(one.returns + 1) && is_plain(one.returns + 1));
      return std::tuple(changes_[one.returns] - changes_[one.leaves], value(one.returns) <= value(one.leaves - 1),
                        !borders_plain_step, rise(one.leaves) > 0, one.leaves);
    });
    std::erase_if(all, [this](const Excursion& one) {
      for (size_t i = one.leaves; i <= one.returns; ++i)
        if (const size_t other = verdicts_[i].partner;
            other != 0 && (i == one.leaves || i == one.returns || other < one.leaves || other > one.returns))
          return true;
      verdicts_[one.leaves].partner = one.returns;
      verdicts_[one.returns].partner = one.leaves;
      return false;
    });
    return all;
  }

  // Steps far inside a long excursion look ordinary to a query that sees neither end, so they count, and the return makes up for them.
  void count_excursion(const Excursion& one) {
    const uint64_t length = changes_[one.returns] - changes_[one.leaves];
    double inside = 0;
    for (size_t i = one.leaves; i <= one.returns; ++i) {
      Verdict& verdict = verdicts_[i];
      if (!is_plain(i)) {
        verdict.amount = is_mild(i) && value(i - 1) >= 0 ? rise(i) : 0;
        if (length > kNearSteps && falls_to_start(i)) verdict.amount = value(i);
      }
      want_changes(i, one.leaves, one.returns, length + kNearSteps + 1);
      is_taken_[i] = true;
      if (i != one.returns) inside += verdict.amount;
    }
    verdicts_[one.returns].amount = difference(one.leaves - 1, one.returns) - inside;
    for (size_t i = one.leaves; i <= one.returns && length > 1; ++i) {
      verdicts_[i].doubt = Doubt::shifted;
      verdicts_[i].partner = i == one.returns ? one.leaves : one.returns;
    }
  }

  // A restart can hide in an excursion, so the level must be more than the meter counts in two cycles. A cycle is a day,
  // or at least a month and a dozen readings if those are a day or more apart.
  void doubt_excursion(const Excursion& one) {
    constexpr uint64_t kChangesToSee = 200;
    const bool may_restart = !is_lifetime() && !is_net();
    const double level = value(one.leaves - 1);
    const double cycle = spans_a_day(one.leaves) ? std::max(kCycleTicksMax, 12 * ticks(one.leaves)) : kDayTicks;
    const double gain = difference(one.leaves - 1, one.returns);
    bool is_doubtful = one.is_doubtful || exceeds_rate(gain, one.leaves - 1, one.returns) ||
                       (may_restart && is_short() && kEstablishedSteps * gain > level);
    for (size_t i = one.leaves - std::min(one.leaves - 1, kContextLevels);
         may_restart && !is_doubtful && i < std::min(levels_.size(), one.returns + kContextLevels); ++i)
      is_doubtful = proven_by(i, 2 * cycle) > level ||
                    (i > one.leaves && i < one.returns && verdicts_[i].amount > 0 && at_pace_of(i, 2 * cycle) > level);
    for (const size_t end : {one.leaves, one.returns}) {
      want_changes(end, one.leaves, one.returns, kChangesToSee);
      if (is_doubtful) doubt(end, Doubt::excursion, verdicts_[end].amount);
    }
  }

  // --- single steps ---

  void doubt(size_t i, Doubt why, double amount) {
    verdicts_[i].amount = amount;
    verdicts_[i].doubt = why;
    want_all(i);
  }

  double over_the_top(size_t i, const Register& full) const { return full.size - value(i - 1) + value(i); }
  bool may_roll_over(size_t i, const Register& full) const {
    return value(i - 1) < full.size && value(i - 1) >= 0.9 * full.size && value(i) <= full.size / 2 &&
           !exceeds_rate(over_the_top(i, full), i - 1, i) &&
           over_the_top(i, full) <= std::max(credible(i), pace(i, i, 0) == 0 ? full.size / 100 : 0);
  }

  // A daily counter often ends near a round number, so one that is known to start again rolls over only at a binary limit.
  bool judge_roll_over(size_t i) {
    constexpr double kRegisterStepsMin = 100;  // no register is made to fill sooner
    const Register full = register_for(value(i - 1));
    if (is_resetting() || !may_roll_over(i, full)) return false;
    const double amount = over_the_top(i, full), step = pace_at(i);
    const Cycle cycle = cycle_around(i, {i});
    if (cycle.is_known) {
      if (!full.is_binary || (full.is_scaled && (amount > 3 * step || full.size < 200 * step))) return false;
      if (cycle.other_restart != 0 && !may_roll_over(cycle.other_restart, full)) return false;
    }
    verdicts_[i].amount = amount;
    if (step > 0 && amount > kUsualFactor * step && !is_usual(i, amount, ticks(i))) doubt(i, Doubt::restart, amount);
    if (!cycle.is_known && full.size < kRegisterStepsMin * step) doubt(i, Doubt::restart, amount);
    if (value(i) != 0) return true;
    want_all(i);  // it may only have fallen asleep
    if (!is_step(i + 1) || (is_held(i) && amount != 1)) doubt(i, Doubt::restart, amount);
    return true;
  }

  // A fall that no return follows: a roll-over, a restart from zero, or a new meter.
  void judge_fall(size_t i) {
    const double to = value(i), step = pace_at(i);
    if (to < 0) return doubt(i, Doubt::left_out, 0);
    if (judge_roll_over(i)) return;
    verdicts_[i].amount = to;
    if (to == 0 && (!is_step(i + 1) || (step == 0 && value(i - 1) == 1))) return;  // nothing has flowed so far
    if (!may_have_restarted(i)) return doubt(i, Doubt::too_fast, 0);
    const Cycle cycle = cycle_around(i, {i});
    // Growth alone is weak evidence of a cycle, so the fall must then also fit the pace of the moment.
    const bool is_vouched_for = cycle.other_restart != 0 || is_resetting() || falls_to_start(i);
    if (!cycle.is_known) {
      if (step > 0 && !falls_to_start(i)) return doubt(i, Doubt::left_out, 0);
      doubt(i, Doubt::restart, to);
    } else if (is_read_too_seldom(i)) {
      doubt(i, Doubt::seldom, to);
    } else if ((!is_ordinary(i) || !is_vouched_for) && step > 0) {
      doubt(i, Doubt::restart, to);
    }
  }

  // A drop of less than a tenth that belongs to no excursion. It is jitter, the next start of a counter that had counted little, or a fault.
  void judge_drop(size_t i) {
    const double size = -rise(i), level = value(i - 1);
    const bool may_be_start = 100 * size > level && may_have_restarted(i);
    if (may_be_start) want_all(i);
    if (may_be_start && (value(i) <= allowance(i) || is_usual(i, value(i), ticks(i))) &&
        cycle_around(i, {i}).is_known) {
      verdicts_[i].amount = value(i);
      if (spans_a_day(i)) doubt(i, Doubt::restart, value(i));
      return;
    }
    verdicts_[i].amount = -size;
    const double step = pace(i, i, 0);
    if (size <= kJitterSteps * step || is_usual(i, kUsualFactor * size / kJitterSteps, 0)) return;
    // If the drop is slight or the next step undoes it, one of the two readings was probably false, and the steps around make up for it.
    const bool is_undone = is_step(i + 1) && difference(i - 1, i + 1) >= 0 && rise(i + 1) > 1.5 * step;
    const bool undoes = is_step(i - 1) && difference(i - 2, i) >= 0 && rise(i - 1) > 1.5 * step;
    const bool is_slight = 10'000 * size <= level;
    if (step == 0 && is_slight && (is_undone || undoes)) return want_all(i);  // the last digits of an idle meter
    if (is_undone || undoes || (is_slight && (step == 0 || is_mild(i)))) return doubt(i, Doubt::jump, -size);
    doubt(i, Doubt::left_out, 0);
  }

  // Whether the series begins with zeros, and later shows that the meter sends zeros while it sleeps. Its first value must be
  // so many times what it then counts until it sleeps again, or it may be a new meter.
  bool wakes_first(size_t i, double days) const {
    const auto falls_asleep = [&](size_t step) {
      return are_in_reach(i, step) && value(step) == 0 && verdicts_[step].partner > step &&
             value(i) > days * difference(i, step - 1);
    };
    return i == 1 && beginning_ == Beginning::of_series && value(0) == 0 && std::ranges::any_of(open_, falls_asleep);
  }

  // A rise of an ordinary size can still be the return from a false zero, if it leads straight back to the old level.
  void doubt_false_zero(size_t i) {
    if (is_net() || !is_step(i - 1) || value(i - 1) != 0 || value(i - 2) <= 0 || difference(i - 2, i) < 0) return;
    want_all(i);
    const double reach = pace(i - 1, i, ticks_between(levels_[i - 2].last, levels_[i].first));
    const bool lands = difference(i - 2, i) < kUsualFactor * reach && value(i - 2) > kCredibleFactor * pace_at(i);
    if ((lands && !is_usual(i, rise(i), ticks(i))) || is_zero_within_a_day(levels_, rules_, i - 1))
      doubt(i, Doubt::jump, rise(i));
  }

  // The same if the meter has counted on since that zero. Several such returns would pass for a counter's usual bursts.
  void doubt_late_return(size_t i) {
    if (is_net() || is_resetting() || rise(i) < std::max(kFarFactor / 2 * pace_at(i), value(i - 1))) return;
    const auto earlier = std::ranges::subrange(open_.begin(), std::ranges::lower_bound(open_, i)) | std::views::reverse;
    const auto last = std::ranges::find_if(earlier, [&](size_t step) { return !is_mild(step); });
    if (last == earlier.end() || !is_fall(*last) || *last + 1 == i || !are_in_reach(*last, i)) return;
    const size_t fall = *last;
    const double gain = difference(fall - 1, i);
    const double reach = pace(fall, i, ticks_between(levels_[fall - 1].last, levels_[i].first));
    // Among bursts, any burst lands within reach, so only a very close landing is evidence there.
    const bool stands_out = kUsualFactor * reach < rise(i) || kFarFactor * gain < value(i);
    // The longer ago the fall, the likelier a chance landing. So the leap must then be the fall's size, plus about two steps.
    const bool undoes_fall = std::abs(rise(fall) + rise(i) - (2 * pace_at(i))) <= pace_at(i);
    if (gain >= 0 && gain < kUsualFactor * reach && stands_out && (fall + kNearSteps > i || undoes_fall))
      doubt(i, Doubt::jump, rise(i));
  }

  // A rise, or any step of a net meter, that belongs to no excursion. It counts unless it cannot have flowed, and is in doubt if it is unusual.
  void judge_jump(size_t i) {
    constexpr double kSureDays = 100;
    const double amount = rise(i), size = std::abs(amount), from = std::abs(value(i - 1)), step = pace_at(i);
    verdicts_[i].amount = amount;
    if (value(i - 1) < 0 && !is_net() && is_mild(i)) return doubt(i, Doubt::jump, amount);
    const bool is_impossible =
        step > 0 && size > kImpossibleFactor * std::max(step, largest_near(i)) && size > from / 10;
    const bool leaves_high_level =
        is_steep(i) && ((step > 0 && size > kImpossibleFactor * step && from > kEstablishedSteps * step) ||
                        (from > kYoungReadingMax && size > kImpossibleFactor * from));
    if (!is_mild(i)) want_all(i);  // even if it is ordinary, it may lie within an excursion
    if (((!is_impossible && !leaves_high_level) || is_allowed(i, size)) && is_ordinary(i)) {
      doubt_late_return(i);
      return doubt_false_zero(i);
    }
    want_all(i);
    if (wakes_first(i, kFarFactor)) {
      verdicts_[i].amount = 0;
      if (!wakes_first(i, kSureDays)) doubt(i, Doubt::left_out, 0);
      return;
    }
    if (is_too_fast(i)) return doubt(i, Doubt::too_fast, 0);
    if (step == 0) {
      doubt_false_zero(i);
      if (amount > 0 && (leaps_from_zero(i) || (from > 0 && size > kFarFactor * from))) doubt(i, Doubt::jump, amount);
      return;
    }
    if (is_impossible) return doubt(i, Doubt::left_out, 0);
    if (size > from / (amount < 0 ? 10'000 : 1000) || is_unprecedented(i)) doubt(i, Doubt::jump, amount);
  }

  // Whether the step is several times every other that the meter has taken in days, also for the time that it took.
  bool is_unprecedented(size_t step) const {
    double most = largest_near(step), seen = 0;
    for (size_t i = 1; i < levels_.size(); ++i) {
      if (i == step || !are_in_reach(std::min(i, step), std::max(i, step))) continue;
      most = std::max<double>(most, climbs(i) ? std::abs(rise(i)) : levels_[i].peak);
      seen += ticks_between(levels_[i - 1].first, levels_[i].first);
    }
    return seen >= kHabitTicks && std::abs(rise(step)) > kUsualFactor * most;
  }

  double largest_near(size_t step) const {
    double most = 0;
    for (size_t i = step >= kNearSteps ? step - kNearSteps + 1 : 1; i < step + kNearSteps; ++i)
      if (i != step && is_step(i) && rise(i) > 0 && !is_mirrored(i)) most = std::max(most, at_pace_of(i, ticks(step)));
    return most;
  }

  // --- the steps around a doubt ---

  // A fall that ends well above zero may be a restart after a quiet day, but two of them within half a day are noise.
  bool is_noise(size_t step) const {
    const auto is_shallow = [&](size_t i) {
      return is_step(i) && !is_taken_[i] && value(i) > value(i - 1) / 4 && value(i) < 0.99 * value(i - 1) &&
             ticks_between(levels_[std::min(i, step)].first, levels_[std::max(i, step)].first) < kDayTicks / 2;
    };
    if (is_resetting() || is_net() || !is_shallow(step)) return false;
    for (size_t away = 1; away <= kAroundSteps; ++away)
      if (is_shallow(step - away) || is_shallow(step + away)) return true;
    return false;
  }

  // A doubt reaches the steps nearby, except small ones of a meter that has settled down, and goes on for as long as it has not.
  void spread_doubts() {
    std::vector<size_t> sources;
    for (const size_t i : open_) {
      Verdict& verdict = verdicts_[i];
      if (spans_years(i) && (verdict.doubt == Doubt::none || verdict.doubt == Doubt::shifted))
        doubt(i, Doubt::jump, verdict.amount);
      if (verdict.doubt == Doubt::none && is_noise(i)) doubt(i, Doubt::noise, verdict.amount);
      if (verdict.doubt != Doubt::none && verdict.doubt != Doubt::shifted) sources.push_back(i);
    }
    for (const size_t source : sources)
      for (size_t i = source - std::min(source - 1, kAroundSteps);
           i <= source + (is_open(i - 1) || is_open(i) ? kExcursionPlacesMax : kAroundSteps); ++i) {
        if (!is_step(i) || (verdicts_[i].doubt != Doubt::none && verdicts_[i].doubt != Doubt::shifted)) continue;
        const bool is_next = (is_open(i - 1) && is_open(i + 1)) || (i + 1 == source && is_open(i)) ||
                             (i == source + 1 && (is_open(i) || is_held(source)));
        if (!is_next && kEstablishedSteps * std::abs(rise(i)) <= std::abs(value(i - 1))) continue;
        verdicts_[i].partner = source;
        doubt(i, Doubt::noise, verdicts_[i].amount);
      }
  }

  const Beginning beginning_;
  std::vector<Verdict> verdicts_;
  std::vector<bool> is_taken_;     // by an excursion
  std::vector<size_t> open_;       // the steps that are not plain
  std::vector<uint64_t> changes_;  // by level: since the first
  // The same, but a stretch of plain steps counts only as much as thin_out() keeps of it.
  std::vector<uint64_t> places_;
};

}  // namespace

std::vector<Verdict> judge_steps(std::span<const Level> levels, const MeterRules& rules, Beginning beginning) {
  return StepJudge(levels, rules, beginning).run();
}

}  // namespace ringlet::series

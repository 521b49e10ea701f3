// Calendar: what happens to a site in each round of a simulated year (year_sim_test.cc). A pure function of the seed.
//
// A season has every kind of trouble once. The target's troubles and the machines' are placed independently, so they overlap in
// another way in each season. The days after the last season are calm.
#pragma once

#include <algorithm>
#include <vector>

#include "core/base/must.h"
#include "core/env/seeded_rng.h"

namespace ringlet::sim::year {

inline constexpr int kSeasonDays = 44;

enum class TargetState : uint8_t { fine, offline, full, rejects_rows, lacks_table, loses_answers };
enum class MachineState : uint8_t {
  fine,
  all_off,
  one_off,
  clock_days_ahead,
  clock_hours_behind,
  clock_unset,  // the machine boots in 1970
};

struct Round {
  TargetState target = TargetState::fine;
  MachineState machines = MachineState::fine;
  size_t machine = 0;  // to which `machines` applies
};

class Calendar {
 public:
  Calendar(uint64_t seed, int days, int seasons, int rounds_per_day, size_t machines)
      : dice_(seed), rounds_per_day_(rounds_per_day), rounds_(static_cast<size_t>(days) * rounds_per_day) {
    MUST(seasons * kSeasonDays <= days);
    for (int season = 0; season < seasons; ++season) {
      plan_target(season);
      plan_machines(season, machines);
    }
  }

  int rounds() const { return static_cast<int>(rounds_.size()); }
  const Round& operator[](int round) const { return rounds_.at(static_cast<size_t>(round)); }

  // For how many rounds the machines run before the target takes what was written in this one.
  int rounds_in_backlog(int round) const {
    int waited = 0;
    for (; round + 1 < rounds() && !(is_open(round) && is_open(round + 1)); ++round)
      waited += (*this)[round].machines == MachineState::all_off ? 0 : 1;
    return waited;
  }

 private:
  struct Spell {
    Round what;
    int hours = 0;
  };

  bool is_open(int round) const {
    return (*this)[round].target == TargetState::fine && (*this)[round].machines != MachineState::all_off;
  }
  int between(int least, int most) { return least + static_cast<int>(dice_.below(most - least + 1)); }

  // One outage of about three weeks, which no backlog holds, and one of each kind that lasts about a day.
  void plan_target(int season) {
    using enum TargetState;
    constexpr TargetState kLongOutages[] = {offline, full, offline, rejects_rows};
    std::vector<Spell> spells = {{{kLongOutages[season % 4]}, between(19 * 24, 23 * 24)}};
    for (const TargetState state : {offline, full, rejects_rows, lacks_table, loses_answers})
      spells.push_back({{state}, between(12, 36)});
    place(season, spells, [](const Round& what, Round& round) { round.target = what.target; });
  }

  // The times without power and the step forward are longer than the table keeps its rows.
  void plan_machines(int season, size_t machines) {
    using enum MachineState;
    std::vector<Spell> spells;
    const auto add = [&](MachineState state, int hours) {
      spells.push_back({{.machines = state, .machine = dice_.below(machines)}, hours});
    };
    add(all_off, 8 * 24);
    if (machines > 1) add(one_off, 14 * 24);
    for (const MachineState state : {clock_days_ahead, clock_hours_behind, clock_unset}) add(state, between(4, 8));
    place(season, spells, [](const Round& what, Round& round) {
      round.machines = what.machines;
      round.machine = what.machine;
    });
  }

  // In a random order, with at least a day before each.
  template <class Set>
  void place(int season, std::vector<Spell> spells, Set set) {
    int spare_hours = kSeasonDays * 24;
    for (const Spell& spell : spells) spare_hours -= 24 + spell.hours;
    MUST(spare_hours >= 0);
    for (int hour = season * kSeasonDays * 24; !spells.empty(); spells.pop_back()) {
      std::swap(spells[dice_.below(spells.size())], spells.back());
      const int gap = between(0, std::min(spare_hours, 2 * spare_hours / static_cast<int>(spells.size() + 1)));
      spare_hours -= gap;
      const int from = hour + 24 + gap;
      hour = from + spells.back().hours;
      for (int round = from * rounds_per_day_ / 24; round < hour * rounds_per_day_ / 24; ++round)
        set(spells.back().what, rounds_.at(static_cast<size_t>(round)));
    }
  }

  SeededRng dice_;
  const int rounds_per_day_;
  std::vector<Round> rounds_;
};

}  // namespace ringlet::sim::year

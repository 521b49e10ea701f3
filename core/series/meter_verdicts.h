// Decides what each step of a meter counts, and which steps are in doubt. Pure. web/docs/report.md states the rules for users.
//
// A step that is not plain (meter_levels.h) is one of these, tried in this order:
//   - an end of an excursion: the reading leaves its level and jumps back. Together, all its steps count the difference of the levels
//   - a roll-over of a decimal or binary register, or a restart from zero. Both count what flowed
//   - a jump, as that to a new meter. It is left out if it cannot have flowed, which goes for every drop beyond jitter
//
// Always holds
//   - a verdict depends only on levels within kContextLevels and kContextChanges, so the parts of a period add up
//   - a verdict that more levels could change says so
#pragma once

#include <string>

#include "core/series/meter_levels.h"

namespace ringlet::series {

inline constexpr size_t kContextLevels = 96;          // after thin_out()
inline constexpr uint64_t kContextChanges = 262'144;  // with the levels that it left out

enum class Doubt : uint8_t {
  none,
  seldom,     // a counter starts again about as often as it is read, so restarts may hide in its rises
  restart,    // of a meter that is not known to start again; it was counted
  left_out,   // a step that cannot have flowed
  too_fast,   // the same by the owner's largest rate
  jump,       // unusually large, but counted
  noise,      // counted, but the readings around it go up and down as no meter's do
  excursion,  // taken for a glitch, though it may have been a restart or a new meter
  shifted,    // the meter moved during an excursion, so the total is right only for a group that has both its ends
};

struct Verdict {
  double amount = 0;
  Doubt doubt = Doubt::none;
  size_t partner = 0;  // the other end of its excursion, or for Doubt::noise the step that the doubt has spread from
  bool wants_earlier = false, wants_later = false;
};

enum class Beginning : uint8_t {
  of_series,  // the first level is the series' first
  open,       // earlier levels can still be read
  closed,
};

// One verdict for each level, about the step to it.
std::vector<Verdict> judge_steps(std::span<const Level> levels, const MeterRules& rules, Beginning beginning);

struct DoubtfulStep {
  Doubt doubt = Doubt::none;
  Time time = 0;
  double from = 0, to = 0;
};

// `call` is like "increase(kwh)", and `series` may be empty.
std::string doubt_warning(const std::string& call, const std::string& series, const DoubtfulStep& step,
                          bool has_later_ones, const MeterFacts& facts);

}  // namespace ringlet::series

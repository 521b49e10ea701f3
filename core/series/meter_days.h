// Tells a daily counter's restart from a false zero, by the pattern of its days. Pure.
//
// If such a counter is read a few times a day, or has counted little, the sizes of its steps cannot tell the two apart.
#pragma once

#include "core/series/meter_levels.h"

namespace ringlet::series {

// Whether the counter may be one that starts again once a day, and the readings on both sides of this zero may be of the same day.
// REQUIRES: a step leads to the zero, and the next one leads back to the old level or above it
bool is_zero_within_a_day(std::span<const Level> levels, const MeterRules& rules, size_t zero);

// A reading that only alternates between a pause at 0 and one value is that of a counter with one use in each cycle, or of a lifetime
// meter that sleeps. The latter is likelier only if the values grow, by little beside their level, and never fall.
bool is_used_once_a_cycle(std::span<const Level> levels, const MeterRules& rules, size_t fall);

}  // namespace ringlet::series

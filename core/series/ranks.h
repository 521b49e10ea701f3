// Aggregates that need all values of a window. They reorder the values. Pure.
#pragma once

#include <optional>
#include <span>

#include "core/series/number.h"

namespace ringlet::series {

Word select_rank(Kind kind, std::span<Word> values, size_t index);         // the value that sorting would put there
std::optional<uint64_t> percentile_index(uint64_t count, double percent);  // of percentile()
// The value whose rank is nearest to `percent` of their number, where the smallest has rank 1. nullopt if no value has that rank.
std::optional<Word> percentile(Kind kind, std::span<Word> values, double percent);
// The middle value, or the mean of the two middle ones. REQUIRES: there is a value.
double median(Kind kind, std::span<Word> values);

}  // namespace ringlet::series

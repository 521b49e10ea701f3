// How long a memory card lasts, at the pace at which the node has written of late. Pure.
//
// A card that says how much of its life is used is believed. Of others nobody knows: they are taken to bear kCardRewrites writes of their whole
// size, as cheap ones do, and to have been new when the node began.
#pragma once

#include <optional>

#include "core/env/host_probe.h"
#include "core/storage/compaction/flash_days.h"

namespace ringlet {

inline constexpr uint64_t kCardRewrites = 300;
inline constexpr size_t kCardDaysLeast = 3;  // whole days that a pace is known from

// `written_bytes`: since the node's first start. Nothing while the pace is not known.
std::optional<double> card_seconds_left(const FlashCard& card, uint64_t written_bytes, const FlashDays& days);

}  // namespace ringlet

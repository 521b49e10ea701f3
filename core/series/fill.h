// What an empty window shows. Pure.
#pragma once

#include <optional>

#include "core/series/number.h"

namespace ringlet::series {

enum class FillKind : uint8_t { none, null, constant, previous, linear };  // none: empty windows are left out

struct FillRule {
  FillKind kind = FillKind::none;
  Word constant = 0;  // of the kind of the values that it stands among
};

// The value of the empty window that begins at `time`, from the nearest windows before and after it that have one. nullopt: null.
// Only a line needs `after`. A line of integers is cut toward zero, and Kind::bytes has none; its words are the caller's handles.
std::optional<Word> fill(FillRule rule, Kind kind, Time time, std::optional<Sample> before,
                         std::optional<Sample> after);

}  // namespace ringlet::series

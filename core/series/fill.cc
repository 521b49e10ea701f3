// A line is computed in doubles.
#include "core/series/fill.h"

#include <algorithm>

#include "core/base/must.h"

namespace ringlet::series {
namespace {

double ticks_between(Time a, Time b) { return static_cast<double>(word_of(std::max(a, b)) - word_of(std::min(a, b))); }

Word on_line(Kind kind, Time time, Sample before, Sample after) {
  MUST(before.time != after.time);
  const double from = real_of(kind, before.value), rise = real_of(kind, after.value) - from;
  const double value = from + rise * ticks_between(before.time, time) / ticks_between(before.time, after.time);
  if (kind == Kind::real) return word_of(value);
  return word_of(value >= 0x1p63 ? INT64_MAX : static_cast<int64_t>(std::max(value, -0x1p63)));
}

}  // namespace

std::optional<Word> fill(FillRule rule, Kind kind, Time time, std::optional<Sample> before,
                         std::optional<Sample> after) {
  if (rule.kind == FillKind::constant) return rule.constant;
  if (rule.kind == FillKind::previous && before) return before->value;
  if (rule.kind == FillKind::linear && kind != Kind::bytes && before && after)
    return on_line(kind, time, *before, *after);
  return std::nullopt;
}

}  // namespace ringlet::series

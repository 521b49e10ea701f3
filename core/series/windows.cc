// A window is found on the local clocks first. Then each of its edges is followed through the zone's changes of offset.
#include "core/series/windows.h"

#include <algorithm>

#include "core/base/must.h"
#include "core/data/time_text.h"
#include "core/data/time_zone.h"

namespace ringlet::series {
namespace {

constexpr size_t kSpansMax = 1024;
constexpr int32_t kMonthsMax = 12 * 10000;
constexpr int64_t kShiftDaysMax = 2;  // no zone has moved its clocks by more

int64_t divide_down(int64_t a, int64_t b) { return a / b - (a % b < 0 ? 1 : 0); }
int64_t remainder_of(int64_t a, int64_t b) { return a % b + (a % b < 0 ? b : 0); }

// These three stop at the limits of Time.
Time plus(Time time, int64_t ticks) { return __builtin_elementwise_add_sat(time, ticks); }
Time minus(Time time, int64_t ticks) { return __builtin_elementwise_sub_sat(time, ticks); }
Time times(int64_t count, int64_t ticks) {
  if (count > INT64_MAX / ticks) return INT64_MAX;
  return count < INT64_MIN / ticks ? INT64_MIN : count * ticks;
}

bool is_limit(Time time) { return time == INT64_MIN || time == INT64_MAX; }
Time edge_plus(Time edge, int64_t ticks) { return is_limit(edge) ? edge : plus(edge, ticks); }

Window fixed_window(Time time, int64_t length, int64_t offset) {
  const int64_t past = remainder_of(remainder_of(time, length) - remainder_of(offset, length), length);
  return {minus(time, past), plus(time, length - 1 - past)};
}

int64_t first_day_of(int64_t months_since_1970) {
  const auto month = static_cast<unsigned>(remainder_of(months_since_1970, 12) + 1);
  return days_from_civil(1970 + divide_down(months_since_1970, 12), month, 1);
}

// Whether the window goes on when the clocks move from `before` to `after`.
bool continues(Window local, Time before, Time after) {
  return local.contains(before) && local.contains(after) && (before != local.last || after != local.first);
}

}  // namespace

Result<Windows> Windows::make(WindowRule rule) {
  if (rule.length < 0 || rule.months < 0 || rule.months > kMonthsMax)
    return fail(Errc::invalid, "the length of a window must be positive and at most 10,000 years");
  if (rule.length != 0 && rule.months != 0)
    return fail(Errc::invalid, "a window cannot combine months with other units: use either, such as 1mo or 30d");
  if (!rule.zone.empty() && !zone_offset_at(rule.zone, 0))
    return fail(Errc::invalid, "unknown time zone '" + rule.zone + "': use an IANA name such as 'Europe/Berlin'");
  return Windows(std::move(rule));
}

Window Windows::local_window(Time local) const {
  if (rule_.months == 0) return fixed_window(local, rule_.length, rule_.offset);
  const Civil date = civil_from_days(divide_down(minus(local, rule_.offset), day()));
  const int64_t first = divide_down((date.year - 1970) * 12 + date.month - 1, rule_.months) * rule_.months;
  return {edge_plus(times(first_day_of(first), day()), rule_.offset),
          edge_plus(edge_plus(times(first_day_of(first + rule_.months), day()), -1), rule_.offset)};
}

// A day of UTC, or its part before or after the change of offset that it has.
Windows::Span Windows::span_at(Time time) {
  if (const auto known = spans_.lower_bound(time); known != spans_.end() && known->second.times.contains(time))
    return known->second;
  const int64_t second = ticks_per_second(rule_.tick);
  const auto offset_at = [&](int64_t seconds) { return zone_offset_at(rule_.zone, seconds).value_or(0) * second; };
  Span span{fixed_window(time, day(), 0)};
  int64_t early = divide_down(span.times.first, second), late = divide_down(span.times.last, second);
  span.offset = offset_at(early);
  if (const int64_t later_offset = offset_at(late); later_offset != span.offset) {
    while (late - early > 1) {
      const int64_t middle = early + (late - early) / 2;
      (offset_at(middle) == span.offset ? early : late) = middle;
    }
    if (time < late * second)
      span.times.last = late * second - 1;
    else
      span = {{late * second, span.times.last}, later_offset};
  }
  if (spans_.size() == kSpansMax) spans_.clear();
  return spans_[span.times.last] = span;
}

Time Windows::first_of(Window local, Span span) {
  if (const Time inside = plus(local.first, kShiftDaysMax * day()); inside < span.times.first) span = span_at(inside);
  for (;;) {
    const Time first = edge_plus(local.first, -span.offset), change = span.times.first;
    if (first > change || change == INT64_MIN) return first;
    const Span earlier = span_at(change - 1);
    if (!continues(local, plus(change - 1, earlier.offset), plus(change, span.offset))) return change;
    span = earlier;
  }
}

Time Windows::last_of(Window local, Span span) {
  if (const Time inside = minus(local.last, kShiftDaysMax * day()); inside > span.times.last) span = span_at(inside);
  for (;;) {
    const Time last = edge_plus(local.last, -span.offset), change = span.times.last;
    if (last < change || change == INT64_MAX) return last;
    const Span later = span_at(change + 1);
    if (!continues(local, plus(change, span.offset), plus(change + 1, later.offset))) return change;
    span = later;
  }
}

Window Windows::at(Time time) {
  if (rule_.is_whole()) return {};
  if (rule_.zone.empty()) return local_window(time);
  const Span span = span_at(time);
  const Window local = local_window(plus(time, span.offset));
  const Window window{first_of(local, span), last_of(local, span)};
  MUST(window.contains(time));
  return window;
}

int64_t Windows::zone_offset(Time time) { return rule_.zone.empty() ? 0 : span_at(time).offset; }

}  // namespace ringlet::series

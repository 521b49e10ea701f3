// In an abandoned span, old and new rows cannot be told apart. Both count, because a repeated alert is better than a missed one.
#include "core/features/alerts/future_rows.h"

#include <algorithm>

namespace ringlet::alerts {

bool FutureRows::add(int64_t time_ms, int64_t now_ms) {
  constexpr size_t kSpansMax = 4;
  const auto next = std::ranges::lower_bound(spans_, time_ms, {}, &Span::last);
  if (next != spans_.end() && next->first <= time_ms) return next->is_abandoned && time_ms <= now_ms;
  if (time_ms <= now_ms) {
    for (auto later = next; later != spans_.end(); ++later) later->is_abandoned = later->is_long();
  } else if (next != spans_.begin() && time_ms - next[-1].last <= kGapMillis) {
    next[-1] = {next[-1].first, time_ms};
  } else {
    spans_.insert(next, {time_ms, time_ms});
  }
  if (spans_.size() <= kSpansMax) return true;
  auto closest = spans_.begin() + 1;
  for (auto span = closest; span != spans_.end(); ++span)
    if (span->first - span[-1].last < closest->first - closest[-1].last) closest = span;
  closest[-1].last = closest->last;
  spans_.erase(closest);
  return true;
}

bool FutureRows::ends_at(int64_t time_ms) const { return std::ranges::count(spans_, time_ms, &Span::last) > 0; }

void FutureRows::forget_through(int64_t time_ms) {
  std::erase_if(spans_, [time_ms](const Span& span) { return span.last <= time_ms; });
}

// A long span is not read again. New rows before it count when the clock reaches them.
int64_t FutureRows::first_unread_ms(int64_t now_ms) const {
  const auto span = std::ranges::find_if(spans_, &Span::is_long);
  return 1 + (span == spans_.end() ? now_ms : std::max(now_ms, span->last));
}

void fields_of(Fields& f, FutureRows& rows) {
  f.list(rows.spans_, [&f](FutureRows::Span& span) { f(span.first, span.last, span.is_abandoned); });
}

}  // namespace ringlet::alerts

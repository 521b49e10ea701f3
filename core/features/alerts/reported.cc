// Joining the closest spans keeps the long gap of an outage open, into which a backlog falls.
#include "core/features/alerts/reported.h"

#include <algorithm>

namespace ringlet::alerts {

Reported Reported::all_through(int64_t time_ms) {
  Reported reported;
  reported.spans_.push_back({kNoTime, std::clamp(time_ms, kNoTime, -kNoTime - 2) + 1, true});
  return reported;
}

void Reported::add(int64_t first_ms, int64_t end_ms) {
  constexpr size_t kSpansMax = 8;
  spans_.reserve(spans_.size() + 1);
  spans_.insert(std::ranges::upper_bound(spans_, first_ms, {}, &Span::first),
                {first_ms, std::max(end_ms, first_ms + 1)});
  if (spans_.size() <= kSpansMax) return;
  // The gaps among the newer half stay, because that is where most late rows arrive.
  auto closest = spans_.begin() + 1;
  for (auto span = closest; span != spans_.end() - kSpansMax / 2; ++span)
    if (span->first - span[-1].end < closest->first - closest[-1].end) closest = span;
  closest[-1] = {closest[-1].first, std::max(closest[-1].end, closest->end), true};
  spans_.erase(closest);
}

bool Reported::overlaps(int64_t first_ms, int64_t end_ms) const {
  end_ms = std::max(end_ms, first_ms + 1);
  return std::ranges::any_of(spans_, [=](const Span& span) { return span.first < end_ms && first_ms < span.end; });
}

bool Reported::cut_at(int64_t time_ms) {
  for (Span& span : spans_) {
    if (span.is_joined || time_ms <= span.first || span.end <= time_ms) continue;
    span.end = time_ms;
    return true;
  }
  return false;
}

void fields_of(Fields& f, Reported& reported) {
  f(reported.open_ms);
  f.list(reported.spans_, [&f](Reported::Span& span) {
    f(span.first, span.end, span.is_joined);
    f.require(kNoTime <= span.first && span.first < span.end && span.end < -kNoTime);
  });
}

}  // namespace ringlet::alerts

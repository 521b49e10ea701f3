// Spans of one series and reason are joined where they touch. Housekeeping takes all that is older, so its spans are always joined.
#include "core/features/rollup/rollup_left.h"

#include <algorithm>
#include <array>

#include "core/base/fields.h"

namespace ringlet {
namespace {

constexpr uint8_t kLeftWindowsVersion = 1;
constexpr int64_t kLeftTimeMsMax = int64_t{1} << 62;

constexpr std::array<std::pair<std::string_view, std::string_view>, 6> kLeftReasons = {{
    {"housekeeping", "the series' oldest readings were deleted"},
    {"period", "a period was deleted, and no older reading remains in the window"},
    {"partition", "the partition was deleted"},
    {"emptied", "all readings of the window were deleted"},
    {"readings_gone", "other readings of the window were gone already"},
    {"late_values", "values arrived after earlier ones of the window were gone"},
}};

bool has_series(const LeftSpan& span, const std::vector<Bytes>& series) {
  return span.series.empty() || span.series == series;
}

// Moves the spans for which `joins` holds into `span`.
void absorb_spans(std::vector<LeftSpan>& spans, LeftSpan& span, auto joins) {
  std::erase_if(spans, [&](const LeftSpan& other) {
    if (other.reason != span.reason || !joins(other)) return false;
    span.first_ms = std::min(span.first_ms, other.first_ms);
    span.last_ms = std::max(span.last_ms, other.last_ms);
    return true;
  });
}

void limit_spans(std::vector<LeftSpan>& spans) {
  if (spans.size() <= LeftWindows::kSpansMax) return;
  std::array<size_t, kLeftReasons.size()> counts{};
  for (const LeftSpan& span : spans) ++counts[static_cast<size_t>(span.reason)];
  LeftSpan all{{}, static_cast<LeftReason>(std::ranges::max_element(counts) - counts.begin()), INT64_MAX, INT64_MIN};
  absorb_spans(spans, all, [](const LeftSpan&) { return true; });
  spans.push_back(std::move(all));
}

void left_window_fields(Fields& f, LeftWindowsByTarget& all) {
  f.version(kLeftWindowsVersion);
  f.list(all, [&f](auto& item) {
    f(item.first);
    f.list(item.second.spans, [&f](LeftSpan& span) {
      f(span.series);
      f.choice(span.reason, LeftReason::late_values);
      f(span.first_ms, span.last_ms);
      f.require(-kLeftTimeMsMax <= span.first_ms && span.first_ms <= span.last_ms && span.last_ms <= kLeftTimeMsMax);
    });
    f.require(item.second.spans.size() <= LeftWindows::kSpansMax);
  });
}

}  // namespace

std::string_view left_reason_name(LeftReason reason) { return kLeftReasons[static_cast<size_t>(reason)].first; }
std::string_view left_reason_text(LeftReason reason) { return kLeftReasons[static_cast<size_t>(reason)].second; }

void LeftWindows::add(LeftSpan span, int64_t every_ms) {
  if (span.first_ms > span.last_ms || span.first_ms < -kLeftTimeMsMax || span.last_ms > kLeftTimeMsMax) return;
  const auto covers = [&span](const LeftSpan& other) {
    return other.reason == span.reason && has_series(other, span.series) && other.first_ms <= span.first_ms &&
           span.last_ms <= other.last_ms;
  };
  if (std::ranges::any_of(spans, covers)) return;
  absorb_spans(spans, span, [&](const LeftSpan& other) {
    const bool touches = other.first_ms <= span.last_ms + every_ms && span.first_ms <= other.last_ms + every_ms;
    return other.series == span.series && (touches || span.reason == LeftReason::housekeeping);
  });
  spans.push_back(std::move(span));
  limit_spans(spans);
}

void LeftWindows::remove(const std::vector<Bytes>& series, int64_t first_ms, int64_t last_ms, int64_t every_ms) {
  const auto overlaps = [&](const LeftSpan& span) {
    return span.first_ms <= last_ms && first_ms <= span.last_ms && span.series == series;
  };
  if (std::ranges::none_of(spans, overlaps)) return;
  std::vector<LeftSpan> rest;
  for (const LeftSpan& span : spans) {
    if (!overlaps(span)) {
      rest.push_back(span);
      continue;
    }
    if (span.first_ms < first_ms && span.first_ms + every_ms <= first_ms)
      rest.push_back({series, span.reason, span.first_ms, first_ms - every_ms});
    if (last_ms < span.last_ms && last_ms <= span.last_ms - every_ms)
      rest.push_back({series, span.reason, last_ms + every_ms, span.last_ms});
  }
  spans = std::move(rest);
  limit_spans(spans);
}

std::optional<LeftReason> LeftWindows::find(const std::vector<Bytes>& series, int64_t beginning_ms) const {
  std::optional<LeftReason> found;
  for (const LeftSpan& span : spans)
    if (span.first_ms <= beginning_ms && beginning_ms <= span.last_ms && has_series(span, series) &&
        (!found || found == LeftReason::readings_gone))
      found = span.reason;
  return found;
}

Bytes encode_left_windows(const LeftWindowsByTarget& all) { return encode_record(all, left_window_fields); }

Result<LeftWindowsByTarget> decode_left_windows(BytesView bytes) {
  return decode_record<LeftWindowsByTarget>(bytes, left_window_fields, "metadata.db: the windows that roll-ups left");
}

}  // namespace ringlet

// Dates and times are read by CQL's parser, which stops at milliseconds. The finer digits are added here.
#include "core/features/ingest/mqtt/message_time.h"

#include <algorithm>
#include <charconv>

#include "core/data/time_text.h"
#include "core/data/time_zone.h"
#include "core/features/ingest/point_source.h"
#include "core/features/ingest/schema/conversion.h"

namespace ringlet::ingest {
namespace {

// The digits after the first point, in billionths.
int64_t fraction_of(std::string_view text) {
  const size_t point = text.find('.');
  int64_t fraction = 0, weight = 100'000'000;
  for (size_t i = point + 1; point != std::string_view::npos && i < text.size() && text[i] >= '0' && text[i] <= '9';
       ++i) {
    fraction += (text[i] - '0') * weight;
    weight /= 10;
  }
  return fraction;
}

std::optional<int64_t> parse_date_and_time_ms(const std::string& text, const TimeFormat& format) {
  constexpr int64_t kMillisPerSecond = 1000, kDaySeconds = 86'400;
  const std::optional<int64_t> as_utc = parse_timestamp_ms(text);
  if (!as_utc || format.zone.empty()) return as_utc;
  const std::optional<int64_t> first = parse_timestamp_ms(text + " " + std::string(format.zone));
  if (!first) return as_utc;  // the text has its own zone
  const int64_t local = *as_utc / kMillisPerSecond, before = (*as_utc - *first) / kMillisPerSecond;
  const int64_t after = zone_offset_seconds(format.zone, local + kDaySeconds).value_or(before);
  const int64_t set_back = before - after;
  if (set_back <= 0 || zone_offset_seconds(format.zone, local + set_back) != after) return first;
  const int64_t set_back_ms = set_back * kMillisPerSecond;
  return format.arrival_ns / kNanosPerMilli > *first + (set_back_ms / 2) ? *first + set_back_ms : *first;
}

}  // namespace

std::optional<int64_t> parse_message_time(std::string_view text, const TimeFormat& format) {
  constexpr int64_t kBillion = 1'000'000'000;
  const std::string plain = without_exponent(text);
  text = plain;
  int64_t count = 0, fraction_ns = 0, unit_ns = format.unit_ns;
  const auto [end, error] = std::from_chars(text.begin(), text.end(), count);
  const std::string_view rest(end, text.end());
  if (error == std::errc{} &&
      (rest.empty() || (rest.front() == '.' && rest.find_first_not_of("0123456789", 1) == std::string_view::npos))) {
    if (unit_ns == 0) unit_ns = unit_by_magnitude(count);
    fraction_ns = fraction_of(rest) * std::min(unit_ns, kBillion) / kBillion * (text.starts_with('-') ? -1 : 1);
  } else if (const auto ms = parse_date_and_time_ms(plain, format)) {
    count = *ms;
    unit_ns = kNanosPerMilli;
    fraction_ns = fraction_of(text) % kNanosPerMilli;
  } else {
    return std::nullopt;
  }
  int64_t ns = 0;
  if (__builtin_mul_overflow(count, unit_ns, &ns) || __builtin_add_overflow(ns, fraction_ns, &ns)) return std::nullopt;
  return ns;
}

}  // namespace ringlet::ingest

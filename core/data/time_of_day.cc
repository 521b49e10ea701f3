// Counts in local days, so that a day with 23 or 25 hours is still one day.
#include "core/data/time_of_day.h"

#include <string>

#include "core/base/utf8.h"
#include "core/data/time_zone.h"

namespace ringlet {
namespace {

constexpr int64_t kSecondsPerLocalDay = 60 * kMinutesPerDay;

int64_t local_seconds_at(std::string_view zone, int64_t utc_seconds) {
  return utc_seconds + zone_offset_at(zone, utc_seconds).value_or(0);
}

int64_t seconds_into_day(int64_t local_seconds) {
  return (local_seconds % kSecondsPerLocalDay + kSecondsPerLocalDay) % kSecondsPerLocalDay;
}

}  // namespace

std::optional<int64_t> parse_time_of_day(std::string_view text) {
  if (text.size() != 4 && text.size() != 5) return std::nullopt;
  const size_t colon = text.size() - 3;
  int64_t digits = 0;
  for (size_t i = 0; i < text.size(); ++i) {
    if (i == colon ? text[i] != ':' : text[i] < '0' || text[i] > '9') return std::nullopt;
    if (i != colon) digits = 10 * digits + (text[i] - '0');
  }
  if (digits % 100 >= 60 || digits > 2400) return std::nullopt;
  return digits / 100 * 60 + digits % 100;
}

Status check_time_zone(std::string_view zone) {
  if (zone.empty() || zone_offset_at(zone, 0)) return {};
  return fail(Errc::invalid,
              "the time zone " + printable(zone.substr(0, 64)) + " is unknown: use a name such as Europe/Berlin");
}

int64_t minute_of_day(std::string_view zone, int64_t utc_seconds) {
  return seconds_into_day(local_seconds_at(zone, utc_seconds)) / 60;
}

int64_t last_time_of_day(std::string_view zone, int64_t minute, int64_t utc_seconds, int64_t days_later) {
  const auto utc_of = [zone](int64_t local) { return local - zone_offset_seconds(zone, local).value_or(0); };
  const int64_t now = local_seconds_at(zone, utc_seconds);
  // Clocks that go back over midnight have already shown a time of tomorrow.
  int64_t local = now - seconds_into_day(now) + kSecondsPerLocalDay + 60 * minute;
  while (utc_of(local) > utc_seconds) local -= kSecondsPerLocalDay;
  return utc_of(local + days_later * kSecondsPerLocalDay);
}

}  // namespace ringlet

// Times of day on the clocks of a time zone, such as 02:00 in Europe/Berlin. Pure.
//
// Always holds
//   - a time of day comes once on every day: an hour later if the clocks skip it, and only the first time if they repeat it
//   - an empty zone is UTC, and so is one that this release does not know
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "core/base/result.h"

namespace ringlet {

inline constexpr int64_t kMinutesPerDay = 1440;

std::optional<int64_t> parse_time_of_day(std::string_view text);  // 6:30 or 06:30, up to 24:00, as minutes
Status check_time_zone(std::string_view zone);                    // Errc::invalid

int64_t minute_of_day(std::string_view zone, int64_t utc_seconds);
// The last moment up to `utc_seconds` at which the clocks showed that minute, or the one that many days after it.
int64_t last_time_of_day(std::string_view zone, int64_t minute, int64_t utc_seconds, int64_t days_later = 0);

}  // namespace ringlet

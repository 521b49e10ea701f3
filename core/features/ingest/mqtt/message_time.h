// The time that a JSON member states. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace ringlet::ingest {

struct TimeFormat {
  int64_t unit_ns = 0;    // of a count; 0: its magnitude decides
  std::string_view zone;  // of a date and time that names none; empty: UTC
  int64_t arrival_ns = 0;
};

// Nanoseconds since 1970, from a count, which may have a fraction and an exponent, or from a date and time. A local time that occurs twice
// is the one that is nearer to the arrival, so that the second hour does not overwrite the first.
std::optional<int64_t> parse_message_time(std::string_view text, const TimeFormat& format);

}  // namespace ringlet::ingest

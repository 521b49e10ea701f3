// Times of day in a time zone.
#include "core/data/time_of_day.h"

#include <doctest/doctest.h>

#include "core/data/time_text.h"

namespace ringlet {

TEST_SUITE("time of day") {
  TEST_CASE("a time of day has hours and minutes") {
    CHECK_EQ(parse_time_of_day("02:00"), 120);
    CHECK_EQ(parse_time_of_day("6:30"), 390);
    CHECK_EQ(parse_time_of_day("24:00"), 1440);
    for (const char* text : {"", "2", "2am", "0200", "02:60", "24:01", "-2:00", "02:00:00", "02.00", "2:0", " 2:00"})
      CHECK_FALSE(parse_time_of_day(text));
    CHECK(check_time_zone("Europe/Berlin"));
    CHECK_FALSE(check_time_zone("Berlin"));
  }

  TEST_CASE("a time of day comes once on the days on which the clocks change") {
    const auto next = [](const char* zone, int64_t minute, const char* after) {
      return timestamp_text(1000 * last_time_of_day(zone, minute, parse_timestamp_ms(after).value_or(0) / 1000, 1));
    };
    CHECK_EQ(next("Europe/Berlin", 150, "2026-03-28 01:30:00Z"), "2026-03-29 01:30:00.000Z");
    CHECK_EQ(next("Europe/Berlin", 150, "2026-03-29 01:30:00Z"), "2026-03-30 00:30:00.000Z");
    CHECK_EQ(next("Europe/Berlin", 150, "2026-10-25 00:29:59Z"), "2026-10-25 00:30:00.000Z");
    CHECK_EQ(next("Europe/Berlin", 150, "2026-10-25 01:10:00Z"), "2026-10-26 01:30:00.000Z");
    CHECK_EQ(next("Asia/Kolkata", 0, "2026-01-01 18:29:00Z"), "2026-01-01 18:30:00.000Z");
    CHECK_EQ(next("America/New_York", 120, "1970-01-01 00:00:00Z"), "1970-01-01 07:00:00.000Z");
    CHECK_EQ(minute_of_day("America/New_York", 0), 19 * 60);
  }
}

}  // namespace ringlet

#include "core/features/ingest/mqtt/message_time.h"

#include <doctest/doctest.h>

#include "core/data/time_text.h"

namespace ringlet::ingest {
namespace {

std::string in_utc(std::string_view text, std::string_view arrival) {
  constexpr int64_t kMillion = 1'000'000;
  const TimeFormat berlin{.zone = "Europe/Berlin", .arrival_ns = parse_timestamp_ms(arrival).value_or(0) * kMillion};
  const std::optional<int64_t> ns = parse_message_time(text, berlin);
  return ns ? timestamp_text(*ns / kMillion) : "rejected";
}

TEST_SUITE("ingest times") {
  TEST_CASE("a rule's time zone applies only to a date and time that names none") {
    CHECK_EQ(in_utc("2026-12-29T20:33:19", "2027-01-01"), "2026-12-29 19:33:19.000Z");
    CHECK_EQ(in_utc("2026-07-01 12:00:00.5", "2027-01-01"), "2026-07-01 10:00:00.500Z");
    for (const char* text : {"2026-01-05T12:00:00Z", "2026-01-05T15:00:00+03:00", "2026-01-05 12:00 UTC", "1767614400"})
      CHECK_EQ(in_utc(text, "2027-01-01"), "2026-01-05 12:00:00.000Z");
    CHECK_EQ(in_utc("12:30", "2027-01-01"), "rejected");
  }
  TEST_CASE("the hour that occurs twice does not overwrite itself") {
    CHECK_EQ(in_utc("2026-10-25T02:30:00", "2026-10-25T00:30:01Z"), "2026-10-25 00:30:00.000Z");
    CHECK_EQ(in_utc("2026-10-25T02:30:00", "2026-10-25T01:30:01Z"), "2026-10-25 01:30:00.000Z");
    CHECK_EQ(in_utc("2026-10-25T02:00:00", "2026-10-25T01:00:00Z"), "2026-10-25 01:00:00.000Z");
    CHECK_EQ(in_utc("2026-10-25T01:59:59", "2026-10-26"), "2026-10-24 23:59:59.000Z");
    CHECK_EQ(in_utc("2026-10-25T03:00:00", "2026-10-26"), "2026-10-25 02:00:00.000Z");
  }
}

}  // namespace
}  // namespace ringlet::ingest

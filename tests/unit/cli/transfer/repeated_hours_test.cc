// Local times around a change of the clocks get back the moments at which they were logged.
#include "cli/transfer/repeated_hours.h"

#include <doctest/doctest.h>

#include <algorithm>

#include "core/data/time_text.h"
#include "core/data/time_zone.h"

namespace ringlet::cli {
namespace {

// Each row is a series and a time in Berlin on 26 October 2025. The result has the pass of each repeated time, ? for a guess and ! for a collision.
std::string passes_of(const std::vector<std::string>& rows) {
  const FileZone zone = FileZone::named("Europe/Berlin").value();
  RepeatedHours hours;
  for (size_t i = 0; i < rows.size(); ++i)
    REQUIRE(hours.add({i, static_cast<uint8_t>(rows[i][0]), i,
                       zone.resolve(parse_timestamp_ms("2025-10-26 " + rows[i].substr(1)).value())}));
  hours.decide();
  std::string passes;
  for (size_t i = 0; i < rows.size(); ++i)
    if (const auto choice = hours.choice_at(i))
      passes.append(choice->is_second ? "2" : "1").append(choice->collides ? "!" : choice->is_guess ? "?" : "");
  return passes;
}

using LoggedMoments = std::vector<std::pair<int64_t, uint64_t>>;  // each with its series

void check_moments(const char* region, const LoggedMoments& log) {
  const FileZone zone = FileZone::named(region).value();
  RepeatedHours hours;
  std::vector<ZonedTime> times;
  for (const auto& [ms, series] : log) {
    times.push_back(zone.resolve(ms + (1000 * zone_offset_at(region, ms / 1000).value())));
    REQUIRE(hours.add({times.size() - 1, series, times.size(), times.back()}));
  }
  hours.decide();
  for (size_t i = 0; i < log.size(); ++i) {
    const RepeatedHours::Choice choice = hours.choice_at(i).value_or(RepeatedHours::Choice{});
    REQUIRE_EQ(choice.is_second ? times[i].second_ms : times[i].first_ms, log[i].first);
    REQUIRE_FALSE((choice.collides || choice.is_guess || times[i].kind == ZonedTime::Kind::skipped));
  }
}

TEST_SUITE("repeated hours") {
  TEST_CASE(
      "a log gets its moments back, forwards or backwards, by time or by series, also if it begins or ends in the "
      "hour") {
    for (const auto& [region, change] : {std::pair("Europe/Berlin", "2025-10-26 01:00"),
                                         {"Europe/Berlin", "2025-03-30 01:00"},
                                         {"America/Santiago", "2025-04-06 03:00"},
                                         {"Australia/Lord_Howe", "2025-04-05 15:00"}}) {
      for (const auto& [from, to] : {std::pair(-180, 180), {-30, 180}, {-180, 30}, {-30, 30}}) {
        LoggedMoments log;
        for (int64_t minute = from; minute < to; ++minute)
          for (const int64_t every : {1, 7, 10})
            if (minute % every == 0) log.emplace_back(parse_timestamp_ms(change).value() + (minute * 60'000), every);
        for (int layout = 0; layout < 4; ++layout) {
          if (layout == 2) std::ranges::sort(log, {}, [](const auto& one) { return std::pair(one.second, one.first); });
          check_moments(region, log);
          std::ranges::reverse(log);
        }
      }
    }
  }

  TEST_CASE("hourly readings are told apart, and a rare series follows the others") {
    CHECK_EQ(passes_of({"a1:00", "a2:00", "b2:00", "a2:00", "b2:00"}), "1122");
    CHECK_EQ(passes_of({"a2:00", "b2:00", "a2:00", "b2:00", "a1:00"}), "2211");
    CHECK_EQ(passes_of({"a1:40", "b2:05", "a2:40", "a2:10", "c2:20", "b2:30"}), "11222");
  }

  TEST_CASE("where the order shows nothing, the choice is a guess, and rows never merge in silence") {
    CHECK_EQ(passes_of({"a1:30", "a2:00", "a2:00", "a2:30", "a2:30"}), "1?2?1?2?");
    CHECK_EQ(passes_of({"a1:30", "a2:30", "a3:30"}), "1?");
    CHECK_EQ(passes_of({"a2:30", "a3:00"}), "2?");
    CHECK_EQ(passes_of({"a2:30", "a2:30", "a2:30"}), "1?2?2!");
    CHECK_EQ(passes_of({"a1:30", "a2:30", "a2:30", "a2:00"}), "11!2");
  }

  TEST_CASE("a header names its zone in many ways") {
    CHECK_EQ(zone_in_header("Date Time, GMT-07:00"), "GMT-07:00");
    CHECK_EQ(zone_in_header("Date Time - GMT +01:00"), "UTC+01:00");
    CHECK_EQ(zone_in_header("Date-Time (PST/PDT)"), "PDT");
    CHECK_EQ(zone_in_header("time_PST"), "UTC-08:00");
    CHECK_EQ(zone_in_header("time [America/New_York]"), "America/New_York");
    for (const char* name : {"time (UTC)", "GMT+00:00", "Date/Time", "time_west"}) CHECK_EQ(zone_in_header(name), "");
  }
}

}  // namespace
}  // namespace ringlet::cli

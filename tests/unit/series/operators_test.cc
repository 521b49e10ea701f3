// The operators of core/series.
#include <doctest/doctest.h>

#include "core/data/time_text.h"
#include "core/series/fill.h"
#include "core/series/ranks.h"
#include "core/series/summary.h"

namespace ringlet::series {
namespace {

constexpr int64_t kHourMs = 3600000;

Time utc(int64_t year, unsigned month, unsigned day, int64_t hour) {
  return (days_from_civil(year, month, day) * 24 + hour) * kHourMs;
}
Windows windows_of(int64_t length, int32_t months, const char* zone, Tick tick = Tick::millisecond) {
  return Windows::make({.tick = tick, .length = length, .months = months, .zone = zone}).value();
}

TEST_CASE("days and months follow a zone through its changes of summer time") {
  Windows days = windows_of(24 * kHourMs, 0, "Europe/Berlin");
  CHECK(days.at(utc(2026, 3, 29, 12)) == Window{utc(2026, 3, 28, 23), utc(2026, 3, 29, 22) - 1});
  CHECK(days.at(utc(2026, 10, 25, 0)) == Window{utc(2026, 10, 24, 22), utc(2026, 10, 25, 23) - 1});
  CHECK(windows_of(0, 1, "Europe/Berlin").at(utc(2026, 3, 5, 0)) ==
        Window{utc(2026, 2, 28, 23), utc(2026, 3, 31, 22) - 1});
  CHECK(windows_of(kHourMs, 0, "Europe/Berlin").at(utc(2026, 10, 25, 1)).first == utc(2026, 10, 25, 1));
  // Havana shows midnight twice.
  CHECK(windows_of(24 * kHourMs, 0, "America/Havana").at(utc(2024, 11, 3, 12)) ==
        Window{utc(2024, 11, 3, 4), utc(2024, 11, 4, 5) - 1});
  CHECK_FALSE(Windows::make({.length = 1, .zone = "Europe/Nowhere"}).has_value());
}

TEST_CASE("windows have no gaps and no overlaps in any zone") {
  for (const char* zone : {"", "Europe/Berlin", "Australia/Lord_Howe", "Pacific/Apia", "America/Sao_Paulo"}) {
    for (const int64_t minutes : {50, 60, 120, 420, 1440, 10080}) {
      Windows windows = windows_of(minutes * 60000, 0, zone);
      int faults = 0;
      for (Window window = windows.at(utc(2011, 1, 1, 0)); window.last < utc(2012, 1, 9, 0);) {
        const Window next = windows.at(window.last + 1);
        if (next.first != window.last + 1 || windows.at(next.last) != next) ++faults;
        window = next;
      }
      CHECK_MESSAGE(faults == 0, zone, " ", minutes);
    }
  }
}

TEST_CASE("windows reach the limits of time") {
  for (const char* zone : {"", "Europe/Berlin", "America/Denver"}) {
    for (const Tick tick : {Tick::millisecond, Tick::nanosecond}) {
      for (Windows windows :
           {windows_of(7, 0, zone, tick), windows_of(INT64_MAX, 0, zone, tick), windows_of(0, 5, zone, tick)}) {
        CHECK(windows.at(INT64_MIN).first == INT64_MIN);
        CHECK(windows.at(INT64_MAX).last == INT64_MAX);
      }
    }
  }
}

TEST_CASE("merged summaries equal the summary of all values") {
  const std::vector<Time> times{1, 2, 3, 4, 5, 6, 7, 8};
  const std::vector<Word> values{4, 2, 9, 4, 5, 5, 7, 4};
  Summary early, all;
  early.add(Kind::integer, UINT8_MAX, std::span(times).first(3), std::span(values).first(3));
  all.add(Kind::integer, UINT8_MAX, std::span(times).subspan(3), std::span(values).subspan(3));
  all.merge(Kind::integer, UINT8_MAX, early);
  CHECK(all.mean(Kind::integer) == 5);
  CHECK(all.standard_deviation() == doctest::Approx(2.13809));
  CHECK(std::vector{all.first.time, all.min.time, all.max.time, all.last.time} == std::vector<Time>{1, 2, 3, 8});
}

TEST_CASE("a mean of integers survives the overflow of their sum") {
  Summary summary;
  summary.add(Kind::integer, kNeedsSum, {}, std::vector<Word>(5, INT64_MAX));
  CHECK(summary.mean(Kind::integer) == 0x1p63);
}

TEST_CASE("a percentile is one of the values, and a median may lie between two") {
  std::vector<Word> values{word_of(4.0), word_of(-1.0), word_of(-7.0), word_of(2.0)};
  CHECK(percentile(Kind::real, values, 50) == word_of(-1.0));
  CHECK(percentile(Kind::real, values, 95) == word_of(4.0));
  CHECK(median(Kind::real, values) == 0.5);
}

TEST_CASE("a line fills only between two values") {
  const Sample before{10, word_of(1.0)}, after{50, word_of(3.0)};
  CHECK(fill({FillKind::linear}, Kind::real, 20, before, after) == word_of(1.5));
  CHECK_FALSE(fill({FillKind::linear}, Kind::real, 20, before, std::nullopt).has_value());
  CHECK(fill({FillKind::previous}, Kind::real, 20, before, std::nullopt) == before.value);
}

}  // namespace
}  // namespace ringlet::series

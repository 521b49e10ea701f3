// The write rate behind the disk forecast stays right when the clock was not set, is behind the data, or the node was off.
#include "core/storage/recent_writes.h"

#include <doctest/doctest.h>

#include <vector>

namespace ringlet {
namespace {

constexpr double kSecondsInOneDay = 86400;
constexpr uint64_t kDailyBytes = 1'000'000;

Timestamp on_day(int64_t day) { return Timestamp{(int64_t{20'000} + day) * 86'400'000'000}; }
Timestamp in_1970(int64_t day) { return Timestamp{day * 86'400'000'000}; }

// In units of kDailyBytes per day.
double rate_from(const std::vector<DatedBytes>& files, const SinceStart& start, Timestamp now) {
  const RecentWrites recent = recent_writes(files, start, now);
  return static_cast<double>(recent.bytes) / recent.seconds * kSecondsInOneDay / kDailyBytes;
}

}  // namespace

TEST_SUITE("recent writes") {
  TEST_CASE("a year of data gives the same rate after a restart, also with a clock in 1970") {
    const std::vector<DatedBytes> year = {{365 * kDailyBytes, on_day(0), on_day(365)}};
    const SinceStart start{.seconds = 60, .newest_before = on_day(365)};
    CHECK_EQ(rate_from(year, start, on_day(365)), doctest::Approx(1).epsilon(0.01));
    CHECK_EQ(rate_from(year, start, in_1970(0)), doctest::Approx(1).epsilon(0.01));
  }

  TEST_CASE("writes that pile up at one timestamp under a clock in 1970 count by the time that the node has run") {
    const std::vector<DatedBytes> files = {{365 * kDailyBytes, on_day(0), on_day(365)},
                                           {30 * kDailyBytes, on_day(365), on_day(365)}};
    const SinceStart start{30 * kSecondsInOneDay, 30 * kDailyBytes, on_day(365)};
    CHECK_EQ(rate_from(files, start, in_1970(30)), doctest::Approx(1).epsilon(0.01));
  }

  TEST_CASE("a row from before the clock was set does not spread its file over decades") {
    const std::vector<DatedBytes> files = {{2 * kDailyBytes, in_1970(0), on_day(2)}};
    CHECK_EQ(rate_from(files, {2 * kSecondsInOneDay, 2 * kDailyBytes}, on_day(2)), doctest::Approx(1).epsilon(0.01));
  }

  TEST_CASE("the days on which the node was off do not lower the rate, and a table without new writes does not grow") {
    std::vector<DatedBytes> files = {{100 * kDailyBytes, on_day(0), on_day(100)}};
    CHECK_EQ(rate_from(files, {kSecondsInOneDay, 0, on_day(100)}, on_day(131)), 0);
    files.push_back({kDailyBytes, on_day(130), on_day(131)});
    CHECK_EQ(rate_from(files, {kSecondsInOneDay, kDailyBytes, on_day(100)}, on_day(131)),
             doctest::Approx(1).epsilon(0.01));
  }
}

}  // namespace ringlet

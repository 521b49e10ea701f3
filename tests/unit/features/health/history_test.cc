#include "core/features/health/history.h"

#include <doctest/doctest.h>

#include <cmath>

using namespace ringlet;

namespace {

History::Sample second_of(uint64_t requests, Duration each, uint64_t timeouts = 0) {
  History::Sample sample;
  sample.times.add(each, requests);
  sample.failures[static_cast<size_t>(FailureKind::timeout)] = timeouts;
  sample.memory_bytes = 1000;
  return sample;
}

}  // namespace

TEST_SUITE("health history") {
  TEST_CASE("each grain has the mean of its time, and the quantiles of all requests in it") {
    History history;
    for (int second = 0; second < 12; ++second)
      history.add(second_of(second < 6 ? 10 : 30, millis(second < 6 ? 1 : 9)), 1);
    CHECK_EQ(history.points(Series::requests, 1).size(), 12);
    CHECK_EQ(history.points(Series::requests, 1, 2), std::vector<float>{30, 30});
    CHECK_EQ(history.points(Series::requests, 12), std::vector<float>{20});
    CHECK_EQ(history.points(Series::p50, 12).front(), doctest::Approx(9).epsilon(0.3));
    CHECK_EQ(history.points(Series::p50, 1).front(), doctest::Approx(1).epsilon(0.3));
    CHECK(history.points(Series::requests, 288).empty());
    history.add(second_of(1, millis(1)), 1);
    CHECK_EQ(history.seconds_since_point(12), 1);
  }

  TEST_CASE("what nobody knows is no number: times without requests, a disk that does not answer") {
    History history;
    history.add(second_of(0, {}), 1);
    CHECK_EQ(history.points(Series::requests, 1).front(), 0);
    CHECK(std::isnan(history.points(Series::p99, 1).front()));
    CHECK(std::isnan(history.points(Series::disk, 1).front()));
    CHECK_EQ(history.points(Series::memory, 1).front(), 1000);
  }

  TEST_CASE("a sample that comes late covers the seconds that it took") {
    History history;
    history.add(second_of(30, millis(1)), 3);
    CHECK_EQ(history.points(Series::requests, 1), std::vector<float>{10, 10, 10});
  }

  TEST_CASE("three hundred points are kept, and the failures of the last five minutes can be told") {
    History history;
    for (int second = 0; second < 400; ++second) history.add(second_of(1, millis(1), second < 200 ? 1 : 0), 1);
    CHECK_EQ(history.points(Series::requests, 1).size(), 300);
    CHECK_EQ(history.sum_of_late(Series::timeouts), 100);
  }

  TEST_CASE("how fast a disk fills is told after some hours, and not where it does not") {
    History history;
    uint64_t used = 1u << 30;
    const auto hours = [&](int count, uint64_t grows) {
      for (int second = 0; second < count * 3600; second += 288) {
        used += grows * 288;
        History::Sample sample;
        sample.disk_used_bytes = used;
        history.add(sample, 288);
      }
    };
    hours(5, 1000);
    CHECK_FALSE(history.disk_bytes_per_second());
    hours(5, 1000);
    CHECK_EQ(history.disk_bytes_per_second().value_or(0), doctest::Approx(1000).epsilon(0.05));
    hours(24, 0);
    CHECK_FALSE(history.disk_bytes_per_second());
  }

  TEST_CASE("a restart keeps every chart, with a gap for the time in which the node did not run") {
    constexpr Timestamp kStopped{1'800'000'000'000'000};
    const auto after = [](int64_t seconds) { return Timestamp{kStopped.raw + seconds * 1'000'000}; };
    History before;
    for (int second = 0; second < 30; ++second) before.add(second_of(second < 12 ? 10 : 30, millis(1)), 1);
    const Bytes stored = before.encode(kStopped);

    const auto now = History::decode(stored, after(24));
    REQUIRE(now);
    const std::vector<float> seconds = now->points(Series::requests, 1), hour = now->points(Series::requests, 12);
    REQUIRE_EQ(seconds.size(), 54);
    CHECK_EQ(seconds[29], 30);
    CHECK(std::isnan(seconds[30]));
    REQUIRE_EQ(hour.size(), 5);  // the last 6 seconds before the end made no point
    CHECK_EQ(hour[0], 10);
    CHECK_EQ(hour[1], 30);
    CHECK(std::isnan(hour[2]));
    CHECK(std::isnan(now->points(Series::p99, 1).back()));
    CHECK_EQ(now->points(Series::memory, 1)[0], 1000);

    CHECK_EQ(History::decode(stored, after(-86400))->points(Series::requests, 1).size(),
             30);  // a clock that was set back
    const std::vector<float> years_later =
        History::decode(stored, after(int64_t{1} << 40))->points(Series::requests, 1);
    REQUIRE_EQ(years_later.size(), 300);
    CHECK(std::isnan(years_later[0]));
  }

  TEST_CASE("the charts' bytes in metadata.db are few and stay the same, and nothing else is taken for them") {
    History history;
    history.add(second_of(0, {}), 1);
    history.add(second_of(0, {}), 1);
    const Bytes stored = history.encode(Timestamp{1});
    CHECK_EQ(to_hex(stored),
             "0102"
             "0002"
             "0000"
             "f07fc0000000"
             "f07fc0000000"
             "0000"
             "0000"
             "0000"
             "f0447a000000"
             "f07fc0000000"
             "0200"
             "0200"
             "0200");
    for (size_t n = 0; n < stored.size(); ++n)
      CHECK_FALSE(History::decode(BytesView(stored).substr(0, n), Timestamp{1}));
    CHECK_FALSE(History::decode(stored + '\0', Timestamp{1}));
    Bytes endless = stored;
    endless[3] = '\x7f';
    CHECK_FALSE(History::decode(endless, Timestamp{1}));
  }
}

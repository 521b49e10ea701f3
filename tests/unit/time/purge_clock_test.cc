#include "core/time/purge_clock.h"

#include <doctest/doctest.h>

namespace ringlet {
namespace {

constexpr int64_t kMinute = 60'000'000, kHour = 60 * kMinute, kDay = 24 * kHour;
constexpr int64_t kNow = 20000 * kDay;

// The wall clock is `ahead` of the right one for so long, looked at every half minute.
PurgeTime run(PurgeTime time, int64_t& now, int64_t ahead, int64_t micros) {
  for (int64_t passed = 0; passed < micros; passed += kMinute / 2) {
    now += kMinute / 2;
    time = advance(time, kMinute / 2, now + ahead, false);
  }
  return time;
}

TEST_SUITE("purge_clock") {
  TEST_CASE("a trusted clock is followed at once") {
    CHECK_EQ(advance({kNow, 0, 0}, 0, kNow + 30 * kDay, true), PurgeTime{kNow + 30 * kDay, 0, 0});
  }

  TEST_CASE("a jump forward counts once it has held for an hour") {
    int64_t now = kNow;
    PurgeTime time = run({kNow, 0, 0}, now, 30 * kDay, kHour - kMinute);
    CHECK_EQ(time.now, now);
    time = run(time, now, 30 * kDay, 2 * kMinute);
    CHECK_EQ(time.now, now + 30 * kDay);
  }

  TEST_CASE("a clock that was wrong for a while has moved nothing") {
    int64_t now = kNow;
    PurgeTime time = run({kNow, 0, 0}, now, 3650 * kDay, 50 * kMinute);
    time = run(time, now, 0, kMinute);
    CHECK_EQ(time, PurgeTime{now, 0, 0});
    time = run(time, now, 3650 * kDay, 50 * kMinute);  // the first 50 minutes do not count
    CHECK_EQ(time.now, now);
  }

  TEST_CASE("any clock is followed backwards at once") {
    CHECK_EQ(advance({kNow, 0, 0}, 0, kNow - 300 * kDay, false).now, kNow - 300 * kDay);
  }

  TEST_CASE("nodes that never run for an hour lag behind by one of their lives, and no wrong start counts") {
    int64_t now = kNow;
    PurgeTime time{kNow, 0, 0};
    for (int life = 0; life < 20; ++life) {
      now += 5 * kDay;  // without power
      time = run(time, now, life == 10 ? 3650 * kDay : 0, 25 * kMinute);
      CHECK_LE(time.now, now);
    }
    CHECK_GT(time.now, now - 30 * kDay);
  }
}

}  // namespace
}  // namespace ringlet

#include "core/time/stamps.h"

#include <doctest/doctest.h>

#include <set>

#include "tests/unit/storage/shard/set_clock.h"

namespace ringlet {
namespace {

constexpr int64_t kSecond = 1'000'000, kYear = int64_t{365} * 86400 * kSecond;

TEST_SUITE("stamps") {
  TEST_CASE("stamps rise though the clock stands still or goes back a little") {
    SetClock clock;
    Stamps stamps(clock, ShardId{0}, 1);
    Timestamp last{0};
    for (int n = 0; n < 1000; ++n) {
      if (n == 500) clock.at -= 5 * kSecond;
      const Timestamp next = stamps.next();
      CHECK_GT(next.raw, last.raw);
      last = next;
    }
  }

  TEST_CASE("a jump of the clock forward is followed at once") {
    SetClock clock;
    Stamps stamps(clock, ShardId{0}, 1);
    (void)stamps.next();
    clock.at += kYear;
    CHECK_EQ(stamps.next().raw, clock.at);
  }

  TEST_CASE("a jump back is followed at once, unless there is data from later") {
    SetClock clock;
    Stamps stamps(clock, ShardId{0}, 1);
    const Timestamp first = stamps.next();
    clock.at -= kYear;
    CHECK_FALSE(stamps.behind());
    CHECK_EQ(stamps.next().raw, clock.at);
    stamps.note(first);
    CHECK(stamps.behind());
    CHECK_EQ(stamps.next().raw, clock.at + 1);
  }

  TEST_CASE("they begin above the newest time in the data, until the clock is trusted") {
    SetClock clock;
    Stamps stamps(clock, ShardId{0}, 1);
    const Timestamp newest{clock.at + kYear};
    stamps.begin(newest);
    CHECK_EQ(stamps.next().raw, newest.raw + 1);
    CHECK(stamps.behind());
    clock.vouch(true);
    clock.mono = clock.mono + seconds(1);
    CHECK_EQ(stamps.next().raw, clock.at);
    CHECK_FALSE(stamps.behind());
  }

  TEST_CASE("shards never hand out the same stamp") {
    SetClock clock;
    std::set<int64_t> seen;
    for (uint16_t shard = 0; shard < 3; ++shard) {
      Stamps stamps(clock, ShardId{shard}, 3);
      for (int n = 0; n < 200; ++n) {
        const Timestamp next = stamps.next();
        CHECK(seen.insert(next.raw).second);
        CHECK_EQ(next.raw % 3, shard);
      }
    }
  }
}

}  // namespace
}  // namespace ringlet

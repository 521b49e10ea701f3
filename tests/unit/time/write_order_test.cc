#include <doctest/doctest.h>

#include "core/data/timestamps.h"
#include "core/time/timestamp_policy.h"
#include "tests/unit/storage/shard/set_clock.h"

namespace ringlet {
namespace {

constexpr int64_t kMilli = 1000, kSecond = 1'000'000, kYear = int64_t{365} * 86400 * kSecond;

struct Scene {
  SetClock clock;
  Stamps stamps{clock, ShardId{0}, 1};
  TimestampPolicy order{clock, stamps};
  ClientClock client{};

  // Writes one cell; returns the timestamp that it has in the end.
  int64_t write(int64_t at, StampedBy by, int64_t token = 7) {
    Mutation mutation;
    mutation.token = Token{token};
    mutation.stamp = {.at = Timestamp{at}, .by = by};
    if (by == StampedBy::client && at >= 0) mutation.stamp.client_behind_us = client.behind_by(at, clock.wall().raw);
    if (by == StampedBy::client && client.has_node_time) mutation.stamp.by = StampedBy::importer;
    RowBuilder row(mutation.rows.emplace_back().row);
    row.cell({.column = ColumnId{1}, .at = Timestamp{at}, .value = "v"});
    row.finish();
    order.place(mutation);
    CHECK_EQ(newest_timestamp(mutation), by == StampedBy::statement ? Timestamp{at} : mutation.stamp.at);
    clock.pass(millis(1));
    return newest_timestamp(mutation).raw;
  }
  int64_t by_node() { return write(stamps.next().raw, StampedBy::node); }
  // A client whose clock is `off` from the node's.
  int64_t by_client(int64_t off) { return write(clock.at + off, StampedBy::client); }
  int64_t conditional(int64_t off) { return write(order.next_for(Token{7}, clock.at + off).raw, StampedBy::owner); }
};

TEST_SUITE("write_order") {
  TEST_CASE("a conditional write above a timestamp of the far future does not cost other partitions their writes") {
    Scene scene;
    scene.order.begin(Timestamp{0},
                      Timestamp{scene.clock.at + 600 * kSecond});  // as after a restart, if a driver's clock was fast
    const int64_t before = scene.by_client(0);
    scene.write(scene.clock.at + 70 * kYear, StampedBy::owner);
    const int64_t after = scene.by_client(0);
    CHECK_GT(after, before);
    CHECK_LT(after, before + kSecond);
  }

  TEST_CASE("a slow client's distance is measured again when the node's clock steps forward") {
    constexpr int64_t kWall = 100 * kSecond, kSlow = 70 * kMilli, kStep = 30 * kMilli;
    ClientClock client;
    client.follow_steps(0);
    CHECK_EQ(client.behind_by(kWall - kSlow, kWall), kSlow);
    client.follow_steps(kStep);
    CHECK_EQ(client.behind_by(kWall + kMilli - kSlow, kWall + kMilli + kStep), kSlow + kStep);
  }

  TEST_CASE("where clocks are a little apart, who writes last has the newest timestamp") {
    for (const int64_t off : {-5 * kSecond, -30 * kMilli, int64_t{0}, 30 * kMilli, 5 * kSecond, 1800 * kSecond}) {
      CAPTURE(off);
      Scene scene;
      int64_t last = 0;
      for (int n = 0; n < 60; ++n) {
        const int64_t at = n % 3 == 0 ? scene.by_node() : n % 3 == 1 ? scene.by_client(off) : scene.conditional(off);
        CHECK_GT(at, last);
        last = at;
      }
    }
  }

  TEST_CASE("a driver whose clock steps back with the node's wins over what it wrote before") {
    for (const int64_t back : {kSecond, 1800 * kSecond, kYear}) {
      CAPTURE(back);
      Scene scene;
      scene.clock.at += back;
      const int64_t before = scene.by_client(-100);
      scene.clock.at -= back;
      scene.client = {};
      CHECK_GT(scene.by_client(-100), before);
    }
  }

  TEST_CASE("an import wins over a driver with a faster clock, and its own rows keep their timestamps in any order") {
    Scene scene;
    const int64_t begun = scene.clock.at - kMilli, drivers = scene.by_client(5 * kSecond);
    scene.client = {};
    scene.client.has_node_time = true;
    CHECK_GT(scene.write(begun, StampedBy::client), drivers);
    for (const int64_t row : {3, 1, 2}) CHECK_EQ(scene.write(begun + row, StampedBy::client, 8), begun + row);
  }

  TEST_CASE("a driver with a slower clock wins over an import before it") {
    Scene scene;
    scene.client.has_node_time = true;
    const int64_t imported = scene.by_client(-kMilli);
    scene.client = {};
    CHECK_GT(scene.by_client(-5 * kSecond), imported);
  }

  TEST_CASE("timestamps of clients stay as they are where nobody else writes") {
    Scene scene;
    for (const int64_t off : {int64_t{0}, -kSecond, 2 * kSecond, -kYear, kYear, -3 * kSecond}) {
      const int64_t said = scene.clock.at + off;
      CHECK_EQ(scene.by_client(off), said);
    }
  }

  TEST_CASE(
      "two writes of drivers keep their order, also where the node is ahead of both and they arrive the other way "
      "round") {
    Scene scene;
    (void)scene.by_node();
    const int64_t early = scene.clock.at - 2 * kSecond, late = early + 10 * kMilli;
    (void)scene.write(early - kMilli, StampedBy::client);
    const int64_t second = scene.write(late, StampedBy::client), first = scene.write(early, StampedBy::client);
    CHECK_LT(first, second);
    CHECK_EQ(scene.write(late, StampedBy::client), second);  // a retry changes nothing
  }

  TEST_CASE(
      "what a slow clock's driver sends in one go keeps its order, though all of it comes in the same microsecond") {
    Scene scene;
    (void)scene.by_node();
    const int64_t sent = scene.clock.at - 2 * kSecond;
    int64_t last = 0;
    for (int n = 0; n < 100; ++n) {
      const int64_t at = scene.write(sent + n, StampedBy::client);
      scene.clock.at -= kMilli;  // no time has passed
      CHECK_GT(at, last);
      last = at;
    }
  }

  TEST_CASE("the oldest timestamps that there can be stay as they are, and tell no time") {
    Scene scene;
    const int64_t now = scene.by_node();
    for (const int64_t oldest : {INT64_MIN + 1, INT64_MIN + now, int64_t{-1}})
      for (const StampedBy by : {StampedBy::client, StampedBy::statement}) CHECK_EQ(scene.write(oldest, by), oldest);
    Mutation copy{.token = Token{7}, .marks = {.by_clock = true}};
    copy.partition_deletion.at = Timestamp{INT64_MIN + 1};
    CHECK_EQ(scene.order.place_copy(copy), kNoTimestamp);
    CHECK_LT(scene.order.next_for(Token{7}, INT64_MIN + 1).raw, 0);
    CHECK_GT(scene.by_node(), now);
  }

  TEST_CASE("a timestamp that is moved is none of the future: what another node stamps next wins") {
    Scene scene;
    (void)scene.write(scene.clock.at - 300 * kMilli, StampedBy::client);  // its request was long under way
    for (int n = 0; n < 30; ++n) {
      (void)scene.by_node();
      CHECK_LE(scene.by_client(-kMilli / 10), scene.clock.at);
    }
  }

  TEST_CASE("what is sent a second time, much later, does not win over what its driver wrote in between") {
    Scene scene;
    (void)scene.by_node();
    const int64_t first = scene.clock.at - 5;
    (void)scene.write(first, StampedBy::client);
    for (int n = 0; n < 3000; ++n) (void)scene.write(scene.clock.at - 5, StampedBy::client, 8);
    const int64_t second = scene.write(scene.clock.at - 5, StampedBy::client);
    (void)scene.by_node();
    CHECK_LT(scene.write(first, StampedBy::client), second);
  }

  TEST_CASE("a client whose clock is hours behind, as with a wrong time zone, writes over what the node has stamped") {
    Scene scene;
    for (int n = 0; n < 100; ++n) (void)scene.by_client(-2 * 3600 * kSecond);  // its clock makes itself known
    int64_t last = 0;
    for (int n = 0; n < 20; ++n) {
      const int64_t at = n % 2 == 0 ? scene.by_node() : scene.by_client(-2 * 3600 * kSecond);
      CHECK_GT(at, last);
      CHECK_LT(at, scene.clock.at + kSecond);
      last = at;
    }
  }

  TEST_CASE("an old timestamp that a driver sets on purpose stays, and loses") {
    Scene scene;
    const int64_t now = scene.by_node(), last_week = now - 7 * 86400 * kSecond;
    for (int n = 0; n < 100; ++n) CHECK_EQ(scene.write(last_week + n, StampedBy::client), last_week + n);
  }

  TEST_CASE(
      "a driver wins over a timestamp that was moved to the node's time, after the node's clock has stepped back") {
    Scene scene;
    (void)scene.by_node();
    scene.clock.pass(seconds(4));
    const int64_t moved = scene.by_client(-5 * kSecond);
    scene.clock.at -= 3 * kSecond;
    scene.client = {};
    CHECK_GT(scene.by_client(0), moved);
  }

  TEST_CASE("USING TIMESTAMP is never moved, and moves nobody") {
    Scene scene;
    const int64_t now = scene.by_node();
    CHECK_EQ(scene.write(now - 5, StampedBy::statement), now - 5);
    CHECK_EQ(scene.write(now + 200 * kSecond, StampedBy::statement), now + 200 * kSecond);
    CHECK_LT(scene.by_node(), now + kSecond);
  }

  TEST_CASE("a clock that stands before the data: arrival alone counts") {
    Scene scene;
    const int64_t newest = scene.clock.at;
    scene.clock.at -= 30 * kYear;
    scene.order.begin(Timestamp{newest}, Timestamp{newest});
    int64_t last = newest;
    for (const int64_t off : {int64_t{0}, 30 * kYear + 90 * kSecond, int64_t{0}, 30 * kYear, -kSecond}) {
      for (const int64_t at : {scene.by_client(off), scene.by_node(), scene.conditional(off)}) {
        CHECK_GT(at, last);
        last = at;
      }
    }
    CHECK_GE(scene.stamps.newest().raw, newest + 90 * kSecond);  // clients know the time better
  }

  TEST_CASE("a node whose clock is years from that of all its clients is taken to be wrong") {
    for (const int64_t off : {-10 * kYear, 10 * kYear}) {
      CAPTURE(off);
      Scene scene;
      for (int n = 0; n < 30; ++n) {
        (void)scene.write(scene.clock.at + off, StampedBy::client, 8);
        scene.clock.pass(millis(100));
      }
      int64_t last = 0;
      for (int n = 0; n < 10; ++n) {
        const int64_t at = n % 2 == 0 ? scene.by_node() : scene.by_client(off);
        CHECK_GT(at, last);
        last = at;
      }
    }
  }

  TEST_CASE("one client's wrong clock is not the time") {
    Scene scene;
    (void)scene.by_client(kYear);
    (void)scene.write(scene.order.next_for(Token{7}, {}).raw, StampedBy::owner);
    CHECK_LT(scene.stamps.newest().raw, scene.clock.at + kClockStepMicros);
    CHECK_LT(scene.stamps.next().raw, scene.clock.at + kSecond);
  }

  TEST_CASE("once the clock is trusted, timestamps ahead of it count no more") {
    Scene scene;
    const int64_t future = scene.by_node();
    scene.clock.at -= 10 * kYear;
    CHECK_GT(scene.by_client(0), future);
    scene.clock.vouch(true);
    scene.clock.pass(seconds(1));
    scene.order.forget_future(scene.clock.wall());
    scene.clock.pass(millis(1));
    const int64_t now = scene.clock.at;
    CHECK_EQ(scene.by_client(0), now);
    CHECK_GT(scene.by_node(), now);
    CHECK_LT(scene.by_node(), now + kSecond);
  }
}

}  // namespace
}  // namespace ringlet

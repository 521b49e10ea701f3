#include "core/storage/shard/statement_counts.h"

#include <doctest/doctest.h>

#include "core/storage/shard/statement_run.h"
#include "tests/sim/sim_world.h"

using namespace ringlet;

TEST_SUITE("statement counts") {
  TEST_CASE("one that is timed stands for those that were not, and none is forgotten") {
    StatementCounts counts;
    for (int i = 0; i < 10; ++i) counts.count(StatementKind::select);
    counts.add_time(StatementKind::select, millis(2));
    for (int i = 0; i < 5; ++i) counts.count(StatementKind::select);
    CHECK_EQ(counts.of(StatementKind::select).times.count(), 10);
    const StatementCounts settled = counts.settled();
    CHECK_EQ(settled.of(StatementKind::select).times.count(), 15);
    CHECK_EQ(settled.of(StatementKind::select).times.seconds(), doctest::Approx(0.03));
    CHECK_EQ(settled.of(StatementKind::insert).times.count(), 0);
    CHECK_EQ(counts.settled().since(settled).times().count(), 0);
  }

  TEST_CASE("a bucket has all that took less than its bound") {
    StatementCounts::Histogram times;
    for (const int64_t took : {1, 63, 64, 100, 5000}) times.add(micros(took));
    CHECK_EQ(times.count_below(6), 2);
    CHECK_EQ(times.count_below(7), 4);
    CHECK_EQ(times.count_below(13), 5);
  }

  TEST_CASE("where there are few requests each is timed, where there are many one in many") {
    const auto timed_of = [](uint64_t a_second) {
      RequestCounts counts;
      counts.expect(a_second);
      int timed = 0;
      for (int i = 0; i < 1280; ++i) {
        timed += counts.times_next_direct() ? 1 : 0;
        counts.count_direct({}, RequestKind::read, StatementKind::select);
      }
      return timed;
    };
    CHECK_EQ(timed_of(0), 1280);
    CHECK_EQ(timed_of(1500), 1280);
    CHECK_EQ(timed_of(9000), 160);
    CHECK_EQ(timed_of(1'000'000), 10);
  }

  TEST_CASE("a statement counts once, with what became of it") {
    sim::run_sim(1, [](sim::SimWorld& world) -> Task<void> {
      RequestCounts requests;
      {
        StatementRun makes_no_sense(&requests, world.clock, "SELEKT");
      }
      {
        StatementRun run(&requests, world.clock, "");
        run.is(StatementKind::insert);
        CHECK(run.ended(Result<int>(7)));
      }
      {
        StatementRun run(&requests, world.clock, "");
        run.is(StatementKind::select);
        CHECK_FALSE(run.ended(Result<int>(fail(Errc::timeout, "late"))));
      }
      CHECK_EQ(requests.newest_run, nullptr);
      const StatementCounts& counts = requests.statements;
      CHECK_EQ(counts.times().count(), 3);
      CHECK_EQ(counts.of(StatementKind::insert).times.count(), 1);
      CHECK_EQ(counts.failures(FailureKind::timeout), 1);
      CHECK_EQ(counts.failures(FailureKind::invalid), 1);
      CHECK_EQ(counts.of(StatementKind::other).failures[3], 1);
      co_return;
    });
  }
}

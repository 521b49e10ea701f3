#include "core/env/run_on.h"

#include <doctest/doctest.h>

#include <memory>

#include "core/base/result.h"
#include "tests/sim/sim_world.h"

namespace ringlet {
namespace {

TEST_CASE("run_on: plain work runs on the other executor, and its caller goes on at home with the result") {
  sim::run_sim(1, [](sim::SimWorld& world) -> Task<void> {
    Executor& home = *Executor::current();
    const auto where = [] { return std::make_unique<Executor*>(Executor::current()); };
    const auto ran_on = co_await run_on(world.background, where);
    CHECK_EQ(*ran_on, &world.background);
    CHECK(home.is_current());

    bool ran_there = false;
    const auto note = [&] { ran_there = world.local.is_current(); };
    co_await run_on(world.local, note);
    CHECK(ran_there);
    CHECK(home.is_current());
  });
}

TEST_CASE("run_on: the caller comes home also from a task that fails early, or ends on a third executor") {
  sim::run_sim(1, [](sim::SimWorld& world) -> Task<void> {
    Executor& home = *Executor::current();
    const auto refuse = [&]() -> Task<Status> {
      co_await world.background.yield();
      CO_TRY_STATUS(Status(fail(Errc::busy, "not now")));
      co_return Status{};
    };
    const Status refused = co_await run_on(world.background, refuse);
    REQUIRE_FALSE(refused.has_value());
    CHECK_EQ(refused.error().detail, "not now");
    CHECK(home.is_current());

    const auto wander = [&]() -> Task<void> {
      CHECK(world.background.is_current());
      co_await world.local.hop();
    };
    co_await run_on(world.background, wander);
    CHECK(home.is_current());
  });
}

}  // namespace
}  // namespace ringlet

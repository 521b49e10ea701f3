#include "core/env/periodic_task.h"

#include <doctest/doctest.h>

#include <string>

#include "tests/sim/sim_world.h"

namespace ringlet {
namespace {

// A task whose step takes two seconds. `runs` lists the seconds at which its runs began.
struct TimedTask {
  TimedTask(sim::SimWorld& world, Duration pause)
      : clock(world.clock), began(clock.now()), task(clock, pause, [this] { return step(); }) {}

  Task<void> step() {
    runs += std::to_string(second()) + " ";
    if (!co_await task.sleep_until(clock.now() + seconds(2))) runs += "interrupted ";
  }
  int64_t second() const { return (clock.now() - began).nanos / seconds(1).nanos; }
  auto until(int64_t at) const { return Executor::current()->sleep_until(began + seconds(at)); }
  Task<void> end_at(int64_t at) {
    co_await until(at);
    task.stop();
    co_await task.join();
    CHECK_EQ(second(), at);
  }

  const Clock& clock;
  const Instant began;
  PeriodicTask task;
  std::string runs;
};

TEST_CASE("periodic task: pauses after each run, and stops at once during a pause or a sleep") {
  sim::run_sim(1, [](sim::SimWorld& world) -> Task<void> {
    TimedTask eager(world, seconds(10));
    eager.task.start(PeriodicTask::FirstRun::now);
    co_await eager.end_at(30);
    CHECK_EQ(eager.runs, "0 12 24 ");

    TimedTask delayed(world, seconds(10));
    delayed.task.start(PeriodicTask::FirstRun::after_pause);
    co_await delayed.end_at(23);
    CHECK_EQ(delayed.runs, "10 22 interrupted ");
  });
}

TEST_CASE("periodic task: wakes during a run cause exactly one more run, after it") {
  sim::run_sim(1, [](sim::SimWorld& world) -> Task<void> {
    TimedTask timed(world, PeriodicTask::kOnDemand);
    timed.task.start(PeriodicTask::FirstRun::after_pause);
    co_await timed.until(5);
    timed.task.wake();
    co_await timed.until(6);
    timed.task.wake();
    timed.task.wake();
    co_await timed.end_at(1000);
    CHECK_EQ(timed.runs, "5 7 ");
  });
}

TEST_CASE("periodic task: run_by shortens a pause and never extends it") {
  sim::run_sim(1, [](sim::SimWorld& world) -> Task<void> {
    TimedTask timed(world, seconds(10));
    timed.task.start(PeriodicTask::FirstRun::after_pause);
    timed.task.run_by(timed.began + seconds(4));
    timed.task.run_by(timed.began + seconds(8));
    co_await timed.until(5);
    timed.task.run_by(timed.began + seconds(100));
    co_await timed.end_at(20);
    CHECK_EQ(timed.runs, "4 16 ");
  });
}

TEST_CASE("periodic task: never runs if it was stopped before its start") {
  sim::run_sim(1, [](sim::SimWorld& world) -> Task<void> {
    TimedTask timed(world, seconds(1));
    timed.task.stop();
    timed.task.start(PeriodicTask::FirstRun::now);
    co_await timed.end_at(5);
    CHECK_EQ(timed.runs, "");
  });
}

}  // namespace
}  // namespace ringlet

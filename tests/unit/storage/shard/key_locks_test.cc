#include "core/storage/shard/key_locks.h"

#include <doctest/doctest.h>

#include <string>

#include "core/env/task_group.h"
#include "tests/sim/sim_world.h"

namespace ringlet {
namespace {

struct Log {
  std::string text;
  int inside = 0;
};

Task<void> hold(sim::SimWorld& world, KeyLocks& locks, Bytes key, RequestContext context, Duration how_long, char name,
                Log& log) {
  auto guard = co_await locks.lock(key, context);
  if (!guard) {
    log.text += guard.error().code == Errc::timeout ? '!' : '?';
    co_return;
  }
  CHECK_EQ(++log.inside, 1);
  log.text += name;
  co_await Executor::current()->sleep_until(world.clock.now() + how_long);
  --log.inside;
}

TEST_SUITE("key_locks") {
  TEST_CASE("one at a time has a key, in order of arrival") {
    sim::run_sim(1, [](sim::SimWorld& world) -> Task<void> {
      KeyLocks locks;
      Log log;
      TaskGroup group;
      const RequestContext context{world.clock};
      for (const char name : {'a', 'b', 'c', 'd'})
        group.spawn(hold(world, locks, "key", context, millis(5), name, log));
      co_await group.join();
      CHECK_EQ(log.text, "abcd");
    });
  }

  TEST_CASE("other keys do not wait") {
    sim::run_sim(1, [](sim::SimWorld& world) -> Task<void> {
      KeyLocks locks;
      Log one, two;
      TaskGroup group;
      const RequestContext context{world.clock};
      group.spawn(hold(world, locks, "one", context, millis(50), 'a', one));
      group.spawn(hold(world, locks, "two", context, millis(1), 'b', two));
      CHECK_EQ(two.text, "b");
      co_await group.join();
    });
  }

  TEST_CASE("who waits past the deadline gets a timeout, and those behind still get the key") {
    for (const uint64_t seed : sim::seeds(20)) {
      sim::run_sim(seed, [](sim::SimWorld& world) -> Task<void> {
        KeyLocks locks;
        Log log;
        TaskGroup group;
        const RequestContext patient{world.clock};
        RequestContext hurried{world.clock};
        // Exactly when the key is given on, too: then either outcome is right, but the lock must not get lost.
        hurried.deadline = world.clock.now() + millis(world.seed % 2 == 0 ? 3 : 5);
        group.spawn(hold(world, locks, "key", patient, millis(5), 'a', log));
        group.spawn(hold(world, locks, "key", hurried, millis(5), 'b', log));
        group.spawn(hold(world, locks, "key", patient, millis(5), 'c', log));
        co_await group.join();
        CHECK((log.text == "a!c" || (world.seed % 2 != 0 && log.text == "abc")));
        auto again = co_await locks.lock("key", patient);
        CHECK(again.has_value());
      });
    }
  }
}

}  // namespace
}  // namespace ringlet

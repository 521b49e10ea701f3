#include "core/storage/sstable/large_blocks.h"

#include <doctest/doctest.h>

#include "core/base/limits.h"
#include "core/env/task_group.h"
#include "tests/sim/sim_world.h"

namespace ringlet {

TEST_SUITE("large blocks") {
  TEST_CASE("a request alone gets all it needs, and the others follow in their order as far as there is room") {
    sim::run_sim(1, [](sim::SimWorld& world) -> Task<void> {
      ByteSemaphore all(*Executor::current(), 100);
      const RequestContext alone{world.clock};
      ByteSemaphore::Permit first, second;
      REQUIRE(co_await admit_large_block(all, 150, alone, first));
      std::string served;
      Event done;
      const auto read = [&](char name, size_t bytes) -> Task<void> {
        const RequestContext context{world.clock};
        ByteSemaphore::Permit share;
        if (co_await admit_large_block(all, bytes, context, share)) served += name;
        co_await done.wait();
      };
      TaskGroup readers;
      readers.spawn(read('a', 60));
      readers.spawn(read('b', 60));
      readers.spawn(read('c', 10));
      const auto settle = [&] { return Executor::current()->sleep_until(world.clock.now() + millis(1)); };
      co_await settle();
      REQUIRE(co_await admit_large_block(all, 150, alone, second));  // past those who wait
      first.release();
      co_await settle();
      CHECK_EQ(served, "");
      second.release();
      co_await settle();
      CHECK_EQ(served, "a");
      done.notify_all();
      co_await settle();
      CHECK_EQ(served, "abc");
      done.notify_all();
      co_await readers.join();
      co_await all.join();
    });
  }

  TEST_CASE("a request that finds no room in its time is Overloaded, and holds nothing") {
    sim::run_sim(1, [](sim::SimWorld& world) -> Task<void> {
      ByteSemaphore all(*Executor::current(), 100);
      const RequestContext holder{world.clock}, late{world.clock};
      ByteSemaphore::Permit held, wanted;
      REQUIRE(co_await admit_large_block(all, 80, holder, held));
      const Instant began = world.clock.now();
      const Status refused = co_await admit_large_block(all, 80, late, wanted);
      REQUIRE_FALSE(refused);
      CHECK(refused.error().code == Errc::overloaded);
      CHECK(world.clock.now() >= began + seconds(kReadTurnSecondsMax));
      CHECK_FALSE(wanted);
      CHECK(co_await admit_large_block(all, 20, late, wanted));
      CHECK_FALSE(co_await admit_large_block(all, 80, late, wanted));  // the smaller share opens no door
      held.release();
      co_await all.join();
    });
  }

  TEST_CASE("a request whose answer holds memory does not wait for who may be waiting for that memory") {
    sim::run_sim(1, [](sim::SimWorld& world) -> Task<void> {
      ByteSemaphore all(*Executor::current(), 100);
      const std::atomic<bool> yes{true};
      const RequestContext holder{world.clock}, answering{.clock = world.clock, .has_large_answer = &yes};
      ByteSemaphore::Permit held, wanted;
      REQUIRE(co_await admit_large_block(all, 80, holder, held));
      CHECK(co_await admit_large_block(all, 80, answering, wanted));
      held.release();
      wanted.release();
      co_await all.join();
    });
  }
}

}  // namespace ringlet

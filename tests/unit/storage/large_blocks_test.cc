#include "core/storage/sstable/large_blocks.h"

#include <doctest/doctest.h>

#include "core/base/limits.h"
#include "core/env/task_group.h"
#include "tests/sim/sim_world.h"

namespace ringlet {

TEST_SUITE("large blocks") {
  TEST_CASE("a request alone gets all it needs, and the others follow in their order as far as there is room") {
    sim::run_sim(1, [](sim::SimWorld& world) -> Task<void> {
      LargeBlocks all(*Executor::current(), 100);
      const RequestContext alone{world.clock};
      LargeBlocks::Share first, second;
      REQUIRE(co_await first.take(all, 150, alone));
      std::string served;
      Event done;
      const auto read = [&](char name, size_t bytes) -> Task<void> {
        const RequestContext context{world.clock};
        LargeBlocks::Share share;
        if (co_await share.take(all, bytes, context)) served += name;
        co_await done.wait();
      };
      TaskGroup readers;
      readers.spawn(read('a', 60));
      readers.spawn(read('b', 60));
      readers.spawn(read('c', 10));
      const auto settle = [&] { return Executor::current()->sleep_until(world.clock.now() + millis(1)); };
      co_await settle();
      REQUIRE(co_await second.take(all, 150, alone));  // past those who wait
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
      LargeBlocks all(*Executor::current(), 100);
      const RequestContext holder{world.clock}, late{world.clock};
      LargeBlocks::Share held, wanted;
      REQUIRE(co_await held.take(all, 80, holder));
      const Instant began = world.clock.now();
      const Status refused = co_await wanted.take(all, 80, late);
      REQUIRE_FALSE(refused);
      CHECK(refused.error().code == Errc::overloaded);
      CHECK(world.clock.now() >= began + seconds(kReadTurnSecondsMax));
      CHECK_FALSE(wanted.held());
      CHECK(co_await wanted.take(all, 20, late));
      CHECK_FALSE(co_await wanted.take(all, 80, late));  // the smaller share opens no door
      held.release();
      co_await all.join();
    });
  }

  TEST_CASE("a request whose answer holds memory does not wait for who may be waiting for that memory") {
    sim::run_sim(1, [](sim::SimWorld& world) -> Task<void> {
      LargeBlocks all(*Executor::current(), 100);
      const std::atomic<bool> yes{true};
      const RequestContext holder{world.clock}, answering{.clock = world.clock, .has_large_answer = &yes};
      LargeBlocks::Share held, wanted;
      REQUIRE(co_await held.take(all, 80, holder));
      CHECK(co_await wanted.take(all, 80, answering));
      held.release();
      wanted.release();
      co_await all.join();
    });
  }
}

}  // namespace ringlet

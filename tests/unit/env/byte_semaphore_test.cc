#include "core/env/byte_semaphore.h"

#include <doctest/doctest.h>

#include "tests/sim/sim_world.h"

namespace ringlet {

TEST_SUITE("byte semaphore") {
  TEST_CASE("a small claim waits behind a large one until the large one's deadline passes") {
    sim::run_sim(1, [](sim::SimWorld& world) -> Task<void> {
      ByteSemaphore memory(*Executor::current(), 100);
      const auto held = memory.try_acquire({60});
      const Instant deadline = world.clock.now() + seconds(1);
      const auto wait_in_vain = [&]() -> Task<void> { CHECK_FALSE(co_await memory.acquire({60}, deadline)); };
      TaskGroup large;
      large.spawn(wait_in_vain());
      CHECK_FALSE(memory.try_acquire({10}));
      CHECK(co_await memory.acquire({40}, kNever));
      CHECK(world.clock.now() >= deadline);
      co_await large.join();
    });
  }

  TEST_CASE("a permit held on another executor is released once, wherever it was moved to") {
    sim::run_sim(1, [](sim::SimWorld& world) -> Task<void> {
      Executor& home = *Executor::current();
      ByteSemaphore memory(home, 100);
      co_await world.env.background.hop();
      {
        ByteSemaphore::Permit moved;
        moved = co_await memory.acquire({100}, kNever);
        CHECK(world.env.background.is_current());
        CHECK_FALSE(co_await memory.acquire({1}, world.clock.now() + seconds(1)));
      }
      CHECK(co_await memory.acquire({100}, world.clock.now() + seconds(1)));
      co_await home.hop();
      co_await memory.join();
    });
  }
}

}  // namespace ringlet

// IdleClose under simulated time.
#include "net/client/idle_close.h"

#include <doctest/doctest.h>

#include "tests/sim/row_help.h"

namespace ringlet::client {
namespace {

struct QuietStream final : Stream {
  Result<std::optional<size_t>> try_read(std::span<char>) override { return std::nullopt; }
  Result<size_t> try_write(BytesView) override { return 0; }
  Task<Status> wait_readable() override { co_return Status{}; }
  Task<Status> wait_writable() override { co_return Status{}; }
  void keep_alive(Duration silence) override { is_probing = silence.nanos != 0; }
  void end_write() override { is_open = false; }
  void end_read() override {}
  void stop() override {}
  const std::string& peer() const override { return name; }

  std::string name;
  bool is_open = true, is_probing = true;
};

TEST_CASE("pings do not postpone the closing, and one that fails ends the connection") {
  sim::run_sim(1, [](sim::SimWorld& world) -> Task<void> {
    for (const bool succeeds : {true, false}) {
      QuietStream stream;
      int pings = 0;
      const Instant began = world.clock.now();
      const IdleClose idle(stream, began + seconds(70), {began + seconds(9), seconds(9), [&] {
                                                           ++pings;
                                                           return succeeds;
                                                         }});
      co_await Executor::current()->sleep_until(began + seconds(69));
      CHECK_EQ(stream.is_open, succeeds);
      co_await Executor::current()->sleep_until(began + seconds(100));
      CHECK_EQ(pings, succeeds ? 7 : 1);
      CHECK_FALSE(stream.is_open);
    }
  });
}

TEST_CASE("an unused connection is closed and no longer probed, and each use postpones that") {
  sim::run_sim(1, [](sim::SimWorld& world) -> Task<void> {
    QuietStream stream;
    std::optional<IdleClose> idle;
    for (const int pause : {40, 40, 61}) {
      CHECK(stream.is_open);
      idle.emplace(stream, world.clock.now() + seconds(60));
      co_await Executor::current()->sleep_until(world.clock.now() + seconds(pause));
    }
    CHECK((idle->has_closed() && !stream.is_open && !stream.is_probing));
  });
}

}  // namespace
}  // namespace ringlet::client

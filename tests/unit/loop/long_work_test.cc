// How a shard's loop divides its time between requests and long work. The clock moves only when a task works, so no result depends on timing.
#include <doctest/doctest.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <thread>
#include <utility>

#include "core/env/task_group.h"
#include "core/os/run_and_wait.h"
#include "net/loop/loop_executor.h"
#include "net/loop/readiness.h"

namespace ringlet {
namespace {

struct WorkClock final : Clock {
  Instant now() const override { return time; }
  Timestamp wall() const override { return Timestamp{0}; }
  uint64_t boot() const override { return 1; }
  void work(Duration length) { time = time + length; }
  Instant time{1};
};

struct Shard {
  WorkClock clock;
  LoopExecutor loop{clock};
  int requests = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
  Instant sent{};
  bool is_pending = false, has_scanned = false;
  int served = 0;
  Duration longest_wait{};

  ~Shard() { close(requests); }

  // Steps of five microseconds. If `sends`, a request arrives on a socket in the middle of a slice whenever none is pending.
  Task<void> scan(Duration length, bool sends) {
    for (int64_t step = 0; step < length.nanos / micros(5).nanos; ++step) {
      clock.work(micros(5));
      if (sends && step % 7 == 0 && !std::exchange(is_pending, true)) {
        sent = clock.now();
        eventfd_write(requests, 1);
      }
      co_await loop.yield_if_due();
    }
    has_scanned = true;
  }

  // Like a session, it takes several turns for one request.
  Task<void> serve(Readiness& socket) {
    while (co_await socket.readable()) {
      eventfd_t count = 0;
      eventfd_read(requests, &count);
      socket.used_up(Readiness::kRead);
      co_await loop.yield();
      co_await loop.yield();
      if (++served > 1) longest_wait = std::max(longest_wait, clock.now() - sent);  // the first one meets a quiet loop
      clock.work(micros(10));
      is_pending = false;
    }
  }

  Task<void> flood() {
    while (!has_scanned) {
      clock.work(micros(100));
      co_await loop.yield();
    }
  }

  Duration run(Task<int> (*scene)(Shard&)) {
    std::thread thread([this] { loop.run(); });
    (void)run_and_wait(loop, scene(*this));
    loop.stop();
    thread.join();
    return clock.now() - Instant{1};
  }
};

}  // namespace

TEST_SUITE("loop_executor") {
  TEST_CASE("a request waits for one short slice of a scan at most, however many scans run") {
    Shard shard;
    shard.run([](Shard& here) -> Task<int> {
      Readiness socket(here.loop, here.requests);
      TaskGroup session, scans;
      session.spawn(here.serve(socket));
      for (int scan = 0; scan < 10; ++scan) scans.spawn(here.scan(millis(10), false));
      scans.spawn(here.scan(millis(10), true));
      co_await scans.join();
      socket.stop();
      co_await session.join();
      co_return 0;
    });
    CHECK_GT(shard.served, 100);
    CHECK_LE(shard.longest_wait.nanos, micros(50).nanos);
  }

  TEST_CASE("a scan gets a quarter of the time while short work never ends") {
    Shard shard;
    const Duration took = shard.run([](Shard& here) -> Task<int> {
      TaskGroup tasks;
      tasks.spawn(here.flood());
      tasks.spawn(here.scan(millis(100), false));
      co_await tasks.join();
      co_return 0;
    });
    CHECK_GT(took.nanos, millis(380).nanos);
    CHECK_LT(took.nanos, millis(420).nanos);
  }
}

}  // namespace ringlet

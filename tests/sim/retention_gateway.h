// One node with the table of retention_scene.h, for the tests of retention.
#pragma once

#include "tests/sim/retention_scene.h"

namespace ringlet::sim::retention {

inline constexpr int64_t kHourMicros = 3'600'000'000, kAheadSeconds = int64_t{40} * 86400;
inline constexpr size_t kLargeReadingBytes = 32000;

struct Gateway {
  explicit Gateway(SimWorld& machine) : world(machine), driver(machine), client(machine, driver) {
    driver.options().memory_bytes = 56u << 20;
    driver.options().auto_snapshot_hours = 0;
  }

  Task<void> begin(std::string limits) {
    require_ok(co_await driver.start(world.shards.size()));
    co_await client.make({create_table(limits)});
  }
  Task<Numbers> run(std::string text) {
    const auto answer = co_await client.run(std::move(text));
    require_ok(answer ? Status{} : fail(answer.error()));
    co_return numbers_in(*answer);
  }
  Task<void> expect(std::string text, Numbers wanted) {
    const Numbers found = co_await run(text);
    CHECK_MESSAGE(found == wanted, text, " shows ", found.size(), " cells");
  }
  Task<void> write(int count, std::function<std::string(int)> usings = nullptr) {
    for (const int end = written + count; written < end; ++written) {
      co_await run(insert_reading(written, usings ? usings(written) : ""));
      if (written % 64 == 0) world.disk.forget_removed();
    }
  }
  // Leaves the clock ahead. The horizon hides readings 0 to 2, which have the right time, and shows 3 to 5.
  Task<void> run_ahead() {
    const int64_t right = world.clock.wall().raw;
    world.clock.jump_wall(seconds(kAheadSeconds));
    co_await begin("'max_age': '1h'");
    co_await write(3, [right](int) { return using_timestamp(right); });
    co_await write(3);
    CHECK_EQ(check_newest(co_await readings(), 6), 3);
  }
  // One reading with a driver's default timestamp, on a connection of its own.
  Task<void> write_by_driver(int64_t behind_seconds) {
    QueryOptions options;
    options.timestamp = world.clock.wall().raw - (behind_seconds * 1'000'000);
    const RequestContext context = driver.context();
    const std::string text = insert_reading(written++);
    ClientState connection;
    CHECK(co_await driver.node().processor(ShardId{0}).query(text, options, connection, context));
  }
  Task<Numbers> readings() { return run("SELECT a FROM k.r"); }
  Task<void> pass(Duration time) { co_await Executor::current()->sleep_until(world.clock.now() + time); }
  Task<void> flush() { require_ok(co_await driver.flush(*table())); }
  Task<void> cut_power(uint64_t survivor, size_t shards) {
    world.disk.crash();
    (void)co_await driver.stop(world.clock.now());
    world.disk.clear_faults();
    world.restart(survivor);
    require_ok(co_await driver.start(shards));
  }
  Task<void> end() {
    world.disk.on_operation = nullptr;
    require_ok(co_await driver.stop());
  }
  TableRef table() { return driver.node().catalog().schema()->table("k", "r"); }
  Timestamp horizon() { return horizon_of(driver.node()); }
  // `peak` must stay within the limit, and the table must keep most of what it may.
  void check_size() const {
    CHECK_LE(peak, kLimitBytes * 12 / 10);
    CHECK_GE(sstable_bytes(world.disk), kLimitBytes * 3 / 4);
  }

  SimWorld& world;
  NodeDriver driver;
  CqlClient client;
  int written = 0;
  uint64_t peak = 0;
};

inline void on_gateway(uint64_t seed, WorldOptions options, Task<void> (*play)(Gateway&)) {
  run_sim(seed, options, [play](SimWorld& world) -> Task<void> {
    Gateway gateway(world);
    co_await play(gateway);
    co_await gateway.end();
  });
}

}  // namespace ringlet::sim::retention

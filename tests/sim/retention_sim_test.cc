// Retention on one node: the limits, whole rows, wrong timestamps and clocks, power cuts and restores.
#include "core/features/health/health_monitor.h"
#include "core/features/retention/retention.h"
#include "tests/sim/retention_scene.h"

namespace ringlet::sim::retention {
namespace {

constexpr int64_t kHourMicros = 3'600'000'000, kAheadSeconds = int64_t{40} * 86400;
constexpr size_t kLargeReadingBytes = 32000;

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

void on_gateway(uint64_t seed, WorldOptions options, Task<void> (*play)(Gateway&)) {
  run_sim(seed, options, [play](SimWorld& world) -> Task<void> {
    Gateway gateway(world);
    co_await play(gateway);
    co_await gateway.end();
  });
}

}  // namespace

TEST_CASE("sim: retention keeps a table and its index within max_bytes, oldest first and without tombstones") {
  for (const uint64_t seed : seeds(2))
    on_gateway(seed, {.shards = seed % 2 + 1, .disk = {.capacity_bytes = 32u << 20}}, [](Gateway& g) -> Task<void> {
      co_await g.begin("'max_bytes': '1M'");
      co_await g.run("CREATE INDEX ON k.r (a)");
      for (int p = 0; p < kSensors; ++p) co_await g.run("UPDATE k.r SET s = 7 WHERE p = " + std::to_string(p));
      co_await g.run("INSERT INTO k.r (p, c, s) VALUES (9, 0, 7)");
      watch_peak(g.world.disk, g.peak);
      co_await g.write(2000);
      co_await g.pass(seconds(1));
      g.check_size();
      check_newest(co_await g.readings(), g.written);
      co_await g.expect("SELECT c FROM k.r WHERE a = 5", {});
      co_await g.expect("SELECT c FROM k.r WHERE a = 1990", {1990});
      co_await g.expect("SELECT s FROM k.r PER PARTITION LIMIT 1", Numbers(kSensors, 7));
      const EngineCounts counts = g.driver.counts();
      CHECK_LE(counts.compaction_written_bytes, 3 * counts.flush_bytes / 2);
      CHECK_EQ(g.driver.node().shards()[ShardId{0}].engine.table_counts().at(g.table()->id).tombstones, 0);
    });
}

TEST_CASE(
    "sim: retention applies to the rows that a table already has, and its horizon outlives ALTER but not TRUNCATE") {
  on_gateway(1, {}, [](Gateway& g) -> Task<void> {
    co_await g.begin("");
    const int64_t began = g.world.clock.wall().raw;
    co_await g.write(1200);
    require_ok(co_await g.driver.compact(*g.table()));
    co_await g.run("ALTER TABLE k.r WITH retention = {'max_bytes': '1M'}");
    co_await g.pass(seconds(2));
    watch_peak(g.world.disk, g.peak);
    co_await g.write(300);
    co_await g.pass(seconds(1));
    g.check_size();
    const size_t kept = check_newest(co_await g.readings(), g.written);

    co_await g.run("ALTER TABLE k.r WITH retention = {}");
    co_await g.cut_power(1, 1);
    const auto late = co_await g.client.run(insert_reading(0, using_timestamp(began)));
    REQUIRE(late);
    REQUIRE_EQ(late->warnings.size(), 1);
    CHECK_NE(late->warnings[0].find("below the retention horizon of k.r"), std::string::npos);
    co_await g.expect("SELECT writes_below_horizon FROM system_views.retention", {1});
    CHECK_EQ(check_newest(co_await g.readings(), g.written), kept);

    co_await g.run("TRUNCATE k.r");
    co_await g.run(insert_reading(3, using_timestamp(began)));
    co_await g.expect("SELECT a FROM k.r", {3});
  });
}

TEST_CASE("sim: an update of one static column keeps the others, also in a partition without rows") {
  on_gateway(1, {}, [](Gateway& g) -> Task<void> {
    co_await g.begin("'max_age': '100s'");
    co_await g.run("ALTER TABLE k.r ADD t int static");
    co_await g.run("UPDATE k.r SET s = 1 WHERE p = 0");
    co_await g.flush();
    co_await g.pass(seconds(80));
    co_await g.run("UPDATE k.r SET t = 2 WHERE p = 0");
    co_await g.flush();
    co_await g.pass(seconds(70));
    co_await g.expect("SELECT s, t FROM k.r", {1, 2});
    co_await g.pass(seconds(100));
    co_await g.expect("SELECT s, t FROM k.r", {});
  });
}

TEST_CASE("sim: retention removes rows whole, and none comes back") {
  for (const uint64_t seed : seeds(3, 1))
    on_gateway(seed, {.shards = 2}, [](Gateway& g) -> Task<void> {
      co_await g.begin("'max_age': '20s'");
      co_await g.run("ALTER TABLE k.r WITH caching = {'keys': 'ALL', 'rows_per_partition': 'ALL'}");
      const auto horizon = [&g]() -> std::optional<Timestamp> {
        return is_in_force(g.driver.node()) ? std::optional(g.horizon()) : std::nullopt;
      };
      RowHistory history({[&g](std::string text) { return g.run(std::move(text)); }, horizon,
                          [&g] { return g.world.clock.wall(); }, [&g](Duration time) { return g.pass(time); }},
                         g.world.seed);
      for (int step = 0; step < 300; ++step) {
        co_await history.change();
        co_await history.check();
        if (history.pick(10) == 0) co_await g.flush();
        co_await g.pass(millis(200 + history.pick(1500)));
        if (history.pick(60) == 0) co_await g.cut_power(step, 1 + history.pick(2));
      }
      CHECK_GT(history.checks, 250);
      CHECK_GT(history.rows_cut, 30);
    });
}

TEST_CASE("sim: a row that retention has hidden does not get its old cells back while the cut is delayed") {
  on_gateway(1, {}, [](Gateway& g) -> Task<void> {
    co_await g.begin("'max_age': '160s'");
    co_await g.run("UPDATE k.r SET a = 1, s = 1 WHERE p = 0 AND c = 0");
    co_await g.run("UPDATE k.r SET a = 2 WHERE p = 1 AND c = 0");
    co_await g.pass(seconds(100));
    co_await g.run("UPDATE k.r SET b = 3 WHERE p = 1 AND c = 0");
    co_await g.flush();
    g.world.disk.plan({.kind = FaultKind::io_error, .op = DiskOp::write, .for_good = true, .path_contains = ".sst"});
    co_await g.pass(seconds(80));
    co_await g.expect("SELECT s, a, b FROM k.r", {0, 2, 3});
    co_await g.run("UPDATE k.r SET b = 4 WHERE p = 0 AND c = 0");
    const Timestamp first = g.horizon();
    co_await g.pass(seconds(20));
    CHECK_GT(g.horizon(), first);
    co_await g.expect("SELECT s, a, b FROM k.r WHERE p = 0", {0, 0, 4});
    g.world.disk.clear_faults();
    co_await g.flush();
    co_await g.expect("SELECT s, a, b FROM k.r WHERE p = 0", {0, 0, 4});
    co_await g.pass(seconds(30));
    co_await g.expect("SELECT s, a, b FROM k.r WHERE p = 0", {0, 0, 4});
    co_await g.expect("SELECT s, a, b FROM k.r WHERE p = 1", {0, 2, 3});
  });
}

TEST_CASE("sim: the retention horizon is synced before files are unlinked, whenever the power is cut") {
  for (const uint64_t seed : seeds(1, 1))
    on_gateway(seed, {.shards = 2}, [](Gateway& g) -> Task<void> {
      co_await g.begin("'max_bytes': '1M'");
      const int64_t began = g.world.clock.wall().raw - kHourMicros;
      const auto stamp = [began](int n) { return using_timestamp(began + n); };
      co_await g.write(500, stamp);
      SeededRng dice(g.world.seed);
      for (int cut = 0; cut < 20; ++cut) {
        g.world.disk.plan({.kind = FaultKind::crash, .op = DiskOp::sync_directory, .nth = 1 + dice.next() % 6});
        while (co_await g.client.run(insert_reading(g.written, stamp(g.written)))) ++g.written;
        const Timestamp before = g.horizon();
        co_await g.cut_power(dice.next(), 2);
        CHECK_GE(g.horizon(), before);
        co_await g.write(1, stamp);
        co_await g.pass(seconds(2));
        const auto kept = static_cast<int64_t>(check_newest(co_await g.readings(), g.written));
        CHECK_EQ(g.written - kept, std::max<int64_t>(g.horizon().raw, began) - began);
      }
      CHECK_GT(g.horizon().raw, began + 100);
    });
}

TEST_CASE("sim: retention keeps the limit and the newest rows when all rows have one timestamp") {
  on_gateway(1, {.shards = 2}, [](Gateway& g) -> Task<void> {
    co_await g.begin("'max_bytes': '1M'");
    watch_peak(g.world.disk, g.peak);
    co_await g.write(1500, [](int) { return using_timestamp(1); });
    co_await g.pass(seconds(1));
    g.check_size();
    CHECK_LE(g.horizon().raw, 1);
    const Numbers found = co_await g.readings();
    CHECK_EQ(std::ranges::count_if(found, [](int64_t n) { return n >= 1250; }), 250);
    CHECK_GT(std::ranges::min(found), 800);
    // Rows with the right time then push the others out little by little.
    co_await g.write(100);
    co_await g.pass(seconds(1));
    g.check_size();
  });
}

TEST_CASE("sim: rows from the future neither raise the retention horizon nor crowd out the others") {
  for (const uint64_t every : {1, 3})
    on_gateway(every, {}, [](Gateway& g) -> Task<void> {
      g.world.clock.set_synchronized(false);
      co_await g.begin("'max_bytes': '1M', 'max_age': '1d'");
      watch_peak(g.world.disk, g.peak);
      const int64_t future = g.world.clock.wall().raw + 24000 * kHourMicros;
      const auto stamp = [&](int n) { return n % g.world.seed == 0 ? using_timestamp(future + n) : ""; };
      co_await g.write(1800, stamp);
      co_await g.pass(seconds(1));
      g.check_size();
      CHECK_LT(g.horizon(), g.world.clock.wall());
      co_await g.write(10);
      const Numbers found = co_await g.readings();
      CHECK_EQ(std::ranges::count_if(found, [](int64_t n) { return n >= 1660; }), 150);
    });
}

TEST_CASE("sim: rows that an unset clock has stamped age from when it is set") {
  on_gateway(1, {}, [](Gateway& g) -> Task<void> {
    const int64_t right = g.world.clock.wall().raw;
    co_await g.begin("'max_age': '1h'");
    co_await g.write(1);
    co_await g.pass(seconds(4000));  // the horizon passes the newest timestamp in the data
    g.world.clock.set_synchronized(false);
    g.world.clock.set_wall(Timestamp{0});
    co_await g.cut_power(1, 1);
    co_await g.write(2);
    for (const int value : {9, 8, 7}) {
      co_await g.run("UPDATE k.r SET b = " + std::to_string(value) + " WHERE p = 1 AND c = 1");
      co_await g.expect("SELECT b FROM k.r WHERE p = 1 AND c = 1", {value});
    }
    co_await g.pass(seconds(4000));
    co_await g.expect("SELECT count(*) FROM k.r", {2});
    g.world.clock.set_wall(Timestamp{right + 1000 * kHourMicros});
    g.world.clock.set_synchronized(true);
    co_await g.cut_power(2, 1);
    co_await g.pass(seconds(3500));
    co_await g.expect("SELECT count(*) FROM k.r", {2});
    co_await g.pass(seconds(400));
    co_await g.expect("SELECT count(*) FROM k.r", {0});
  });
}

TEST_CASE("sim: retention removes nothing for a clock that jumps ahead and back") {
  on_gateway(1, {}, [](Gateway& g) -> Task<void> {
    g.world.clock.set_synchronized(false);
    co_await g.begin("'max_age': '1d'");
    co_await g.write(3);
    g.world.clock.jump_wall(seconds(int64_t{40} * 86400));
    co_await g.pass(seconds(5000));
    g.world.clock.jump_wall(seconds(int64_t{-40} * 86400));
    co_await g.write(1);
    co_await g.pass(seconds(60));
    CHECK_EQ(check_newest(co_await g.readings(), 4), 4);
  });
}

TEST_CASE("sim: rows keep their real age when the trusted clock of a single node jumps years ahead") {
  on_gateway(1, {}, [](Gateway& g) -> Task<void> {
    co_await g.begin("'max_age': '1h'");
    co_await g.write(3);
    co_await g.pass(seconds(600));
    g.world.clock.jump_wall(seconds(int64_t{4000} * 86400));
    co_await g.pass(seconds(600));
    co_await g.cut_power(1, 1);
    co_await g.pass(seconds(2000));
    co_await g.expect("SELECT count(*) FROM k.r", {3});
    co_await g.pass(seconds(800));
    co_await g.expect("SELECT count(*) FROM k.r", {0});
    g.world.clock.jump_wall(seconds(int64_t{-4000} * 86400));
    CHECK_LT(g.horizon(), g.world.clock.wall());
  });
}

TEST_CASE("sim: a single node that starts with its clock years ahead keeps its rows until that time is confirmed") {
  on_gateway(1, {}, [](Gateway& g) -> Task<void> {
    co_await g.begin("'max_age': '1d'");
    co_await g.write(3);
    require_ok(co_await g.driver.stop());
    g.world.clock.set_synchronized(false);
    g.world.clock.jump_wall(seconds(int64_t{4000} * 86400));
    require_ok(co_await g.driver.start(1));
    for (const int rows : {4, 5}) {
      co_await g.write(1);
      co_await g.pass(seconds(5000));
      co_await g.expect("SELECT count(*) FROM k.r", {rows});
      co_await g.cut_power(1, 1);
    }
    g.world.clock.set_synchronized(true);
    co_await g.pass(seconds(30));
    co_await g.expect("SELECT count(*) FROM k.r", {2});
  });
}

TEST_CASE("sim: after a lone node's clock ran ahead, new rows get the right time, keep their order and age out") {
  for (const uint64_t seed : seeds(8))
    on_gateway(seed, {.shards = 1 + seed % 2}, [](Gateway& g) -> Task<void> {
      co_await g.run_ahead();
      g.world.clock.jump_wall(seconds(-kAheadSeconds));
      if (g.world.seed % 4 < 2) co_await g.cut_power(g.world.seed, g.world.shards.size());
      co_await g.write(2);
      const Numbers stamp = co_await g.run("SELECT writetime(a) FROM k.r WHERE p = 2 AND c = 6");
      CHECK_LE(stamp.at(0), g.world.clock.wall().raw + 1000);
      for (const int value : {9, 8, 7}) {
        co_await g.run("UPDATE k.r SET b = " + std::to_string(value) + " WHERE p = 2 AND c = 6");
        co_await g.cut_power(g.world.seed, 1);
        co_await g.expect("SELECT b FROM k.r WHERE p = 2 AND c = 6", {value});
      }
      CHECK_EQ(check_newest(co_await g.readings(), 8), 5);
      CHECK(co_await g.driver.work_on_files(*g.table(), FileWork::timestamps));
      co_await g.pass(seconds(3000));
      CHECK_EQ(check_newest(co_await g.readings(), 8), 5);
      co_await g.pass(seconds(1000));
      co_await g.expect("SELECT count(*) FROM k.r", {0});
    });
}

TEST_CASE("sim: a power cut while a horizon is lowered brings no row back and loses no acknowledged one") {
  for (uint64_t cut = 1; cut <= 30; cut += cut_stride())
    on_gateway(cut, {.shards = 2}, [](Gateway& g) -> Task<void> {
      co_await g.run_ahead();
      g.world.clock.jump_wall(seconds(-kAheadSeconds));
      constexpr DiskOp kOps[] = {DiskOp::write, DiskOp::sync, DiskOp::sync_directory};
      g.world.disk.plan({.op = kOps[g.world.seed % 3], .nth = 1 + (g.world.seed / 3)});
      const bool was_acknowledged = (co_await g.client.run(insert_reading(6))).has_value();
      co_await g.cut_power(g.world.seed % 4, 2);
      if (!was_acknowledged) co_await g.run(insert_reading(6));
      co_await g.pass(seconds(15));
      CHECK_LT(g.horizon(), g.world.clock.wall());
      CHECK_EQ(check_newest(co_await g.readings(), 7), 4);
    });
}

TEST_CASE("sim: a horizon stays in the future while its rows cannot be removed, and no write or repair loses a row") {
  on_gateway(1, {}, [](Gateway& g) -> Task<void> {
    g.driver.enable_services();
    g.driver.options().info.timestamp_ahead_seconds_max = 86400;
    co_await g.run_ahead();
    g.world.disk.plan(
        {.kind = FaultKind::io_error, .op = DiskOp::write, .for_good = true, .path_contains = "sstables"});
    g.world.clock.jump_wall(seconds(-kAheadSeconds));
    co_await g.write(2);
    co_await g.pass(seconds(20));
    const auto names_table = [](const Finding& one) {
      return one.code == "data_from_future" && one.means.contains("k.r");
    };
    CHECK(std::ranges::any_of(g.driver.node().service<HealthMonitor>().latest().findings, names_table));
    g.world.disk.clear_faults();
    CHECK(co_await g.driver.work_on_files(*g.table(), FileWork::timestamps));
    CHECK_GT(g.horizon(), g.world.clock.wall());
    CHECK_EQ(check_newest(co_await g.readings(), 8), 5);
    co_await g.pass(seconds(70));
    CHECK_LT(g.horizon(), g.world.clock.wall());
    CHECK_EQ(check_newest(co_await g.readings(), 8), 5);
  });
}

TEST_CASE("sim: the rows of a driver that does not follow a jump of the node's clock live for all of max_age") {
  on_gateway(1, {}, [](Gateway& g) -> Task<void> {
    co_await g.begin("'max_age': '1h'");
    g.world.clock.jump_wall(seconds(kAheadSeconds));
    while (g.written < 14) {
      co_await g.write_by_driver(kAheadSeconds);
      co_await g.pass(seconds(590));
      CHECK_EQ(check_newest(co_await g.readings(), g.written), std::min(g.written, 6));
    }
    co_await g.write(1);
    co_await g.pass(seconds(4000));
    co_await g.expect("SELECT count(*) FROM k.r", {0});
  });
}

TEST_CASE(
    "sim: a slow driver's rows are kept on each new connection, but a timestamp that stands still is not lifted") {
  on_gateway(1, {}, [](Gateway& g) -> Task<void> {
    co_await g.begin("'max_age': '1h'");
    for (const int64_t behind : {0, 0, 0, 0, 60, 120}) {
      co_await g.write_by_driver(kAheadSeconds + behind);
      co_await g.pass(seconds(60));
    }
    CHECK_EQ(check_newest(co_await g.readings(), 4), 3);  // one timestamp alone cannot show that it is from a clock
  });
}

TEST_CASE("sim: fresh rows survive a restart right after the clock is set forward") {
  on_gateway(1, {}, [](Gateway& g) -> Task<void> {
    g.world.clock.set_synchronized(false);
    co_await g.begin("'max_age': '7d'");
    for (const bool is_clean : {false, true}) {
      co_await g.pass(seconds(2));
      co_await g.write(2);
      g.world.clock.jump_wall(seconds(int64_t{30} * 86400));
      g.world.clock.set_synchronized(true);
      if (is_clean) {
        require_ok(co_await g.driver.stop());
        require_ok(co_await g.driver.start(1));
      } else {
        co_await g.pass(millis(1100));
        co_await g.cut_power(1, 1);
      }
      co_await g.pass(seconds(30));
      co_await g.expect("SELECT count(*) FROM k.r", {g.written});
    }
  });
}

TEST_CASE("sim: max_age applies to a gateway that boots in 1970 every day and runs for seconds") {
  on_gateway(1, {}, [](Gateway& g) -> Task<void> {
    const int64_t first_day = g.world.clock.wall().raw;
    co_await g.begin("'max_age': '3d'");
    for (int day = 1; day <= 12; ++day) {
      g.world.clock.set_synchronized(false);
      g.world.clock.set_wall(Timestamp{0});
      co_await g.cut_power(1, 1);
      co_await g.write(1);
      co_await g.pass(millis(1500));
      g.world.clock.set_wall(Timestamp{first_day + kHourMicros * 25 * day});
      g.world.clock.set_synchronized(true);
      co_await g.write(1);
      co_await g.pass(seconds(4));
    }
    const size_t kept = check_newest(co_await g.readings(), 24);
    CHECK((kept == 6 || kept == 7));
  });
}

TEST_CASE("sim: a hold stops the max_age of retention, but not max_bytes") {
  on_gateway(1, {}, [](Gateway& g) -> Task<void> {
    struct Hold final : RetentionHold {
      Timestamp needed_from(const TableId& /*table*/) const override { return from; }
      Timestamp from;
    } hold;
    co_await g.begin("'max_bytes': '1M', 'max_age': '10s'");
    const Timestamp began = hold.from = g.world.clock.wall();
    g.driver.node().service<Retention>().holds().add(hold);
    co_await g.write(5);
    co_await g.pass(seconds(60));
    CHECK_EQ(check_newest(co_await g.readings(), 5), 5);
    CHECK_LE(g.horizon(), began);
    co_await g.write(650);
    co_await g.pass(seconds(1));
    CHECK_GT(g.horizon(), began);
    g.driver.node().service<Retention>().holds().remove(hold);
    co_await g.pass(seconds(15));
    CHECK_EQ(sstable_bytes(g.world.disk), 0);
  });
}

TEST_CASE("sim: retention frees a full disk, and writes resume") {
  for (const uint64_t seed : {1, 2})
    on_gateway(seed, {.shards = seed, .disk = {.capacity_bytes = 32u << 20}}, [](Gateway& g) -> Task<void> {
      co_await g.begin("");
      co_await g.run("CREATE INDEX ON k.r (a)");
      for (int rejections = 0; rejections < 2; co_await g.pass(seconds(rejections > 0 ? 15 : 1))) {
        const auto done = co_await g.client.run(insert_reading(g.written, "", kLargeReadingBytes));
        REQUIRE((done || done.error().code == Errc::no_space));
        rejections = done ? 0 : rejections + 1;
        if (done) ++g.written;
        g.world.disk.forget_removed();
      }
      CHECK_GT(sstable_bytes(g.world.disk), 18 * kLimitBytes);
      co_await g.run(std::string("ALTER TABLE k.r WITH retention = ") +
                     (g.world.seed == 1 ? "{'max_bytes': '12M'}" : "{'max_age': '380s'}"));
      co_await g.pass(seconds(30));
      CHECK_LE(sstable_bytes(g.world.disk), 12 * kLimitBytes);
      for (const int end = g.written + 100; g.written < end; ++g.written) {
        co_await g.run(insert_reading(g.written, "", kLargeReadingBytes));
        co_await g.pass(seconds(1));
        g.world.disk.forget_removed();
      }
      CHECK_GT(check_newest(co_await g.readings(), g.written), 300);
    });
}

TEST_CASE("sim: a retention cut without room raises no horizon and wears no flash, and a smaller limit ends it") {
  on_gateway(1, {}, [](Gateway& g) -> Task<void> {
    co_await g.begin("");
    for (; g.written < 400; ++g.written) co_await g.run(insert_reading(g.written, "", kLargeReadingBytes));
    require_ok(co_await g.driver.compact(*g.table()));
    co_await g.pass(seconds(5));
    const DiskSpace space = g.world.disk.space().value_or(DiskSpace{});
    g.world.disk.set_capacity(space.total_bytes - space.free_bytes + 4 * kLimitBytes);
    co_await g.run("ALTER TABLE k.r WITH retention = {'max_bytes': '8M'}");
    co_await g.pass(seconds(30));
    const Timestamp horizon = g.horizon();
    int writes = 0;
    g.world.disk.on_operation = [&writes](DiskOp op) { writes += op == DiskOp::write ? 1 : 0; };
    co_await g.pass(seconds(120));
    g.world.disk.on_operation = nullptr;
    CHECK_LT(writes, 10);
    CHECK_EQ(g.horizon(), horizon);
    CHECK_GT(sstable_bytes(g.world.disk), 12 * kLimitBytes);
    co_await g.write(1);
    const size_t kept = check_newest(co_await g.readings(), g.written);
    CHECK((kept > 200 && kept < 270));

    co_await g.run("ALTER TABLE k.r WITH retention = {'max_bytes': '2M'}");
    co_await g.pass(seconds(30));
    CHECK_LE(sstable_bytes(g.world.disk), 2 * kLimitBytes);
    CHECK_GT(check_newest(co_await g.readings(), g.written), 45);
  });
}

TEST_CASE("sim: writers with lagging timestamps neither outrun max_bytes nor fill the memtables") {
  on_gateway(1, {}, [](Gateway& g) -> Task<void> {
    g.driver.set_log_segment_bytes(LogOptions{}.segment_bytes);  // a small log would slow the writers
    co_await g.begin("'max_bytes': '1M'");
    watch_peak(g.world.disk, g.peak);
    for (int round = 0; round < 60; ++round) {
      TaskGroup writers;
      for (int i = 0; i < 100; ++i, ++g.written)
        writers.spawn(g.client.must(
            insert_reading(g.written, using_timestamp(g.world.clock.wall().raw - (i % 25 == 0 ? kHourMicros : 0)))));
      co_await writers.join();
      co_await g.pass(millis(100));
      g.world.disk.forget_removed();
    }
    g.world.disk.on_operation = nullptr;
    TaskGroup burst;  // of many slices, which all have to be flushed before the cut can end
    for (int i = 0; i < 600; ++i, ++g.written)
      burst.spawn(g.client.must(insert_reading(g.written, i % 25 == 0 ? using_timestamp(1) : "")));
    co_await burst.join();
    co_await g.pass(seconds(1));
    CHECK_EQ(g.driver.counts().pending_flushes, 0);
    co_await g.pass(seconds(60));
    g.check_size();
  });
}

TEST_CASE("sim: restoring rows that a table still has pushes none out of max_bytes") {
  on_gateway(1, {.shards = 2}, [](Gateway& g) -> Task<void> {
    co_await g.begin("'max_bytes': '1M'");
    co_await g.write(400);
    REQUIRE(co_await g.driver.node().snapshots().take("all", {}));
    for (const bool loses_power : {false, true}) {
      REQUIRE(co_await g.driver.node().snapshots().restore({.snapshot = "all"}));
      if (loses_power) co_await g.cut_power(1, 2);
      co_await g.pass(seconds(30));
      CHECK_EQ(check_newest(co_await g.readings(), 400), 400);
    }
    REQUIRE(co_await g.driver.node().snapshots().remove("all"));
    g.peak = sstable_bytes(g.world.disk);
    g.check_size();
  });
}

TEST_CASE("sim: a restore stops before it brings rows that retention would remove") {
  on_gateway(1, {}, [](Gateway& g) -> Task<void> {
    co_await g.begin("'max_age': '100s'");
    co_await g.write(3);
    co_await g.pass(seconds(60));
    co_await g.write(2);
    Snapshots& snapshots = g.driver.node().snapshots();
    REQUIRE(co_await snapshots.take("before", {}));
    co_await g.run("TRUNCATE k.r");
    co_await g.pass(seconds(60));
    const auto stopped = co_await snapshots.restore({.snapshot = "before"});
    REQUIRE_FALSE(stopped);
    CHECK_NE(stopped.error().detail.find("would remove up to 3 rows"), std::string::npos);
    co_await g.expect("SELECT a FROM k.r", {});
    REQUIRE(co_await snapshots.restore({.snapshot = "before", .incomplete = true}));
    co_await g.expect("SELECT count(*) FROM k.r", {2});

    co_await g.run(
        "CREATE TABLE k.everything (p int, c int, s int static, a int, b int, pad blob, PRIMARY KEY (p, c))");
    REQUIRE(co_await snapshots.restore(
        {.snapshot = "before", .keyspace = "k", .table = "r", .as_keyspace = "k", .as_table = "everything"}));
    co_await g.expect("SELECT count(*) FROM k.everything", {5});
  });
}

}  // namespace ringlet::sim::retention

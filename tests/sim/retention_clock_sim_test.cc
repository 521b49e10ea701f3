// Retention on one node whose clock is unset, jumps, is corrected, or differs from its drivers'.
#include "core/features/health/health_monitor.h"
#include "tests/sim/retention_gateway.h"

namespace ringlet::sim::retention {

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

TEST_CASE("sim: after an outage with an untrusted clock, max_bytes still removes the oldest rows first") {
  for (const uint64_t seed : {1, 2})
    on_gateway(seed, {}, [](Gateway& g) -> Task<void> {
      g.world.clock.set_synchronized(false);
      co_await g.begin(g.world.seed == 1 ? "'max_bytes': '1M'" : "'keyspace': true");
      co_await g.run("ALTER KEYSPACE k WITH retention = {'max_bytes': '1M'}");
      co_await g.write(150);
      g.world.clock.jump_wall(seconds(86400));
      co_await g.cut_power(1, 1);
      co_await g.write(900);
      co_await g.pass(seconds(20));
      CHECK_GT(check_newest(co_await g.readings(), 1050), 350);
      CHECK_LE(sstable_bytes(g.world.disk), kLimitBytes);
      CHECK_LT(g.horizon().raw, g.world.clock.wall().raw - kHourMicros);
    });
}

TEST_CASE("sim: after such an outage, max_bytes keeps all of a row that was updated later") {
  on_gateway(1, {}, [](Gateway& g) -> Task<void> {
    g.world.clock.set_synchronized(false);
    co_await g.begin("'keyspace': true");
    co_await g.run("ALTER KEYSPACE k WITH retention = {'max_bytes': '1M'}");
    g.world.clock.jump_wall(seconds(86400));
    co_await g.cut_power(1, 1);
    co_await g.write(200);
    for (int n = 0; n < 900; ++n) {
      co_await g.write(1);
      co_await g.run("UPDATE k.r SET b = 1 WHERE p = " + std::to_string(n % kSensors) +
                     " AND c = " + std::to_string(n));
    }
    co_await g.pass(seconds(60));
    const Numbers counts = co_await g.run("SELECT count(*), count(a) FROM k.r");
    CHECK_GT(counts.at(0), 300);
    CHECK_EQ(counts.at(0), counts.at(1));
    CHECK_LE(sstable_bytes(g.world.disk), kLimitBytes);
  });
}

TEST_CASE(
    "sim: after such an outage, max_bytes holds if every file has rows of every age, and deleted rows stay away") {
  on_gateway(1, {}, [](Gateway& g) -> Task<void> {
    constexpr int kScattered = 440;
    g.world.clock.set_synchronized(false);
    co_await g.begin("'max_bytes': '1M'");
    g.world.clock.jump_wall(seconds(86400));
    co_await g.cut_power(1, 1);
    const int64_t first = g.world.clock.wall().raw - 1'000'000;
    const auto written_at = [first](int64_t n) { return first + (n * 89 % kScattered * 1000); };
    const auto is_deleted = [](int64_t n) { return n < kScattered && n % 10 == 0; };
    co_await g.write(kScattered, [&](int n) { return using_timestamp(written_at(n)); });
    for (int n = 0; n < kScattered; n += 10)
      co_await g.run("DELETE FROM k.r" + using_timestamp(written_at(n) + 1) +
                     " WHERE p = " + std::to_string(n % kSensors) + " AND c = " + std::to_string(n));
    watch_peak(g.world.disk, g.peak);
    for (int i = 0; i < 200; ++i) {
      co_await g.write(1);
      CHECK(std::ranges::none_of(co_await g.readings(), is_deleted));
    }
    co_await g.pass(seconds(20));
    g.check_size();

    const Numbers kept = co_await g.readings();
    int64_t oldest_kept = INT64_MAX, newest_gone = 0;
    for (int n = 0; n < g.written; ++n) {
      const int64_t at = n < kScattered ? written_at(n) : INT64_MAX - 1;
      if (std::ranges::count(kept, n) > 0)
        oldest_kept = std::min(oldest_kept, at);
      else if (!is_deleted(n))
        newest_gone = std::max(newest_gone, at);
    }
    CHECK((newest_gone > 0 && newest_gone < oldest_kept));
    CHECK(std::ranges::none_of(kept, is_deleted));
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

}  // namespace ringlet::sim::retention

// Retention on one node: the limits, whole rows, wrong timestamps, power cuts and restores.
#include "core/features/retention/retention.h"
#include "tests/sim/retention_gateway.h"

namespace ringlet::sim::retention {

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
    const auto names_repair = [](const std::string& text) { return text.contains("from `ringlet clock repair` or"); };
    CHECK(std::ranges::any_of(g.world.log.warnings_of("retention"), names_repair));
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

TEST_CASE("sim: an eviction takes the first rows of each table that shares max_bytes, and empties none") {
  for (const uint64_t seed : {1, 2})
    on_gateway(seed, {.shards = seed}, [](Gateway& g) -> Task<void> {
      constexpr int kTables = 12, kRows = 60;
      const auto in_table = [](std::string text, int t) {
        return text.insert(text.find("k.r") + 3, std::to_string(t));
      };
      co_await g.begin("'keyspace': true");
      const bool is_future = g.world.seed == 2;
      const int64_t future = g.world.clock.wall().raw + 24000 * kHourMicros;
      for (int t = 0; t < kTables; ++t) {
        co_await g.run(in_table(create_table("'keyspace': true"), t));
        for (int n = 0; n < kRows; ++n)
          co_await g.run(
              in_table(insert_reading(n * kSensors + t % kSensors, using_timestamp(is_future ? future + n : 1)), t));
        require_ok(co_await g.driver.flush(*g.driver.node().catalog().schema()->table("k", "r" + std::to_string(t))));
      }
      co_await g.write(5);  // with the right time
      co_await g.flush();
      co_await g.run("ALTER KEYSPACE k WITH retention = {'max_bytes': '1M'}");
      co_await g.pass(seconds(30));
      co_await g.cut_power(1, g.world.shards.size());
      CHECK_LE(sstable_bytes(g.world.disk), kLimitBytes);
      g.check_size();
      CHECK_EQ(check_newest(co_await g.readings(), 5), 5);
      for (int t = 0; t < kTables; ++t) {
        Numbers found = co_await g.run(in_table("SELECT a FROM k.r", t));
        for (int64_t& n : found) n /= kSensors;
        CHECK_GE(check_newest(found, kRows), kRows / 2);
      }
    });
}

TEST_CASE("sim: the max_age of a keyspace with many tables removes rows on time under an untrusted clock") {
  on_gateway(1, {}, [](Gateway& g) -> Task<void> {
    g.world.clock.set_synchronized(false);
    co_await g.begin("'keyspace': true");
    for (int t = 0; t < 12; ++t)
      co_await g.run("CREATE TABLE k.t" + std::to_string(t) +
                     " (p int PRIMARY KEY) WITH retention = {'keyspace': true}");
    co_await g.run("ALTER KEYSPACE k WITH retention = {'max_age': '64s'}");
    for (int second = 1; second <= 100; ++second) {
      co_await g.write(1);
      co_await g.pass(seconds(1));
      const size_t kept = check_newest(co_await g.readings(), second);
      CHECK_GE(kept, std::min(second, 62));
      CHECK_LE(kept, 70);
    }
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

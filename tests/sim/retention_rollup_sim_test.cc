// Roll-ups of a table with retention: max_age waits for them, and what retention removes never changes a stored window.
#include "core/features/retention/retention.h"
#include "core/features/rollup/rollups.h"
#include "tests/sim/retention_scene.h"
#include "tests/sim/rolled_up_site.h"
#include "tests/sim/sim_cluster.h"
#include "tests/sim/site.h"

namespace ringlet::sim::retention {
namespace {

// Three nodes with the table p.r, whose max_age is 20 s, and a roll-up of all its columns.
struct RolledUpRing {
  SimCluster& cluster;

  Task<void> begin(int factor, uint64_t every_seconds) const {
    const std::vector<Table> tables = {table_of(1, "other", native_type(TypeKind::int_))};
    co_await cluster.found(tables);
    for (const size_t machine : {1, 2}) {
      co_await cluster.join(machine);
      co_await pass(30);
    }
    co_await must("CREATE KEYSPACE p WITH replication = {'class': 'SimpleStrategy', 'replication_factor': " +
                  std::to_string(factor) + "}");
    co_await must(
        "CREATE TABLE p.r (p int, at timestamp, v int, PRIMARY KEY (p, at)) WITH retention = {'max_age': '20s'}");
    const RollupWish wish{"p", "r", every_seconds, {"sum"}, {}};
    const auto add = [&wish](Node& node) { return node.service<Rollups>().add(wish); };
    require_ok(co_await cluster.ask(0, add));
    co_await pass(130);
  }
  Task<void> pass(int64_t time_s) const {
    co_await Executor::current()->sleep_until(cluster.scheduler.now() + seconds(time_s));
  }
  Task<Numbers> must(std::string text) const {
    const auto answer = co_await cluster.query(0, std::move(text), Consistency::quorum);
    require_ok(answer ? Status{} : fail(answer.error()));
    co_return std::holds_alternative<RowsResult>(answer->body) ? numbers_in(*answer) : Numbers{};
  }
};

}  // namespace

TEST_CASE("sim: retention by age waits for a roll-up's open window, also across a power cut") {
  on_rolled_up_site([](RolledUpSite& s) -> Task<void> {
    co_await s.begin("'max_age': '10s'");
    co_await s.write_every_five_seconds(18);
    s.site.world.disk.crash();
    co_await s.rollups->stop();
    co_await s.site.lose_power(1);
    co_await s.site.sleep(millis(5000 - s.now_ms() % 5000));  // the roll-ups start later than retention
    s.start_rollups();
    co_await s.write_every_five_seconds(17);
    co_await s.site.sleep(seconds(100));
    CHECK_EQ(co_await s.sums(), Numbers{12, 11, 12});
    CHECK_EQ(s.status().incomplete_windows, 0);
    CHECK_EQ(co_await s.source_rows(), 0);
  });
}

TEST_CASE("sim: a roll-up does not recompute a window whose rows retention has removed") {
  for (const bool has_tally : {true, false}) {
    const auto play = [](RolledUpSite& s, bool keeps_tally) -> Task<void> {
      co_await s.begin("'max_age': '100s'");
      if (!keeps_tally) co_await s.site.cql.must("ALTER TABLE k.r_60s DROP rollup_tally");
      co_await s.write_every_five_seconds(12);
      co_await s.site.sleep(seconds(80));
      const int64_t left = co_await s.source_rows();
      CHECK((left > 0 && left < 12));
      for (int late = 1; late <= 80; ++late) co_await s.write(s.first_ms + late);
      co_await s.site.sleep(seconds(70));
      CHECK_EQ(co_await s.sums(), Numbers{12});
      CHECK_EQ(s.status().incomplete_windows, 1);

      // The window counts once, and the count survives a power cut.
      co_await s.lose_power(1);
      co_await s.site.sleep(seconds(1));
      CHECK_EQ(s.status().incomplete_windows, 1);
      co_await s.write(s.first_ms + 81);
      co_await s.site.sleep(seconds(70));
      CHECK_EQ(s.status().incomplete_windows, 1);
    };
    on_rolled_up_site([&](RolledUpSite& s) { return play(s, has_tally); });
  }
}

TEST_CASE("sim: a roll-up counts a window that retention by size has cut before it was written") {
  on_rolled_up_site([](RolledUpSite& s) -> Task<void> {
    co_await s.begin("'max_bytes': '1M'");
    for (int i = 0; i < 200; ++i) co_await s.write(s.first_ms + i, "", 8000);
    co_await s.site.sleep(seconds(70));
    CHECK_LT(co_await s.source_rows(), 200);
    CHECK_GE(s.status().incomplete_windows, 1);
    CHECK_NE(s.status().warning.find("retention removed rows"), std::string::npos);
    CHECK(s.rollups->losses().begin()->second.contains(s.first_ms));
  });
}

TEST_CASE("sim: the time of an incomplete window survives a power cut although the catalog has no place for it") {
  on_rolled_up_site([](RolledUpSite& s) -> Task<void> {
    s.site.node.options().versions.supported = FormatVersion{3};
    co_await s.begin("'max_age': '1d'");
    co_await s.write(s.first_ms, "USING TTL 2");
    co_await s.site.sleep(seconds(200));
    REQUIRE_EQ(s.rollups->losses().size(), 1);
    co_await s.lose_power(1);
    co_await s.site.sleep(seconds(5));
    CHECK_EQ(s.rollups->losses().size(), 1);
  });
}

TEST_CASE("sim: a roll-up writes its window on a full disk, so that max_age can free the disk") {
  on_rolled_up_site([](RolledUpSite& s) -> Task<void> {
    s.site.world.disk.set_capacity(32u << 20);
    s.site.node.set_log_segment_bytes(LogOptions{}.segment_bytes);
    co_await s.begin("'max_age': '5s'");
    // The sensor's clock is ahead, and the change log is too small for these rows.
    const int64_t window_ms = s.first_ms + 5 * kMinuteMs;
    int64_t rows = 0;
    for (int rejections = 0; rejections < 3;) {
      const bool is_written = (co_await s.site.cql.run(s.insert(window_ms + rows, 30000))).has_value();
      rows += is_written ? 1 : 0;
      rejections = is_written ? 0 : rejections + 1;
      if (!is_written) co_await s.site.sleep(seconds(3));
    }
    co_await s.site.sleep(seconds(240));
    CHECK_EQ(co_await s.sums(), Numbers{rows});
    CHECK_EQ(co_await s.source_rows(), 0);
    co_await s.write(s.now_ms());
  });
}

TEST_CASE("sim: a roll-up warns when its source comes back with another time unit or value type") {
  on_rolled_up_site([](RolledUpSite& s) -> Task<void> {
    co_await s.begin("");
    for (const auto& [type, advice] : {std::pair("int", "--time-unit"), std::pair("float", "v_sum is bigint")}) {
      co_await s.site.cql.must("DROP TABLE k.r");
      co_await s.site.cql.must(std::string("CREATE TABLE k.r (p int, at bigint, v ") + type +
                               ", pad blob, PRIMARY KEY (p, at)) WITH cdc = true");
      co_await s.write(s.now_ms() / 1000);
      co_await s.site.sleep(seconds(130));
      CHECK_MESSAGE(s.status().warning.contains(advice), s.status().trouble);
    }
  });
}

TEST_CASE("sim: neither a writer with old timestamps nor a stopped roll-up holds retention back for good") {
  on_rolled_up_site([](RolledUpSite& s) -> Task<void> {
    co_await s.begin("'max_age': '160s'");
    const std::string stuck = using_timestamp(s.first_ms * 1000);
    co_await s.write_every_five_seconds(2);
    for (int i = 0; i < 20; ++i) {
      co_await s.write(s.now_ms() + kMinuteMs, stuck);
      co_await s.site.sleep(seconds(20));
    }
    CHECK_EQ(co_await s.source_rows(), 0);

    co_await s.site.cql.must("ALTER TABLE k.r WITH cdc = false");
    co_await s.write(s.now_ms());
    co_await s.site.sleep(seconds(21000));
    CHECK_EQ(co_await s.source_rows(), 1);
    co_await s.site.sleep(seconds(700));
    CHECK_EQ(co_await s.source_rows(), 0);
  });
}

TEST_CASE("sim: max_age waits until a roll-up has a new column's values, whichever write a power cut ends") {
  bool was_cut = true;
  for (uint64_t operations = 0; was_cut; operations += cut_stride()) {
    CAPTURE(operations);
    REQUIRE_LT(operations, 1000);
    on_rolled_up_site([&](RolledUpSite& s) -> Task<void> {
      co_await s.begin("'max_age': '10s'", {});
      co_await s.write(s.now_ms());
      co_await s.site.sleep(seconds(60));
      co_await s.site.cql.must("ALTER TABLE k.r ADD (co2 int, hall int STATIC)");
      co_await s.site.cql.must("UPDATE k.r SET hall = 7 WHERE p = 0");
      co_await s.write_co2();
      co_await s.site.sleep(seconds(1));
      s.site.world.disk.plan({.nth = operations + 1});
      for (int second = 0; second < 65 && !s.site.world.disk.crashed(); ++second) co_await s.site.sleep(seconds(1));
      was_cut = s.site.world.disk.crashed();
      s.site.world.disk.clear_faults();
      co_await s.lose_power(operations);
      co_await s.site.sleep(seconds(150));
      CHECK_EQ(co_await s.site.numbers("SELECT hall, co2_sum FROM k.r_60s WHERE p = 0 AND at > " +
                                       std::to_string(s.first_ms)),
               Numbers{7, 400});
      CHECK_EQ(co_await s.source_rows(), 0);
    });
  }
}

TEST_CASE("sim: a window that began before the horizon is complete if its rows came later") {
  on_rolled_up_site([](RolledUpSite& s) -> Task<void> {
    co_await s.begin("'max_age': '1s'", {});
    co_await s.site.sleep(seconds(4));
    require_ok(
        co_await s.rollups->add({"k", "r", 60, {"sum"}, {}}));  // a pass, which lets the horizon into this window
    co_await s.site.sleep(seconds(20));
    CHECK_GT(s.site.node.node()
                 .service<Retention>()
                 .holds()
                 .horizon(s.site.node.node().catalog().schema()->table("k", "r")->id)
                 .raw,
             s.first_ms * 1000);
    co_await s.site.cql.must("ALTER TABLE k.r ADD co2 int");
    co_await s.write_co2();
    co_await s.site.sleep(seconds(100));
    CHECK_EQ(co_await s.sums(), Numbers{1});
    CHECK_EQ(s.status().incomplete_windows, 0);
  });
}

TEST_CASE("sim: max_age waits for the command that a roll-up of release 0.2.0 names for a missing column") {
  for (const bool takes_all : {true, false})
    on_rolled_up_site([takes_all](RolledUpSite& s) -> Task<void> {
      co_await s.begin("'max_age': '10m'");
      co_await s.outgrow_old_rollup();
      co_await s.site.sleep(seconds(7 * 3600));
      CHECK_EQ(co_await s.source_rows(), 1);
      CHECK(s.status().gap.starts_with("it lacks the column co2 of k.r. max_age waits for up to 1"));
      CHECK(s.status().gap_advice.contains("`ringlet rollup add k.r --every 60s --keep sum`"));
      CHECK(s.status().gap_advice.contains("`ringlet rollup add k.r --every 60s --keep sum --columns v`"));
      RollupWish wish{"k", "r", 60, {"sum"}, {}};
      if (!takes_all) wish.columns = {"v"};
      require_ok(co_await s.rollups->add(wish));
      CHECK_EQ(s.status().gap, "");
      co_await s.site.sleep(seconds(200));
      CHECK_EQ(co_await s.source_rows(), 0);
      CHECK_EQ((co_await s.site.cql.run("SELECT co2_sum FROM k.r_60s")).has_value(), takes_all);
      if (takes_all) CHECK_EQ(co_await s.site.numbers("SELECT co2_sum FROM k.r_60s"), Numbers{400});
    });
}

TEST_CASE("sim: max_age waits one day for a missing column, and a power cut does not start that day again") {
  on_rolled_up_site([](RolledUpSite& s) -> Task<void> {
    co_await s.begin("'max_age': '1h'");
    co_await s.outgrow_old_rollup();
    co_await s.site.sleep(seconds(12 * 3600));
    co_await s.lose_power(1);
    co_await s.site.sleep(seconds(11 * 3600));
    CHECK_EQ(co_await s.source_rows(), 1);
    co_await s.site.sleep(seconds(2 * 3600));
    CHECK_EQ(co_await s.source_rows(), 0);
    CHECK(s.status().gap.contains("no longer waits"));
  });
}

// The third node misses the new column, and then runs alone: it must not raise the ring's horizon either.
TEST_CASE("sim: max_age waits for a roll-up's new column on every node while the ring has no majority") {
  run_cluster(1, {.machines = 3, .factor = 1, .services = true}, [](SimCluster& cluster) -> Task<void> {
    const RolledUpRing ring{cluster};
    co_await ring.begin(3, 60);
    co_await cluster.crash(2);
    co_await ring.pass(70 - (cluster.world(0).clock.wall().raw / 1'000'000 % 60));  // so that no pass is due
    co_await ring.must("ALTER TABLE p.r ADD co2 int");
    co_await ring.must("INSERT INTO p.r (p, at, v, co2) VALUES (0, 0, 1, 400)");
    co_await cluster.crash(1);
    co_await ring.pass(120);
    CHECK_EQ(cluster.node(0).node().service<Rollups>().status().at(0).missing_columns, std::vector<std::string>{"co2"});
    co_await cluster.crash(0);
    co_await cluster.wake(2, 1);
    co_await ring.pass(400);
    co_await cluster.heal();
    co_await ring.pass(300);
    CHECK_EQ(co_await ring.must("SELECT v_sum, co2_sum FROM p.r_60s"), Numbers{1, 400});
    CHECK_EQ(co_await ring.must("SELECT count(*) FROM p.r"), Numbers{0});
  });
}

TEST_CASE("sim: max_age on a node that is no replica of a series waits for that series' open window") {
  run_cluster(1, {.machines = 3, .factor = 1, .services = true}, [](SimCluster& cluster) -> Task<void> {
    const RolledUpRing ring{cluster};
    co_await ring.begin(1, 600);
    for (int i = 0; i < 30; ++i) {
      co_await ring.must("INSERT INTO p.r (p, at, v) VALUES (0, toTimestamp(now()), 1)");
      co_await ring.pass(30);
    }
    co_await ring.pass(900);
    CHECK_EQ(co_await ring.must("SELECT sum(v_sum) FROM p.r_600s"), Numbers{30});
    CHECK_EQ(co_await ring.must("SELECT count(*) FROM p.r"), Numbers{0});
  });
}

TEST_CASE("sim: a roll-up finds rows whose changes came to an empty change log and expired unread") {
  on_rolled_up_site([](RolledUpSite& s) -> Task<void> {
    co_await s.begin("");
    co_await s.site.cql.must("ALTER TABLE k.r WITH cdc = {'enabled': true, 'ttl': 60}");
    co_await s.rollups->stop();
    co_await s.write(s.now_ms());
    co_await s.site.sleep(seconds(600));
    CHECK_EQ(co_await s.site.numbers("SELECT count(*) FROM k.r_cdc_log"), Numbers{0});
    s.start_rollups();
    co_await s.site.sleep(seconds(130));
    CHECK_EQ(co_await s.sums(), Numbers{1});
  });
}

TEST_CASE("sim: a roll-up that had stored no cursor counts the values that expired while the power was off") {
  on_rolled_up_site([](RolledUpSite& s) -> Task<void> {
    co_await s.begin("");
    co_await s.write(s.now_ms(), " USING TTL 100");
    co_await s.site.sleep(seconds(10));  // a pass has found a new stream, and the window is open
    s.site.world.disk.crash();
    co_await s.rollups->stop();
    co_await s.site.lose_power(1);
    co_await s.site.sleep(seconds(200));
    s.start_rollups();
    co_await s.site.sleep(seconds(10));
    CHECK_EQ(s.status().incomplete_windows, 1);
  });
}

TEST_CASE("sim: a roll-up counts an expired value although the value that expired first was overwritten") {
  for (const int rows : {2, 20})
    for (const bool overwrites_all : {false, true})
      on_rolled_up_site([=](RolledUpSite& s) -> Task<void> {
        co_await s.begin("");
        co_await s.site.sleep(seconds(5));
        for (int i = 0; i < rows; ++i) {
          co_await s.write(s.first_ms + i, " USING TTL 20");
          if (overwrites_all) co_await s.write(s.first_ms + i);
        }
        for (int i = 0; i < rows - 1; ++i) co_await s.write(s.first_ms + i);
        co_await s.site.sleep(seconds(130));
        CHECK_EQ(co_await s.sums(), Numbers{overwrites_all ? rows : rows - 1});
        CHECK_EQ(s.status().incomplete_windows, overwrites_all ? 0 : 1);
      });
}

TEST_CASE("sim: a roll-up counts a value that was written before its first pass and expired in the open window") {
  on_rolled_up_site([](RolledUpSite& s) -> Task<void> {
    co_await s.begin("");
    require_ok(co_await s.rollups->remove("k", "r_60s"));
    co_await s.site.sleep(seconds(65));
    // Another node adds the roll-up, so this one learns of it up to a minute later.
    Rollups other(s.site.node.node());
    const RollupWish wish{"k", "r", 60, {"sum"}, {"v"}};
    require_ok(co_await other.add(wish));
    co_await s.write(s.now_ms(), " USING TTL 20");
    co_await s.site.sleep(seconds(190));
    CHECK_EQ(s.status().incomplete_windows, 1);
  });
}

TEST_CASE("sim: the count of an incomplete window survives a power cut at any of the pass's writes") {
  bool was_cut = true;
  for (uint64_t operations = 0; was_cut; operations += cut_stride()) {
    CAPTURE(operations);
    REQUIRE_LT(operations, 1000);
    on_rolled_up_site([&](RolledUpSite& s) -> Task<void> {
      co_await s.begin("");
      co_await s.site.sleep(seconds(5));
      co_await s.write(s.first_ms, " USING TTL 20");
      co_await s.write(s.first_ms + 1);
      co_await s.site.sleep(seconds(55));
      s.site.world.disk.plan({.nth = operations + 1});
      co_await s.site.sleep(seconds(5));
      was_cut = s.site.world.disk.crashed();
      s.site.world.disk.clear_faults();
      co_await s.lose_power(operations);
      co_await s.site.sleep(seconds(70));
      CHECK_EQ(co_await s.sums(), Numbers{1});
      CHECK_EQ(s.status().incomplete_windows, 1);
    });
  }
}

TEST_CASE("sim: a roll-up counts changes that the log dropped unread only if one of them has expired") {
  for (const int ttl : {0, 100, 100'000})
    on_rolled_up_site([ttl](RolledUpSite& s) -> Task<void> {
      CAPTURE(ttl);
      co_await s.begin("");
      co_await s.site.cql.must("ALTER TABLE k.r WITH cdc = {'enabled': true, 'ttl': 60} AND gc_grace_seconds = 0");
      // This value expires, and its change is dropped, after it was counted.
      co_await s.write(s.now_ms(), " USING TTL 200");
      co_await s.site.sleep(seconds(600));
      co_await s.rollups->stop();
      co_await s.write(s.now_ms(), " USING TTL " + std::to_string(ttl));
      co_await s.site.sleep(seconds(600));
      CHECK_EQ(co_await s.site.numbers("SELECT count(*) FROM k.r_cdc_log"), Numbers{0});
      co_await s.site.lose_power(1);
      s.start_rollups();
      for (int start = 0; start < 2; ++start) {
        co_await s.site.sleep(seconds(130));
        CHECK_EQ(co_await s.sums(), ttl == 100 ? Numbers{1} : Numbers{1, 1});
        CHECK_EQ(s.status().incomplete_windows, ttl == 100 ? 1 : 0);
        co_await s.lose_power(1);
      }
    });
}

TEST_CASE("sim: a roll-up counts rows that left both the source and the change log before a restart") {
  for (const int rows : {40, 300})
    on_rolled_up_site([rows](RolledUpSite& s) -> Task<void> {
      co_await s.begin("'max_bytes': '1M'");
      co_await s.site.cql.must("ALTER TABLE k.r WITH cdc = {'enabled': true, 'ttl': 60}");
      co_await s.rollups->stop();
      for (int i = 0; i < rows; ++i) co_await s.write(s.first_ms - (60 * kMinuteMs) + i, "", 8000);
      co_await s.site.sleep(seconds(600));
      CHECK_EQ(co_await s.site.numbers("SELECT count(*) FROM k.r_cdc_log"), Numbers{0});
      s.start_rollups();
      co_await s.site.sleep(seconds(130));
      CHECK_EQ(co_await s.sums() == Numbers{rows}, rows == 40);
      CHECK_EQ(s.status().incomplete_windows, rows == 40 ? 0 : 1);
    });
}

TEST_CASE("sim: a roll-up counts a value that expired while the ring could not add its column") {
  run_cluster(1, {.machines = 3, .factor = 1, .services = true}, [](SimCluster& cluster) -> Task<void> {
    const RolledUpRing ring{cluster};
    co_await ring.begin(3, 60);
    co_await cluster.crash(2);
    co_await ring.pass(70 - (cluster.world(0).clock.wall().raw / 1'000'000 % 60));  // so that no pass is due
    co_await ring.must("ALTER TABLE p.r ADD co2 int");
    co_await ring.must("UPDATE p.r USING TTL 100 SET co2 = 400 WHERE p = 0 AND at = 0");
    co_await cluster.crash(1);
    co_await ring.pass(120);
    co_await cluster.wake(2, 1);
    co_await ring.pass(200);
    CHECK_EQ(cluster.node(0).node().service<Rollups>().status().at(0).incomplete_windows, 1);
    co_await cluster.heal();
  });
}

TEST_CASE("sim: max_age on a node waits for the windows of the others after the whole ring was off") {
  run_cluster(1, {.machines = 3, .factor = 1, .services = true}, [](SimCluster& cluster) -> Task<void> {
    const RolledUpRing ring{cluster};
    co_await ring.begin(1, 60);
    const RollupWish named{"p", "r", 60, {"sum"}, {"v"}};
    const auto add = [&named](Node& node) { return node.service<Rollups>().add(named); };
    require_ok(co_await cluster.ask(0, add));
    for (const int64_t seconds_after :
         {1100, 0}) {  // after the first rows, every node stores a cursor and needs no scan
      for (int series = 0; series < 30; ++series)
        co_await ring.must("INSERT INTO p.r (p, at, v) VALUES (" + std::to_string(series) + ", toTimestamp(now()), 1)");
      co_await ring.pass(seconds_after);
    }
    for (const size_t machine : {0, 1, 2}) co_await cluster.crash(machine);
    co_await ring.pass(900);
    for (const size_t machine : {0, 1}) co_await cluster.wake(machine, 1);
    co_await ring.pass(30);  // the third machine takes longer to start
    co_await cluster.heal();
    co_await ring.pass(400);
    CHECK_EQ(co_await ring.must("SELECT sum(v_sum) FROM p.r_60s"), Numbers{60});
    CHECK_EQ(co_await ring.must("SELECT count(*) FROM p.r"), Numbers{0});
  });
}

TEST_CASE("sim: after a horizon is lowered, a roll-up counts new rows and keeps the windows whose rows are gone") {
  on_rolled_up_site([](RolledUpSite& scene) -> Task<void> {
    constexpr int64_t kAheadSeconds = int64_t{40} * 86400;
    SimClock& clock = scene.site.world.clock;
    co_await scene.begin("'max_age': '1h'");
    co_await scene.write_every_five_seconds(12);
    co_await scene.site.sleep(seconds(60));
    scene.site.world.disk.crash();
    clock.jump_wall(seconds(kAheadSeconds));
    co_await scene.lose_power(1);
    co_await scene.site.sleep(millis(3 * kMinuteMs - scene.now_ms() % kMinuteMs));
    CHECK_EQ(co_await scene.source_rows(), 0);
    clock.jump_wall(seconds(-kAheadSeconds));
    co_await scene.write_every_five_seconds(5);
    CHECK_LT(horizon_of(scene.site.node.node()), clock.wall());
    co_await scene.write(scene.first_ms + 1);
    co_await scene.site.sleep(seconds(180));
    CHECK_EQ(co_await scene.source_rows(), 6);
    const Numbers sums = co_await scene.sums();
    CHECK_GE(sums.at(0), 12);
    CHECK_EQ(sums.at(1), 5);
  });
}

}  // namespace ringlet::sim::retention

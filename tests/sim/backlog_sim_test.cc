// An uplink sends every row that its table still holds: after its backlog had to go, and after its target lacked a column.
#include <algorithm>

#include "core/features/health/health_monitor.h"
#include "core/features/rollup/rollups.h"
#include "core/storage/shard/shard.h"
#include "tests/sim/uplink_scene.h"

namespace ringlet::sim::uplink {
namespace {

Task<UplinkReport> report_of(Scene& scene) { co_return (co_await scene.uplink()).report; }

// The table replaces its files, so the backlog's links take space, and the backlog notices.
Task<void> replace_files(Scene& scene) {
  co_await flush(scene.gateway);
  co_await compact(scene.gateway);
  co_await scene.gateway.sleep(seconds(90));
}

// REQUIRES: the uplink's keep_bytes is 1.
Task<void> write_period(Scene& scene, int first, int end) {
  scene.weather.is_down = true;
  co_await write_rows(scene, first, (first + end) / 2);
  co_await flush(scene.gateway);
  co_await write_rows(scene, (first + end) / 2, end);
  co_await replace_files(scene);
  CHECK_EQ((co_await report_of(scene)).waiting_files, 0);
}

Task<void> check_all_arrives(Scene& scene) {
  scene.weather = {};
  CHECK(co_await scene.gets_through());
  const Content here = co_await content_of(scene.gateway), there = co_await content_of(scene.target);
  CHECK_FALSE(here.empty());
  CHECK_EQ(difference(here, there), "");
  const UplinkReport report = co_await report_of(scene);
  CHECK_EQ(report.losses.rows, report.expired_rows);
  CHECK_EQ(report.refused_rows, 0);
}

Task<void> restart(Scene& scene, uint64_t survivor) {
  co_await scene.gateway.lose_power(survivor);
  co_await scene.dial();
}

Task<void> shared_files_are_free(Scene& scene) {
  co_await scene.begin({.keep_bytes = 1});
  scene.weather.is_down = true;
  co_await write_rows(scene, 0, 40);
  co_await flush(scene.gateway);
  co_await scene.gateway.sleep(seconds(200));
  CHECK_EQ((co_await report_of(scene)).waiting_files, 2);
  co_await check_all_arrives(scene);
  co_await scene.end();
}

Task<void> period_is_sent_with_tombstones(Scene& scene) {
  co_await scene.begin({.keep_bytes = 1});
  co_await write_rows(scene, 0, 10);
  CHECK(co_await scene.gets_through());
  scene.weather.is_down = true;
  for (const char* what :
       {"FROM k.t WHERE p = 1", "FROM k.t WHERE p = 2 AND c >= 0", "a FROM k.t WHERE p = 3 AND c = 0 AND d = 0"})
    co_await scene.gateway.cql.must(std::string("DELETE ") + what);
  co_await write_period(scene, 10, 50);
  co_await restart(scene, 1);
  CHECK_EQ((co_await report_of(scene)).waiting_rows, 43);
  co_await check_all_arrives(scene);
  CHECK_EQ((co_await report_of(scene)).sent_rows, 43);
  co_await scene.end();
}

// The range tombstone covers more rows than a page has.
Task<void> range_spans_pages(Scene& scene) {
  co_await scene.begin({.keep_bytes = 1});
  const auto write = [&scene](int first, int step) -> Task<void> {
    for (int c = first; c < 60; c += step) {
      std::string batch = "BEGIN UNLOGGED BATCH ";
      for (int d = 0; d < 50; ++d)
        batch += "INSERT INTO k.t (p, c, d, a) VALUES (0, " + std::to_string(c) + ", " + std::to_string(d) + ", 'x');";
      co_await scene.gateway.cql.must(batch + " APPLY BATCH");
    }
  };
  co_await write(0, 1);
  CHECK(co_await scene.gets_through());
  scene.weather.is_down = true;
  co_await scene.gateway.cql.must("DELETE FROM k.t WHERE p = 0 AND c > 3 AND c < 57");
  co_await write(1, 2);
  co_await write_period(scene, 1, 20);
  co_await check_all_arrives(scene);
  co_await scene.end();
}

Task<void> shard_count_changes(Scene& scene) {
  co_await scene.begin({.keep_bytes = 1});
  co_await write_period(scene, 0, 40);
  scene.gateway.shards = 1;
  co_await restart(scene, 0);
  co_await write_period(scene, 40, 80);
  scene.gateway.shards = 2;
  co_await restart(scene, 0);
  co_await check_all_arrives(scene);
  co_await scene.end();
}

Task<void> periods_age(Scene& scene) {
  co_await scene.begin({.keep_bytes = 1, .keep_seconds = 3 * 3600});
  co_await write_period(scene, 0, 20);
  for (const uint64_t lost : {0, 20}) {
    co_await scene.gateway.sleep(seconds(2 * 3600 + 60));
    CHECK_EQ((co_await report_of(scene)).losses.rows, lost);
    co_await restart(scene, 0);
  }
  const Uplinks::Edit declare = [](UplinkSettings& settings) {
    settings.is_append_only = true;
    return Status{};
  };
  require_ok(co_await scene.uplinks().change("cloud", declare));
  co_await write_period(scene, 20, 40);
  co_await write_rows(scene, 40, 50);
  co_await flush(scene.gateway);
  co_await scene.gateway.sleep(seconds(4 * 3600));
  scene.weather = {};
  CHECK(co_await scene.gets_through());
  CHECK_EQ(co_await scene.cloud.rows("k.t"), 30);
  CHECK_EQ((co_await report_of(scene)).losses.rows, 20);
  co_await scene.end();
}

Task<void> retention_cuts_period(Scene& scene) {
  co_await scene.begin({.keep_bytes = 1});
  co_await scene.gateway.cql.must("ALTER TABLE k.t WITH retention = {'max_age': '1h'}");
  scene.weather.is_down = true;
  co_await write_rows(scene, 0, 30);
  co_await scene.gateway.sleep(seconds(3000));
  co_await write_period(scene, 30, 50);
  CHECK_EQ((co_await report_of(scene)).losses.rows, 0);
  co_await scene.gateway.sleep(seconds(1500));
  scene.weather = {};
  CHECK(co_await scene.gets_through());
  CHECK_EQ(co_await scene.cloud.rows("k.t"), 20);
  CHECK_EQ((co_await report_of(scene)).losses.rows, 30);
  co_await scene.end();
}

Task<void> table_is_emptied(Scene& scene) {
  co_await scene.begin({.keep_bytes = 1});
  co_await write_period(scene, 0, 20);
  co_await write_rows(scene, 20, 30);
  co_await flush(scene.gateway);
  co_await scene.gateway.cql.must("TRUNCATE k.t");
  co_await restart(scene, 0);
  co_await scene.gateway.sleep(seconds(30));
  CHECK_EQ((co_await report_of(scene)).losses.rows, 30);
  co_await write_period(scene, 30, 50);
  CHECK_EQ((co_await report_of(scene)).losses.rows, 30);
  co_await scene.gateway.cql.must("DROP TABLE k.t");
  scene.weather = {};
  CHECK(co_await scene.gets_through());
  CHECK_EQ((co_await report_of(scene)).losses.rows, 50);
  co_await scene.end();
}

Task<void> tombstone_is_purged(Scene& scene) {
  co_await scene.begin({.keep_bytes = 1});
  co_await scene.gateway.cql.must("ALTER TABLE k.t WITH gc_grace_seconds = 600");
  scene.weather.is_down = true;
  co_await scene.gateway.cql.must("DELETE FROM k.t WHERE p = -1");
  co_await write_period(scene, 0, 20);
  CHECK_EQ((co_await report_of(scene)).losses.rows, 0);
  co_await scene.gateway.sleep(seconds(700));
  CHECK_EQ((co_await report_of(scene)).losses.rows, 1);
  co_await scene.end();
}

// The tombstone is in a file of the backlog while the table purges it, and in a period only later.
Task<void> grace_is_raised_again(Scene& scene) {
  co_await scene.begin({.is_append_only = true});
  scene.weather.is_down = true;
  co_await scene.gateway.cql.must("DELETE FROM k.t WHERE p = -1");
  co_await scene.gateway.sleep(seconds(2));
  co_await scene.gateway.cql.must("ALTER TABLE k.t WITH gc_grace_seconds = 0");
  co_await flush(scene.gateway);
  co_await compact(scene.gateway);
  co_await scene.gateway.cql.must("ALTER TABLE k.t WITH gc_grace_seconds = 864000");
  co_await restart(scene, 0);
  const Uplinks::Edit shrink = [](UplinkSettings& settings) {
    settings.keep_bytes = 1;
    return Status{};
  };
  require_ok(co_await scene.uplinks().change("cloud", shrink));
  co_await scene.gateway.sleep(seconds(90));
  CHECK_EQ((co_await report_of(scene)).losses.rows, 1);
  co_await scene.end();
}

// The table has just removed some of the period's rows.
Task<void> check_missing_rows_are_counted(Scene& scene, int64_t written) {
  co_await restart(scene, 0);
  scene.weather = {};
  CHECK(co_await scene.gets_through());
  const int64_t missing = written - co_await scene.cloud.rows("k.t");
  const uint64_t lost = (co_await report_of(scene)).losses.rows;
  CHECK_GT(missing, 0);
  CHECK_GE(lost, static_cast<uint64_t>(missing));

  co_await write_period(scene, 1000, 1020);
  co_await restart(scene, 0);
  scene.weather = {};
  CHECK(co_await scene.gets_through());
  CHECK_EQ((co_await report_of(scene)).losses.rows, lost);
}

// Leaves a period of 100 rows of 20 KB in one shard, all with the same timestamp.
Task<void> write_large_period(Scene& scene) {
  scene.gateway.shards = 1;
  co_await scene.begin({.keep_bytes = 1});
  co_await scene.gateway.cql.must("ALTER TABLE k.t WITH compression = {'enabled': false}");
  scene.weather.is_down = true;
  const std::string at = " USING TIMESTAMP " + std::to_string(scene.gateway.world.clock.wall().raw);
  for (int p = 0; p < 100; ++p)
    co_await scene.gateway.cql.must(numbered(p, std::to_string(p) + Bytes(20'000, 'x')) + at);
  co_await replace_files(scene);
  CHECK_EQ((co_await report_of(scene)).waiting_files, 0);
}

Task<void> power_fails_after_eviction(Scene& scene) {
  co_await write_large_period(scene);
  co_await scene.gateway.cql.must("ALTER TABLE k.t WITH retention = {'max_bytes': '1M'}");
  Node& node = scene.gateway.node.node();
  const TableId table = node.catalog().schema()->table("k", "t")->id;
  for (int waited = 0; waited < 10'000 && node.shards()[ShardId{0}].engine.table_counts()[table].rows_evicted == 0;
       ++waited)
    co_await scene.gateway.sleep(millis(10));
  co_await scene.gateway.cql.must("ALTER TABLE k.t WITH retention = {}");
  co_await check_missing_rows_are_counted(scene, 100);
  co_await scene.end();
}

Task<void> scrub_finds_damage_first(Scene& scene) {
  co_await write_large_period(scene);
  const TableRef table = scene.gateway.node.node().catalog().schema()->table("k", "t");
  SimDisk& disk = scene.gateway.world.disk;
  disk.flip_bit(sstable_folder(table->id) + "/" + disk.list(sstable_folder(table->id)).value().at(0), 30'000, 1);
  CHECK_EQ((co_await scene.gateway.node.work_on_files(*table, FileWork::scrub)).value().damage.size(), 1);
  co_await check_missing_rows_are_counted(scene, 100);
  co_await scene.end();
}

Task<void> static_rows_do_not_count(Scene& scene) {
  co_await scene.begin({.keep_bytes = 1});
  const auto write = [&scene](int first, size_t bytes) -> Task<void> {
    for (int c = first; c < first + 40; ++c)
      co_await scene.gateway.cql.must("INSERT INTO k.t (p, c, d, s, a) VALUES (" + std::to_string(c % 4) + ", " +
                                      std::to_string(c) + ", 0, 'tag', '" + Bytes(bytes, 'x') + "')");
  };
  co_await write(0, 1);
  co_await scene.gateway.cql.must("UPDATE k.t SET s = 'alone' WHERE p = 9");
  CHECK(co_await scene.gets_through());
  CHECK_EQ((co_await report_of(scene)).sent_rows, 41);
  scene.weather.is_down = true;
  co_await write(40, 20'000);
  CHECK_EQ((co_await report_of(scene)).waiting_rows, 40);
  co_await flush(scene.gateway);
  co_await scene.gateway.sleep(seconds(30));
  co_await restart(scene, 0);
  co_await scene.gateway.sleep(seconds(30));
  CHECK_EQ((co_await report_of(scene)).waiting_rows, 40);
  co_await write(80, 1);
  co_await replace_files(scene);
  CHECK_EQ((co_await report_of(scene)).waiting_rows, 80);
  co_await check_all_arrives(scene);
  CHECK_EQ((co_await report_of(scene)).sent_rows, 80);
  co_await scene.end();
}

// --- columns ------------------------------------------------------------------------------------------------------------

Task<void> write_new_column(Scene& scene, int first, int end) {
  for (int p = first; p < end; ++p) {
    const std::string key = std::to_string(p);
    co_await scene.gateway.cql.must(p % 2 == 0 ? "INSERT INTO k.t (p, c, d, a, z) VALUES (" + key + ", 0, 0, 'a', 1)"
                                               : "UPDATE k.t SET z = 1 WHERE c = 0 AND d = 0 AND p = " + key);
  }
}

Task<int64_t> values_at_target(Scene& scene) {
  co_return (co_await scene.target.numbers("SELECT count(z) FROM k.t")).at(0);
}

Task<std::string> columns_finding(Site& site) {
  const auto verdict = co_await site.node.node().service<HealthMonitor>().look();
  require_ok(verdict ? Status{} : fail(verdict.error()));
  const auto found = std::ranges::find(verdict->findings, "uplinks_lack_columns", &Finding::code);
  co_return found == verdict->findings.end() ? "" : found->means;
}

Task<void> columns_are_added(Scene& scene) {
  co_await scene.begin({.adds_columns = true});
  CHECK(co_await scene.gets_through());
  co_await scene.gateway.cql.must("ALTER TABLE k.t ADD z int");
  co_await write_new_column(scene, 0, 10);
  CHECK(co_await scene.gets_through(seconds(10)));
  CHECK_EQ(co_await values_at_target(scene), 10);
  co_await scene.end();
}

Task<void> columns_may_not_be_added(Scene& scene) {
  scene.gateway.node.enable_services();
  co_await scene.begin({.adds_columns = true});
  scene.weather.denies_alter = true;
  co_await scene.gateway.cql.must("ALTER TABLE k.t ADD z int");
  co_await write_new_column(scene, 0, 10);
  CHECK_FALSE(co_await scene.gets_through(seconds(400)));
  CHECK_EQ(co_await scene.cloud.rows("k.t"), 5);
  CHECK((co_await columns_finding(scene.gateway)).contains("no ALTER permission): run `ALTER TABLE k.t ADD z int`"));
  co_await flush(scene.gateway);
  co_await scene.gateway.sleep(seconds(1));  // a file that is not recorded yet would be owed in full
  co_await restart(scene, 1);
  CHECK_EQ((co_await report_of(scene)).waiting_rows, 10);
  co_await scene.target.cql.must("ALTER TABLE k.t ADD z int");
  co_await check_all_arrives(scene);
  CHECK_EQ(co_await columns_finding(scene.gateway), "");
  co_await scene.end();
}

// The flush ends the replay of the writes, and the power goes before the uplink would store its progress.
Task<void> withheld_rows_are_flushed(Scene& scene) {
  co_await scene.begin();
  co_await scene.gateway.cql.must("ALTER TABLE k.t ADD z int");
  co_await write_new_column(scene, 0, 10);
  co_await scene.gateway.sleep(seconds(2));
  co_await write_new_column(scene, 10, 20);
  co_await scene.gateway.sleep(seconds(2));
  co_await flush(scene.gateway);
  co_await restart(scene, 1);
  co_await scene.target.cql.must("ALTER TABLE k.t ADD z int");
  co_await check_all_arrives(scene);
  co_await scene.end();
}

Task<void> max_age_waits_a_day(Scene& scene) {
  scene.gateway.node.enable_services();
  co_await scene.begin();
  co_await scene.gateway.cql.must("ALTER TABLE k.t WITH retention = {'max_age': '10m'}");
  co_await scene.gateway.cql.must("ALTER TABLE k.t ADD z int");
  co_await write_new_column(scene, 0, 10);
  co_await scene.gateway.sleep(seconds(1500));
  co_await restart(scene, 0);
  co_await scene.gateway.sleep(seconds(100));
  CHECK((co_await columns_finding(scene.gateway)).contains("`ringlet uplink set cloud --create-table`"));
  const auto checks = co_await scene.uplinks().check("cloud", true);
  CHECK(checks.value().at(0).added_columns == std::vector<std::string>{"z"});
  CHECK(co_await scene.gets_through(seconds(10)));
  CHECK_EQ(co_await values_at_target(scene), 10);
  CHECK_EQ((co_await report_of(scene)).losses.rows, 0);
  co_await scene.end();
}

Task<void> max_age_waits_no_longer(Scene& scene) {
  co_await scene.begin();
  co_await scene.gateway.cql.must("ALTER TABLE k.t WITH retention = {'max_age': '1h'}");
  co_await scene.gateway.cql.must("ALTER TABLE k.t ADD z int");
  co_await write_new_column(scene, 0, 10);
  for (const int64_t kept : {10, 0}) {
    co_await scene.gateway.sleep(seconds(kept > 0 ? 23 * 3600 : 2 * 3600));
    CHECK_EQ((co_await scene.gateway.numbers("SELECT count(*) FROM k.t")).at(0), kept);
    CHECK_EQ((co_await report_of(scene)).losses.rows, 10 - kept);
    CHECK_FALSE((co_await report_of(scene)).is_checked);  // or another node of a ring would say "up to date"
  }
  co_await scene.end();
}

// The uplink learns of the missing column only when retention has removed the rows. Some are in memory, and the large ones in files.
Task<void> backlog_has_the_only_copy(Scene& scene) {
  co_await scene.begin();
  scene.weather.is_down = true;
  co_await scene.gateway.cql.must("ALTER TABLE k.t WITH retention = {'max_age': '10m'}");
  co_await scene.gateway.cql.must("ALTER TABLE k.t ADD z int");
  co_await write_new_column(scene, 0, 10);
  co_await write_rows(scene, 100, 108, Bytes(200'000, 'x'));
  co_await write_new_column(scene, 10, 20);
  co_await scene.gateway.sleep(seconds(1500));
  scene.weather = {};
  CHECK_FALSE(co_await scene.gets_through(seconds(200)));
  CHECK_EQ(co_await scene.cloud.rows("k.t"), 18);
  co_await scene.target.cql.must("ALTER TABLE k.t ADD z int");
  CHECK(co_await scene.gets_through());
  CHECK_EQ(co_await values_at_target(scene), 20);
  CHECK_EQ((co_await report_of(scene)).losses.rows, 0);
  co_await scene.end();
}

Task<void> format_is_not_finalized(Scene& scene) {
  scene.gateway.node.options().versions.supported = kRingUplinksFormat;
  co_await scene.begin({.adds_columns = true});
  CHECK_FALSE((co_await scene.uplink()).settings->adds_columns);
  const Uplinks::Edit declare = [](UplinkSettings& settings) {
    settings.is_append_only = true;
    return Status{};
  };
  CHECK_FALSE((co_await scene.uplinks().change("cloud", declare)).has_value());
  co_await scene.gateway.cql.must("ALTER TABLE k.t ADD z int");
  co_await write_new_column(scene, 0, 10);
  CHECK_FALSE(co_await scene.gets_through(seconds(100)));
  CHECK_EQ((co_await report_of(scene)).missing_columns.size(), 1);
  CHECK_EQ(co_await scene.cloud.rows("k.t"), 0);
  co_await scene.target.cql.must("ALTER TABLE k.t ADD z int");
  co_await check_all_arrives(scene);
  co_await scene.end();
}

Task<void> windows_of_a_rollup(Scene& scene) {
  Site& gateway = scene.gateway;
  gateway.node.enable_services();
  co_await scene.begin({.keep_bytes = 1});
  co_await gateway.cql.must("CREATE TABLE k.r (p int, at timestamp, v int, PRIMARY KEY (p, at))");
  const RollupWish rollup{"k", "r", 1, {"sum"}, {"v"}};
  require_ok(co_await gateway.node.node().service<Rollups>().add(rollup));
  const Uplinks::Edit forward = [](UplinkSettings& settings) {
    settings.tables = {{"k", "r_1s", {"k", "r_1s", {}}}};
    return Status{};
  };
  require_ok(co_await scene.uplinks().change("cloud", forward));
  CHECK((co_await scene.uplinks().check("cloud", true)).has_value());
  scene.weather.is_down = true;
  const TableRef windows = gateway.node.node().catalog().schema()->table("k", "r_1s");
  for (int late = 0; late < 2; ++late) {
    for (int i = 0; i < 20; ++i)
      co_await gateway.cql.must("INSERT INTO k.r (p, at, v) VALUES (" + std::to_string(i) + ", " +
                                std::to_string(5000 + late) + ", 3)");
    co_await gateway.sleep(seconds(30));
    require_ok(co_await gateway.node.flush(*windows));
  }
  require_ok(co_await gateway.node.compact(*windows));
  co_await gateway.sleep(seconds(90));
  CHECK_EQ((co_await report_of(scene)).waiting_files, 0);
  scene.weather = {};
  CHECK(co_await scene.gets_through());
  CHECK_EQ((co_await scene.target.numbers("SELECT sum(v_sum) FROM k.r_1s")).at(0), 120);
  CHECK_EQ((co_await report_of(scene)).losses.rows, 0);
  co_await scene.end();
}

// --- faults -------------------------------------------------------------------------------------------------------------

// The fault strikes while files become periods, rows are sent without a column, or either is sent again.
Task<void> fault_at_one_step(Scene& scene, Fault fault, bool& has_struck) {
  SimDisk& disk = scene.gateway.world.disk;
  co_await scene.begin({.keep_bytes = 1});
  scene.weather.is_down = true;
  co_await scene.gateway.cql.must("ALTER TABLE k.t ADD z int");
  for (const int first : {0, 10}) {
    co_await write_new_column(scene, first, first + 10);
    co_await flush(scene.gateway);
  }
  co_await compact(scene.gateway);
  co_await write_new_column(scene, 20, 30);
  disk.plan(fault);
  co_await scene.gateway.sleep(seconds(90));
  scene.weather = {};
  co_await scene.gateway.sleep(seconds(100));
  co_await scene.target.cql.must("ALTER TABLE k.t ADD z int");
  co_await scene.gateway.sleep(seconds(70));
  has_struck = disk.faults_fired() > 0;
  disk.clear_faults();
  co_await restart(scene, fault.nth);
  CHECK(co_await scene.gets_through());
  CHECK_EQ(co_await values_at_target(scene), 30);
  if (fault.kind == FaultKind::crash) CHECK_EQ((co_await report_of(scene)).losses.rows, 0);
  co_await scene.end();
}

Task<void> everything_happens(Scene& scene) {
  Site& gateway = scene.gateway;
  co_await scene.begin({.keep_bytes = 1, .adds_columns = true});
  scene.weather = {.cut_percent = 3, .deaf_percent = 3, .twice_percent = 10, .is_down = true, .denies_alter = true};
  for (int i = 0; i < 400; ++i) {
    co_await gateway.run(random_statement(scene.dice, gateway.world.clock.wall().raw));
    if (i == 150) co_await gateway.cql.must("ALTER TABLE k.t ADD z int");
    const uint64_t event = roll(scene.dice, 100);
    if (event == 0) {
      co_await restart(scene, roll(scene.dice, 5));
    } else if (event < 3) {
      scene.weather.is_down = !scene.weather.is_down;
    } else if (event < 8) {
      co_await replace_files(scene);
    } else if (event < 25 && i > 150) {
      const auto p = static_cast<int>(roll(scene.dice, 4));
      co_await write_new_column(scene, p, p + 1);
    }
  }
  co_await check_all_arrives(scene);
  co_await scene.end();
}

}  // namespace

TEST_SUITE("backlog_sim") {
  TEST_CASE("sim: files that the table uses anyway do not count against an uplink's size limit") {
    play(1, shared_files_are_free);
  }
  TEST_CASE("sim: an uplink sends the period of a backlog that had to go from the table, with its tombstones") {
    play(1, period_is_sent_with_tombstones);
  }
  TEST_CASE("sim: an uplink sends a range tombstone that spans many pages of the table") { play(1, range_spans_pages); }
  TEST_CASE("sim: an uplink's periods outlast a change of the number of shards") { play(1, shard_count_changes); }
  TEST_CASE("sim: the age limit ends an uplink's periods, unless the uplink is append-only") { play(1, periods_age); }
  TEST_CASE("sim: rows of an uplink's period that retention removes are counted, and the others arrive") {
    play(1, retention_cuts_period);
  }
  TEST_CASE("sim: rows of an uplink's period are counted as lost after TRUNCATE and DROP") {
    play(1, table_is_emptied);
  }
  TEST_CASE("sim: a tombstone of an uplink's period is counted as lost when it may be purged") {
    play(1, tombstone_is_purged);
  }
  TEST_CASE("sim: a purged tombstone is counted by an append-only uplink, and after gc_grace_seconds has risen") {
    play(1, grace_is_raised_again);
  }
  TEST_CASE("sim: evicted rows of an uplink's period are counted after a power cut") {
    play(1, power_fails_after_eviction);
  }
  TEST_CASE("sim: rows of an uplink's period that a scrub drops are counted") { play(1, scrub_finds_damage_first); }
  TEST_CASE("sim: an uplink counts a static row only if its partition has no other row") {
    play(1, static_rows_do_not_count);
  }
  TEST_CASE("sim: an uplink adds a new column on its target") { play(1, columns_are_added); }
  TEST_CASE("sim: an uplink that may not add a column sends the others, and those rows again later") {
    play(1, columns_may_not_be_added);
  }
  TEST_CASE("sim: rows that an uplink sent without a column are sent again after a flush and a power cut") {
    play(1, withheld_rows_are_flushed);
  }
  TEST_CASE("sim: an uplink that was not told to add columns names the command, and max_age waits") {
    play(1, max_age_waits_a_day);
  }
  TEST_CASE("sim: max_age waits no longer than a day for the columns of an uplink's target") {
    play(1, max_age_waits_no_longer);
  }
  TEST_CASE("sim: an uplink keeps rows that lack a column on the target if the table has removed them") {
    play(1, backlog_has_the_only_copy);
  }
  TEST_CASE("sim: before format version 3, an uplink's rows wait whole for a missing column") {
    play(1, format_is_not_finalized);
  }
  TEST_CASE("sim: an uplink sends the period of a roll-up's table") { play(1, windows_of_a_rollup); }

  TEST_CASE("sim: an uplink's periods outlast a power cut or a full disk at any step") {
    const Fault faults[] = {
        {.kind = FaultKind::crash, .op = DiskOp::sync},
        {.kind = FaultKind::crash, .op = DiskOp::remove},
        {.kind = FaultKind::no_space, .op = DiskOp::write, .for_good = true, .path_contains = "metadata"}};
    for (Fault fault : faults)
      for (bool has_struck = true; has_struck; fault.nth += (fault.for_good ? 3 : 1) * cut_stride()) {
        INFO("fault ", static_cast<int>(fault.kind), " at operation ", fault.nth);
        Scene scene(1);
        scene.gateway.world.run(fault_at_one_step(scene, fault, has_struck));
      }
  }
  TEST_CASE("sim: an uplink without room for a backlog ends with the table's state, whatever failed on the way") {
    for (const uint64_t seed : seeds(10)) play(seed, everything_happens);
  }
}

}  // namespace ringlet::sim::uplink

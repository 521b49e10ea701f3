// An uplink's options for fleets: rounds, the monthly budget, sites, wildcards and a restored target.
#include "core/snapshot/ring_snapshots.h"
#include "core/storage/shard/shard.h"
#include "tests/sim/uplink_scene.h"

namespace ringlet::sim::uplink {
namespace {

Task<void> cut_power(Scene& scene, uint64_t survivor) {
  co_await scene.gateway.lose_power(survivor);
  co_await scene.dial();
}

// Sends all of k to the keyspace `hub`.
UplinkSettings of_site(uint64_t every_seconds = 0) {
  return {
      .tables = {{"k", "*", {"hub", "*", {}}}}, .adds_columns = true, .every_seconds = every_seconds, .site = "north"};
}

Task<void> write_readings(Scene& scene, int time, std::string how = "") {
  for (int sensor = 0; sensor < 10; ++sensor)
    co_await scene.gateway.cql.must("INSERT INTO k.t (p, c, d, s, a) VALUES (" + std::to_string(sensor) + ", " +
                                    std::to_string(time) + ", 0, 'tag', '" + Bytes(2000, 'x') + "')" + how);
}

Task<void> rounds_are_cheap(Scene& scene) {
  co_await scene.begin({.every_seconds = 3600});
  co_await write_rows(scene, 100, 101);
  CHECK(co_await scene.gets_through(seconds(3700)));  // the next round is an hour away
  for (int round = 0; round < 2; ++round) {
    scene.cloud.accepted_statements = scene.cloud.batches = 0;
    for (int time = 0; time < 20; ++time)
      co_await write_readings(scene, (round * 20) + time, round == 0 ? "" : " USING TIMESTAMP 5");
    co_await scene.gateway.sleep(seconds(3400));
    const Uplinks::Line line = co_await scene.uplink();
    CHECK_EQ(std::string(line.state()), "collecting");
    CHECK_EQ(line.report.stall(false), "");
    CHECK_EQ(line.report.waiting_rows, 200);
    CHECK_EQ(scene.cloud.batches, 0);
    CHECK(co_await scene.gets_through(seconds(300)));
    CHECK_EQ(scene.cloud.accepted_statements, 200 + 10);  // the tags travel once
    CHECK_LE(scene.cloud.batches, 14);
    CHECK_EQ((co_await scene.target.numbers("SELECT count(s) FROM k.t")).at(0), 200);
    co_await scene.target.cql.must("TRUNCATE k.t");  // the next round must bring the tags back
  }
  Node& node = scene.gateway.node.node();
  for (const uint16_t shard : {0, 1})
    CHECK_EQ(node.shards()[ShardId{shard}].engine.sstables(node.catalog().schema()->table("k", "t")->id), 0);
  co_await scene.end();
}

// Returns the number of statements that the target got for one reading of each of ten sensors.
Task<uint64_t> send_readings(Scene& scene, int time, std::string how = "") {
  scene.cloud.accepted_statements = 0;
  co_await write_readings(scene, time, " USING TIMESTAMP " + std::to_string(time) + how);
  CHECK(co_await scene.gets_through());
  co_return scene.cloud.accepted_statements;
}

Task<void> tags_travel_once(Scene& scene) {
  const std::string tagged = "SELECT count(*) FROM hub.t WHERE s = 'tag' AND c = ";
  co_await scene.begin(of_site(2));
  CHECK_EQ(co_await send_readings(scene, 10), 20);
  CHECK_EQ(co_await send_readings(scene, 20), 10);
  co_await scene.gateway.stop();
  co_await scene.gateway.start();
  co_await scene.dial();
  // Both are newer than the tags that were sent, and older than those that were not.
  co_await scene.gateway.cql.must("DELETE FROM k.t USING TIMESTAMP 15 WHERE p = 1");
  co_await scene.gateway.cql.must("UPDATE k.t USING TIMESTAMP 15 SET s = 'late' WHERE p = 2");
  CHECK(co_await scene.gets_through());
  CHECK_EQ((co_await scene.target.numbers(tagged + "20 ALLOW FILTERING")).at(0), 10);

  for (const int time : {30, 40}) CHECK_EQ(co_await send_readings(scene, time, " AND TTL 9000"), 20);
  CHECK_EQ(co_await send_readings(scene, 50), 20);
  co_await scene.gateway.cql.must("DELETE FROM k.t USING TIMESTAMP 55 WHERE p = 1");
  CHECK(co_await scene.gets_through());
  CHECK_EQ(co_await send_readings(scene, 60), 11);
  co_await scene.target.cql.must("TRUNCATE hub.t");
  co_await scene.gateway.sleep(seconds(3600));
  CHECK_EQ(co_await send_readings(scene, 70), 20);
  CHECK_EQ((co_await scene.target.numbers(tagged + "70 ALLOW FILTERING")).at(0), 10);
  co_await scene.end();
}

Task<void> tags_follow_a_restore(Scene& scene) {
  co_await scene.begin(of_site(2));
  co_await send_readings(scene, 10);
  RingSnapshots& snapshots = scene.gateway.node.node().ring_snapshots();
  CHECK((co_await snapshots.take("before", {})).has_value());
  co_await scene.gateway.cql.must("UPDATE k.t USING TIMESTAMP 15 SET s = 'undone' WHERE p = 2");
  CHECK(co_await scene.gets_through());
  const RestoreRequest request{.snapshot = "before", .replace = true};
  CHECK((co_await snapshots.restore(request)).has_value());
  CHECK(co_await scene.gets_through());
  co_await send_readings(scene, 20);
  CHECK_EQ((co_await scene.target.numbers("SELECT count(*) FROM hub.t WHERE s = 'tag' ALLOW FILTERING")).at(0), 20);
  co_await scene.end();
}

Task<void> repeated_tags_beat_another_writer(Scene& scene) {
  co_await scene.begin({.every_seconds = 2});
  for (const int time : {10, 20}) co_await send_readings(scene, time);
  co_await scene.target.cql.must("UPDATE k.t USING TIMESTAMP 15 SET s = 'other' WHERE p = 2");
  CHECK_EQ((co_await scene.target.numbers("SELECT count(*) FROM k.t WHERE s = 'tag' ALLOW FILTERING")).at(0), 20);
  co_await scene.end();
}

Task<void> rounds_meet_faults(Scene& scene) {
  co_await scene.begin({.every_seconds = 2});
  scene.weather = {.cut_percent = 5, .deaf_percent = 5, .twice_percent = 5};
  const Uplinks::Edit toggle = [](UplinkSettings& settings) {
    settings.every_seconds = 2 - settings.every_seconds;
    return Status{};
  };
  for (int i = 0; i < 300; ++i) {
    co_await scene.gateway.run(random_statement(scene.dice, scene.gateway.world.clock.wall().raw));
    co_await scene.gateway.cql.must(numbered(100 + i, "never overwritten"));
    const uint64_t event = roll(scene.dice, 100);
    if (event == 0) co_await cut_power(scene, scene.dice());
    if (event == 1 || event == 2) co_await flush(scene.gateway);
    if (event == 3 || event == 4) require_ok(co_await scene.uplinks().change("cloud", toggle));
    if (event > 80) co_await scene.gateway.sleep(millis(static_cast<int64_t>(roll(scene.dice, 1500))));
  }
  scene.weather = {};
  CHECK(co_await scene.gets_through());
  co_await scene.gateway.sleep(seconds(610));  // every TTL has ended
  const Content here = co_await content_of(scene.gateway), there = co_await content_of(scene.target);
  CHECK_EQ(difference(here, there), "");
  co_await scene.end();
}

Task<void> budget_holds_rows(Scene& scene) {
  co_await scene.begin({.keep_seconds = 120, .bytes_per_month = 50'000});
  co_await write_rows(scene, 0, 100, Bytes(2000, 'x'));
  co_await flush(scene.gateway);
  co_await scene.gateway.sleep(seconds(5));
  const int64_t arrived = co_await scene.cloud.rows("k.t");
  CHECK_LT(arrived, 100);
  auto& clock = scene.gateway.world.clock;
  const Timestamp right = clock.wall();
  scene.gateway.shards = 1;
  co_await cut_power(scene, 1);
  clock.set_synchronized(false);
  clock.set_wall(Timestamp{0});
  co_await scene.gateway.sleep(seconds(500));
  clock.set_wall(Timestamp{right.raw + 500'000'000});
  clock.set_synchronized(true);
  co_await scene.gateway.sleep(seconds(500));
  CHECK_EQ(co_await scene.cloud.rows("k.t"), arrived);
  CHECK((co_await scene.uplink()).report.stall(false).contains("--monthly-bytes"));
  for (int month = 0; month < 4; ++month) {
    clock.jump_wall(seconds(int64_t{31} * 86400));
    co_await scene.gateway.sleep(seconds(61));
    if (month == 0) CHECK_GT(co_await scene.cloud.rows("k.t"), arrived);
  }
  CHECK_EQ(co_await scene.cloud.rows("k.t"), 100);
  CHECK_EQ((co_await scene.uplink()).report.losses.rows, 0);
  co_await scene.end();
}

Task<void> new_tables_have_no_gap(Scene& scene) {
  co_await scene.begin(of_site(roll(scene.dice, 2) * 60));
  scene.weather.is_down = true;
  co_await scene.gateway.cql.must("CREATE TABLE k.counts (p int PRIMARY KEY, n counter)");
  co_await scene.gateway.cql.must("UPDATE k.counts SET n = n + 1 WHERE p = 1");
  const int tables = static_cast<int>(kUplinkTablesMax) + 2;
  for (int i = 0; i < tables; ++i) {
    const std::string name = "k.n" + std::to_string(i);
    co_await scene.gateway.cql.must("CREATE TABLE " + name + " (site int PRIMARY KEY)");
    co_await scene.gateway.cql.must("INSERT INTO " + name + " (site) VALUES (7)");
    if (i == 1) co_await scene.gateway.cql.must("DROP TABLE " + name);
    if (i < 3) co_await cut_power(scene, scene.dice());
  }
  scene.weather.is_down = false;
  CHECK(co_await scene.gets_through());
  for (int i = 0; i < tables; ++i)
    CHECK_EQ(co_await scene.cloud.rows("hub.n" + std::to_string(i) + " WHERE site = 'north' AND \"site::tag\" = 7"), 1);
  co_await scene.end();
}

Task<void> target_is_restored(Scene& scene) {
  co_await scene.begin(of_site(10));
  co_await write_rows(scene, 100, 150);
  co_await scene.gateway.sleep(seconds(2000));  // the backup is taken now
  co_await write_readings(scene, 0, " USING TIMESTAMP 5");
  co_await scene.gateway.cql.must("INSERT INTO k.u (p) VALUES (1)");
  CHECK(co_await scene.gets_through());
  co_await flush(scene.gateway);
  co_await scene.gateway.cql.must("TRUNCATE k.u");
  co_await cut_power(scene, 1);
  co_await scene.gateway.sleep(seconds(30));

  co_await scene.target.cql.must("TRUNCATE hub.t");
  scene.weather.is_down = true;
  require_ok(co_await scene.uplinks().resend("cloud", 1, seconds(100)));
  co_await cut_power(scene, 2);
  scene.weather.is_down = false;
  CHECK(co_await scene.gets_through());
  CHECK_EQ(co_await scene.target.numbers("SELECT count(*), count(s) FROM hub.t"), std::vector<int64_t>{10, 10});
  CHECK_GE((co_await scene.uplink()).report.losses.rows, 1);
  CHECK_LE((co_await scene.uplink()).report.losses.rows, 2);  // the power cut may have sent it twice
  const uint64_t sent = scene.cloud.accepted_statements;
  require_ok(co_await scene.uplinks().resend("cloud", 1, seconds(100)));
  CHECK(co_await scene.gets_through());
  CHECK_EQ(scene.cloud.accepted_statements, sent);
  co_await scene.end();
}

Task<void> login_is_rejected(Scene& scene) {
  scene.weather.rejects_login = true;
  co_await scene.begin(of_site());
  co_await scene.gateway.sleep(seconds(3600));
  CHECK_EQ(scene.cloud.dials, 3);
  scene.weather.rejects_login = false;
  require_ok(co_await scene.uplinks().pause("cloud", false));
  CHECK(co_await scene.gets_through(seconds(5)));
  co_await scene.end();
}

Task<void> options_wait_for_format(Scene& scene) {
  scene.gateway.node.options().versions.supported = kRingUplinksFormat;
  co_await scene.begin();
  for (int option = 0; option < 4; ++option) {
    const Uplinks::Edit edit = [option](UplinkSettings& settings) {
      if (option == 0) settings.every_seconds = 60;
      if (option == 1) settings.bytes_per_month = 1000;
      if (option == 2) settings.site = "north";
      if (option == 3) settings.tables = of_site().tables;
      return Status{};
    };
    const Status changed = co_await scene.uplinks().change("cloud", edit);
    CHECK((!changed && changed.error().detail.contains("finalize")));
  }
  co_await scene.end();
}

}  // namespace

TEST_CASE("sim: an uplink's round sends each partition together, with its tags once, without a flush or a stall") {
  play(1, rounds_are_cheap);
}
TEST_CASE("sim: a site omits unchanged tags, and no late write, deletion or TTL makes the target lack them") {
  play(1, tags_travel_once);
}
TEST_CASE("sim: after a restore, a repeated tag replaces the undone one at the target") {
  play(1, tags_follow_a_restore);
}
TEST_CASE("sim: without a site's name, a repeated tag wins over another writer's older value at the target") {
  play(1, repeated_tags_beat_another_writer);
}
TEST_CASE("sim: an uplink's rounds lose nothing to flushes, power cuts, a bad link or a changed interval") {
  for (const uint64_t seed : seeds(3)) play(seed, rounds_meet_faults);
}
TEST_CASE("sim: an uplink's budget outlasts a power cut and a wrong clock, and holds rows beyond the age limit") {
  play(1, budget_holds_rows);
}
TEST_CASE("sim: an uplink's wildcard sends the first row of each new table, across power cuts") {
  for (const uint64_t seed : seeds(1)) play(seed, new_tables_have_no_gap);
}
TEST_CASE("sim: a site sends a restored target its recent rows again, whatever their timestamps, or counts them") {
  play(1, target_is_restored);
}
TEST_CASE("sim: a site whose login is rejected dials three times in the first hour") { play(1, login_is_rejected); }
TEST_CASE("sim: an uplink's options for fleets need format version 3") { play(1, options_wait_for_format); }

}  // namespace ringlet::sim::uplink

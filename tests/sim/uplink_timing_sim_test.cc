// When an uplink sends: gathering, rows from the future, and what a site says about its progress.
#include "core/features/uplink/site_progress.h"
#include "tests/sim/uplink_scene.h"

namespace ringlet::sim::uplink {
namespace {

int64_t gateway_ms(Scene& scene) { return scene.gateway.world.clock.wall().raw / 1000; }

UplinkSettings timed_site(uint64_t every_seconds = 0) {
  return {
      .tables = {{"k", "*", {"hub", "*", {}}}}, .adds_columns = true, .every_seconds = every_seconds, .site = "north"};
}

Task<void> traffic_is_gathered(Scene& scene) {
  scene.gateway.shards = 1;
  co_await scene.begin({.gather_seconds = 5});
  for (const int first : {0, 100}) {
    co_await scene.gateway.sleep(seconds(10));
    scene.cloud.exchanges = 0;
    for (int i = 0; i < 100; ++i) {
      co_await write_rows(scene, first + i, first + i + 1);
      co_await scene.gateway.sleep(millis(200));
      CHECK_GE(scene.cloud.accepted_statements, first + std::max(1, i - 25));
    }
    CHECK_LE(scene.cloud.exchanges, 5);
  }
  for (int i = 200; i < 500; ++i) {  // heavy traffic does not wait until it spills
    co_await write_rows(scene, i, i + 1, Bytes(5000, 'x'));
    co_await scene.gateway.sleep(millis(10));
  }
  CHECK(co_await scene.gets_through(seconds(7)));
  Node& node = scene.gateway.node.node();
  CHECK_EQ(node.shards()[ShardId{0}].engine.table_counts()[node.catalog().schema()->table("k", "t")->id].sstables, 0);
  co_await scene.end();
}

Task<void> write_series(Scene& scene, int first, int end, int64_t ahead_seconds = 0) {
  for (int i = first; i < end; ++i)
    co_await scene.gateway.cql.must("INSERT INTO k.t (p, c, d, s, a) VALUES (" + std::to_string(i % 30) + ", " +
                                    std::to_string(i) + ", 0, 'tag', 'x') USING TIMESTAMP " +
                                    std::to_string((gateway_ms(scene) + (ahead_seconds * 1000)) * 1000));
}

Task<void> pass_future_rows(Scene& scene, uint64_t every_seconds) {
  scene.gateway.shards = 1;
  scene.weather.rejects_future = true;
  scene.cloud.progress.emplace();
  co_await scene.begin(timed_site(every_seconds));
  co_await write_series(scene, 0, 300, 5400);
  co_await scene.gateway.sleep(seconds(10));
  co_await write_series(scene, 300, 600);
  const int64_t written = gateway_ms(scene);
  co_await scene.gateway.sleep(seconds(20));
  CHECK_EQ(co_await scene.cloud.rows("hub.t"), 300);
  CHECK_GE(scene.cloud.progress->through_ms, written);
  const UplinkReport report = (co_await scene.uplink()).report;
  CHECK_GE(report.waiting_rows, 300);
  CHECK(report.trouble.contains("ahead"));
}

// The seed's bits choose an interval, a flush and a power cut.
Task<void> future_rows_arrive(Scene& scene, uint64_t seed) {
  co_await pass_future_rows(scene, (seed & 1) * 2);
  if ((seed & 2) != 0) co_await flush(scene.gateway);
  co_await scene.gateway.sleep(seconds(310));  // a checkpoint is stored
  if ((seed & 4) != 0) {
    co_await scene.gateway.lose_power(seed);
    co_await scene.dial();
  }
  scene.weather.rejects_future = false;
  CHECK(co_await scene.gets_through());
  CHECK_EQ(co_await scene.cloud.rows("hub.t"), 600);
  const UplinkReport report = (co_await scene.uplink()).report;
  CHECK_EQ(report.losses.rows + report.refused_rows, 0);
  co_await scene.end();
}

Task<void> future_rows_are_skipped(Scene& scene) {
  co_await pass_future_rows(scene, 0);
  require_ok(co_await scene.uplinks().skip("cloud"));
  CHECK(co_await scene.gets_through(seconds(30)));
  CHECK_GE((co_await scene.uplink()).report.refused_rows, 300);
  co_await write_series(scene, 600, 601, 5400);
  CHECK_FALSE(co_await scene.gets_through(seconds(10)));  // the skip is over
  co_await scene.end();
}

// The seed's bits choose an interval, a flush, an eviction and a power cut.
Task<void> failing_rows_are_passed(Scene& scene, uint64_t seed) {
  scene.gateway.shards = 1;
  UplinkSettings settings = timed_site((seed & 1) * 2);
  settings.keep_bytes = 1;
  co_await scene.begin(settings);
  for (const int round : {0, 1}) {
    scene.weather.is_down = true;
    const int first = round * 400;
    co_await write_rows(scene, first, first + 300, "bad");
    if ((seed & 6) != 0) co_await flush(scene.gateway);
    co_await write_rows(scene, first + 300, first + 310);
    if ((seed & 4) != 0) {
      co_await flush(scene.gateway);
      co_await compact(scene.gateway);
      co_await scene.gateway.sleep(seconds(90));
    }
    scene.weather = {.refused = "bad", .refusal = {Errc::io, "WriteFailure"}};
    co_await scene.gateway.sleep(seconds(100));
    co_await write_rows(scene, first + 310, first + 320);
    co_await scene.gateway.sleep(seconds((seed & 4) != 0 ? 700 : 310));
    CHECK_EQ(co_await scene.cloud.rows("hub.t"), 20 * (round + 1));
  }
  if ((seed & 8) != 0) {
    co_await scene.gateway.lose_power(seed);
    co_await scene.dial();
  }
  scene.weather = {};
  CHECK(co_await scene.gets_through());
  CHECK_EQ(co_await scene.cloud.rows("hub.t"), 640);
  const UplinkReport report = (co_await scene.uplink()).report;
  CHECK_EQ(report.losses.rows + report.refused_rows, 0);
  co_await scene.end();
}

Task<void> progress_follows_rows(Scene& scene) {
  scene.gateway.shards = 1;
  scene.cloud.progress.emplace();
  co_await scene.begin(timed_site());
  CHECK(co_await scene.gets_through());
  scene.weather.rejection = SimTarget::full_disk();
  co_await write_rows(scene, 0, 1);
  const int64_t first = gateway_ms(scene);
  for (const bool is_flushed : {false, true}) {
    co_await scene.gateway.sleep(seconds(20));
    if (is_flushed) co_await flush(scene.gateway);
    co_await scene.gateway.lose_power(1);
    co_await scene.dial();
    co_await scene.gateway.sleep(seconds(70));
    CHECK_LE(scene.cloud.progress->through_ms, first);
  }
  scene.weather = {.refused = "bad", .refusal = {Errc::io, "it always fails"}};
  co_await write_rows(scene, 1, 2);
  co_await scene.gateway.sleep(seconds(1));
  CHECK_EQ(co_await scene.cloud.rows("hub.t"), 2);  // the older row does not wait for its backoff

  co_await write_rows(scene, 2, 3, "bad");
  co_await scene.gateway.sleep(seconds(1));
  co_await write_rows(scene, 3, 4);
  const int64_t last = gateway_ms(scene);
  co_await scene.gateway.sleep(seconds(20));
  CHECK_EQ((co_await scene.uplink()).report.failing_rows, 1);
  CHECK_GE(scene.cloud.progress->through_ms, last);
  co_await scene.end();
}

Task<void> history_is_marked(Scene& scene) {
  UplinkSettings settings = timed_site();
  settings.keep_bytes = 1;
  scene.weather.is_down = true;
  co_await scene.begin(settings);
  for (const int first : {0, 5}) {
    co_await write_rows(scene, first, first + 5);
    co_await flush(scene.gateway);
  }
  co_await compact(scene.gateway);
  co_await scene.gateway.sleep(seconds(90));  // the files are evicted
  scene.weather.is_down = false;
  CHECK(co_await scene.gets_through());
  CHECK_EQ(scene.cloud.history_batches, 0);
  require_ok(co_await scene.uplinks().resend("cloud", 1, seconds(1000)));
  CHECK(co_await scene.gets_through());
  CHECK_EQ(scene.cloud.history_batches, 10);
  require_ok(co_await scene.uplinks().copy("cloud"));
  CHECK(co_await scene.gets_through());
  CHECK_EQ(scene.cloud.history_batches, 20);
  co_await scene.end();
}

Task<void> tables_share_requests(Scene& scene) {
  constexpr int kTables = 30, kRows = 300;
  scene.gateway.shards = 1;
  co_await scene.begin(timed_site());
  for (int table = 0; table < kTables; ++table)
    co_await scene.gateway.cql.must("CREATE TABLE k.m" + std::to_string(table) + " (p int, c int, PRIMARY KEY (p, c))");
  CHECK(co_await scene.gets_through());
  scene.weather.is_down = true;
  for (int row = 0; row < kTables * kRows; row += 50) {
    std::string batch = "BEGIN UNLOGGED BATCH ";
    for (int c = row; c < row + 50; ++c)
      batch += "INSERT INTO k.m" + std::to_string(row / kRows) + " (p, c) VALUES (0, " + std::to_string(c) + "); ";
    co_await scene.gateway.cql.must(batch + "APPLY BATCH");
  }
  scene.cloud.exchanges = 0;
  scene.weather = {.latency = seconds(1)};
  CHECK(co_await scene.gets_through());
  CHECK_EQ(scene.cloud.accepted_statements, kTables * kRows);
  CHECK_LE(scene.cloud.exchanges, 6);
  co_await scene.end();
}

}  // namespace

TEST_CASE("sim: a site's 30 tables share a few round trips over a slow link") { play(1, tables_share_requests); }
TEST_CASE("sim: an uplink gathers steady traffic, and sends a row after a quiet time at once") {
  play(1, traffic_is_gathered);
}
TEST_CASE("sim: correct rows pass an uplink's rows from the future, which arrive later") {
  for (const uint64_t seed : {0, 1, 3, 4, 5, 6}) {
    INFO(seed);
    Scene scene(seed + 1);
    scene.gateway.world.run(future_rows_arrive(scene, seed));
  }
}
TEST_CASE("sim: correct rows pass hundreds of an uplink's failing rows, which arrive later") {
  for (const uint64_t seed : {0, 1, 4, 8, 11, 12}) {
    INFO(seed);
    Scene scene(seed + 1);
    scene.gateway.world.run(failing_rows_are_passed(scene, seed));
  }
}
TEST_CASE("sim: one skip sets all of an uplink's rows from the future aside") { play(1, future_rows_are_skipped); }
TEST_CASE("sim: an uplink's progress waits for a full target, across power cuts, but not for a failing row") {
  play(1, progress_follows_rows);
}
TEST_CASE("sim: an uplink marks copies and resends as history, but not an evicted backlog") {
  play(1, history_is_marked);
}

}  // namespace ringlet::sim::uplink

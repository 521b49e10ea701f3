// A gateway whose rows flow to a larger database over a link that cuts, delays, repeats and drops answers, while either side loses power:
// in the end both hold the same live cells, with the same timestamps and expiry.
#include <doctest/doctest.h>

#include <algorithm>

#include "core/features/uplink/uplinks.h"
#include "tests/sim/uplink_scene.h"

namespace ringlet::sim::uplink {
namespace {

Task<void> everything_fails_and_comes_back(Scene& scene) {
  co_await scene.begin({}, 50);
  scene.weather = {.cut_percent = 3, .deaf_percent = 3, .twice_percent = 10};
  require_ok(co_await scene.gateway.node.node().service<Uplinks>().copy("cloud"));
  for (int i = 0; i < 600; ++i) {
    co_await scene.gateway.run(random_statement(scene.dice, scene.gateway.world.clock.wall().raw));
    const uint64_t event = roll(scene.dice, 200);
    if (event == 0) {
      co_await scene.gateway.lose_power(roll(scene.dice, 5));
      co_await scene.dial();
    } else if (event == 1) {
      co_await scene.target.lose_power(roll(scene.dice, 5));
    } else if (event < 5) {
      scene.weather.is_down = !scene.weather.is_down;
    } else if (event < 10) {
      co_await Executor::current()->sleep_until(scene.scheduler.now() +
                                                seconds(static_cast<int64_t>(roll(scene.dice, 40))));
    }
  }
  scene.weather = {};
  CHECK(co_await scene.gets_through());
  const Content here = co_await content_of(scene.gateway), there = co_await content_of(scene.target);
  CHECK_FALSE(here.empty());
  CHECK_EQ(difference(here, there), "");
  const Uplinks::Line line = co_await scene.uplink();
  CHECK_EQ(line.report.losses.rows, line.report.expired_rows);
  CHECK_EQ(line.report.refused_rows, 0);
  co_await scene.end();
}

// The first rows make each shard write down how far it is. Of the others, some are in a file by then, and some in the log alone.
Task<void> power_goes_while_the_link_is_down(Scene& scene) {
  co_await scene.begin();
  for (int i = 0; i < 8; ++i) co_await scene.gateway.cql.must(numbered(i, "sent"));
  CHECK(co_await scene.gets_through());
  scene.weather.is_down = true;
  for (int i = 8; i < 16; ++i) co_await scene.gateway.cql.must(numbered(i, "flushed"));
  const TableRef table = scene.gateway.node.node().catalog().schema()->table("k", "t");
  require_ok(co_await scene.gateway.node.flush(*table));
  for (int i = 16; i < 24; ++i) co_await scene.gateway.cql.must(numbered(i, "logged"));
  co_await Executor::current()->sleep_until(scene.scheduler.now() + seconds(400));
  require_ok(co_await scene.uplinks().store());  // as any flush or acknowledgement may
  co_await scene.gateway.lose_power(1);
  scene.weather = {};
  co_await scene.dial();
  CHECK(co_await scene.gets_through());
  const Content here = co_await content_of(scene.gateway), there = co_await content_of(scene.target);
  CHECK_EQ(difference(here, there), "");
  co_await scene.end();
}

// After the TRUNCATE, the backlog's file is the only copy: the uplink cannot send these rows again from the table.
Task<void> power_goes_after_a_truncate(Scene& scene) {
  co_await scene.begin();
  scene.weather.is_down = true;
  for (int i = 0; i < 8; ++i) co_await scene.gateway.cql.must(numbered(i, "flushed"));
  const TableRef table = scene.gateway.node.node().catalog().schema()->table("k", "t");
  require_ok(co_await scene.gateway.node.flush(*table));
  const Content written = co_await content_of(scene.gateway);
  co_await scene.gateway.cql.must("TRUNCATE k.t");
  co_await Executor::current()->sleep_until(scene.scheduler.now() + seconds(400));
  require_ok(co_await scene.uplinks().store());
  co_await scene.gateway.lose_power(1);
  scene.weather = {};
  co_await scene.dial();
  CHECK(co_await scene.gets_through());
  const Content there = co_await content_of(scene.target);
  CHECK_EQ(difference(written, there), "");
  co_await scene.end();
}

Task<void> too_much_waits(Scene& scene) {
  constexpr int kRows = 400;
  scene.gateway.node.options().versions.supported = kRingUplinksFormat;
  co_await scene.begin({.keep_bytes = 200'000});
  scene.weather.is_down = true;
  for (int i = 0; i < kRows; ++i) {
    Bytes text(4000, '\0');  // that nothing makes smaller
    for (char& letter : text) letter = static_cast<char>('A' + roll(scene.dice, 50));
    std::ranges::replace(text, '\'', '-');
    CHECK(co_await scene.gateway.run(numbered(i, text)));
    if (i % 50 == 49) {
      const TableRef table = scene.gateway.node.node().catalog().schema()->table("k", "t");
      require_ok(co_await scene.gateway.node.flush(*table));
      co_await Executor::current()->sleep_until(scene.scheduler.now() + seconds(15));
    }
  }
  scene.weather.is_down = false;
  CHECK(co_await scene.gets_through());
  const size_t arrived = (co_await content_of(scene.target)).size() / 2;  // the row, and its cell
  const uint64_t lost = (co_await scene.uplink()).report.losses.rows;
  CHECK_LT(arrived, kRows);
  CHECK_EQ(arrived + lost, kRows);
  co_await scene.end();
}

// The first file holds what memory holds too, and is over the bound by itself. The large row fits into no memory for uplinks.
Task<void> newest_rows_wait(Scene& scene) {
  co_await scene.begin({.keep_bytes = 20'000});
  scene.weather.is_down = true;
  Bytes text(30'000, '\0');
  for (char& letter : text) letter = static_cast<char>('A' + roll(scene.dice, 50));
  for (const Bytes& value : {text, Bytes(1'100'000, 'x'), Bytes("newest")}) {
    co_await scene.gateway.cql.must(numbered(1, value));
    co_await flush(scene.gateway);
    co_await scene.gateway.sleep(seconds(15));
    if (value == text) CHECK_EQ((co_await scene.uplink()).report.waiting_rows, 1);
  }
  scene.weather.is_down = false;
  CHECK(co_await scene.gets_through());
  const Content here = co_await content_of(scene.gateway), there = co_await content_of(scene.target);
  CHECK_EQ(difference(here, there), "");
  co_await scene.end();
}

Task<void> deletions_wait(Scene& scene) {
  co_await scene.begin({.keep_seconds = 600});
  scene.weather.is_down = true;
  co_await scene.gateway.cql.must("DELETE FROM k.t WHERE p = 1");
  co_await scene.gateway.cql.must("DELETE FROM k.t WHERE p = 2 AND c > 3");
  co_await flush(scene.gateway);
  co_await scene.gateway.lose_power(0);
  co_await scene.dial();
  CHECK_EQ((co_await scene.uplink()).report.waiting_rows, 2);
  co_await scene.gateway.sleep(seconds(700));
  CHECK_EQ((co_await scene.uplink()).report.losses.rows, 2);
  co_await scene.end();
}

Task<void> old_rows_wait(Scene& scene) {
  Site& gateway = scene.gateway;
  co_await scene.begin({.keep_seconds = 3 * 3600});
  const auto wait_in_a_file = [&](int number) -> Task<void> {
    scene.weather.is_down = true;
    CHECK(co_await gateway.run(numbered(number, "from 2001") + " USING TIMESTAMP 1000000000000000"));
    require_ok(co_await gateway.node.flush(*gateway.node.node().catalog().schema()->table("k", "t")));
    co_await gateway.lose_power(0);
    co_await scene.dial();
  };
  co_await wait_in_a_file(1);
  gateway.world.clock.jump_wall(seconds(400 * 86400));
  co_await gateway.sleep(seconds(600));
  scene.weather.is_down = false;
  CHECK(co_await scene.gets_through());
  CHECK_EQ((co_await content_of(scene.target)).size(), 2);

  co_await wait_in_a_file(2);
  for (const uint64_t lost : {0, 1}) {
    co_await gateway.sleep(seconds(2 * 3600 + 60));
    CHECK_EQ((co_await scene.uplink()).report.losses.rows, lost);
    co_await gateway.lose_power(0);
    co_await scene.dial();
  }
  co_await scene.end();
}

Task<void> one_row_is_refused(Scene& scene) {
  co_await scene.begin();
  scene.weather.refused = "bad";
  for (int i = 0; i < 100; ++i) CHECK(co_await scene.gateway.run(numbered(i % 10, i == 50 ? "bad" : "good")));
  for (int i = 0; i < 10; ++i) CHECK(co_await scene.gateway.run(numbered(100 + i, "good")));
  CHECK(co_await scene.gets_through());
  CHECK_EQ((co_await scene.uplink()).report.refused_rows, 1);
  const auto refused = co_await scene.gateway.node.node().service<Uplinks>().refused("cloud");
  REQUIRE(refused.has_value());
  CHECK(refused->contains("a) VALUES (0, 0, 0, 'bad') USING TIMESTAMP"));
  CHECK_EQ((co_await content_of(scene.target)).size(), 2 * 20);
  require_ok(co_await scene.gateway.node.node().service<Uplinks>().forget_losses("cloud"));
  CHECK_EQ((co_await scene.uplink()).report.refused_rows, 0);
  co_await scene.end();
}

Task<void> target_is_at_fault(Scene& scene) {
  co_await scene.begin();
  int written = 0;
  for (const Error& error :
       {Error{Errc::invalid, "Write request failed because disk usage exceeds failure threshold"},
        Error{Errc::invalid, "a guardrail that no list knows"}, Error{Errc::unauthorized, "no MODIFY permission"},
        Error{Errc::io, "WriteFailure"}, Error{Errc::unavailable, "too few replicas"}}) {
    co_await write_rows(scene, written, written + 5);
    CHECK(co_await scene.gets_through());
    scene.weather.rejection = error;
    co_await write_rows(scene, written + 5, written + 305);
    co_await scene.gateway.sleep(seconds(1000));
    const Uplinks::Line line = co_await scene.uplink();
    CHECK_EQ(std::string(line.state()), "waiting");
    CHECK_EQ(line.report.waiting_rows, 300);
    CHECK(line.report.stall(false).contains(error.detail));
    scene.weather = {};
    CHECK(co_await scene.gets_through());
    written += 305;
  }
  const Uplinks::Line line = co_await scene.uplink();
  CHECK_EQ(line.report.refused_rows + line.report.losses.rows, 0);
  CHECK_EQ(line.report.sent_rows, written);
  CHECK_EQ(co_await scene.cloud.rows("k.t"), written);
  co_await scene.end();
}

Task<void> one_row_always_fails(Scene& scene) {
  co_await scene.begin();
  int written = 0;
  for (const bool breaks_link : {false, true}) {
    scene.weather = {.refused = "bad", .refusal = {Errc::io, "WriteFailure"}, .refusal_breaks_link = breaks_link};
    co_await scene.gateway.cql.must(numbered(-7, "bad"));
    co_await write_rows(scene, written, written + 50);
    co_await scene.gateway.cql.must("INSERT INTO k.u (p, a) VALUES (" + std::to_string(written) + ", 'good')");
    written += 50;
    co_await scene.gateway.sleep(seconds(1000));
    CHECK_EQ(co_await scene.cloud.rows("k.t"), written);
    CHECK_EQ(co_await scene.cloud.rows("k.u"), written / 50);
    const UplinkReport report = (co_await scene.uplink()).report;
    CHECK_EQ(report.waiting_rows, 1);
    CHECK_EQ(report.failing_rows, 1);
    CHECK(report.stall(false).contains("k.t: the target accepts other rows"));
    CHECK(report.stall(false).contains("p = -7"));
    require_ok(co_await scene.uplinks().skip("cloud"));
    CHECK(co_await scene.gets_through());
  }
  CHECK_EQ((co_await scene.uplink()).report.refused_rows, 2);
  co_await scene.end();
}

Task<void> table_is_missing(Scene& scene) {
  scene.weather.is_down = true;
  co_await scene.begin();
  CHECK_FALSE(co_await scene.gets_through(seconds(100)));
  co_await scene.target.cql.must("DROP TABLE k.u");
  scene.weather = {};
  co_await scene.gateway.cql.must("INSERT INTO k.u (p, a) VALUES (1, 'x')");
  co_await write_rows(scene, 0, 10);
  CHECK_FALSE(co_await scene.gets_through(seconds(200)));
  CHECK_EQ(co_await scene.cloud.rows("k.t"), 10);
  CHECK((co_await scene.uplink()).report.stall(false).starts_with("k.u: "));
  const auto checks = co_await scene.uplinks().check("cloud", true);
  CHECK(checks.value().at(1).finding == Uplinks::TableCheck::Finding::created);
  CHECK(co_await scene.gets_through(seconds(5)));
  CHECK_EQ(co_await scene.cloud.rows("k.u"), 1);
  co_await scene.end();
}

// Each batch has 40 rows, in the log, in memory and in files. Three quarters of the partitions and one column stay at home.
Task<void> filters_and_batches(Scene& scene) {
  co_await scene.begin({.tables = {{"k", "t", {"k", "t", {"a"}, "p IN (0)"}}}, .keep_seconds = 3000});
  int next = 0;
  const auto write = [&](int batches) -> Task<void> {
    for (int b = 0; b < batches; ++b) {
      std::string batch =
          "BEGIN UNLOGGED BATCH UPDATE k.t SET b = 'x' WHERE p = 0 AND c = -1 AND d = " + std::to_string(next) + ";";
      for (int i = 0; i < 40; ++i)
        batch += "INSERT INTO k.t (p, c, d, a) VALUES (" + std::to_string(b % 4) + ", " + std::to_string(next++) +
                 ", 0, '" + Bytes(400, 'a') + "');";
      co_await scene.gateway.cql.must(batch + " APPLY BATCH");
    }
  };
  co_await write(4);
  CHECK(co_await scene.gets_through());
  scene.weather.is_down = true;
  co_await write(80);
  CHECK_EQ((co_await scene.uplink()).report.waiting_rows, 800);
  co_await flush(scene.gateway);
  co_await scene.gateway.sleep(seconds(30));
  CHECK_EQ((co_await scene.uplink()).report.waiting_rows, 800);
  co_await scene.gateway.lose_power(1);
  co_await scene.dial();
  co_await scene.gateway.sleep(seconds(30));
  CHECK_EQ((co_await scene.uplink()).report.waiting_rows, 800);
  co_await scene.gateway.sleep(seconds(3100));
  CHECK_EQ((co_await scene.uplink()).report.losses.rows, 800);
  co_await write(80);
  co_await scene.gateway.cql.must("ALTER TABLE k.t RENAME p TO q");
  co_await scene.target.cql.must("ALTER TABLE k.t RENAME p TO q");
  co_await scene.dial();
  scene.weather = {};
  CHECK(co_await scene.gets_through());
  CHECK_EQ((co_await scene.uplink()).report.sent_rows, 800);
  CHECK_EQ(co_await scene.cloud.rows("k.t"), 840);
  co_await scene.end();
}

Task<void> rows_expire(Scene& scene) {
  co_await scene.begin();
  scene.weather.is_down = true;
  for (int i = 0; i < 10; ++i)
    co_await scene.gateway.cql.must(numbered(i, "brief") + (i < 3 ? " USING TTL 60" : " USING TTL 9000"));
  co_await scene.gateway.sleep(seconds(100));
  scene.weather = {};
  CHECK(co_await scene.gets_through());
  const UplinkReport report = (co_await scene.uplink()).report;
  CHECK_EQ(report.sent_rows, 7);
  CHECK_EQ(report.expired_rows, 3);
  CHECK_EQ(report.losses.rows, 3);
  const Status with_losses = co_await scene.uplinks().check_can_leave("");
  CHECK((!with_losses && with_losses.error().detail.contains("did not deliver 3 rows")));
  require_ok(co_await scene.uplinks().forget_losses("cloud"));
  require_ok(co_await scene.uplinks().check_can_leave(""));
  co_await scene.end();
}

Task<void> settings_change(Scene& scene) {
  co_await scene.begin({.tables = {{"k", "t", {"k", "misspelled", {}}}}});
  co_await write_rows(scene, 0, 20, Bytes(30'000, 'x'));
  co_await flush(scene.gateway);
  CHECK_FALSE(co_await scene.gets_through(seconds(100)));
  const Uplinks::Edit correct = [](UplinkSettings& settings) {
    settings.tables.front().route.table = "t";
    return Status{};
  };
  require_ok(co_await scene.uplinks().change("cloud", correct));
  CHECK(co_await scene.gets_through());
  CHECK_EQ(co_await scene.cloud.rows("k.t"), 20);
  CHECK_EQ((co_await scene.uplink()).report.sent_rows, 20);
  co_await scene.end();
}

// The table stays small, because its rows are overwritten and compacted. Only the backlog grows, and its limit is far too large.
Task<void> disk_is_small(Scene& scene) {
  scene.gateway.world.disk.set_capacity(64u << 20);
  co_await scene.begin();
  CHECK_EQ((co_await scene.uplink()).report.keep_bytes, 16u << 20);
  const Uplinks::Edit raise = [](UplinkSettings& settings) {
    settings.is_keep_bytes_explicit = true;
    return Status{};
  };
  require_ok(co_await scene.uplinks().change("cloud", raise));
  scene.weather.is_down = true;
  Bytes text(100'000, '\0');
  for (char& letter : text) letter = static_cast<char>('A' + roll(scene.dice, 50));
  for (int round = 0; round < 45; ++round) {
    co_await write_rows(scene, 0, 16, text);
    co_await flush(scene.gateway);
    require_ok(co_await scene.gateway.node.compact(*scene.gateway.node.node().catalog().schema()->table("k", "t")));
    co_await scene.gateway.sleep(seconds(2));
  }
  const UplinkReport report = (co_await scene.uplink()).report;
  CHECK_LT(report.waiting_files, 45 * 2);
  CHECK_GT(report.waiting_files, 2);
  CHECK_EQ(report.losses.rows, 0);
  CHECK_EQ(report.waiting_rows, 45 * 16);
  co_await scene.end();
}

// The backlog's files are the last names of their rows, so giving them up would free space.
Task<void> disk_is_briefly_full(Scene& scene) {
  auto& disk = scene.gateway.world.disk;
  disk.set_capacity(64u << 20);
  co_await scene.begin();
  scene.weather.is_down = true;
  for (int round = 0; round < 2; ++round) {
    co_await write_rows(scene, 0, 16);
    co_await flush(scene.gateway);
  }
  require_ok(co_await scene.gateway.node.compact(*scene.gateway.node.node().catalog().schema()->table("k", "t")));
  const DiskSpace space = disk.space().value();
  for (const int lasts : {3, 3, 3, 3, 3, 3, 3, 3, 3, 3, 30}) {
    CHECK_EQ((co_await scene.uplink()).report.waiting_files, 4);
    disk.set_capacity((space.total_bytes - space.free_bytes) / 10 * 11);
    co_await scene.gateway.sleep(seconds(lasts));
    disk.set_capacity(64u << 20);
    co_await scene.gateway.sleep(seconds(3));
  }
  CHECK_EQ((co_await scene.uplink()).report.waiting_files, 0);
  scene.weather = {};
  CHECK(co_await scene.gets_through());
  CHECK_EQ(co_await scene.cloud.rows("k.t"), 16);
  CHECK_EQ((co_await scene.uplink()).report.losses.rows, 0);
  co_await scene.end();
}

}  // namespace

TEST_CASE("sim: an uplink sets nothing aside while its target rejects every row, for whatever reason") {
  play(1, target_is_at_fault);
}

TEST_CASE("sim: a row that always fails at an uplink's target is named, and the other rows and tables arrive") {
  for (const uint64_t seed : seeds(2)) play(seed, one_row_always_fails);
}

TEST_CASE("sim: an uplink is not up to date before it has found its tables, and can create them") {
  play(1, table_is_missing);
}

TEST_CASE("sim: an uplink counts waiting, sent and lost rows exactly, with filters and batches") {
  play(1, filters_and_batches);
}

TEST_CASE("sim: a row that expires while it waits for an uplink is counted as lost") { play(1, rows_expire); }

TEST_CASE("sim: an uplink keeps its backlog when its settings change") { play(1, settings_change); }

TEST_CASE("sim: an uplink gives up its oldest backlog before a small disk rejects a write") { play(1, disk_is_small); }

TEST_CASE("sim: an uplink keeps its backlog through a shortage of space that lasts a few seconds") {
  play(1, disk_is_briefly_full);
}

TEST_CASE("sim: what a gateway holds is at the other end of its uplink, whatever failed on the way") {
  for (const uint64_t seed : seeds(25)) play(seed, everything_fails_and_comes_back);
}

TEST_CASE("sim: rows that have waited for a link for minutes arrive after a power cut") {
  for (const uint64_t seed : seeds(2)) play(seed, power_goes_while_the_link_is_down);
}

TEST_CASE("sim: rows that have waited for a link for minutes arrive although their table was truncated") {
  play(1, power_goes_after_a_truncate);
}

TEST_CASE("sim: before format version 3, rows beyond an uplink's size limit are counted as lost") {
  for (const uint64_t seed : seeds(3)) play(seed, too_much_waits);
}

TEST_CASE("sim: an uplink over its bound keeps the newest rows, also behind those that wait in memory") {
  play(1, newest_rows_wait);
}

TEST_CASE("sim: deletions of partitions and ranges count among what waits for an uplink, and what it loses") {
  play(1, deletions_wait);
}

TEST_CASE("sim: rows are too old for an uplink by how long they waited, whatever their timestamps and the clock say") {
  for (const uint64_t seed : seeds(2)) play(seed, old_rows_wait);
}

TEST_CASE("sim: a row that the target refuses is set aside, and the others arrive") {
  for (const uint64_t seed : seeds(3)) play(seed, one_row_is_refused);
}

}  // namespace ringlet::sim::uplink

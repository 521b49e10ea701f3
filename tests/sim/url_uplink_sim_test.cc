// Uplinks to a URL: what the receiver gets, and what becomes of its rejections.
#include <doctest/doctest.h>

#include <algorithm>
#include <map>
#include <string>

#include "core/features/uplink/uplinks.h"
#include "tests/sim/url_receiver.h"

namespace ringlet::sim::url_uplink {
namespace {

struct UrlScene : LoneSite {
  explicit UrlScene(uint64_t seed) : LoneSite(seed), receiver(seed) {}

  Uplinks& uplinks() { return site.node.node().service<Uplinks>(); }
  Task<void> dial() {
    return uplinks().begin(receiver.dialer([this]() -> Node& { return site.node.node(); }));
  }
  Task<void> run(std::string statement) { co_await site.cql.must(std::move(statement)); }
  Task<void> flush() { require_ok(co_await site.node.flush(*site.node.node().catalog().schema()->table("k", "t"))); }
  Task<void> write(uint64_t time, const std::string& value, const std::string& column = "v") {
    return run("INSERT INTO k.t (s, time, " + column + ") VALUES ('a', " + std::to_string(time) + ", " + value + ")");
  }
  std::string value_at(uint64_t time, const std::string& field = "v") {
    return receiver.fields["t,s=a " + std::to_string(time * 1'000'000) + " " + field];
  }
  Task<UplinkReport> report() { co_return (co_await uplinks().report()).value().at(0).report; }
  Task<UplinkReport> drain() {
    for (int second = 0; second < 900 && (co_await report()).waiting_rows > 0; ++second)
      co_await site.sleep(seconds(1));
    receiver.apply_late_requests();
    const UplinkReport last = co_await report();
    CHECK_MESSAGE(last.waiting_rows == 0, last.trouble);
    co_return last;
  }
  Task<void> set(bool UplinkSettings::* option) {
    const Uplinks::Edit edit = [option](UplinkSettings& settings) {
      settings.*option = true;
      return Status{};
    };
    require_ok(co_await uplinks().change("web", edit));
  }
  Task<Uplinks::TableCheck> check() { co_return (co_await uplinks().check("web", false)).value().at(0); }
  bool counts_as_second_copy() {
    std::vector<TableRef> tables = {site.node.node().catalog().schema()->table("k", "t")};
    uplinks().erase_forwarded(tables);
    return tables.empty();
  }
  Task<void> use_one_shard() {
    site.shards = 1;
    co_await site.lose_power(1);
    co_await dial();
  }
  // The tables k.m0, k.m1, ...
  Task<void> create_tables(int tables) {
    for (int i = 0; i < tables; ++i)
      co_await run("CREATE TABLE k.m" + std::to_string(i) +
                   " (s text, time timestamp, v double, PRIMARY KEY (s, time))");
  }
  Task<void> write_series(int table, std::string series, int first, int end) {
    std::string batch = "BEGIN UNLOGGED BATCH ";
    for (int time = first; time < end; ++time)
      batch += "INSERT INTO k.m" + std::to_string(table) + " (s, time, v) VALUES ('" + series + "', " +
               std::to_string(time) + ", 1.5); ";
    return run(batch + "APPLY BATCH");
  }
  Task<std::string> lines_of(std::string statement) {
    receiver.lines.clear();
    co_await run(std::move(statement));
    co_await drain();
    std::string text;
    for (const std::string& line : receiver.lines) text += (text.empty() ? "" : "\n") + line;
    co_return text;
  }

  UrlReceiver receiver;
};

using UrlPlot = Task<void> (*)(UrlScene&);

Task<void> act(UrlScene& scene, UplinkFormat format, UrlPlot plot) {
  co_await scene.site.start();
  const std::vector<std::string> tables = {
      "CREATE TABLE k.t (s text, time timestamp, unit text STATIC, v double, n bigint, note text, m map<text, int>, "
      "PRIMARY KEY (s, time))"};
  co_await scene.site.cql.make(tables);
  const UplinkSettings settings{.name = "web",
                                .to = {{"localhost", 80}},
                                .tables = {{"k", "*", {"k", "*", {}}}},
                                .format = format,
                                .url = "http://localhost/write"};
  const auto added = co_await scene.uplinks().add(settings);
  require_ok(added ? Status{} : fail(added.error()));
  co_await scene.dial();
  co_await plot(scene);
  co_await scene.site.stop();
}

void play_url(UrlPlot plot, UplinkFormat format = UplinkFormat::line_protocol, uint64_t seed = 1) {
  UrlScene scene(seed);
  INFO(scene.note.text());
  scene.site.world.run(act(scene, format, plot));
}

Task<void> expect_lines(UrlScene& scene, std::string statement, std::string expected) {
  const std::string lines = co_await scene.lines_of(std::move(statement));
  CHECK(lines == expected);
}

TEST_CASE("url uplink: a row is one line with its types, and what the format cannot express is counted") {
  play_url([](UrlScene& scene) -> Task<void> {
    co_await expect_lines(
        scene, "INSERT INTO k.t (s, time, unit, v, n, note, m) VALUES ('a b,=', -1, 'C', 2, 3, 'x\"\\\ny', {'k': 1})",
        R"(t,s=a\ b\,\=,unit=C n=3i,note="x\"\\\ny",v=2,m="{\"k\": 1}" -1000000)");
    co_await expect_lines(scene, "INSERT INTO k.t (s, time, v) VALUES ('a b,=', 1, 0.1)",
                          R"(t,s=a\ b\,\=,unit=C v=0.1 1000000)");
    co_await expect_lines(scene, "INSERT INTO k.t (s, time, v, n) VALUES ('a', 1, NaN, 1)", "t,s=a n=1i 1000000");
    co_await expect_lines(scene, "INSERT INTO k.t (s, time, v) VALUES ('a\nb', 1, 1)", "");
    co_await expect_lines(scene, "INSERT INTO k.t (s, time, v) VALUES ('a', '2300-01-01', 1)", "");
    for (const std::string rows : {" AND time = 1", " AND time > 1", ""})
      co_await expect_lines(scene, "DELETE FROM k.t WHERE s = 'a'" + rows, "");
    co_await scene.run(
        "CREATE TABLE k.u (id int, day date, at timestamp, channel int, f float, b boolean, PRIMARY KEY ((id, day), "
        "at, channel))");
    co_await expect_lines(scene,
                          "INSERT INTO k.u (id, day, at, channel, f, b) VALUES (7, '1970-01-01', 1, 2, 0.1, true)",
                          "u,channel=2,id=7 b=true,f=0.1 1000000");
    const UplinkReport report = co_await scene.drain();
    CHECK(report.sent_rows == 3);
    CHECK(report.refused_rows == 3);
    CHECK(report.unsent_deletions == 3);
  });
}

TEST_CASE("url uplink: the feed has each write and deletion with its timestamp") {
  play_url(
      [](UrlScene& scene) -> Task<void> {
        const std::string head = R"({"keyspace":"k","table":"t","op":)", time = R"("time":"1970-01-01 00:00:00.001Z")",
                          row = R"("key":{"s":"a",)" + time + "}", where = " USING TIMESTAMP 9 WHERE s = 'a'";
        co_await expect_lines(scene, "INSERT INTO k.t (s, time, v, m) VALUES ('a', 1, NaN, {'k': 1}) USING TIMESTAMP 5",
                              head + R"("delete_cells","timestamp":4,)" + row + ",\"columns\":[\"m\"]}\n" + head +
                                  R"("insert","timestamp":5,)" + row +
                                  R"(,"values":{"v":"NaN"},"elements":[{"column":"m","key":"k","value":1}]})");
        co_await expect_lines(scene, "UPDATE k.t USING TIMESTAMP 6 SET unit = 'C' WHERE s = 'a'",
                              head + R"("update","timestamp":6,"key":{"s":"a"},"static":true,"values":{"unit":"C"}})");
        co_await expect_lines(scene, "DELETE v, m['k'] FROM k.t" + where + " AND time = 1",
                              head + R"("delete_cells","timestamp":9,)" + row +
                                  R"(,"columns":["v"],"elements":[{"column":"m","key":"k"}]})");
        co_await expect_lines(scene, "DELETE FROM k.t" + where + " AND time = 1",
                              head + R"("delete_row","timestamp":9,)" + row + "}");
        co_await expect_lines(scene, "DELETE FROM k.t" + where + " AND time > 1",
                              head + R"("delete_range","timestamp":9,"key":{"s":"a"},"start":{"key":{)" + time +
                                  R"(},"inclusive":false},"end":null})");
        co_await expect_lines(scene, "DELETE FROM k.t" + where,
                              head + R"("delete_partition","timestamp":9,"key":{"s":"a"}})");
        const std::string expiring =
            co_await scene.lines_of("INSERT INTO k.t (s, time, v) VALUES ('b', 1, 1) USING TTL 60");
        CHECK(expiring.contains(R"("values":{"v":1.0},"expires":)"));
      },
      UplinkFormat::json);
}

TEST_CASE("url uplink: the newer value wins through lost requests, flushes, copies and power cuts") {
  for (uint64_t seed = 1; seed <= 6; ++seed)
    play_url(
        [](UrlScene& scene) -> Task<void> {
          std::map<uint64_t, std::string> newest;
          for (int step = 1; step <= 150; ++step) {
            if (roll(scene.dice, 15) == 0)
              scene.receiver.weather = {.is_down = roll(scene.dice, 2) == 0, .cut_percent = 15, .deaf_percent = 15};
            const uint64_t time = roll(scene.dice, 30), event = roll(scene.dice, 40);
            co_await scene.write(time, newest[time] = std::to_string(step));
            co_await scene.site.sleep(millis(300));
            if (event < 4) co_await scene.flush();
            if (event == 4) require_ok(co_await scene.uplinks().copy("web"));
            if (event > 30)
              co_await scene.run("UPDATE k.t USING TIMESTAMP 5 SET v = -1 WHERE s = 'a' AND time = " +
                                 std::to_string(time));
            if (event != 5) continue;
            scene.site.shards = 1 + roll(scene.dice, 2);
            co_await scene.site.lose_power(roll(scene.dice, 1000));
            co_await scene.dial();
          }
          scene.receiver.weather = {};
          co_await scene.drain();
          for (const auto& [time, value] : newest) CHECK(scene.value_at(time) == value);
        },
        UplinkFormat::line_protocol, seed);
}

TEST_CASE("url uplink: the newer value wins over a request that the target applies late") {
  play_url([](UrlScene& scene) -> Task<void> {
    scene.receiver.weather.late_percent = 100;
    co_await scene.write(1, "1");
    co_await scene.site.sleep(millis(500));
    scene.receiver.weather = {};
    co_await scene.site.sleep(seconds(5));
    co_await scene.write(1, "2");
    co_await scene.drain();
    CHECK(scene.value_at(1) == "2");
  });
}

TEST_CASE("url uplink: the newer value wins although only the backlog still has the row") {
  play_url([](UrlScene& scene) -> Task<void> {
    scene.receiver.weather.is_down = true;
    for (const char* value : {"1", "2", "3"}) {
      co_await scene.flush();
      co_await scene.site.lose_power(1);
      co_await scene.dial();
      for (uint64_t time = 0; time < 20; ++time) co_await scene.write(time, value);
      for (uint64_t time = 20; time < 24; ++time)
        co_await scene.write(time, "'" + std::string(30'000, 'x') + "'", "note");
    }
    co_await scene.run("TRUNCATE k.t");
    scene.receiver.weather = {};
    co_await scene.drain();
    for (uint64_t time = 0; time < 20; ++time) CHECK(scene.value_at(time) == "3");
  });
}

TEST_CASE("url uplink: a partial write counts exactly the dropped rows, in few requests") {
  play_url([](UrlScene& scene) -> Task<void> {
    co_await scene.write(0, "1", "n");
    co_await scene.drain();
    co_await scene.run("DROP TABLE k.t");
    co_await scene.run("CREATE TABLE k.t (s text, time timestamp, v double, n double, PRIMARY KEY (s, time))");
    scene.receiver.weather.is_down = true;
    for (uint64_t time = 1; time <= 600; ++time) co_await scene.write(time, "1.5", time % 2 == 0 ? "v" : "n");
    scene.receiver.weather = {};
    const UplinkReport report = co_await scene.drain();
    CHECK(report.refused_rows == 300);
    CHECK(scene.receiver.fields.size() == 301);
    CHECK(scene.receiver.requests < 50);
  });
}

TEST_CASE("url uplink: a row that is too large or always rejected blocks no other") {
  for (const UplinkFormat format : {UplinkFormat::line_protocol, UplinkFormat::json})
    play_url(
        [](UrlScene& scene) -> Task<void> {
          uint64_t time = 0;
          for (const int status : {400, 413, 500}) {
            scene.receiver.weather.is_down = true;
            co_await scene.write(++time, "'poison'", "note");
            for (int i = 0; i < 40; ++i) co_await scene.write(++time, "1");
            scene.receiver.weather = {.body_bytes_max = 400, .poison = "poison", .poison_status = status};
            co_await scene.site.sleep(seconds(90));
          }
          const UplinkReport report = co_await scene.report();
          CHECK(report.sent_rows == 120);
          CHECK(report.refused_rows == 2);
          CHECK(report.failing_rows == 1);
        },
        format);
}

TEST_CASE("url uplink: hundreds of rejected rows block no other, and each arrives later or is counted once") {
  static int status = 0;
  for (const int each : {400, 403, 502, 0}) {
    INFO(each);
    status = each;
    play_url([](UrlScene& scene) -> Task<void> {
      scene.receiver.weather = {.poison = "poison", .poison_status = status};
      for (uint64_t time = 0; time < 300; ++time) co_await scene.write(time, "'poison'", "note");
      co_await scene.site.sleep(seconds(30));
      co_await scene.write(300, "1");
      co_await scene.site.sleep(seconds(150));
      CHECK(scene.value_at(300) == "1");
      const UplinkReport before = co_await scene.report();
      CHECK(before.waiting_rows + before.refused_rows == 300);
      const bool recovers = status / 100 != 4;
      if (status == 403) require_ok(co_await scene.uplinks().skip("web"));
      if (recovers) scene.receiver.weather = {};
      const UplinkReport report = co_await scene.drain();
      CHECK(report.refused_rows == (recovers ? 0 : 300));
      CHECK(report.refused_rows + scene.receiver.fields.size() == 301);
    });
  }
}

TEST_CASE("url uplink: rows that differ only in a timeuuid or a supposed bucket stay apart") {
  play_url([](UrlScene& scene) -> Task<void> {
    for (const std::string order : {"asc", "desc"}) {
      const std::string table = "u" + order, uuid = "13814001-1dd2-11b2-8000-00000000000";
      co_await scene.run("CREATE TABLE k." + table +
                         " (p int, at timeuuid, v int, PRIMARY KEY (p, at)) WITH CLUSTERING ORDER BY (at " + order +
                         ")");
      const std::string insert = "INSERT INTO k." + table + " (p, v, at) VALUES (1, 1, ";
      co_await expect_lines(scene, insert + uuid + "1)", table + ",p=1 v=1i 100");
      co_await expect_lines(scene, insert + uuid + "2)", table + ",at=" + uuid + "2,p=1 v=1i 100");
      co_await expect_lines(scene, insert + "13814002-1dd2-11b2-8000-000000000001)", table + ",p=1 v=1i 200");
    }
    co_await scene.run(
        "CREATE TABLE k.f (p int, issued date, at timestamp, v int, g set<int> STATIC, PRIMARY KEY ((p, issued), at))");
    const std::string forecast = "INSERT INTO k.f (p, issued, at, v, g) VALUES (1, '1969-12-30', 0, 1, {2})";
    co_await expect_lines(scene, forecast, R"(f,issued=1969-12-30,p=1 v=1i,g="[2]" 0)");
    co_await scene.run("ALTER TABLE k.f WITH series = {'key': 'p'}");
    co_await expect_lines(scene, forecast, R"(f,p=1 v=1i,g="[2]" 0)");
  });
}

TEST_CASE("url uplink: a partial write with the status 500 counts as rejected") {
  play_url([](UrlScene& scene) -> Task<void> {
    scene.receiver.weather.answer = UrlResponse{500, "partial write: points beyond retention policy dropped=1"};
    co_await scene.write(1, "1");
    const UplinkReport report = co_await scene.drain();
    CHECK(report.refused_rows == 1);
  });
}

TEST_CASE("url uplink: a target that rejects everything loses no row, and Retry-After is kept") {
  play_url([](UrlScene& scene) -> Task<void> {
    uint64_t time = 0;
    for (const int status : {301, 400, 401, 403, 404, 413, 429, 500, 503}) {
      scene.receiver.weather.answer = UrlResponse{status, "secret", seconds(status == 429 ? 400 : 0)};
      const uint64_t requests = scene.receiver.requests;
      for (int i = 0; i < 3; ++i) co_await scene.write(++time, "'C', 1", "unit, v");
      co_await scene.site.sleep(seconds(200));
      const UplinkReport report = co_await scene.report();
      CHECK(report.trouble.contains("HTTP " + std::to_string(status)));
      CHECK(!report.trouble.contains("secret"));
      if (status == 429) CHECK(scene.receiver.requests == requests + 1);
      scene.receiver.weather = {};
      co_await scene.drain();
      CHECK(scene.receiver.fields.size() == time);
    }
  });
}

TEST_CASE("url uplink: a row that expires while it waits counts as lost") {
  play_url([](UrlScene& scene) -> Task<void> {
    scene.receiver.weather.is_down = true;
    co_await scene.run("INSERT INTO k.t (s, time, v) VALUES ('a', 1, 1) USING TTL 5");
    co_await scene.site.sleep(seconds(10));
    scene.receiver.weather = {};
    const UplinkReport report = co_await scene.drain();
    CHECK(report.expired_rows == 1);
  });
}

TEST_CASE("url uplink: rows wait behind a sign-in page, which is no second copy, until the owner accepts it") {
  for (const UplinkFormat format : {UplinkFormat::line_protocol, UplinkFormat::json})
    play_url(
        [](UrlScene& scene) -> Task<void> {
          const UrlResponse page{200, "<!DOCTYPE html><title>secret</title>", {}, "text/html"};
          co_await scene.site.sleep(seconds(1));
          scene.receiver.weather.answer = page;
          for (uint64_t time = 0; time < 50; ++time) co_await scene.write(time, "1");
          co_await scene.site.sleep(seconds(10));
          const UplinkReport report = co_await scene.report();
          CHECK(report.sent_rows == 0);
          CHECK(report.waiting_rows == 50);
          CHECK(report.stall(false).contains("web page"));
          CHECK(!report.trouble.contains("secret"));
          CHECK(!scene.counts_as_second_copy());
          const Uplinks::TableCheck check = co_await scene.check();
          CHECK(check.finding != Uplinks::TableCheck::Finding::ok);
          CHECK(check.detail.contains("--accept-any-2xx"));

          scene.receiver.weather = {};
          co_await scene.drain();
          CHECK(scene.receiver.lines.size() == 50);
          CHECK(scene.counts_as_second_copy());

          scene.receiver.weather.answer = page;
          co_await scene.write(50, "1");
          co_await scene.set(&UplinkSettings::accepts_any_2xx);
          CHECK((co_await scene.drain()).sent_rows == 51);
          CHECK(scene.counts_as_second_copy());
        },
        format);
}

TEST_CASE("url uplink: text that VictoriaMetrics stores as 0 is reported, and can be left out") {
  play_url([](UrlScene& scene) -> Task<void> {
    const std::string insert = "INSERT INTO k.t (s, time, v, note) VALUES ('a', 1, ";
    CHECK((co_await scene.check()).notes.empty());
    scene.receiver.server = UrlServer::victoria_metrics;
    CHECK((co_await scene.check()).notes.at(0).contains("the text of k.t (note, m) as 0"));
    co_await expect_lines(scene, insert + "1, '2.5')", R"(t,s=a note="2.5",v=1 1000000)");
    CHECK((co_await scene.report()).distortion.empty());
    co_await expect_lines(scene, insert + "1, 'open')", R"(t,s=a note="open",v=1 1000000)");
    CHECK((co_await scene.report()).distortion.contains("k.t"));

    co_await scene.set(&UplinkSettings::omits_text);
    CHECK((co_await scene.check()).notes.at(0).contains("is left out"));
    co_await expect_lines(scene, insert + "2, 'closed')", "t,s=a v=2 1000000");
    co_await expect_lines(scene, insert + "2, '-3')", R"(t,s=a note="-3",v=2 1000000)");
    co_await expect_lines(scene, "INSERT INTO k.t (s, time, note, m) VALUES ('a', 2, '', {'k': 1})", "");
    const UplinkReport report = co_await scene.report();
    CHECK(report.distortion.empty());
    CHECK(report.refused_rows + report.losses.rows == 0);
  });
}

TEST_CASE("url uplink: QuestDB gets each row once, also after a field's type has changed") {
  play_url([](UrlScene& scene) -> Task<void> {
    scene.receiver.server = UrlServer::questdb;
    CHECK((co_await scene.check()).notes.at(0).contains("DEDUP"));
    co_await scene.write(0, "1", "n");
    co_await scene.drain();
    co_await scene.run("ALTER TABLE k.t ADD \"n::float\" double");
    co_await scene.write(1, "1.5", "\"n::float\"");
    for (uint64_t time = 2; time < 12; ++time) co_await scene.write(time, "7", "n");
    CHECK((co_await scene.drain()).refused_rows == 0);
    CHECK(scene.receiver.lines.size() == 12);
    CHECK(scene.receiver.requests < 16);
    CHECK(scene.value_at(1, "n__float") == "1.5");
  });
}

TEST_CASE("url uplink: 30 tables drain at 5,000 rows a second although each response takes a second") {
  static constexpr int kTables = 30, kRowsOfTable = 1500;
  play_url([](UrlScene& scene) -> Task<void> {
    scene.receiver.weather.is_down = true;
    co_await scene.use_one_shard();
    co_await scene.create_tables(kTables);
    for (int table = 0; table < kTables; ++table)
      for (int series = 0; series < kRowsOfTable / 50; ++series)
        co_await scene.write_series(table, "sensor" + std::to_string(series), 0, 50);
    scene.receiver.weather = {.latency = seconds(1)};
    const Clock& clock = scene.site.world.clock;
    const Instant end = clock.now() + seconds(600);
    const auto arrival_of = [&](size_t rows) -> Task<Instant> {
      while (scene.receiver.lines.size() < rows && clock.now() < end) co_await scene.site.sleep(millis(10));
      co_return clock.now();
    };
    const Instant first = co_await arrival_of(1), warm = co_await arrival_of(5000);  // the window starts small
    const auto rest = static_cast<int64_t>((kTables * kRowsOfTable) - scene.receiver.lines.size());
    const Instant last = co_await arrival_of(kTables * kRowsOfTable);
    const int64_t rate = rest * seconds(1).nanos / (last - warm).nanos;
    MESSAGE(rate, " rows a second after ", (warm - first).nanos / millis(1).nanos, " ms");
    CHECK(rate >= 5000);
    CHECK(warm - first < seconds(5));
    CHECK(scene.receiver.largest_body <= size_t{1} << 20);
    co_await scene.drain();
    CHECK(scene.receiver.lines.size() == kTables * kRowsOfTable);
    CHECK(scene.receiver.fields.size() == kTables * kRowsOfTable);
  });
}

TEST_CASE("url uplink: steady writes to 30 tables arrive within seconds although each response takes a second") {
  for (const UplinkFormat format : {UplinkFormat::line_protocol, UplinkFormat::json})
    play_url(
        [](UrlScene& scene) -> Task<void> {
          co_await scene.create_tables(30);
          scene.receiver.weather.latency = seconds(1);
          for (int second = 0; second < 8; ++second) {
            for (int table = 0; table < 30; ++table)
              co_await scene.write_series(table, "a", second * 10, (second + 1) * 10);
            co_await scene.site.sleep(seconds(1));
          }
          co_await scene.site.sleep(seconds(3));
          CHECK(scene.receiver.lines.size() == 2400);
        },
        format);
}

TEST_CASE("url uplink: a bad row in a request of many tables costs no other row") {
  static int status = 0;
  for (const UplinkFormat format : {UplinkFormat::line_protocol, UplinkFormat::json})
    for (const int each : {400, 413, 500, 0}) {
      INFO(each);
      status = each;
      play_url(
          [](UrlScene& scene) -> Task<void> {
            scene.receiver.weather.is_down = true;
            co_await scene.use_one_shard();
            co_await scene.create_tables(7);
            for (int table = 0; table < 7; ++table) co_await scene.write_series(table, "a", 0, table % 2 == 0 ? 1 : 20);
            for (const int table : {1, 4}) co_await scene.write_series(table, "poison", 0, 1);
            scene.receiver.weather = {.poison = "poison", .poison_status = status, .latency = seconds(1)};
            co_await scene.site.sleep(seconds(120));
            const UplinkReport report = co_await scene.report();
            CHECK(report.sent_rows == 64);
            CHECK(report.refused_rows + report.failing_rows == 2);
            CHECK(report.refused_rows == (status / 100 == 4 ? 2 : 0));
            require_ok(co_await scene.uplinks().skip("web"));
            CHECK((co_await scene.drain()).refused_rows == 2);
          },
          format);
    }
}

}  // namespace
}  // namespace ringlet::sim::url_uplink

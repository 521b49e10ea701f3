// Line protocol and MQTT on a whole node: series that share a key and a time, and clocks that are or were wrong.
#include <doctest/doctest.h>

#include "core/features/ingest/service/mqtt_ingest.h"
#include "core/membership/version_gate.h"
#include "tests/sim/row_help.h"

namespace ringlet::sim {
namespace {

using Lines = std::vector<std::string>;

class IngestNode {
 public:
  explicit IngestNode(SimWorld& world) : driver(world), world_(world) { driver.enable_services(); }

  Task<void> start() {
    require_ok(co_await driver.start(world_.shards.size()));
    require_ok(co_await points().create_keyspace("k", {}));
  }
  Task<void> restart() {
    co_await cut_power(world_, driver, 1);
    co_await start();
  }
  Task<void> wait(int64_t secs) { co_await Executor::current()->sleep_until(world_.clock.now() + seconds(secs)); }

  Task<void> write(std::string text, uint64_t bad_lines = 0) {
    ingest::LineSource lines("k", 1'000'000'000, points().arrival_ns());
    lines.feed(text, true);
    require_ok(co_await points().store(lines, {}));
    CHECK_EQ(lines.rejected(), bad_lines);
  }
  Task<void> add_rule(std::string filter, std::string table, std::string column = "") {
    const auto added =
        co_await mqtt().add_rule({.filter = filter, .keyspace = "k", .table = table, .column = column}, {}, {});
    require_ok(added ? Status{} : fail(added.error()));
  }
  Task<void> publish(std::string topic, std::string payload) {
    ingest::Message message{topic, payload, payload.size(), points().arrival_ns()};
    size_t done = 0;
    require_ok(co_await mqtt().store({&message, 1}, {}, done));
    if (message.rejection) rejections.push_back(message.rejection->detail);
  }
  // As one batch of retained messages from a bridge that is catching up.
  Task<void> catch_up(std::string topic, Lines payloads) {
    std::vector<ingest::Message> messages;
    for (const std::string& payload : payloads)
      messages.push_back({topic, payload, payload.size(), points().arrival_ns(), false, true});
    size_t done = 0;
    require_ok(co_await mqtt().store(messages, {}, done));
    for (const ingest::Message& message : messages) CHECK_FALSE(message.rejection);
  }

  // The rows of a SELECT JSON.
  Task<Lines> run(std::string text) {
    ClientState client;
    const QueryOptions options;
    const RequestContext context{world_.clock};
    const auto done = co_await driver.node().processor(ShardId{0}).query(text, options, client, context);
    require_ok(done ? Status{} : fail(done.error()));
    Lines lines;
    if (const auto* rows = std::get_if<RowsResult>(&done->body))
      for (ByteReader in(rows->cells); !in.done();) lines.emplace_back(in.bytes(in.big<uint32_t>()));
    co_return lines;
  }
  Task<void> expect(std::string select, std::string expected) {
    std::string found;
    for (const std::string& line : co_await run("SELECT JSON " + select)) found += line;
    std::erase_if(found, [](char c) { return c == '"' || c == ' '; });
    CHECK_EQ(found, expected);
  }

  Task<Lines> rejected_payloads() {
    co_await points().kept_rejections().load();
    Lines payloads;
    for (const ingest::RejectedInput& input : points().kept_rejections().log().entries())
      payloads.push_back(input.payload);
    co_return payloads;
  }
  ingest::Ingest& points() { return driver.node().service<ingest::Ingest>(); }

  // The times of a table with one series, in ascending order.
  Task<std::vector<int64_t>> times_ms(std::string table) {
    std::vector<int64_t> times;
    for (const std::string& row : co_await run("SELECT JSON toUnixTimestamp(time) AS ms FROM " + table))
      times.push_back(std::stoll(row.substr(row.find(':') + 1)));
    std::ranges::sort(times);
    co_return times;
  }

  NodeDriver driver;
  Lines rejections;

 private:
  ingest::MqttIngest& mqtt() { return driver.node().service<ingest::MqttIngest>(); }

  SimWorld& world_;
};

// 100 sensors publish once in ten seconds each. A power cut at the end must lose no acknowledged reading.
Task<void> measure_wear(SimWorld& world, bool shares_syncs, uint64_t& bytes_a_day) {
  constexpr int kSensors = 100, kReadings = 30;
  IngestNode node(world);
  node.driver.set_log_segment_bytes(4u << 20);
  co_await node.start();
  co_await node.add_rule("r/{dev}", "t");
  co_await node.wait(5);
  const auto written = [&node] {
    return node.driver.node().log().counts().page_bytes_written + node.driver.node().local().written_bytes();
  };
  const uint64_t before = written(), syncs_before = node.driver.node().log().counts().syncs;
  const auto rng = world.env.rng.stream("sensors");
  Duration longest{};
  const auto sensor = [&](int number) -> Task<void> {
    Instant due = world.clock.now() + millis(static_cast<int64_t>(rng->below(10'000)));
    for (int reading = 0; reading < kReadings; ++reading, due = due + seconds(10)) {
      co_await Executor::current()->sleep_until(due);
      co_await node.points().shared_syncs().take_turn(ingest::Protocol::mqtt, shares_syncs);
      co_await node.publish("r/sensor" + std::to_string(number), std::to_string(reading) + ".3");
      longest = std::max(longest, world.clock.now() - due);
    }
  };
  TaskGroup sensors;
  for (int number = 0; number < kSensors; ++number) sensors.spawn(sensor(number));
  co_await sensors.join();
  bytes_a_day = (written() - before) * 8640 / kReadings;
  MESSAGE(world.shards.size(), " shards, shared syncs ", shares_syncs, ": ", bytes_a_day / 1'000'000, " MB a day, ",
          node.driver.node().log().counts().syncs - syncs_before, " syncs in ", kReadings * 10, " s");
  CHECK(longest < millis(1100));
  co_await node.restart();
  co_await node.expect("count(*) FROM k.t", "{count:" + std::to_string(kSensors * kReadings) + "}");
  require_ok(co_await node.driver.stop());
}

constexpr int64_t kYearSeconds = 365 * 86400;

TEST_SUITE("ingest") {
  TEST_CASE("batches shrink until slow reads finish in time, and grow again when reads are quick") {
    size_t limit = ingest::kReadPartitionsMax;
    const auto time_for = [](size_t partitions) { return millis(50 * static_cast<int64_t>(partitions)); };
    for (int attempt = 0; attempt < 2; ++attempt) limit = ingest::adapted_read_limit(limit, time_for(limit));
    CHECK(time_for(limit) < seconds(ingest::kWriteSecondsMax));
    for (int batch = 0; batch < 3000; ++batch) limit = ingest::adapted_read_limit(limit, millis(5));
    CHECK_EQ(limit, ingest::kReadPartitionsMax);
  }

  TEST_CASE("sim: rejections survive power cuts, and a device that keeps failing costs few flash writes") {
    run_sim(1, [](SimWorld& world) -> Task<void> {
      IngestNode node(world);
      co_await node.start();
      co_await node.write("m v=1 1\nm v=bad 2", 1);
      co_await node.wait(5);
      co_await node.restart();
      co_await node.publish("nowhere", "7");
      co_await node.wait(5);
      co_await node.restart();
      const Lines expected{"m v=bad 2", "7"}, kept = co_await node.rejected_payloads();
      CHECK(kept == expected);

      const uint64_t before = node.driver.node().local().written_bytes();
      for (int second = 1; second <= 1800; ++second) {
        co_await node.publish("nowhere", std::to_string(second));
        co_await node.wait(1);
      }
      CHECK_LT(node.driver.node().local().written_bytes() - before, 300'000);
      require_ok(co_await node.driver.stop());
      co_await node.start();
      const Lines last = co_await node.rejected_payloads();
      CHECK_EQ(last.back(), "1800");
      require_ok(co_await node.driver.stop());
    });
  }

  TEST_CASE("sim: with shared syncs, 100 slow sensors write at most 0.8 GB a day") {
    uint64_t bytes = 0;
    run_sim(1, {.shards = 1}, [&](SimWorld& world) { return measure_wear(world, false, bytes); });
    CHECK_GT(bytes, 3'000'000'000);
    for (uint16_t shards = 1; shards <= 3; ++shards) {
      run_sim(1, {.shards = shards}, [&](SimWorld& world) { return measure_wear(world, true, bytes); });
      CHECK_LE(bytes, 800'000'000);
    }
  }

  TEST_CASE("sim: shared syncs delay neither CQL nor a sender with a backlog, which takes waiting writes along") {
    run_sim(1, [](SimWorld& world) -> Task<void> {
      IngestNode node(world);
      co_await node.start();
      co_await node.write("m v=0 1");
      ingest::SenderPace pace;
      const auto send = [&](std::string address, std::string line) -> Task<void> {
        co_await node.points().shared_syncs().take_turn(ingest::Protocol::http,
                                                        pace.may_wait(address, world.clock.now()));
        co_await node.write(line);
        pace.answered(address, world.clock.now());
      };
      co_await send("slow", "m v=0 1");
      co_await node.wait(5);
      const Instant began = world.clock.now();
      co_await send("fast", "m v=1 1");
      TaskGroup slow;
      slow.spawn(send("slow", "m v=2 1"));
      co_await node.run("INSERT INTO k.m (series, time, nanos, v) VALUES ('-', 2000, 0, 9)");
      co_await node.expect("v FROM k.m", "{v:1.0}{v:9.0}");
      co_await send("fast", "m v=3 1");
      for (int i = 0; i < 10; ++i) co_await send("fast", "m v=4 2");
      co_await slow.join();
      CHECK(world.clock.now() - began < millis(500));
      co_await node.expect("v FROM k.m", "{v:3.0}{v:4.0}");
      require_ok(co_await node.driver.stop());
    });
  }

  TEST_CASE("sim: series with the same topic and time get a row each, also when they are sent again after a restart") {
    run_sim(1, {.shards = 2}, [](SimWorld& world) -> Task<void> {
      IngestNode node(world);
      co_await node.start();
      co_await node.add_rule("r/{dev}", "t");
      for (int round = 0; round < 2; ++round) {
        co_await node.publish("r/tags", "m,room=a t=1 5\nm,room=b t=2 5\nm,room=a h=3 5\nm t=4 5");
        co_await node.publish("r/measurements", "temp value=1 5\nhum value=2 5");
        co_await node.publish("r/hidden", "m,dev=a value=1 5\nm,dev=b value=2 5");
        co_await node.publish("r/json", R"({"time": 5, "room": "a", "t": 1})");
        co_await node.publish("r/json", R"({"time": 5, "room": "b", "h": 2})");
        co_await node.publish("r/json", R"({"time": 5, "id": 7, "t": 3})");
        co_await node.publish("r/json", R"({"time": 5, "id": 8, "t": 4})");
        co_await node.expect(
            "nanos, room, t, h FROM k.t WHERE dev = 'tags'",
            "{nanos:0,room:a,t:1.0,h:3.0}{nanos:1000000,room:b,t:2.0,h:null}{nanos:2000000,room:null,t:4.0,h:null}");
        co_await node.expect("value FROM k.t WHERE dev = 'measurements'", "{value:1.0}{value:2.0}");
        co_await node.expect("value FROM k.t WHERE dev = 'hidden'", "{value:1.0}{value:2.0}");
        co_await node.expect("t, h FROM k.t WHERE dev = 'json'",
                             "{t:1.0,h:null}{t:null,h:2.0}{t:3.0,h:null}{t:4.0,h:null}");
        co_await node.restart();
      }
      co_await node.publish("r/tags", "m,room=b t=9 5");
      co_await node.expect("t FROM k.t WHERE dev = 'tags'", "{t:1.0}{t:9.0}{t:4.0}");
      co_await node.publish("r/json", R"({"time": 5, "id": 8, "t": 9})");
      co_await node.expect("t FROM k.t WHERE dev = 'json'", "{t:1.0}{t:null}{t:3.0}{t:9.0}");
      co_await node.publish("r/apart", "temp value=1 5");
      co_await node.publish("r/apart", "hum value=2 5");
      co_await node.publish("r/apart", "temp value=3 5");
      co_await node.expect("value FROM k.t WHERE dev = 'apart'", "{value:3.0}{value:2.0}");
      co_await node.publish("r/untimed", "m,room=a t=1\nm,room=b t=2");
      co_await node.expect("room FROM k.t WHERE dev = 'untimed'", "{room:a}{room:b}");
      CHECK(node.rejections.empty());

      std::string crowd;
      for (int i = 0; i <= ingest::kSeriesAtOneTimeMax; ++i) crowd += "m,room=" + std::to_string(i) + " t=1 5999999\n";
      co_await node.publish("r/crowd", crowd);
      co_await node.expect("count(*) FROM k.t WHERE dev = 'crowd'", "{count:1000}");
      CHECK_EQ(node.rejections.size(), 1);
      require_ok(co_await node.driver.stop());
    });
  }

  TEST_CASE(
      "sim: a repeated retained message is no new reading after a power cut, but a return to an earlier value is") {
    run_sim(1, {.shards = 2}, [](SimWorld& world) -> Task<void> {
      IngestNode node(world);
      co_await node.start();
      co_await node.add_rule("r/{dev}", "t");
      co_await node.run(
          "CREATE TABLE k.own (site text, dev text, at timestamp, a int, b int, PRIMARY KEY (site, dev, at)) "
          "WITH CLUSTERING ORDER BY (dev ASC, at DESC)");
      co_await node.add_rule("a/{site}/{dev}", "own", "a");
      co_await node.add_rule("b/{site}/{dev}", "own", "b");
      for (int round = 0; round < 3; ++round) {
        co_await node.catch_up("r/dead", {"4.2", "4.2"});
        co_await node.catch_up("r/json", {R"({"value": 1, "unit": "mm"})"});
        for (const char* topic : {"a/s/1", "b/s/1", "a/s/2"}) co_await node.catch_up(topic, {"7"});
        co_await node.wait(1);
        co_await node.restart();
      }
      co_await node.expect("dev, a, b FROM k.own", "{dev:1,a:null,b:7}{dev:1,a:7,b:null}{dev:2,a:7,b:null}");
      co_await node.catch_up("r/json", {R"({"value": 1, "unit": "in"})"});
      co_await node.expect("unit FROM k.t WHERE dev = 'json'", "{unit:mm}{unit:in}");
      co_await node.expect("value FROM k.t WHERE dev = 'dead'", "{value:4.2}");

      co_await node.publish("r/door", "open");
      co_await node.publish("r/door", "closed");
      co_await node.wait(1);
      co_await node.restart();
      co_await node.catch_up("r/door", {"open", "open", "closed", "open", "open"});
      co_await node.publish("r/door", "open");
      co_await node.expect("value FROM k.t WHERE dev = 'door'",
                           "{value:1.0}{value:0.0}{value:1.0}{value:0.0}{value:1.0}{value:1.0}");
      co_await node.catch_up("r/timed", {R"({"time": 5, "value": 1})", R"({"time": 6, "value": 1})"});
      co_await node.expect("count(*) FROM k.t WHERE dev = 'timed'", "{count:2}");
      require_ok(co_await node.driver.stop());
    });
  }

  TEST_CASE("sim: names, rejections and the retention of a keyspace are stored only from format version 3 on") {
    run_sim(1, [](SimWorld& world) -> Task<void> {
      IngestNode node(world);
      node.driver.options().versions.supported = FormatVersion{2};
      co_await node.start();
      node.driver.options().versions.supported = kNewestFormat;
      co_await node.restart();
      for (const bool is_final : {false, true}) {
        if (is_final) REQUIRE(co_await node.driver.node().version_gate().finalize());
        const std::string other = is_final ? "b" : "a";
        require_ok(co_await node.points().create_keyspace(other, {.database = "my-home"}));
        const Status limited = co_await node.points().create_keyspace(other, {}, {.duration_seconds = 60});
        CHECK_EQ(limited.has_value(), is_final);
        if (!limited) CHECK(limited.error().detail.contains("ringlet ring finalize"));
        co_await node.write("°C v=1\nbad", 1);
        co_await node.wait(10);
        co_await node.restart();
        const SchemaRef schema = node.driver.node().catalog().schema();
        CHECK_EQ(schema->keyspace(other)->options.database.empty(), !is_final);
        CHECK_EQ(schema->table("k", "__C_34c774a5")->options.extensions.empty(), !is_final);
        const Lines rejected = co_await node.rejected_payloads();
        CHECK_EQ(rejected.empty(), !is_final);
      }
      require_ok(co_await node.driver.stop());
    });
  }

  TEST_CASE("sim: a point that gave way to another series never shares a row with a later time of its own") {
    run_sim(1, [](SimWorld& world) -> Task<void> {
      IngestNode node(world);
      co_await node.start();
      co_await node.add_rule("r/{dev}", "t");
      const Lines points = {"m,t=1 v=1 1767571200000000000", "m,t=2 v=2 1767571200000000000",
                            "m,t=2 v=3 1767571200000000001"};
      co_await node.publish("r/together", points[0] + "\n" + points[1] + "\n" + points[2]);
      for (size_t i = 0; i < points.size(); ++i) {
        co_await node.publish("r/forward", points[i]);
        co_await node.publish("r/backward", points[(i + 2) % points.size()]);
        co_await node.restart();
      }
      for (const std::string dev : {"together", "forward", "backward"})
        co_await node.expect("nanos, v FROM k.t WHERE dev = '" + dev + "'",
                             "{nanos:0,v:1.0}{nanos:1,v:3.0}{nanos:1000000,v:2.0}");
      require_ok(co_await node.driver.stop());
    });
  }

  TEST_CASE("sim: series that differ in a static tag, or in a tag that one lacks, get a row each") {
    run_sim(1, [](SimWorld& world) -> Task<void> {
      IngestNode node(world);
      co_await node.start();
      co_await node.run(
          "CREATE TABLE k.w (s text, time timestamp, nanos int, t text STATIC, u text, v double, "
          "PRIMARY KEY (s, time, nanos))");
      co_await node.write("w,s=a,t=1 v=1 5\nw,s=a,t=2 v=2 5\nw,s=b,t=1 v=1 5\nw,s=c v=1 5\nw,s=c,u=1 v=2 5");
      co_await node.write("w,s=d,u=1 v=1 5");
      co_await node.write("w,s=d v=2 5");
      co_await node.add_rule("level/{s}/{t}", "w");
      co_await node.add_rule("member/{s}", "w");
      co_await node.publish("level/f/1", R"({"time": 5, "v": 1})");
      co_await node.publish("level/f/2", R"({"time": 5, "v": 2})");
      co_await node.publish("member/g", R"({"time": 5, "t": "1", "v": 1})");
      co_await node.publish("member/g", R"({"time": 5, "t": "2", "v": 2})");
      co_await node.restart();
      co_await node.write("w,s=a,t=2 v=2 5\nw,s=b,t=2 v=2 5");
      for (const std::string s : {"a", "b", "c", "d", "f", "g"})
        co_await node.expect("v FROM k.w WHERE s = '" + s + "'", "{v:1.0}{v:2.0}");

      co_await node.write("w,s=e,t=1 v=1 5");
      co_await node.restart();
      co_await node.write("w,s=e,t=1 v=9 5");
      co_await node.expect("v FROM k.w WHERE s = 'e'", "{v:9.0}");
      require_ok(co_await node.driver.stop());
    });
  }

  TEST_CASE("sim: concurrent writers of one key and time do not overwrite each other's series") {
    for (const uint64_t seed : seeds(3))
      run_sim(seed, {.shards = 2}, [](SimWorld& world) -> Task<void> {
        IngestNode node(world);
        co_await node.start();
        co_await node.run(
            "CREATE TABLE k.t (dev text, time timestamp, nanos int, room text, value double, "
            "PRIMARY KEY (dev, time, nanos)) WITH CLUSTERING ORDER BY (time DESC, nanos DESC)");
        co_await node.add_rule("r/{dev}", "t");
        TaskGroup writers;
        for (int i = 0; i < 10; ++i) {
          writers.spawn(node.publish("r/a", R"({"time": 5, "value": 1, "room": "m)" + std::to_string(i) + "\"}"));
          writers.spawn(node.write("t,dev=a,room=h" + std::to_string(i) + " value=1 5"));
        }
        co_await writers.join();
        co_await node.expect("count(*) AS n, max(nanos) AS last FROM k.t", "{n:20,last:19000000}");
        require_ok(co_await node.driver.stop());
      });
  }

  TEST_CASE("sim: an overwrite wins over data from the future, and new readings keep the clock's time") {
    for (const int64_t ahead : {int64_t{50}, int64_t{1800}, kYearSeconds})
      for (const bool restarts : {false, true})
        run_sim(1, {.shards = 2}, [ahead, restarts](SimWorld& world) -> Task<void> {
          CAPTURE(ahead);
          CAPTURE(restarts);
          IngestNode node(world);
          world.clock.set_synchronized(false);
          world.clock.jump_wall(seconds(ahead));
          co_await node.start();
          co_await node.add_rule("r/{dev}", "t");
          co_await node.write("m,s=a v=9 1\nm,s=a v=9 2\nm,s=a v=9 3\nm,s=b v=9 1");
          co_await node.publish("r/a", R"({"time": 1, "value": 9})");
          co_await node.run("DELETE FROM k.m WHERE series = 's=a' AND time > 1000 AND time < 3000");
          co_await node.run("DELETE FROM k.m WHERE series = 's=b'");
          world.clock.jump_wall(seconds(-ahead));
          world.clock.set_synchronized(true);
          require_ok(co_await node.driver.node().clock_mark().settle());
          if (restarts) co_await node.restart();
          co_await node.wait(2);

          for (const std::string v : {"5", "4"}) {
            co_await node.write("m,s=a v=" + v + " 1\nm,s=a v=" + v + " 2\nm,s=a v=7 4\nm,s=b v=" + v + " 1");
            co_await node.publish("r/a", R"({"time": 1, "value": )" + v + "}");
            co_await node.expect("v FROM k.m WHERE series = 's=a'", "{v:" + v + ".0}{v:" + v + ".0}{v:9.0}{v:7.0}");
            co_await node.expect("s, v FROM k.m WHERE series = 's=b'", "{s:b,v:" + v + ".0}");
            co_await node.expect("value FROM k.t", "{value:" + v + ".0}");
          }
          const Lines fresh = co_await node.run("SELECT writetime(v) FROM k.m WHERE series = 's=a' AND time = 4000");
          CHECK_LT(load_big<int64_t>(fresh.at(0).data()), world.clock.wall().raw + 1'000'000);

          const TableRef table = node.driver.node().catalog().schema()->table("k", "m");
          CHECK(co_await node.driver.work_on_files(*table, FileWork::timestamps));
          co_await node.expect("v FROM k.m WHERE series = 's=a' AND time = 1000", "{v:4.0}");
          co_await node.write("m,s=a v=3 1");
          co_await node.expect("v FROM k.m WHERE series = 's=a' AND time = 1000", "{v:3.0}");
          require_ok(co_await node.driver.stop());
        });
  }

  TEST_CASE("sim: an overwrite wins at once over a statement with a future timestamp, however near that is") {
    for (const int64_t ahead : {int64_t{1}, int64_t{30}, int64_t{7200}, kYearSeconds})
      run_sim(1, {.shards = 2}, [ahead](SimWorld& world) -> Task<void> {
        CAPTURE(ahead);
        IngestNode node(world);
        world.clock.set_synchronized(false);
        co_await node.start();
        co_await node.add_rule("r/{dev}", "t");
        co_await node.write("m,s=a v=1 1\nm,s=b v=1 1\nm,s=c v=1 1");
        const std::string future = " USING TIMESTAMP " + std::to_string(world.clock.wall().raw + ahead * 1'000'000);
        co_await node.run("UPDATE k.m" + future + " SET v = 2 WHERE series = 's=a' AND time = 1000 AND nanos = 0");
        co_await node.run("DELETE FROM k.m" + future + " WHERE series IN ('s=b', 's=c')");
        co_await node.run("INSERT INTO k.t (dev, time, nanos, value) VALUES ('a', 1000, 0, 2)" + future);
        for (const std::string v : {"4", "3"}) {
          co_await node.write("m,s=a v=" + v + " 1\nm,s=b v=" + v + " 1\nm,s=c v=" + v + " 1");
          co_await node.publish("r/a", R"({"time": 1, "value": )" + v + "}");
          co_await node.expect("count(v) AS n, max(v) AS v FROM k.m", "{n:3,v:" + v + ".0}");
          co_await node.expect("value FROM k.t", "{value:" + v + ".0}");
        }
        require_ok(co_await node.driver.stop());
      });
  }

  TEST_CASE("sim: a short request does not overtake a long one that another shard parses") {
    for (const uint64_t seed : seeds(2))
      run_sim(seed, {.shards = 3}, [](SimWorld& world) -> Task<void> {
        IngestNode node(world);
        co_await node.start();
        co_await node.run("CREATE TABLE k.coarse (s text, ts timestamp, v int, PRIMARY KEY (s, ts))");
        co_await node.write("m,s=a v=0 1");
        const std::string comment = "\n#" + std::string(ingest::kParsedElsewhereBytesMin, ' ');
        TaskGroup writers;
        for (int value = 3; value > 0; --value) {
          const std::string fields = ",s=a v=" + std::to_string(value);
          writers.spawn(node.write("coarse" + fields + "\nbad\nm" + fields + " 1" + (value == 2 ? comment : ""), 1));
        }
        co_await writers.join();
        co_await node.restart();
        co_await node.expect("v FROM k.m", "{v:1.0}");
        co_await node.expect("v FROM k.coarse", "{v:3}{v:2}{v:1}");
        require_ok(co_await node.driver.stop());
      });
  }

  TEST_CASE("sim: ordinary points are written without a read, also between CQL writes") {
    run_sim(1, {.shards = 2}, [](SimWorld& world) -> Task<void> {
      IngestNode node(world);
      co_await node.start();
      co_await node.add_rule("r/{dev}", "t");
      co_await node.run("CREATE TABLE k.coarse (dev text, ts timestamp, value int, PRIMARY KEY (dev, ts))");
      co_await node.run(
          "CREATE TABLE k.own (s text, time timestamp, nanos int, note text, PRIMARY KEY (s, time, nanos))");
      co_await node.add_rule("coarse/{dev}", "coarse");
      co_await node.write("m,s=a v=1 1");
      const uint64_t reads = node.driver.counts().reads;
      for (int i = 0; i < 20; ++i) {
        co_await node.run("UPDATE k.m SET v = 2 WHERE series = 's=a' AND time = 1000 AND nanos = 0");
        co_await node.write("m,s=a v=3 1\nm,s=b v=3\nown,s=a note=\"x\" 1");
        co_await node.publish("r/a", "1");
        co_await node.publish("coarse/a", "1");
      }
      CHECK_EQ(node.driver.counts().reads, reads);
      co_await node.expect("v FROM k.m WHERE series = 's=a'", "{v:3.0}");
      require_ok(co_await node.driver.stop());
    });
  }

  TEST_CASE("sim: a double column rounds a floating-point number, and leaves a long integer to a sibling") {
    run_sim(1, [](SimWorld& world) -> Task<void> {
      IngestNode node(world);
      co_await node.start();
      co_await node.add_rule("r/{dev}", "t");
      co_await node.write("n a=9007199254740993,b=9007199254740993i 1");
      co_await node.expect("a, b FROM k.n", "{a:9.007199254740992E15,b:9007199254740993}");
      for (const std::string rounded : {R"({"value": 9007199254740993.0})", R"({"value": 9007199254740993e0})",
                                        "9007199254740993.0", "m value=9007199254740993"})
        co_await node.publish("r/a", rounded);
      CHECK(node.rejections.empty());
      for (const std::string integer : {R"({"value": 9007199254740993})", "9007199254740993",
                                        "m value=9007199254740993i", "m value=9007199254740993u"})
        co_await node.publish("r/a", integer);
      co_await node.expect(R"(count("value::bigint") AS n, min("value::bigint") AS v FROM k.t)",
                           "{n:4,v:9007199254740993}");
      co_await node.expect("count(value) AS n, max(value) AS v FROM k.t", "{n:4,v:9.007199254740992E15}");
      require_ok(co_await node.driver.stop());
    });
  }

  TEST_CASE("sim: readings without a time keep their intervals while the clock is behind, and later statements win") {
    run_sim(1, {.shards = 2}, [](SimWorld& world) -> Task<void> {
      IngestNode node(world);
      world.clock.set_synchronized(false);
      co_await node.start();
      co_await node.add_rule("r/{dev}", "messages");
      for (int i = 0; i < 6; ++i) {
        co_await node.write("lines v=1,w=1");
        co_await node.publish("r/a", "1");
        if (i == 0) world.clock.jump_wall(seconds(-kYearSeconds));
        if (i % 3 == 0) co_await node.restart();
        co_await node.wait(60);
      }
      for (const char* table : {"k.lines", "k.messages"}) {
        const auto times = co_await node.times_ms(table);
        CHECK_EQ(times.size(), 6);
        for (size_t i = 1; i < times.size(); ++i) CHECK_LT(std::abs(times[i] - times[i - 1] - 60'000), 1000);
      }
      co_await node.run("DELETE FROM k.messages WHERE dev = 'a'");
      co_await node.expect("count(*) FROM k.messages", "{count:0}");
      co_await node.run("ALTER TABLE k.lines DROP w");
      co_await node.write("lines w=2");
      co_await node.expect("sum(w) AS w FROM k.lines", "{w:2.0}");
      require_ok(co_await node.driver.stop());
    });
  }

  TEST_CASE("sim: readings without a time return to a clock that was set back by a minute, or is trusted") {
    for (const bool is_trusted : {false, true})
      run_sim(1, [is_trusted](SimWorld& world) -> Task<void> {
        IngestNode node(world);
        world.clock.set_synchronized(false);
        co_await node.start();
        co_await node.write("earlier v=1");
        world.clock.jump_wall(seconds(is_trusted ? -kYearSeconds : -60));
        for (int i = 0; i < 60; ++i, co_await node.wait(2)) co_await node.write("earlier v=1");
        world.clock.set_synchronized(is_trusted);
        const int64_t wall_ms = world.clock.wall().raw / 1000;
        co_await node.write("later v=1");
        const auto times = co_await node.times_ms("k.later");
        CHECK(times == std::vector{wall_ms});
        co_await node.expect("count(*) FROM k.earlier", "{count:61}");
        require_ok(co_await node.driver.stop());
      });
  }

  TEST_CASE("sim: readings without a time survive restarts of a node whose clock is behind its data") {
    run_sim(1, [](SimWorld& world) -> Task<void> {
      IngestNode node(world);
      world.clock.set_synchronized(false);
      co_await node.start();
      co_await node.run("CREATE TABLE k.coarse (dev text, ts timestamp, value int, PRIMARY KEY (dev, ts))");
      co_await node.add_rule("coarse/{dev}", "coarse");
      co_await node.add_rule("fine/{dev}", "fine");
      for (int boot = 0; boot < 4; ++boot) {
        for (int i = 0; i < 5; ++i) {
          co_await node.publish("fine/a", "1");
          co_await node.publish("coarse/a", "1");
        }
        world.clock.jump_wall(seconds(-kYearSeconds));
        co_await node.restart();
      }
      co_await node.expect("count(*) FROM k.coarse", "{count:20}");
      co_await node.expect("count(*) FROM k.fine", "{count:20}");
      require_ok(co_await node.driver.stop());
    });
  }
}

}  // namespace
}  // namespace ringlet::sim

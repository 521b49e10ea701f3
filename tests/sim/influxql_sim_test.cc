// InfluxQL on a whole node, for what InfluxDB cannot be the oracle of: roles, limits, users' own tables, roll-ups and extensions.
#include <doctest/doctest.h>

#include "core/data/text_value.h"
#include "core/features/influxql/run.h"
#include "core/features/ingest/service/ingest.h"
#include "core/features/rollup/rollups.h"
#include "core/snapshot/snapshots.h"
#include "tests/sim/row_help.h"

namespace ringlet::sim {
namespace {

using Answers = std::initializer_list<std::pair<const char*, const char*>>;

class InfluxqlNode final : influxql::ResultSink {
 public:
  explicit InfluxqlNode(SimWorld& world) : driver(world), world_(world) { driver.enable_services(); }

  Task<void> start(std::initializer_list<const char*> statements, std::string lines) {
    require_ok(co_await driver.start(world_.shards.size()));
    auto& points = driver.node().service<ingest::Ingest>();
    const ingest::Writer writer{.identity = who};
    require_ok(co_await points.create_keyspace("k", writer));
    for (const char* statement : statements) co_await cql(statement);
    co_await store(std::move(lines));
  }
  Task<void> store(std::string lines) {
    auto& points = driver.node().service<ingest::Ingest>();
    const ingest::Writer writer{.identity = who};
    ingest::LineSource source("k", 1'000'000'000, points.arrival_ns());
    source.feed(lines, true);
    require_ok(co_await points.store(source, writer));
    CHECK_EQ(source.rejected(), 0);
  }
  Task<void> cql(const char* text) {
    ClientState client{.identity = {kNodeItself}};
    const auto done = co_await driver.node().processor(ShardId{0}).query(text, {}, client, {world_.clock});
    require_ok(done ? Status{} : fail(done.error()));
  }

  // Such as "[m a] 60,1.5 120,-": the name and the tags, then rows with times in seconds. Or the error.
  Task<std::string> ask(const char* text) {
    MemoryBudget memory(memory_bytes);
    const RequestContext context{.clock = world_.clock, .memory = &memory};
    const auto statements = influxql::parse(text);
    if (!statements) co_return statements.error().detail;
    shown_.clear();
    std::string notices;
    const influxql::Statement& statement = statements->front();
    const influxql::RunOptions options{who, "k"};
    const Status done =
        co_await (statement.deletes() ? influxql::run_deletion(driver.node(), statement, options, notices, context)
                                      : influxql::run(driver.node(), statement, options, *this, context));
    CHECK_FALSE(memory.short_of(memory_bytes));
    co_return done ? shown_ : done.error().detail;
  }
  // Of an error, a part is enough.
  Task<void> expect(Answers answers) {
    for (const auto& [text, expected] : answers) {
      const std::string found = co_await ask(text);
      const bool is_error = *expected != '[' && *expected != '\0';
      CHECK_MESSAGE((is_error ? found.contains(expected) : found == expected),
                    (text + (" gave " + found.substr(0, 300))));
    }
  }

  Task<void> expect_snapshots(const char* kind, int count) {
    const auto all = co_await driver.node().snapshots().list();
    CHECK_EQ(std::ranges::count_if(all.value(), [&](const auto& one) { return one.name.starts_with(kind); }), count);
  }

  NodeDriver driver;
  Identity who{kNodeItself};
  size_t memory_bytes = 64 << 20;
  const char* after_first_rows = nullptr;  // a CQL statement

 private:
  Task<Status> write(const influxql::SeriesHead& head, bool begins_series,
                     std::span<const influxql::Value> rows) override {
    using enum influxql::ValueType;
    if (begins_series) {
      shown_ += "[" + head.name;
      for (const auto& tag : head.tags) shown_ += " " + tag.second;
      shown_ += "]";
    }
    for (size_t i = 0; i < rows.size(); ++i) {
      const influxql::Value value = rows[i];
      shown_ += i % head.columns.size() == 0 ? ' ' : ',';
      shown_ += value.is_null()      ? "-"
                : value.type == text ? std::string(value.text())
                : value.type == real ? floating_text(value.real())
                                     : std::to_string(value.integer() / (value.type == time ? 1'000'000'000 : 1));
    }
    if (after_first_rows != nullptr) co_await cql(std::exchange(after_first_rows, nullptr));
    co_await Executor::current()->yield();
    co_return Status{};
  }

  SimWorld& world_;
  std::string shown_;
};

TEST_SUITE("influxql") {
  TEST_CASE("sim: at a hub, the site is a tag beside the gateways' own") {
    run_sim(2, [](SimWorld& world) -> Task<void> {
      InfluxqlNode node(world);
      co_await node.start(
          {"CREATE TABLE k.m (site text, series text, time timestamp, nanos int, \"site::tag\" text STATIC, v double, "
           "\"v::bigint\" bigint, PRIMARY KEY ((site, series), time, nanos))",
           "INSERT INTO k.m (site, series, time, nanos, \"site::tag\", v) VALUES ('north', 'site=a', 1000, 0, 'a', "
           "1.5)",
           "INSERT INTO k.m (site, series, time, nanos, \"site::tag\", \"v::bigint\") VALUES ('south', 'site=a', 2000, "
           "0, 'a', 2)"},
          "");
      co_await node.expect({{"SHOW SERIES", "[] m,site=north,site::tag=a m,site=south,site::tag=a"},
                            {"SHOW TAG VALUES WITH KEY = site", "[m] site,north site,south"},
                            {"SELECT * FROM m", "[m] 1,north,a,1.5 2,south,a,2.0"},
                            {"SELECT sum(v) FROM m GROUP BY site", "[m north] 0,1.5[m south] 0,2.0"},
                            {"SELECT sum(v) FROM m GROUP BY \"site::tag\"", "[m a] 0,3.5"}});
      // Only a scan of all series would find this row.
      co_await node.cql(
          "INSERT INTO k.m (site, series, time, nanos, \"site::tag\", v) VALUES ('south', 'x', 0, 0, 'a', 9)");
      co_await node.expect({{"SELECT v FROM m WHERE site = 'south' AND \"site::tag\" = 'a'", "[m] 2,2.0"}});
      require_ok(co_await node.driver.stop());
    });
  }

  TEST_CASE("sim: InfluxQL reads users' own tables, with their key columns as tags") {
    run_sim(2, [](SimWorld& world) -> Task<void> {
      InfluxqlNode node(world);
      std::string lines;
      for (const char* table : {"days", "before", "after", "loose"})
        for (const char* rest :
             {",site=x,n=1 v=1.5 10\n", ",site=x,n=2 v=2 20\n", ",site=y,n=1 v=3 30\n", ",site=x,n=1 v=4 90000\n"})
          lines.append(table).append(rest);
      co_await node.start(
          {"CREATE TABLE k.days (site text, n int, day date, at timestamp, v float, PRIMARY KEY ((site, n, day), at)) "
           "WITH CLUSTERING ORDER BY (at DESC)",
           "CREATE TABLE k.before (site text, n int, at timeuuid, v decimal, PRIMARY KEY (site, n, at)) WITH "
           "CLUSTERING ORDER BY (n DESC, at ASC)",
           "CREATE TABLE k.after (site text, at timestamp, n int, v double, l list<int>, PRIMARY KEY (site, at, n))",
           "CREATE TABLE k.loose (site text, at timestamp, n text, v double, PRIMARY KEY (site, at))",
           "CREATE TABLE k.latest (id int PRIMARY KEY, time timestamp, ip inet)",
           "CREATE TABLE k.timeless (id int PRIMARY KEY)",
           "INSERT INTO k.latest (id, time, ip) VALUES (7, 5000, '10.0.0.1')"},
          lines);
      for (const std::string table : {"days", "before", "after", "loose"}) {
        const auto from = [&](const char* fields, const char* rest) {
          return "SELECT " + (fields + (" FROM " + table)) + rest;
        };
        const std::string head = "[" + table;
        const std::pair<std::string, std::string> answers[] = {
            {from("*", ""), head + "] 10,1,x,1.5 20,2,x,2.0 30,1,y,3.0 90000,1,x,4.0"},
            {from("v", " WHERE n = '1' AND site = 'x' ORDER BY time DESC"), head + "] 90000,4.0 10,1.5"},
            {from("sum(v)", " WHERE time > 10s AND time < 2d GROUP BY time(1d), n"),
             head + " 1] 0,3.0 86400,4.0" + head + " 2] 0,2.0 86400,-"},
            {from("last(v)", " GROUP BY site"), head + " x] 90000,4.0" + head + " y] 30,3.0"}};
        for (const auto& [text, expected] : answers) co_await node.expect({{text.c_str(), expected.c_str()}});
      }
      co_await node.expect({{"SHOW MEASUREMENTS", "[measurements] after before days latest loose"},
                            {"SHOW SERIES FROM days", "[] days,n=1,site=x days,n=1,site=y days,n=2,site=x"},
                            {"SHOW TAG VALUES FROM after WITH KEY = site WHERE n = '2'", "[after] site,x"},
                            {"SHOW TAG VALUES FROM days WITH KEY = site WHERE time > 1d", "[days] site,x"},
                            {"SELECT * FROM latest", "[latest] 5,7,10.0.0.1"},
                            {"SELECT * FROM timeless", "read it with CQL"}});
      co_await node.cql("UPDATE k.days SET v = 1.1 WHERE site = 'z' AND n = 3 AND day = '1970-01-01' AND at = 0");
      co_await node.expect({{"SELECT v FROM days WHERE v = 1.1", "[days] 0,1.1"},
                            {"SELECT min(v) FROM days WHERE n = 3", "[days] 0,1.1"},
                            {"SHOW SERIES WHERE _name = 'latest'", "[] latest,id=7"}});
      require_ok(co_await node.driver.stop());
    });
  }

  TEST_CASE("sim: InfluxQL shows the names that were written, roll-ups, months and a look-back") {
    run_sim(1, [](SimWorld& world) -> Task<void> {
      InfluxqlNode node(world);
      co_await node.start(
          {}, "a.b,nanos=t v=1i,series=7u 1\na.b,nanos=t v=2.5 2\nm,h=a v=1 10\nm,h=a v=3 20\nm,h=b v=5 2678400\n");
      require_ok(co_await node.driver.node().service<Rollups>().add({"k", "m", 60, {"avg"}}));
      co_await Executor::current()->sleep_until(world.clock.now() + seconds(120));
      co_await node.expect(
          {{"SHOW FIELD KEYS", "[a.b] series,float v,float[m] v,float[m_60s] samples,integer v_avg,float"},
           {"SELECT * FROM /a[.]b/ GROUP BY nanos", "[a.b t] 1,7.0,1.0 2,-,2.5"},
           {"SELECT sum(v) FROM \"a.b\" WHERE nanos = 't'", "[a.b] 0,3.5"},
           {"SELECT * FROM m_60s GROUP BY *", "[m_60s a] 0,2,2.0[m_60s b] 2678400,1,5.0"},
           {"SELECT sum(v) FROM m WHERE time < '1970-04-01' GROUP BY time(1mo) tz('Europe/Berlin')",
            "[m] -3600,4.0 2674800,5.0 5094000,-"},
           {"SELECT last(v) FROM m WHERE time >= 1m AND time < 3m GROUP BY time(1m) fill(previous, 45s)",
            "[m] 60,3.0 120,3.0"},
           {"SELECT last(v) FROM m WHERE time >= 1m AND time < 3m GROUP BY time(1m) fill(previous, 30s)", ""},
           {"SELECT last(v) FROM m WHERE time >= 0 AND time < 40d GROUP BY time(20d), h fill(previous)",
            "[m a] 0,3.0 1728000,3.0[m b] 0,- 1728000,5.0"},
           {"SELECT integral(v) FROM m WHERE h = 'a' GROUP BY time(15s) ORDER BY time DESC", "[m] 15,12.5 0,7.5"},
           {"SELECT mean(v), v FROM m", "mixing aggregate and non-aggregate"},
           {"SELECT v FROM nowhere..m", "database not found"},
           {"SELECT holt_winters(mean(v), 1, 1) FROM m", "forecasting"}});
      require_ok(co_await node.driver.stop());
    });
  }

  TEST_CASE("sim: InfluxQL reads and lists only what the role may select") {
    run_sim(1, [](SimWorld& world) -> Task<void> {
      InfluxqlNode node(world);
      node.driver.options().admin_password = "correct horse battery";
      co_await node.start({"CREATE ROLE reader", "GRANT MODIFY ON KEYSPACE k TO reader"},
                          "open,h=a v=1 1\nsecret,h=b w=2 1\n");
      co_await node.cql("GRANT SELECT ON k.open TO reader");
      node.who = {node.driver.node().catalog().schema()->access->find("reader")->id, "reader"};
      co_await node.expect({{"SELECT * FROM /./", "[open] 1,a,1.0"},
                            {"SHOW MEASUREMENTS", "[measurements] open"},
                            {"SHOW SERIES", "[] open,h=a"},
                            {"SHOW FIELD KEYS FROM secret", ""},
                            {"SHOW TAG VALUES WITH KEY = h", "[open] h,a"},
                            {"SELECT * FROM (SELECT w FROM secret)", "no SELECT permission"},
                            {"SELECT * FROM absent", "no SELECT permission"},
                            {"SELECT * FROM system_traces..events", "database not found"}});
      require_ok(co_await node.driver.stop());
    });
  }

  TEST_CASE("sim: InfluxQL shows a roll-up with the fields and tags of its source") {
    run_sim(1, [](SimWorld& world) -> Task<void> {
      InfluxqlNode node(world);
      co_await node.start({}, "f v=1i 1\nf v=2.5 60\n");
      co_await node.cql("INSERT INTO k.f (series, time, nanos, v) VALUES ('-', 120000, 0, 3)");
      require_ok(co_await node.driver.node().service<Rollups>().add({"k", "f", 60, {"avg", "max", "sum"}}));
      co_await Executor::current()->sleep_until(world.clock.now() + seconds(120));
      co_await node.expect({{"SELECT * FROM f_60s", "[f_60s] 0,1,1.0,1.0,1.0 60,1,2.5,2.5,2.5 120,1,3.0,3.0,3.0"}});
      require_ok(co_await node.driver.stop());
    });
  }

  TEST_CASE("sim: InfluxQL answers for more series than its memory holds") {
    run_sim(2, [](SimWorld& world) -> Task<void> {
      InfluxqlNode node(world);
      std::string lines;
      for (int i = 0; i < 1600; ++i)
        lines += (i % 9 == 0 ? "n,id=" : "m,id=") + std::to_string(i) + std::string(500, 'x') +
                 ",site=" + std::to_string(i % 4 == 0 ? i % 7 : 3) + " v=" + std::to_string(i * 37 % 1601) + "i " +
                 std::to_string(i) + "\n";
      co_await node.start({}, lines);
      for (const char* text :
           {"SELECT top(v, id, 5) FROM m", "SELECT * FROM m, n LIMIT 2 OFFSET 1",
            "SELECT * FROM m ORDER BY time DESC LIMIT 1", "SELECT sum(v) FROM m, n GROUP BY site",
            "SELECT last(v) FROM n, m GROUP BY id ORDER BY time DESC",
            "SELECT v FROM m, n GROUP BY * SLIMIT 300 SOFFSET 100",
            "SELECT sum(last) FROM (SELECT last(v) FROM m GROUP BY id)", "SHOW SERIES LIMIT 1",
            "SELECT * FROM m WHERE time < 5s", "SHOW SERIES OFFSET 700", "SHOW TAG VALUES WITH KEY =~ /./"}) {
        node.memory_bytes = 64 << 20;
        const std::string whole = co_await node.ask(text);
        CHECK(whole.starts_with('['));
        node.memory_bytes = 2 << 20;
        co_await node.expect({{text, whole.c_str()}});
      }
      require_ok(co_await node.driver.stop());
    });
  }

  TEST_CASE("sim: InfluxQL sorts the raw rows of many series in a scratch file, or merges them if the disk is full") {
    run_sim(1, [](SimWorld& world) -> Task<void> {
      InfluxqlNode node(world);
      std::string lines;
      for (int i = 0; i < 6000; ++i)
        lines += "m,half=" + std::to_string(i % 2) + ",id=" + std::to_string(i % 600) +
                 " v=" + std::to_string(i * 37 % 101) + "i,s=\"" + std::string(static_cast<size_t>(i % 400), 'x') +
                 "\" " + std::to_string(i / 7) + "\n";
      co_await node.start({}, lines);
      for (const char* text :
           {"SELECT * FROM m", "SELECT * FROM m WHERE v > 20 ORDER BY time DESC", "SELECT * FROM m LIMIT 3000 OFFSET 5",
            "SELECT s, id FROM m, m", "SELECT s FROM (SELECT s FROM m GROUP BY half)"}) {
        node.memory_bytes = 256 << 20;
        const std::string whole = co_await node.ask(text);
        CHECK(whole.size() > 500'000);
        node.memory_bytes = 1 << 20;
        co_await node.expect({{text, whole.c_str()}});
      }
      node.memory_bytes = 2 << 20;
      const std::string sorted = co_await node.ask("SELECT * FROM m");
      world.disk.plan({.kind = FaultKind::no_space, .for_good = true});
      co_await node.expect({{"SELECT * FROM m", sorted.c_str()}});
      world.disk.clear_faults();
      require_ok(co_await node.driver.stop());
    });
  }

  TEST_CASE(
      "sim: InfluxQL returns the raw rows of more series than its memory can list, with equal times in the same "
      "order") {
    run_sim(1, [](SimWorld& world) -> Task<void> {
      InfluxqlNode node(world);
      std::string lines;
      for (int i = 0; i < 6000; ++i)
        lines += "m,id=" + std::to_string(i % 3000) + std::string(300, 'x') + ",site=" + std::to_string(i % 5) +
                 " v=" + std::to_string(i * 37 % 101) + "i " + std::to_string(i % 7) + "\n";
      co_await node.start({}, lines);
      for (const char* text : {"SELECT * FROM m", "SELECT site, v, id FROM m WHERE v > 9 ORDER BY time DESC",
                               "SELECT * FROM m LIMIT 2000 OFFSET 900", "SELECT * FROM m LIMIT 20",
                               "SELECT * FROM m ORDER BY time DESC LIMIT 20 OFFSET 20"}) {
        node.memory_bytes = 256 << 20;
        const std::string whole = co_await node.ask(text);
        CHECK(whole.size() > 6000);
        node.memory_bytes = 1 << 20;
        co_await node.expect({{text, whole.c_str()}});
      }
      require_ok(co_await node.driver.stop());
    });
  }

  TEST_CASE("sim: a comparison that the scan makes selects the same points as one of an expression") {
    run_sim(1, [](SimWorld& world) -> Task<void> {
      InfluxqlNode node(world);
      const std::array<std::string, 6> numbers{"0", "-0", "2", "-2", "9007199254740993", "-9223372036854775807"};
      std::string lines;
      for (size_t i = 0; i < 200; ++i)
        lines += "m,h=" + std::to_string(i % 2) + " f=" + numbers.at(i % 5) + (i % 4 == 0 ? ".5" : "") +
                 (i % 7 == 0 ? "" : ",n=" + numbers.at(i % 6) + "i") + ",mixed=" + numbers.at(i % 4) +
                 (i % 3 == 1 ? "i " : " ") + std::to_string(i) + "\n";
      co_await node.start({}, lines);
      for (const std::string field : {"f", "n", "mixed", "n::float", "f::integer"})
        for (const char* op : {" < ", " <= ", " = ", " >= ", " > "})
          for (const char* number : {"0", "-2.5", "2", "9007199254740992.0", "9007199254740992"})
            for (const std::string select :
                 {"SELECT * FROM m WHERE ", "SELECT count(n), last(f) FROM m WHERE h = '1' AND "}) {
              const std::string expected = co_await node.ask((select + field + " * 1" + op + number).c_str());
              co_await node.expect({{(select + field + op + number).c_str(), expected.c_str()}});
              const std::string mirrored = co_await node.ask((select + number + op + field + " * 1").c_str());
              co_await node.expect({{(select + number + op + field).c_str(), mirrored.c_str()}});
            }
      co_await node.expect({{"SELECT last(f) FROM m WHERE n < -2", "[m] 197,2.0"}});
      require_ok(co_await node.driver.stop());
    });
  }

  TEST_CASE("sim: InfluxQL fails if its table loses its rows or a column between two reads") {
    for (const char* change : {"TRUNCATE k.m", "ALTER TABLE k.m DROP v", "DROP TABLE k.m"})
      run_sim(2, [change](SimWorld& world) -> Task<void> {
        InfluxqlNode node(world);
        std::string lines = "other v=1 1\n";
        for (int i = 0; i < 6000; ++i) lines += "m,h=" + std::to_string(i % 3) + " v=1,w=2 " + std::to_string(i) + "\n";
        co_await node.start({}, lines);
        const char* const text = "SELECT v, w FROM m GROUP BY h";
        const std::string whole = co_await node.ask(text);
        for (const char* harmless : {"TRUNCATE k.other", "ALTER TABLE k.m ADD z int"}) {
          node.after_first_rows = harmless;
          co_await node.expect({{text, whole.c_str()}});
        }
        node.after_first_rows = change;
        co_await node.expect({{text, "during the query"}});
        require_ok(co_await node.driver.stop());
      });
  }

  TEST_CASE("sim: integers that end where the range begins have no integral, as in InfluxDB") {
    run_sim(1, [](SimWorld& world) -> Task<void> {
      InfluxqlNode node(world);
      co_await node.start({}, "m v=2i 10\n");
      co_await node.expect({{"SELECT integral(v) FROM m WHERE time >= 9s", "[m] 9,0.0"}});
      const std::string found = co_await node.ask("SELECT integral(v) FROM m WHERE time >= 10s");
      CHECK(found.empty());
      require_ok(co_await node.driver.stop());
    });
  }

  TEST_CASE("sim: the cache shrinks for an InfluxQL statement that needs much memory, and grows back") {
    run_sim(1, [](SimWorld& world) -> Task<void> {
      InfluxqlNode node(world);
      std::string lines;
      for (int i = 0; i < 240; ++i)
        lines += "m t=\"" + std::to_string(i) + std::string(4000, 'x') + "\" " + std::to_string(i) + "\n";
      co_await node.start({}, lines);
      const auto cache_after = [&](int64_t wait) -> Task<uint64_t> {
        co_await Executor::current()->sleep_until(world.clock.now() + seconds(wait));
        co_return node.driver.node().shards()[ShardId{0}].engine.counts().cache.capacity_bytes;
      };
      const uint64_t usual = co_await cache_after(130);
      node.memory_bytes = 4 << 20;
      co_await node.expect({{"SELECT count(t) FROM m", "[m] 0,240"}});
      const uint64_t after_small = co_await cache_after(1);
      co_await node.expect({{"SELECT count(distinct(t)) FROM m", "[m] 0,240"}});
      const uint64_t after_large = co_await cache_after(1), later = co_await cache_after(130);
      CHECK_EQ(after_small, usual);
      CHECK_LT(after_large, usual / 2);
      CHECK_EQ(later, usual);
      require_ok(co_await node.driver.stop());
    });
  }

  TEST_CASE("sim: now() in InfluxQL covers points without a time when the clock is behind the data") {
    run_sim(1, [](SimWorld& world) -> Task<void> {
      InfluxqlNode node(world);
      co_await node.start({}, "m v=2\n");
      world.clock.set_synchronized(false);
      world.clock.jump_wall(seconds(int64_t{-400} * 86400));
      const std::string found = co_await node.ask("SELECT sum(v) FROM m WHERE time > now() - 1h GROUP BY time(1h)");
      CHECK(found.contains(",2.0"));
      require_ok(co_await node.driver.stop());
    });
  }

  TEST_CASE("sim: InfluxQL takes a stored NaN for no value") {
    run_sim(1, [](SimWorld& world) -> Task<void> {
      InfluxqlNode node(world);
      co_await node.start({}, "m v=10 1\nm v=20 3\nm v=30 4\n");
      co_await node.cql("UPDATE k.m SET v = NaN WHERE series = '-' AND time IN (2000, 5000) AND nanos = 0");
      co_await node.expect({{"SELECT count(v), mean(v), max(v) FROM m", "[m] 0,3,20.0,30.0"},
                            {"SELECT count(v), median(v) FROM m", "[m] 0,3,20.0"},
                            {"SELECT last(v) FROM m", "[m] 4,30.0"},
                            {"SELECT difference(v) FROM m", "[m] 3,10.0 4,10.0"}});
      require_ok(co_await node.driver.stop());
    });
  }

  TEST_CASE("sim: SHOW TAG VALUES takes unquoted values, and conditions on the listed value") {
    run_sim(1, [](SimWorld& world) -> Task<void> {
      InfluxqlNode node(world);
      co_await node.start({}, "c,id=a,wired=true value=1 1\nc,id=b,wired=false value=2 1\n");
      co_await node.expect({{"SHOW TAG VALUES WITH KEY = id WHERE wired = false", "[c] id,b"},
                            {"SHOW TAG VALUES WITH KEY = id WHERE value = 'a'", "[c] id,a"},
                            {"SHOW TAG VALUES WITH KEY =~ /./ WHERE value =~ /a/", "[c] id,a wired,false"},
                            {"SHOW TAG VALUES WITH KEY = id WHERE value > 1", "[c] id,b"}});
      require_ok(co_await node.driver.stop());
    });
  }

  TEST_CASE("sim: InfluxQL deletes from users' own tables, wherever their tags and times are") {
    for (const char* key :
         {"time timestamp, day date, PRIMARY KEY ((site, n, day), time)) WITH CLUSTERING ORDER BY (time DESC)",
          "time timeuuid, PRIMARY KEY (site, n, time)) WITH CLUSTERING ORDER BY (n DESC, time ASC)",
          "time timestamp, PRIMARY KEY (site, time, n))"})
      run_sim(2, [key](SimWorld& world) -> Task<void> {
        InfluxqlNode node(world);
        const std::string create = std::string("CREATE TABLE k.m (site text, n int, v int, ") + key;
        std::string lines = "m,site=y,n=1 v=3 10\n";
        for (const char* time : {"10\n", "20\n", "30\n", "90000\n", "90010\n"})
          lines.append("m,site=x,n=1 v=1 ").append(time).append("m,site=x,n=2 v=2 ").append(time);
        co_await node.start({create.c_str(), "CREATE TABLE k.latest (id int PRIMARY KEY, time timestamp, v int)"},
                            lines + "latest,id=1 v=1 5\nlatest,id=2 v=2 15\n");
        co_await node.expect({{"DELETE FROM m WHERE n = 1 AND time > 20s AND time <= 90000s", ""},
                              {"DELETE FROM m WHERE n = '2' AND time = 20s", ""},
                              {"DELETE WHERE time <= 10s", ""},
                              {"SELECT v FROM m GROUP BY n", "[m 1] 20,1 90010,1[m 2] 30,2 90000,2 90010,2"},
                              {"SELECT v FROM latest", "[latest] 15,2"},
                              {"DELETE FROM m WHERE v != 1", "fields not supported"},
                              {"DELETE FROM m WHERE site != \"x\"", "single quotes"},
                              {"DELETE FROM m WHERE n = '2' OR time > 1s", "cannot use OR"},
                              {"DELETE FROM m WHERE n = '1' OR n = '2' AND time > 1s", "cannot use OR"},
                              {"DELETE FROM m WHERE typo != 'a'", "no series has the tag"},
                              {"DROP SERIES WHERE site = 'x' AND typo =~ /.*/", "no series has the tag"},
                              {"DELETE FROM m WHERE typo = 'a'", ""},
                              {"DELETE FROM misspelt.m", "retention policy not found"},
                              {"DROP SERIES FROM m WHERE time < 1h", "doesn't support time"},
                              {"DELETE", "expected FROM, WHERE"},
                              {"DROP SERIES WHERE n = '2'", ""},
                              {"SHOW SERIES", "[] latest,id=2 m,n=1,site=x"}});
        require_ok(co_await node.driver.stop());
      });
  }

  TEST_CASE("sim: InfluxQL corrects a roll-up by deleting one time, and leaves it alone otherwise") {
    run_sim(1, [](SimWorld& world) -> Task<void> {
      InfluxqlNode node(world);
      co_await node.start({}, "m v=1 0\nm v=85 10\nm v=7 60\nm v=2 70\n");
      require_ok(co_await node.driver.node().service<Rollups>().add({"k", "m", 60, {"max"}}));
      co_await Executor::current()->sleep_until(world.clock.now() + seconds(120));
      for (const char* text : {"DELETE FROM m WHERE time = 10s", "DELETE WHERE time <= 60s", "DROP SERIES FROM /m/"}) {
        co_await node.expect({{text, ""}});
        co_await Executor::current()->sleep_until(world.clock.now() + seconds(120));
        co_await node.expect({{"SELECT v_max FROM m_60s", "[m_60s] 0,1.0 60,7.0"}});
      }
      co_await node.expect({{"DELETE FROM m_60s WHERE time = 0", ""}, {"SELECT v_max FROM m_60s", "[m_60s] 60,7.0"}});
      require_ok(co_await node.driver.stop());
    });
  }

  TEST_CASE("sim: InfluxQL's deletions and later writes keep their order while the clock jumps") {
    run_sim(2, [](SimWorld& world) -> Task<void> {
      InfluxqlNode node(world);
      co_await node.start({}, "m,h=a v=1 1\n");
      world.clock.set_synchronized(false);
      for (const int64_t jump : {0, -30, -400 * 86400, 900 * 86400, -86400}) {
        world.clock.jump_wall(seconds(jump));
        co_await node.expect({{"DROP SERIES FROM m", ""}, {"SHOW SERIES", ""}});
        world.clock.jump_wall(seconds(jump));
        co_await node.store("m,h=a v=1 1\n");
        co_await node.expect({{"SELECT * FROM m", "[m] 1,a,1.0"}});
      }
      co_await node.expect_snapshots("deleted-", 1);
      co_await node.cql(
          "INSERT INTO k.m (series, time, nanos, v) VALUES ('h=a', 0, 0, 2) USING TIMESTAMP 9000000000000000");
      co_await node.expect({{"DELETE FROM m", "ringlet clock repair"}});
      require_ok(co_await node.driver.stop());
    });
  }

  TEST_CASE("sim: InfluxQL's deletions take one snapshot of a table in an hour, which evicts no other kind") {
    run_sim(1, [](SimWorld& world) -> Task<void> {
      InfluxqlNode node(world);
      co_await node.start({}, "m v=1 1\nm v=1 2\nother v=1 1\n");
      co_await node.cql("TRUNCATE k.other");
      co_await node.expect({{"DELETE FROM m WHERE time = 9s", ""}});
      co_await node.expect_snapshots("deleted-", 0);
      co_await node.expect({{"DELETE FROM m WHERE time = 1s", ""}});
      require_ok(co_await node.driver.stop());
      co_await node.start({}, "");
      for (const char* text : {"DELETE FROM m", "DROP MEASUREMENT m", "DROP MEASUREMENT m"}) {
        co_await node.expect({{text, ""}, {"SELECT * FROM m", ""}});
        co_await node.store("m v=1 1\n");
      }
      co_await node.expect_snapshots("", 2);
      co_await Executor::current()->sleep_until(world.clock.now() + seconds(3601));
      for (int i = 0; i < 65; ++i) {
        const std::string name = i == 0 ? "m" : "m" + std::to_string(i), text = "DROP MEASUREMENT " + name;
        co_await node.store(name + " v=1 1\n");
        co_await node.expect({{text.c_str(), ""}});
      }
      co_await node.store("m v=1 1\n");
      co_await node.cql("DROP TABLE k.m");
      co_await node.expect_snapshots("deleted-", 66);
      co_await node.expect_snapshots("truncated-", 1);
      co_await node.expect_snapshots("dropped-", 1);
      require_ok(co_await node.driver.stop());
    });
  }

  TEST_CASE("sim: with little memory InfluxQL gives the same answer or names its limit") {
    run_sim(2, [](SimWorld& world) -> Task<void> {
      InfluxqlNode node(world);
      std::string lines;
      for (int i = 0; i < 6000; ++i)
        lines += "m,h=" + std::to_string(i % 7 % 4) + " v=" + std::to_string(i * 37 % 101) + "i,s=\"" +
                 std::to_string(i) + "\" " + std::to_string(i) + "\n";
      co_await node.start({}, lines);
      for (const char* text :
           {"SELECT * FROM m", "SELECT difference(v) FROM m ORDER BY time DESC",
            "SELECT sum(v), last(s) FROM m WHERE time < 2h GROUP BY time(3s) fill(previous)",
            "SELECT median(v) FROM m WHERE time < 2h GROUP BY time(2s), h fill(none) ORDER BY time DESC",
            "SELECT sum(x) FROM (SELECT max(v) AS x FROM m GROUP BY time(2s), h) WHERE time > 0 AND time < 2h GROUP BY "
            "time(1s)",
            "SELECT sum(x) FROM (SELECT sum(v) AS x FROM m GROUP BY time(3s), h) WHERE time > 1s AND time < 2h GROUP "
            "BY time(2s) ORDER BY time DESC",
            "SELECT sum(x) FROM (SELECT cumulative_sum(v) AS x FROM m GROUP BY h) WHERE time < 2h GROUP BY time(1s)",
            "SELECT max(y) FROM (SELECT sum(x) AS y FROM (SELECT sum(v) AS x FROM m GROUP BY time(3s), h) GROUP BY "
            "time(1s)) WHERE time < 2h GROUP BY time(2s)"}) {
        node.memory_bytes = 64 << 20;
        const std::string whole = co_await node.ask(text);
        CHECK(whole.size() > 20'000);
        node.memory_bytes = 1 << 20;
        co_await node.expect({{text, whole.c_str()}});
      }
      std::string doubling = "SELECT v FROM m";
      for (int i = 0; i < 20; ++i)
        doubling.insert(0, "SELECT sum(v) + difference(sum(v)) AS v FROM (").append(") GROUP BY time(1h)");
      co_await node.expect(
          {{doubling.c_str(), "passes over the data"},
           {"SELECT count(s), sum(v) FROM (SELECT * FROM m)", "[m] 0,6000,300010"},
           {"SELECT count(distinct(s)) FROM m", "query memory"},
           {"SELECT mean(v) FROM m WHERE time > 0 GROUP BY time(1s)", "filled windows"},
           {"SELECT mean(v) FROM m GROUP BY time(1ns)", "filled windows"},
           {"SELECT count(v) FROM m WHERE time >= 0 GROUP BY time(500ms) LIMIT 3", "[m] 0,1 0,0 1,1"}});
      require_ok(co_await node.driver.stop());
    });
  }
}

}  // namespace
}  // namespace ringlet::sim

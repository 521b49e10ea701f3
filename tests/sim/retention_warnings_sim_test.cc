// What answers and health say when retention or an overwrite has taken rows.
#include <doctest/doctest.h>

#include "core/features/health/health_monitor.h"
#include "core/features/influxql/run.h"
#include "core/features/ingest/service/ingest.h"
#include "core/membership/version_gate.h"
#include "tests/sim/cql_client.h"

namespace ringlet::sim {
namespace {

constexpr int64_t kDayMillis = 86'400'000;

class WarningNode final : influxql::ResultSink {
 public:
  explicit WarningNode(SimWorld& world) : world_(world), driver_(world), client_(world, driver_) {
    driver_.enable_services();
    driver_.options().auto_snapshot_hours = 0;
  }

  Task<void> start(std::string options) {
    require_ok(co_await driver_.start(world_.shards.size()));
    co_await client_.make(
        {"CREATE TABLE k.r (s int, time timestamp, v int, pad blob, PRIMARY KEY (s, time))" + options});
  }
  Task<void> restart() {
    co_await stop();
    require_ok(co_await driver_.start(world_.shards.size()));
    co_await pass();
  }
  SimClock& clock() { return world_.clock; }
  void install(FormatVersion release) { driver_.options().versions.supported = release; }
  Task<void> finalize() { REQUIRE(co_await driver_.node().version_gate().finalize()); }
  Task<bool> stores_evictions() {
    const auto stored = co_await driver_.node().local().setting("evicted_below");
    co_return stored && stored->has_value();
  }
  // Returns the time of the first reading.
  Task<int64_t> start_and_evict() {
    co_await start(" WITH retention = {'max_bytes': '1M'}");
    const int64_t first = ago(1);
    co_await write(first, 1000, first);
    co_await pass();
    co_return first;
  }
  Task<void> stop() { require_ok(co_await driver_.stop()); }
  Task<void> pass(Duration time = seconds(12)) { co_await Executor::current()->sleep_until(world_.clock.now() + time); }
  Task<void> cql(std::string text) { return client_.must(std::move(text)); }
  int64_t ago(int64_t days) const { return (world_.clock.wall().raw / 1000) - (days * kDayMillis); }

  // Readings of 2 KB, a millisecond apart. 0: they are written now.
  Task<void> write(int64_t from_ms, int count, int64_t written_ms = 0) {
    const std::string stamp = written_ms == 0 ? "" : " USING TIMESTAMP " + std::to_string(written_ms * 1000);
    for (int i = 0; i < count; ++i) {
      Bytes pad;
      while (pad.size() < 2000) ByteWriter(pad).big(dice_.next());
      co_await cql("INSERT INTO k.r (s, time, v, pad) VALUES (" + std::to_string(i % 4) + ", " +
                   std::to_string(from_ms + i) + ", 1, 0x" + to_hex(pad) + ")" + stamp);
    }
  }
  Task<void> store(std::string lines) {
    auto& points = driver_.node().service<ingest::Ingest>();
    ingest::LineSource source("k", 1, points.arrival_ns());
    source.feed(lines, true);
    require_ok(co_await points.store(source, {.identity = {kNodeItself}}));
    CHECK_EQ(source.rejected(), 0);
  }

  Task<bool> cql_warns(std::string selectors, int64_t from_ms, int64_t to_ms = 0) {
    const auto answer = co_await client_.run("SELECT " + selectors + " FROM k.r WHERE s = 0" +
                                             (from_ms == 0 ? "" : " AND time >= " + std::to_string(from_ms)) +
                                             (to_ms == 0 ? "" : " AND time < " + std::to_string(to_ms)));
    REQUIRE(answer);
    co_return std::ranges::any_of(answer->warnings, tells_of_retention);
  }
  // The warnings of a write to one row. 0: it is written now.
  Task<std::string> warnings_of(std::string verb, int64_t written_ms = 0) {
    const std::string stamp = written_ms == 0 ? "" : " USING TIMESTAMP " + std::to_string(written_ms * 1000);
    const auto answer = co_await client_.run(verb + " k.r" + stamp + (verb == "UPDATE" ? " SET v = 7" : "") +
                                             " WHERE s = 9 AND time = 0");
    REQUIRE(answer);
    std::string all;
    for (const std::string& warning : answer->warnings) all += warning;
    co_return all;
  }
  Task<bool> influxql_warns(const char* text) {
    MemoryBudget memory(64 << 20);
    std::string warnings;
    const auto statements = influxql::parse(text);
    REQUIRE(statements);
    const influxql::RunOptions options{.who = {kNodeItself}, .database = "k", .warnings = &warnings};
    const RequestContext context{.clock = world_.clock, .memory = &memory};
    require_ok(co_await influxql::run(driver_.node(), statements->front(), options, *this, context));
    co_return tells_of_retention(warnings);
  }
  Task<std::string> finding(const char* code) {
    const auto verdict = co_await driver_.node().service<HealthMonitor>().look();
    REQUIRE(verdict);
    const auto found = std::ranges::find(verdict->findings, code, &Finding::code);
    co_return found == verdict->findings.end() ? "" : found->means;
  }

 private:
  static bool tells_of_retention(const std::string& warning) { return warning.contains("k.r no longer keeps rows"); }
  Task<Status> write(const influxql::SeriesHead& /*head*/, bool /*begins_series*/,
                     std::span<const influxql::Value> /*rows*/) override {
    co_return Status{};
  }

  SimWorld& world_;
  NodeDriver driver_;
  CqlClient client_;
  SeededRng dice_{1};
};

void on_warning_node(uint64_t seed, std::function<Task<void>(WarningNode&)> play) {
  run_sim(seed, {.shards = (seed % 2) + 1}, [&play](SimWorld& world) -> Task<void> {
    WarningNode node(world);
    co_await play(node);
    co_await node.stop();
  });
}

TEST_CASE("sim: an aggregate warns if its range reaches into what retention has removed") {
  on_warning_node(1, [](WarningNode& node) -> Task<void> {
    co_await node.start("");
    for (const int days : {40, 10}) co_await node.write(node.ago(days), 1, node.ago(days));
    co_await node.write(node.ago(30) + 600'000, 1, node.ago(30) + 600'000);
    co_await node.write(node.ago(400), 1);
    const int64_t month_ago = node.ago(30);
    co_await node.cql("ALTER TABLE k.r WITH retention = {'max_age': '30d'}");
    for (int life = 0; life < 2; ++life) {
      CHECK(co_await node.cql_warns("sum(v)", node.ago(45)));
      CHECK(co_await node.cql_warns("increase(v)", node.ago(45), node.ago(35)));
      CHECK(co_await node.cql_warns("count(*)", node.ago(500)));
      CHECK(co_await node.influxql_warns("SELECT sum(v) FROM r WHERE time > now() - 45d"));
      CHECK(co_await node.influxql_warns("SELECT sum(v) FROM (SELECT v FROM r) WHERE time > now() - 45d"));

      CHECK_FALSE(co_await node.cql_warns("sum(v)", month_ago - 1000));
      CHECK_FALSE(co_await node.cql_warns("sum(v)", 0));
      CHECK_FALSE(co_await node.cql_warns("v", node.ago(45)));
      CHECK_FALSE(co_await node.cql_warns("sum(v)", node.ago(410), node.ago(390)));  // history that was written later
      for (const char* text : {"SELECT sum(v) FROM r WHERE time > now() - 30d", "SELECT sum(v) FROM r",
                               "SELECT v FROM r WHERE time > now() - 45d", "SELECT last(v) FROM r WHERE time > 0"})
        CHECK_FALSE(co_await node.influxql_warns(text));
      co_await node.pass();
      co_await node.restart();
    }
  });
}

TEST_CASE("sim: an aggregate warns of rows that max_bytes has evicted while the clock was not trusted") {
  for (const uint64_t seed : {1, 2})
    on_warning_node(seed, [seed](WarningNode& node) -> Task<void> {
      node.clock().set_synchronized(false);
      co_await node.start(seed == 1 ? " WITH retention = {'max_bytes': '1M'}" : " WITH retention = {'keyspace': true}");
      co_await node.cql("ALTER KEYSPACE k WITH retention = {'max_bytes': '1M'}");
      co_await node.write(node.ago(0), 1);
      node.clock().jump_wall(seconds(86400));
      co_await node.restart();
      const int64_t first = node.ago(0);
      co_await node.write(first, 100);
      CHECK_FALSE(co_await node.cql_warns("sum(v)", first));
      co_await node.write(first + 100, 900);
      co_await node.pass();
      for (int life = 0; life < 2; ++life) {
        CHECK(co_await node.cql_warns("sum(v)", first));
        CHECK(co_await node.influxql_warns("SELECT sum(v) FROM r WHERE time > now() - 1h"));
        CHECK_FALSE(co_await node.cql_warns("sum(v)", node.ago(0) - 1000));
        co_await node.restart();
      }
    });
}

TEST_CASE("sim: an aggregate warns of rows that max_bytes has evicted by arrival, also after a restart") {
  for (const uint64_t seed : {1, 2})
    on_warning_node(seed, [seed](WarningNode& node) -> Task<void> {
      co_await node.start(" WITH retention = {'max_bytes': '1M'}");
      const int64_t first = node.ago(1);
      for (int64_t i = 0; i < 10; ++i)  // one timestamp, or many in the future
        co_await node.write(first + (100 * i), 100, seed == 1 ? first : node.ago(-30));
      co_await node.pass();
      for (int life = 0; life < 2; ++life) {
        CHECK(co_await node.cql_warns("sum(v)", first));
        CHECK_FALSE(co_await node.cql_warns("sum(v)", node.ago(0) - 1000));
        co_await node.restart();
      }
    });
}

TEST_CASE("sim: a late write is warned that the deletion of its row may have been evicted") {
  for (const uint64_t seed : {1, 2})
    on_warning_node(seed, [seed](WarningNode& node) -> Task<void> {
      co_await node.start(" WITH retention = {'max_bytes': '1M'}");
      const int64_t stamp = node.ago(0) + (seed == 1 ? 0 : 3'600'000);  // repeated, or from a clock that is ahead
      co_await node.warnings_of("DELETE FROM", stamp);
      CHECK_EQ(co_await node.warnings_of("UPDATE", stamp), "");
      for (int64_t i = 0; i < 10; ++i) co_await node.write(stamp + (100 * i), 100, stamp);
      co_await node.pass();
      CHECK((co_await node.finding("retention_out_of_order")).contains("can bring back a value"));
      for (int life = 0; life < 2; ++life) {
        CHECK((co_await node.warnings_of("UPDATE", stamp)).contains("may bring back a value that was deleted"));
        CHECK_EQ(co_await node.warnings_of("UPDATE"), "");
        co_await node.restart();
      }
    });
}

TEST_CASE("sim: a new write that an eviction overtakes on its way gets no warning") {
  on_warning_node(1, [](WarningNode& node) -> Task<void> {
    co_await node.start(" WITH retention = {'max_bytes': '1M'}");
    const int64_t first = node.ago(1);
    for (int64_t i = 0; i < 100; ++i) {
      const int64_t sent = node.ago(0);
      co_await node.write(first + (20 * i), 20, first);
      co_await node.pass(seconds(1));
      CHECK_EQ(co_await node.warnings_of("UPDATE", sent), "");
    }
    CHECK(co_await node.cql_warns("sum(v)", first));
  });
}

TEST_CASE("sim: the warning of an eviction outlasts a clock that is unset or set back") {
  for (const uint64_t seed : {1, 2})
    on_warning_node(seed, [seed](WarningNode& node) -> Task<void> {
      const int64_t first = co_await node.start_and_evict();
      const Timestamp right = node.clock().wall();
      node.clock().set_synchronized(seed == 2);
      node.clock().set_wall(seed == 1 ? Timestamp{0} : Timestamp{right.raw - 3'600'000'000});
      co_await node.restart();
      CHECK(co_await node.cql_warns("sum(v)", first));
      if (seed == 2) CHECK_FALSE(co_await node.cql_warns("sum(v)", node.ago(0)));
      CHECK_EQ(co_await node.warnings_of("UPDATE"), "");
      if (seed == 1) CHECK_EQ(co_await node.warnings_of("UPDATE", (right.raw / 1000) + 1000), "");
      if (seed == 1) CHECK_NE(co_await node.warnings_of("UPDATE", first), "");
      node.clock().set_wall(Timestamp{right.raw + 60'000'000});
      node.clock().set_synchronized(true);
      co_await node.restart();
      CHECK(co_await node.cql_warns("sum(v)", first));
    });
}

TEST_CASE("sim: an eviction is stored only from format version 5 on, also if it came before the finalize") {
  on_warning_node(1, [](WarningNode& node) -> Task<void> {
    node.install(FormatVersion{4});
    const int64_t first = co_await node.start_and_evict();
    node.install(kNewestFormat);
    co_await node.restart();
    co_await node.write(first + 1000, 200, first);
    co_await node.pass();
    CHECK(co_await node.cql_warns("sum(v)", first));
    CHECK_FALSE(co_await node.stores_evictions());
    co_await node.finalize();
    co_await node.pass();
    co_await node.restart();
    CHECK(co_await node.cql_warns("sum(v)", first));
  });
}

TEST_CASE("sim: an aggregate does not warn of a retention that has removed nothing") {
  on_warning_node(2, [](WarningNode& node) -> Task<void> {
    co_await node.start(" WITH retention = {'max_age': '30d', 'max_bytes': '1G'}");
    co_await node.write(node.ago(29), 1, node.ago(29));
    co_await node.pass();
    CHECK_FALSE(co_await node.cql_warns("sum(v)", node.ago(90)));
    CHECK_FALSE(co_await node.influxql_warns("SELECT sum(v) FROM r WHERE time > now() - 90d"));
  });
}

TEST_CASE("sim: health tells when history pushes current readings out of max_bytes") {
  for (const uint64_t seed : {1, 2})
    on_warning_node(seed, [seed](WarningNode& node) -> Task<void> {
      co_await node.start(std::string(" WITH retention = {'max_bytes': '1M'}") +
                          (seed == 1 ? "" : " AND CLUSTERING ORDER BY (time DESC)"));
      const int64_t began = node.ago(0);
      co_await node.write(began, 800);
      co_await node.write(node.ago(1), 300);  // late readings
      co_await node.write(1000, 150);         // an unset clock
      co_await node.pass();
      CHECK_EQ(co_await node.finding("retention_out_of_order"), "");
      co_await node.write(node.ago(100), 400);
      co_await node.pass();
      CHECK((co_await node.finding("retention_out_of_order")).contains("k.r"));
      CHECK(co_await node.cql_warns("count(*)", began));
    });
}

TEST_CASE("sim: history that only pushes out older history is no finding") {
  on_warning_node(1, [](WarningNode& node) -> Task<void> {
    co_await node.start(" WITH retention = {'max_bytes': '1M'}");
    for (const int days : {300, 200, 100}) co_await node.write(node.ago(days), 300);
    co_await node.pass();
    CHECK_EQ(co_await node.finding("retention_out_of_order"), "");
    CHECK(co_await node.cql_warns("count(*)", node.ago(310), node.ago(290)));
  });
}

TEST_CASE("sim: health tells when max_bytes evicts rows whose write timestamps are equal") {
  on_warning_node(2, [](WarningNode& node) -> Task<void> {
    co_await node.start(" WITH retention = {'max_bytes': '1M'}");
    co_await node.write(node.ago(0), 800, node.ago(0));
    co_await node.pass();
    CHECK((co_await node.finding("retention_out_of_order")).contains("equal or in the future"));
  });
}

TEST_CASE("sim: health tells when lines within one millisecond replace each other") {
  on_warning_node(2, [](WarningNode& node) -> Task<void> {
    co_await node.start("");
    const std::string line = " " + std::to_string(node.ago(1));
    co_await node.store("r,s=1 v=1i" + line + "000000\nr,s=1 v=2i" + line + "000000\n");  // a correction
    CHECK_EQ(co_await node.finding("readings_replaced"), "");
    co_await node.store("r,s=2 v=1i" + line + "000100\nr,s=2 v=2i" + line + "500100\n");
    CHECK((co_await node.finding("readings_replaced")).contains("millisecond"));
  });
}

}  // namespace
}  // namespace ringlet::sim

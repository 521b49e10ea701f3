// How a node says that it is, while it serves.
#include <doctest/doctest.h>

#include "core/base/json.h"
#include "core/features/health/health_monitor.h"
#include "core/node/startup/clock_mark.h"
#include "core/snapshot/auto_snapshots.h"
#include "net/admin/file_commands.h"
#include "net/admin/health_requests.h"
#include "tests/cql/with_node.h"

using namespace ringlet;
using namespace ringlet::cqltest;

namespace {

struct QuietProbe final : HostProbe {
  HostReading read_now() override { return {}; }
  std::optional<uint64_t> process_rss_bytes_now() override { return 20u << 20; }
  std::string host_name() override { return "host"; }
};

struct Watched {
  explicit Watched(NodeScene& scene)
      : monitor(scene.node, probe, {}),
        reporter(scene.node, probe, monitor, {}),
        routes([](const http::Request&, http::Need) { return everybody(); }) {
    http::add_health_requests(routes, reporter, monitor);
  }
  Task<void> start() { CHECK((co_await monitor.start()).has_value()); }
  Task<void> stop() {
    co_await monitor.stop();
    CHECK((co_await monitor.join()).has_value());
  }
  static Task<std::expected<Identity, http::Response>> everybody() { co_return Identity{}; }
  Task<http::Response> get(std::string path, std::string query = {}) {
    const http::Request request{.method = "GET", .path = std::move(path), .query = std::move(query)};
    co_return co_await routes.handle(request);
  }

  QuietProbe probe;
  HealthMonitor monitor;
  http::Reporter reporter;
  http::Routes routes;
};

bool found(const Verdict& verdict, std::string_view code) {
  return std::ranges::any_of(verdict.findings, [code](const Finding& finding) { return finding.code == code; });
}

}  // namespace

TEST_SUITE("health of a node") {
  TEST_CASE("a request for the node's state gets an error if the disk begins to hang while it runs") {
    with_node({}, [](NodeScene& scene) -> Task<void> {
      Watched watched(scene);
      co_await watched.start();
      co_await scene.pass(seconds(3));
      co_await watched.stop();  // it falls behind, as it does on a disk that hangs
      http::HungDiskGuard guard(scene.node.env().clock, watched.monitor);
      bool has_started = false;
      const auto hang = [&]() -> Task<Status> {
        has_started = true;
        co_await scene.pass(seconds(30));
        co_return Status{};
      };
      const Status asked = co_await guard.run(hang());
      CHECK(has_started);
      CHECK((!asked && asked.error().detail.contains("disk is not responding")));
      co_await guard.join();
    });
  }

  TEST_CASE("after a clock repair the future time does not return when the clock loses its synchronization") {
    with_node({.setup = {"CREATE TABLE t (k int PRIMARY KEY)"}}, [](NodeScene& scene) -> Task<void> {
      Watched watched(scene);
      DataSets data_sets(scene.node, {});
      http::FileCommands commands(watched.reporter, data_sets);
      commands.add_to(watched.routes);

      constexpr int64_t kYearSeconds = 365 * 86'400;
      scene.world.clock.set_synchronized(false);
      scene.world.clock.jump_wall(seconds(kYearSeconds));
      co_await scene.rows("INSERT INTO t (k) VALUES (1)");
      scene.world.clock.jump_wall(seconds(-kYearSeconds));
      CHECK(scene.node.time().is_behind_data());

      scene.world.clock.set_synchronized(true);
      const http::Request repair{.method = "POST", .path = "/api/v1/timestamps"};
      const http::Response answer = co_await watched.routes.handle(repair);
      CHECK_EQ(answer.status, 200);
      scene.world.clock.set_synchronized(false);
      CHECK_FALSE(scene.node.time().is_behind_data());
    });
  }

  TEST_CASE(
      "a full disk makes a node unhealthy for everybody who asks, since when it was full, and until there is room") {
    with_node({.setup = {"CREATE TABLE t (k int PRIMARY KEY, v text)"}}, [](NodeScene& scene) -> Task<void> {
      Watched watched(scene);
      co_await watched.start();
      co_await scene.pass(seconds(2));
      CHECK_EQ((co_await watched.get("/healthz")).status, 200);
      scene.world.disk.set_capacity(1u << 20);
      scene.node.local().reserve().release();
      const int64_t full_since = scene.world.clock.wall().raw;
      co_await scene.pass(seconds(6));
      CHECK_EQ((co_await watched.get("/healthz")).status, 503);
      CHECK_EQ((co_await watched.get("/readyz")).status, 503);
      const auto health = nlohmann::json::parse((co_await watched.get("/api/v1/health")).body);
      CHECK_EQ(health["healthy"], false);
      CHECK_EQ(health["findings"][0]["code"], "disk_full");
      CHECK_LE(health["findings"][0]["since_ms"].get<int64_t>(), full_since / 1000 + 5100);
      co_await watched.stop();
    });
  }

  TEST_CASE("before the disk is full, the log says so: once a day, and what to do") {
    with_node({.setup = {"CREATE TABLE t (k int PRIMARY KEY, v text)"}}, [](NodeScene& scene) -> Task<void> {
      const auto space = scene.world.disk.space();
      REQUIRE(space);
      const uint64_t used = space->total_bytes - space->free_bytes;
      scene.world.disk.set_capacity(used + used / 20);
      Watched watched(scene);
      co_await watched.start();
      co_await scene.pass(seconds(30));
      const auto told = scene.world.log.warnings_of("health");
      REQUIRE_EQ(told.size(), 1);
      CHECK(told.front().contains("nearly full"));
      CHECK(told.front().contains("Remove other programs' files from the disk, or enlarge the disk"));
      co_await watched.stop();
    });
  }

  TEST_CASE("a node whose memory cannot be flushed is unhealthy, says why, and is healthy again once it can") {
    with_node(
        {.setup = {"CREATE TABLE t (k int PRIMARY KEY)", "INSERT INTO t (k) VALUES (1)"}},
        [](NodeScene& scene) -> Task<void> {
          Watched watched(scene);
          co_await watched.start();
          scene.world.disk.plan({.kind = sim::FaultKind::io_error, .for_good = true, .path_contains = "sstables/"});
          auto flush = [](Shard& shard) -> Task<Status> {
            for (const auto& [id, counts] : shard.engine.table_counts()) (void)co_await shard.engine.flush(id);
            co_return Status{};
          };
          REQUIRE(co_await scene.node.shards().run_on_all(flush));
          co_await scene.pass(seconds(6));
          const http::Response sick = co_await watched.get("/healthz");
          CHECK_EQ(sick.status, 503);
          CHECK_EQ(nlohmann::json::parse(sick.body)["why"], "Memtables cannot be flushed to disk.");
          CHECK(found(watched.monitor.latest(), "flush_fails"));
          scene.node.auto_snapshots().set_hours(0);
          (void)co_await scene.rows("TRUNCATE t");  // nothing is left that could not be flushed
          co_await scene.pass(seconds(6));
          CHECK_EQ((co_await watched.get("/healthz")).status, 200);
          (void)co_await scene.rows("INSERT INTO t (k) VALUES (1)");
          REQUIRE(co_await scene.node.shards().run_on_all(flush));
          co_await scene.pass(seconds(6));
          CHECK_EQ((co_await watched.get("/healthz")).status, 503);
          scene.world.disk.clear_faults();
          co_await scene.pass(seconds(6));
          CHECK_EQ((co_await watched.get("/healthz")).status, 200);
          co_await watched.stop();
        });
  }

  TEST_CASE(
      "while nothing can be stored a node is bad for everybody who asks, with a line in the log and one at the end, "
      "which needs no client") {
    with_node({.setup = {"CREATE TABLE t (k int PRIMARY KEY)"}}, [](NodeScene& scene) -> Task<void> {
      Watched watched(scene);
      co_await watched.start();
      scene.world.disk.plan({.kind = sim::FaultKind::io_error, .for_good = true, .path_contains = "commitlog"});
      for (int n = 0; n < 3; ++n) (void)co_await scene.error("INSERT INTO t (k) VALUES (1)");
      co_await scene.pass(seconds(30));
      CHECK_EQ((co_await watched.get("/healthz")).status, 503);
      CHECK_EQ((co_await watched.get("/readyz")).status, 503);
      CHECK(found(watched.monitor.latest(), "writes_fail"));
      REQUIRE_EQ(scene.world.log.warnings_of("health").size(), 1);
      CHECK(scene.world.log.warnings_of("health")[0].starts_with("Writes fail"));
      scene.world.disk.clear_faults();
      co_await scene.pass(seconds(6));
      CHECK_EQ((co_await watched.get("/healthz")).status, 200);
      CHECK_EQ((co_await watched.get("/readyz")).status, 200);
      CHECK(std::ranges::any_of(scene.world.log.lines,
                                [](const LogLine& line) { return line.text == "writes succeed again"; }));
      (void)co_await scene.rows("INSERT INTO t (k) VALUES (1)");
      co_await watched.stop();
    });
  }

  TEST_CASE("statements that time out are found, and each second of what clients do is a point of the charts") {
    with_node({.setup = {"CREATE TABLE t (k int PRIMARY KEY, v text)"}}, [](NodeScene& scene) -> Task<void> {
      Watched watched(scene);
      co_await watched.start();
      co_await scene.pass(millis(1500));  // the first second has the statements from before, too
      for (int i = 0; i < 20; ++i) (void)co_await scene.rows("SELECT * FROM t");
      scene.node.shards()[ShardId{0}].requests.statements.add_failure(StatementKind::select, Errc::timeout);
      co_await scene.pass(seconds(2));
      const auto verdict = co_await watched.monitor.look();
      REQUIRE(verdict);
      CHECK(found(*verdict, "requests_timed_out"));
      CHECK(verdict->healthy());
      const auto history = nlohmann::json::parse((co_await watched.get("/api/v1/history", "step=1&last=2")).body);
      double requests = 0;
      for (const auto& point : history["series"]["requests"]) requests += point.get<double>();
      CHECK_EQ(requests, 20);
      CHECK_EQ(history["series"]["memory"].back(), 20u << 20);
      CHECK_EQ((co_await watched.get("/api/v1/history", "step=5")).status, 400);
      co_await watched.stop();
      const size_t known = watched.monitor.history().points(Series::requests, 1).size();
      Watched again(scene);  // as after a restart
      co_await again.start();
      co_await scene.pass(seconds(2));
      CHECK_GT(again.monitor.history().points(Series::requests, 1).size(), known);
      co_await again.stop();
    });
  }
}

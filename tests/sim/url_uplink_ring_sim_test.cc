// A ring's uplink to InfluxDB, which keeps the value that arrives last: no node that has been away undoes a correction.
#include <doctest/doctest.h>

#include <algorithm>
#include <string>

#include "core/features/uplink/uplinks.h"
#include "tests/sim/ring_scene.h"
#include "tests/sim/url_receiver.h"

namespace ringlet::sim::url_uplink_ring {
namespace {

struct InfluxRing {
  Task<void> begin() {
    const std::vector<Table> tables = {table_of(1, "t", native_type(TypeKind::text))};
    co_await cluster.found(tables);
    for (size_t machine = 1; machine < cluster.size(); ++machine) {
      co_await cluster.join(machine);
      co_await settle(cluster, machine + 1);
    }
    co_await run(0, "CREATE TABLE k.r (s int, time timestamp, v double, PRIMARY KEY (s, time))");
    const auto add = [](Node& node) -> Task<Status> {
      const UplinkSettings settings{.name = "influx",
                                    .to = {{"localhost", 80}},
                                    .tables = {{"k", "r", {"k", "r", {}}}},
                                    .format = UplinkFormat::line_protocol,
                                    .url = "http://localhost/write"};
      CO_TRY_STATUS(co_await node.service<Uplinks>().add(settings));
      co_return Status{};
    };
    require_ok(co_await cluster.ask(0, add));
    for (size_t machine = 0; machine < cluster.size(); ++machine) co_await dial(machine);
  }
  Task<void> dial(size_t machine) {
    const auto begin = [this](Node& node) -> Task<Status> {
      const UplinkDialer dialer = influx.dialer([&node]() -> Node& { return node; });
      co_await node.service<Uplinks>().begin(dialer);
      co_return Status{};
    };
    require_ok(co_await cluster.ask(machine, begin));
  }
  Task<void> run(size_t machine, std::string text, Consistency level = Consistency::quorum) {
    const auto done = co_await cluster.query(machine, std::move(text), level);
    require_ok(done ? Status{} : fail(done.error()));
  }
  Task<void> write(size_t machine, int first, int end, std::string value, Consistency level = Consistency::quorum) {
    for (int series = first; series < end; ++series)
      co_await run(machine, "INSERT INTO k.r (s, time, v) VALUES (" + std::to_string(series) + ", 1, " + value + ")",
                   level);
  }
  Task<void> let_pass(Duration time) { co_await Executor::current()->sleep_until(cluster.scheduler.now() + time); }
  Task<UplinkReport> report(size_t machine) {
    UplinkReport report;
    const auto ask = [&report](Node& node) -> Task<Status> {
      CO_TRY(const auto lines, co_await node.service<Uplinks>().report());
      report = lines.at(0).report;
      co_return Status{};
    };
    require_ok(co_await cluster.ask(machine, ask));
    co_return report;
  }
  Task<void> drain(size_t machine) {
    for (int second = 0; second < 300 && (co_await report(machine)).waiting_rows > 0; ++second)
      co_await let_pass(seconds(1));
    const UplinkReport last = co_await report(machine);
    CHECK_MESSAGE(last.waiting_rows + last.refused_rows + last.losses.rows == 0, last.trouble);
  }
  void cut_off(size_t machine) {
    for (size_t other = 0; other < cluster.size(); ++other) {
      if (other == machine) continue;
      cluster.network.cut(cluster.world(machine).net, cluster.world(other).net);
      cluster.network.cut(cluster.world(other).net, cluster.world(machine).net);
    }
  }
  ptrdiff_t points_with(const std::string& value) const {
    return std::ranges::count_if(influx.fields, [&value](const auto& one) { return one.second == value; });
  }

  SimCluster& cluster;
  UrlReceiver influx{1};
};

void play_influx(ClusterOptions options, Task<void> (*plot)(InfluxRing&)) {
  run_cluster(1, options, [plot](SimCluster& cluster) -> Task<void> {
    InfluxRing ring{cluster};
    co_await ring.begin();
    co_await plot(ring);
    co_await cluster.stop();
  });
}

// The crashed node replays its log, and has forgotten what it had sent.
Task<void> correct_while_one_is_down(InfluxRing& ring) {
  co_await ring.write(0, 0, 60, "85", Consistency::all);
  co_await ring.let_pass(seconds(2));
  CHECK(ring.points_with("85") == 60);
  co_await ring.cluster.crash(1);
  co_await ring.write(0, 0, 60, "-19");
  for (const size_t machine : {0, 2}) co_await ring.drain(machine);
  CHECK(ring.points_with("-19") == 60);
}

TEST_CASE("url uplink: a node that returns from a crash does not undo corrections") {
  play_influx({}, [](InfluxRing& ring) -> Task<void> {
    co_await correct_while_one_is_down(ring);
    ring.influx.lines.clear();
    co_await ring.cluster.wake(1, 1);
    co_await ring.dial(1);
    co_await ring.drain(1);
    CHECK(std::ranges::none_of(ring.influx.lines, [](const std::string& line) { return line.contains("v=85"); }));
  });
}

TEST_CASE("url uplink: without a quorum a node holds back its old rows, says so, and forwards new ones") {
  play_influx({}, [](InfluxRing& ring) -> Task<void> {
    co_await correct_while_one_is_down(ring);
    ring.cut_off(1);
    co_await ring.cluster.wake(1, 1);
    co_await ring.dial(1);
    co_await ring.let_pass(seconds(60));
    co_await ring.write(1, 100, 110, "7", Consistency::one);
    co_await ring.let_pass(seconds(30));
    CHECK(ring.points_with("-19") == 60);
    CHECK(ring.points_with("7") == 10);
    const UplinkReport report = co_await ring.report(1);
    CHECK_MESSAGE(report.trouble.contains("quorum"), report.trouble);
    ring.cluster.network.mend();
    co_await ring.drain(1);
    CHECK(ring.points_with("-19") == 60);
  });
}

TEST_CASE("url uplink: the survivor of two boxes forwards new readings, past hundreds that it holds back") {
  play_influx({.machines = 2, .factor = 2}, [](InfluxRing& ring) -> Task<void> {
    ring.influx.weather.is_down = true;
    co_await ring.write(0, 0, 300, "1");
    co_await ring.cluster.crash(1);
    co_await ring.let_pass(seconds(30));
    co_await ring.write(0, 300, 320, "2", Consistency::one);
    ring.influx.weather = {};
    co_await ring.let_pass(seconds(150));
    co_await ring.write(0, 320, 340, "2", Consistency::one);
    co_await ring.let_pass(seconds(30));
    CHECK(ring.points_with("2") == 40);
    co_await ring.cluster.wake(1, 1);
    co_await ring.dial(1);
    for (const size_t machine : {0, 1}) co_await ring.drain(machine);
    CHECK(ring.points_with("1") == 300);
  });
}

TEST_CASE("url uplink: a node that was paused while it posted a row sends the correction again") {
  play_influx({}, [](InfluxRing& ring) -> Task<void> {
    ring.influx.next_delay = seconds(40);
    co_await ring.write(0, 0, 1, "85", Consistency::all);
    co_await ring.let_pass(seconds(1));
    size_t paused = 0;
    while (paused < 2 && &ring.cluster.node(paused).node() != ring.influx.delayed) ++paused;
    ring.cut_off(paused);
    co_await ring.write((paused + 1) % 3, 0, 1, "-19");
    co_await ring.let_pass(seconds(20));
    CHECK(ring.points_with("-19") == 1);
    ring.cluster.network.mend();
    co_await ring.drain(paused);
    CHECK(ring.points_with("-19") == 1);
  });
}

}  // namespace
}  // namespace ringlet::sim::url_uplink_ring

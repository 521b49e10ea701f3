// HubAlerts: a hub with a receiver of alerts, and one site with a table of freezers.
#pragma once

#include "tests/sim/excursion_model.h"
#include "tests/sim/fleet_scene.h"

namespace ringlet::sim {

struct HubAlerts {
  static constexpr int kWarm = ExcursionModel::kWarm, kCold = ExcursionModel::kCold;

  Task<void> begin() {
    receiver.connect(scene.cluster);
    co_await scene.start();
    co_await box.start();
    co_await box.cql.make({"CREATE TABLE k.f (s text, at timestamp, v bigint, PRIMARY KEY (s, at))"});
    MUST(co_await run_as_node(
        scene.node(),
        "CREATE KEYSPACE IF NOT EXISTS k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': " +
            std::to_string(scene.cluster.size()) + "}"));
    MUST(co_await run_as_node(
        scene.node(), "CREATE TABLE k.f (site text, s text, at timestamp, v double, PRIMARY KEY ((site, s), at))"));
    require_ok(co_await service().add_destination({.name = "ops", .url = "http://localhost"}, false));
  }
  alerts::Alerts& service() { return scene.node().service<alerts::Alerts>(); }
  Task<void> watch(int64_t for_ms) {
    require_ok(co_await service().add_rule(ExcursionModel(for_ms).rule("k", 20'000), true));
  }
  Task<void> join() {
    require_ok(co_await box.join(co_await scene.invite("north")));
    co_await scene.sleep(seconds(2));
  }
  int64_t now() const { return box.world.clock.wall().raw / 1000; }
  Task<void> write(std::string sensor, int value, int64_t pause = 1, int64_t age_ms = 0) {
    MUST(co_await box.run("INSERT INTO k.f (s, at, v) VALUES ('" + sensor + "', " + std::to_string(now() - age_ms) +
                          ", " + std::to_string(value) + ")"));
    co_await scene.sleep(seconds(pause));
  }
  Task<void> restart_hub_node(size_t machine) {
    co_await scene.crash_hub_node(machine);
    co_await scene.cluster.wake(machine, scene.dice.next());
  }
  // Waits, and compares the changes since the last call, sensor by sensor.
  Task<void> expect(std::string changes, int64_t time, int line = __builtin_LINE()) {
    co_await scene.sleep(seconds(time));
    std::map<std::string, std::string> by_sensor;
    for (const ReceivedChange& change : std::exchange(receiver.changes, {}))
      by_sensor[change.series] += alerts::tags_of(change.series)["s"] + ' ' + change.shown_state() + ';';
    std::string text;
    for (const auto& [sensor, its_changes] : by_sensor) text += its_changes;
    CHECK_MESSAGE(text == changes, "line " << line);
  }

  FleetScene& scene;
  FleetBox& box = scene.new_box("north");
  AlertReceiver receiver{};
};

inline void run_hub_alerts(uint32_t machines, size_t seed_count, Task<void> (*story)(HubAlerts&)) {
  for (const uint64_t seed : seeds(seed_count))
    run_cluster(seed, {.machines = machines, .factor = machines}, [&](SimCluster& cluster) -> Task<void> {
      FleetScene scene{cluster, SeededRng(seed)};
      HubAlerts hub{scene};
      co_await hub.begin();
      co_await story(hub);
      co_await scene.stop();
      co_await cluster.stop();
    });
}

}  // namespace ringlet::sim

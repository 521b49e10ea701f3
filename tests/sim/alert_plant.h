// A ring with a table, a destination and a receiver, on which simulations of alerts play their stories.
#pragma once

#include <doctest/doctest.h>

#include "tests/sim/alert_scene.h"
#include "tests/sim/ring_scene.h"

namespace ringlet::sim::alert_plant {

using alerts::Alerts;
using alerts::Rule;
using alerts::RuleKind;
using Link = AlertReceiver::Link;

inline Rule hot_rule() { return LimitModel::rule("k"); }
inline Rule quiet_rule() {
  return {.name = "quiet",
          .kind = RuleKind::silent,
          .to = {"ops"},
          .keyspace = "k",
          .table = "t",
          .for_ms = 10'000,
          .every_ms = 2000};
}
inline Rule health_rule() { return {.name = "health", .kind = RuleKind::health, .to = {"ops"}, .every_ms = 2000}; }

struct AlertPlant {
  SimCluster& cluster;
  AlertReceiver receiver{};
  size_t via = 0, read = 0;

  Task<void> begin() {
    receiver.connect(cluster);
    co_await cluster.found({});
    for (size_t m = 1; m < cluster.size(); ++m) co_await cluster.join(m);
    if (cluster.size() > 1) co_await settle(cluster, cluster.size());
    co_await cql("CREATE KEYSPACE k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': " +
                 std::to_string(cluster.size()) + "}");
    co_await cql(
        "CREATE TABLE k.t (s text, day int, at timestamp, v float, room text STATIC, PRIMARY KEY ((s, day), at)) "
        "WITH CLUSTERING ORDER BY (at DESC)");
    co_await add_destination("ops");
  }
  Task<void> ask(std::function<Task<Status>(Alerts&)> work) {
    require_ok(co_await cluster.ask(via, [&](Node& node) { return work(node.service<Alerts>()); }));
  }
  Task<void> add_destination(std::string name, alerts::Format format = alerts::Format::json) {
    const alerts::Destination to{
        .name = std::move(name), .url = "http://localhost", .format = format, .every_ms = 2000};
    co_await ask([&](Alerts& service) { return service.add_destination(to, false); });
  }
  Task<void> add(Rule rule) {
    co_await ask([&](Alerts& service) { return service.add_rule(rule, true); });
    co_await wait(1);
  }
  Task<void> cql(std::string text) {
    const auto done = co_await cluster.query(via, std::move(text), Consistency::one);
    require_ok(done ? Status{} : fail(done.error()));
  }
  int64_t now() const { return cluster.world(via).clock.wall().raw / 1000; }
  static std::string insert(const std::string& sensor, int value, int64_t at, int day = 0) {
    return "INSERT INTO k.t (s, day, at, v) VALUES ('" + sensor + "', " + std::to_string(day) + ", " +
           std::to_string(at) + ", " + std::to_string(value) + ")";
  }
  Task<void> write(const std::string& sensor, int value, int64_t ahead_ms = 0, int day = 0) {
    return cql(insert(sensor, value, now() + ahead_ms, day));
  }
  Task<void> wait(int64_t time) const {
    co_await Executor::current()->sleep_until(cluster.scheduler.now() + seconds(time));
  }
  Task<void> cut_power(size_t machine) {
    co_await cluster.crash(machine);
    co_await cluster.wake(machine, 1);
  }
  // Waits, and returns the changes since the last call.
  Task<std::string> news(int64_t time = 3) {
    co_await wait(time);
    std::string text;
    for (; read < receiver.changes.size(); ++read)
      text += receiver.changes[read].rule + ' ' + receiver.changes[read].series + ' ' +
              receiver.changes[read].shown_state() + ';';
    co_return text;
  }
  Task<void> expect(std::string changes, int64_t time = 3, int line = __builtin_LINE()) {
    const std::string received = co_await news(time);
    CHECK_MESSAGE(received == changes, "line " << line);
  }
  Task<size_t> history_size() {
    size_t size = 0;
    co_await ask([&](Alerts& service) -> Task<Status> {
      CO_TRY(const auto changes, co_await service.history("", 1000));
      size = changes.size();
      co_return Status{};
    });
    co_return size;
  }
  size_t evaluator() {
    const std::string address = cluster.node(via).node().service<Alerts>().local_overview().evaluator;
    MUST(!address.empty());
    return static_cast<size_t>(address.back() - '0');
  }
  void isolate(size_t machine) {
    for (size_t m = 0; m < cluster.size(); ++m) {
      cluster.network.cut(cluster.world(m).net, cluster.world(machine).net);
      cluster.network.cut(cluster.world(machine).net, cluster.world(m).net);
    }
  }
};

inline void run_plant(uint32_t machines, size_t seed_count, Task<void> (*story)(AlertPlant&)) {
  for (const uint64_t seed : seeds(seed_count))
    run_cluster(seed, {.machines = machines, .shards = 1 + seed % 2, .factor = machines},
                [&](SimCluster& cluster) -> Task<void> {
                  AlertPlant plant{cluster};
                  co_await plant.begin();
                  co_await story(plant);
                  co_await cluster.stop();
                });
}

}  // namespace ringlet::sim::alert_plant

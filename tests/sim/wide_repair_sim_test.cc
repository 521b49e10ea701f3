// Repair of a partition that has many pages, and of many tables.
#include <doctest/doctest.h>

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "core/env/clock.h"
#include "core/env/task.h"
#include "core/env/task_group.h"
#include "core/membership/repairs.h"
#include "core/replication/rules/consistency.h"
#include "tests/sim/statement_scene.h"
#include "tests/sim/storm.h"

namespace ringlet::sim {

TEST_CASE("sim: a repair of a wide partition sends little more than the pages that differ") {
  in_ring({.machines = 2, .factor = 2}, [](StatementScene& scene) -> Task<void> {
    constexpr int kWideRows = 100;
    constexpr size_t kValueBytes = 50'000;
    co_await scene.run(0, "CREATE TABLE k.wide (k int, c int, v text, PRIMARY KEY (k, c))");
    const std::string insert = "INSERT INTO k.wide (k, v, c) VALUES (1, '" + std::string(kValueBytes, 'v') + "', ";
    for (int row = 0; row < kWideRows; ++row)
      co_await scene.run(0, insert + std::to_string(row) + ")", Consistency::all);
    co_await scene.write_alone(0, "DELETE FROM k.wide WHERE k = 1 AND c = 40");
    co_await scene.write_alone(1, "INSERT INTO k.wide (k, c) VALUES (1, 1000)");
    const uint64_t before = scene.cluster.world(0).net.totals().bytes;
    require_ok(co_await scene.cluster.ask(0, repair_everything));
    CHECK_LT(scene.cluster.world(0).net.totals().bytes - before, kWideRows * kValueBytes / 3);
    for (const size_t machine : {0, 1})
      co_await scene.expect(machine, "SELECT c FROM k.wide WHERE k = 1 AND c IN (39, 40, 1000)", {39, 1000},
                            Consistency::one);
  });
}

TEST_CASE("sim: a repair that has spent minutes on one partition does not then idle for minutes") {
  in_ring(
      {.machines = 2, .factor = 1},
      [](StatementScene& scene) -> Task<void> {
        constexpr int kWideRows = 500;
        constexpr size_t kValueBytes = 100'000;
        co_await scene.run(0, "CREATE TABLE k.wide (k int, c int, v text, PRIMARY KEY (k, c))");
        const std::string insert = "INSERT INTO k.wide (k, v, c) VALUES (1, '" + std::string(kValueBytes, 'v') + "', ";
        for (int row = 0; row < kWideRows; ++row) co_await scene.run(0, insert + std::to_string(row) + ")");
        co_await scene.run(0,
                           "ALTER KEYSPACE k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 2}");
        const auto repair = [&]() -> Task<void> { require_ok(co_await scene.cluster.ask(0, repair_everything)); };
        TaskGroup repairing;
        repairing.spawn(repair());
        // The link is slow for two minutes, from the partition's first page on.
        const auto bytes = [&] { return scene.cluster.world(0).net.totals().bytes; };
        for (const uint64_t before = bytes(); bytes() < before + kValueBytes && repairing.running() != 0;)
          co_await scene.pass(micros(200));
        const Duration latency = std::exchange(scene.cluster.network.weather.usual_max, millis(400));
        co_await scene.pass(seconds(120));
        CHECK_EQ(repairing.running(), 1);
        scene.cluster.network.weather.usual_max = latency;
        co_await scene.pass(seconds(60));
        CHECK_EQ(repairing.running(), 0);
        co_await repairing.join();
        for (const size_t machine : {0, 1})
          co_await scene.expect(machine, "SELECT count(*) FROM k.wide", {kWideRows}, Consistency::one);
      },
      kRepairFillsFormat);
}

TEST_CASE("sim: a repair of many equal tables writes a few KiB for each, and is not repeated after a restart") {
  in_ring({.machines = 2, .factor = 2}, [](StatementScene& scene) -> Task<void> {
    constexpr size_t kTables = 150;
    for (size_t i = 1; i < kTables; ++i)
      co_await scene.run(0, "CREATE TABLE k.t" + std::to_string(i) + " (k int PRIMARY KEY)");
    const auto written = [&] { return scene.cluster.node(0).node().local().written_bytes(); };
    const auto as_the_command_does = [](Node& node) -> Task<Status> {
      std::vector<TableRef> tables;
      for (const auto& [name, table] : node.catalog().schema()->keyspace("k")->tables) tables.push_back(table);
      co_await node.repairs()->expect(tables);
      for (const TableRef& table : tables) {
        co_await node.repairs()->expect({table});
        CO_TRY_STATUS(co_await node.repairs()->repair(table));
      }
      co_return Status{};
    };
    const uint64_t before = written();
    require_ok(co_await scene.cluster.ask(0, as_the_command_does));
    CHECK_LT(written() - before, kTables * 6 * 1024);
    co_await scene.cluster.shut_down(0);
    co_await scene.cluster.heal();
    Node& node = scene.cluster.node(0).node();
    CHECK_FALSE(node.repairs()->has_unfinished());
    for (const auto& [name, table] : node.catalog().schema()->keyspace("k")->tables)
      CHECK(node.repairs()->was_repaired(table->id));
  });
}

}  // namespace ringlet::sim

// A node with the roll-up service and a table of readings, for the tests of roll-ups.
#pragma once

#include <doctest/doctest.h>

#include "core/features/rollup/rollups.h"
#include "tests/cql/with_node.h"

namespace ringlet::cqltest::rolled {

inline constexpr const char* kReadings = "CREATE TABLE r (d int, ts timestamp, temp int, vib int, PRIMARY KEY (d, ts))";

struct Plant {
  NodeScene& scene;
  Rollups& rollups;

  Task<void> run(std::string statement) const { (void)co_await scene.rows(std::move(statement)); }
  Task<void> settle() const { co_await scene.pass(seconds(130)); }
  Task<void> add(std::string table, uint64_t every = 60, std::string unit = "") const {
    const RollupWish wish{"test", std::move(table), every, {"avg", "sum", "min", "max"}, {}, "", std::move(unit)};
    const Status added = co_await rollups.add(wish);
    CHECK_EQ(added ? "" : added.error().detail, "");
    co_await settle();
  }
  Task<void> add_columns(std::vector<std::string> columns, std::string keep = "max") const {
    const RollupWish wish{"test", "r", 60, {std::move(keep)}, std::move(columns)};
    const Status added = co_await rollups.add(wish);
    CHECK_EQ(added ? "" : added.error().detail, "");
    co_await settle();
  }
  Task<std::string> columns_of(std::string table) const {
    return shown("SELECT column_name FROM system_schema.columns WHERE keyspace_name = 'test' AND table_name = '" +
                 table + "'");
  }
  // Cells joined by blanks, rows by semicolons.
  Task<std::string> shown(std::string select) const {
    std::string text;
    for (const Row& row : co_await scene.rows(std::move(select)))
      for (const std::string& cell : row) text += (text.empty() ? "" : &cell == row.data() ? "; " : " ") + cell;
    co_return text;
  }
  RollupStatus status() const { return rollups.status().at(0); }
};

inline void with_plant(std::vector<std::string> setup, const std::function<Task<void>(const Plant&)>& work,
                       const Guardrails& guardrails = {}) {
  SceneOptions options;
  options.guardrails = guardrails;
  options.setup = std::move(setup);
  with_node(options, [&work](NodeScene& scene) -> Task<void> {
    Rollups rollups(scene.node);
    rollups.start();
    const Plant plant{scene, rollups};
    co_await work(plant);
    co_await rollups.stop();
  });
}

inline std::string insert(int ms, int temp, const std::string& usings = "") {
  return "INSERT INTO r (d, ts, temp) VALUES (1, " + std::to_string(ms) + ", " + std::to_string(temp) + ") " + usings;
}

}  // namespace ringlet::cqltest::rolled

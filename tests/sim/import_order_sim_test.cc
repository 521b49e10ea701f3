// The order of imported points and live ones on a ring.
#include <doctest/doctest.h>

#include <string>

#include "core/features/ingest/service/ingest.h"
#include "tests/sim/combined_scene.h"
#include "tests/sim/ring_scene.h"
#include "tests/sim/row_help.h"

namespace ringlet::sim {
namespace {

Task<Status> store_point(Node& node, std::string line, bool is_import) {
  auto& service = node.service<ingest::Ingest>();
  ingest::LineSource lines("plant", 1000, service.arrival_ns());
  lines.feed(line, true);
  ingest::Writer writer{.level = Consistency::quorum};
  if (is_import) writer.history.emplace();
  CO_TRY_STATUS(co_await service.create_keyspace("plant", {}));
  co_return co_await service.store(lines, writer);
}

Task<void> corrections_follow_imports(SimCluster& cluster) {
  constexpr size_t kPoints = 50;
  for (size_t m = 0; m < cluster.size(); ++m) cluster.node(m).options().log.mode = LogMode::periodic;
  co_await cluster.found({});
  for (size_t m = 1; m < cluster.size(); ++m) co_await cluster.join(m);
  co_await settle(cluster, cluster.size());
  const Clock& clock = cluster.world(0).clock;
  for (size_t i = 0; i < kPoints; ++i) {
    co_await Executor::current()->sleep_until(clock.now() + seconds(3));
    const std::string time = std::to_string(clock.wall().raw);
    require_ok(co_await cluster.ask(0, [&](Node& node) { return store_point(node, "t v=\"wrong\" " + time, true); }));
    require_ok(co_await cluster.ask(1, [&](Node& node) { return store_point(node, "t v=\"right\" " + time, false); }));
  }
  combined::Records rows;
  require_ok(
      co_await cluster.ask(2, [&](Node& node) { return combined::select_on(node, {"SELECT v FROM plant.t"}, rows); }));
  CHECK_EQ(rows.size(), kPoints);
  for (auto& row : rows) CHECK_EQ(row["v"], "right");
}

TEST_CASE("sim: a point that another node takes in the same millisecond replaces an imported one") {
  run_cluster(1, {.machines = 3, .factor = 3, .services = true}, corrections_follow_imports);
}

}  // namespace
}  // namespace ringlet::sim

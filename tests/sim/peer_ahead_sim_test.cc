// A driver's write wins over a timestamp that is ahead of both the driver and its coordinator, and that only other nodes have.
#include <doctest/doctest.h>

#include "tests/sim/payloads.h"
#include "tests/sim/prepared_client.h"
#include "tests/sim/statement_scene.h"

namespace ringlet::sim::peer_ahead {
namespace {

constexpr int kKeys = 8;

std::string set_value(int k, int v) {
  return "UPDATE k.t SET v = " + std::to_string(v) + " WHERE k = " + std::to_string(k);
}
std::string get_value(int k) { return "SELECT v FROM k.t WHERE k = " + std::to_string(k); }

Task<void> send_as_driver(StatementScene& scene, size_t machine, std::string text, int64_t ahead_us = 0) {
  PreparedClient client;
  client.timestamp = scene.cluster.world(machine).clock.wall().raw + ahead_us;
  CHECK(co_await client.run(scene.cluster, machine, std::move(text), Consistency::quorum));
}

// Each value is smaller than the one before, so that it would also lose a tie.
Task<void> overwrite_in_every_way(StatementScene& scene, int k) {
  int v = 100;
  for (const size_t machine : {0, 1, 2, 0}) {
    co_await send_as_driver(scene, machine, set_value(k, --v), machine == 1 ? 5'000 : 0);
    co_await scene.expect(0, get_value(k), {v});
  }
  co_await send_as_driver(scene, 1, "BEGIN BATCH " + set_value(k, --v) + "; " + set_value(-1, 0) + "; APPLY BATCH");
  co_await scene.expect(0, get_value(k), {v});
  TaskGroup pipelined;
  for (int i = 0; i < 5; ++i) {
    pipelined.spawn(send_as_driver(scene, 2, set_value(k, --v)));
    co_await scene.pass(micros(300));
  }
  co_await pipelined.join();
  co_await scene.expect(0, get_value(k), {v});
  co_await send_as_driver(scene, 0, "DELETE FROM k.t WHERE k = " + std::to_string(k));
  co_await scene.expect(0, get_value(k), {});
}

Task<void> overwrite_future(SimCluster& cluster, Duration ahead, bool steps_back) {
  for (size_t m = 0; m < cluster.size(); ++m) cluster.world(m).clock.set_synchronized(ahead < seconds(60));
  std::vector<Table> tables = {table_of(1, "t", native_type(TypeKind::int_))};
  co_await cluster.found(std::move(tables));
  for (size_t m = 1; m < cluster.size(); ++m) co_await cluster.join(m);
  co_await settle(cluster, cluster.size());
  StatementScene scene{cluster};
  const int64_t future = cluster.world(0).clock.wall().raw + ahead.nanos / 1000;
  cluster.world(3).clock.jump_wall(ahead);
  for (int k = 0; k < kKeys; ++k) co_await scene.run(3, set_value(k, 100));
  CHECK_GE((co_await scene.run(3, "SELECT writetime(v) FROM k.t WHERE k = 1")).at(0), future);
  if (steps_back) scene.cluster.world(3).clock.jump_wall(Duration{-ahead.nanos});
  for (int k = 0; k < kKeys; ++k) co_await overwrite_in_every_way(scene, k);
}

}  // namespace

TEST_CASE("sim: a driver's writes and batches win over another node's timestamps from the future") {
  for (const uint32_t factor : {1u, 3u})
    for (const Duration ahead : {seconds(5), seconds(1200), seconds(2 * 86400)}) {
      INFO("factor " << factor << ", " << ahead.nanos / seconds(1).nanos << " s ahead");
      run_cluster(1, {.machines = 4, .shards = 2, .factor = factor},
                  [=](SimCluster& cluster) { return overwrite_future(cluster, ahead, factor == 3); });
    }
}

TEST_CASE("sim: a timestamp that a driver has set to last week stays there while another node is ahead") {
  in_ring({.factor = 1}, [](StatementScene& scene) -> Task<void> {
    scene.cluster.world(2).clock.jump_wall(seconds(1200));
    for (int k = 0; k < kKeys; ++k) {
      co_await scene.run(2, set_value(k, 1));
      co_await send_as_driver(scene, 0, set_value(k, 2), -seconds(7 * 86400).nanos / 1000);
      co_await scene.expect(0, get_value(k), {1});
    }
  });
}

}  // namespace ringlet::sim::peer_ahead

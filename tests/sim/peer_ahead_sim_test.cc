// A driver's write wins over a timestamp that is ahead of both the driver and its coordinator, and that only other nodes have.
#include <doctest/doctest.h>

#include "core/node/startup/clock_mark.h"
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

Task<void> start_ring(SimCluster& cluster, bool are_clocks_trusted) {
  for (size_t m = 0; m < cluster.size(); ++m) cluster.world(m).clock.set_synchronized(are_clocks_trusted);
  std::vector<Table> tables = {table_of(1, "t", native_type(TypeKind::int_))};
  co_await cluster.found(std::move(tables));
  for (size_t m = 1; m < cluster.size(); ++m) co_await cluster.join(m);
  co_await settle(cluster, cluster.size());
}

Task<void> overwrite_future(SimCluster& cluster, Duration ahead, bool steps_back) {
  co_await start_ring(cluster, ahead < seconds(60));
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

TEST_CASE("sim: a driver that is days behind a node wins in turn through that node and another, also with batches") {
  run_cluster(1, {.machines = 2, .factor = 1}, [](SimCluster& cluster) -> Task<void> {
    co_await start_ring(cluster, false);
    StatementScene scene{cluster};
    cluster.world(1).clock.jump_wall(seconds(3 * 86400));
    std::array<ClientState, 2> connections;
    const auto send = [&](size_t machine, std::string text) -> Task<void> {
      QueryOptions options;
      options.timestamp = cluster.world(0).clock.wall().raw;
      const RequestContext context = cluster.node(machine).context();
      const auto query = [&](Node& node) -> Task<Status> {
        CO_TRY_STATUS(co_await node.processor(ShardId{0}).query(text, options, connections.at(machine), context));
        co_return Status{};
      };
      require_ok(co_await cluster.ask(machine, query));
      co_await scene.pass(millis(100));
    };
    co_await send(1, set_value(-1, 0));
    for (int k = 0; k < 2 * kKeys; ++k) {
      co_await scene.run(1, set_value(k, 100));
      for (int v = 100; const size_t machine : {1, 0, 0, 1, 0, 1}) {
        const std::string update = set_value(k, --v);
        co_await send(machine,
                      k % 2 == 0 ? update : "BEGIN BATCH " + update + "; " + set_value(-1, 0) + "; APPLY BATCH");
        co_await scene.expect(0, get_value(k), {v});
      }
    }
    co_await scene.pass(seconds(60));
    const auto warnings = cluster.world(1).log.warnings_of("clock");
    CHECK_EQ(std::ranges::count_if(warnings, [](const std::string& line) { return line.contains("a driver's clock"); }),
             1);
  });
}

TEST_CASE("sim: a ring that was minutes ahead returns to the present for a clock repair, also after a power cut") {
  in_ring({}, [](StatementScene& scene) -> Task<void> {
    SimCluster& cluster = scene.cluster;
    cluster.world(2).clock.jump_wall(seconds(600));
    co_await scene.run(2, set_value(0, 1), Consistency::all);
    cluster.world(2).clock.jump_wall(seconds(-600));
    for (size_t m = 0; m < cluster.size(); ++m) {
      require_ok(co_await cluster.ask(m, [](Node& node) { return node.clock_mark().forget_future(); }));
      co_await cluster.crash(m);
      co_await cluster.wake(m, 1);
      co_await scene.pass(seconds(10));
    }
    co_await send_as_driver(scene, 0, set_value(1, 1));
    const Numbers written = co_await scene.run(1, "SELECT writetime(v) FROM k.t WHERE k = 1");
    CHECK_LE(written.at(0), cluster.world(0).clock.wall().raw);
  });
}

}  // namespace ringlet::sim::peer_ahead

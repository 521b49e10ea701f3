// What an idle ring sends, and that it still notices a dead member.
#include <doctest/doctest.h>

#include "tests/sim/site_scene.h"
#include "tests/sim/statement_scene.h"

namespace ringlet::sim {
namespace {

// Per message: TCP/IP with timestamps, a TLS record, a frame, half of an empty TCP acknowledgement, and longer addresses and log positions.
constexpr uint64_t kMessageOverheadBytes = 52 + 22 + 12 + 26 + 16;

Task<uint64_t> idle_megabytes_a_day(StatementScene& scene, size_t machine) {
  constexpr int64_t kSeconds = 120;
  co_await scene.run(0, "CREATE TABLE k.r (k int PRIMARY KEY, v int) WITH retention = {'max_age': '30d'}");
  co_await scene.pass(seconds(90));  // the new table's first repair
  const SimNet& net = scene.cluster.world(machine).net;
  const SimNet::Totals before = net.totals();
  co_await scene.pass(seconds(kSeconds));
  const uint64_t bytes =
      net.totals().bytes - before.bytes + (net.totals().messages - before.messages) * kMessageOverheadBytes;
  co_return bytes * (86'400 / kSeconds) / 1'000'000;
}

size_t leader_of(SimCluster& cluster) {
  size_t machine = 0;
  while (!cluster.node(machine).node().catalog().leads()) ++machine;
  return machine;
}

Task<void> found_three(SimCluster& cluster) {
  const std::vector<Table> tables{table_of(3, "t", native_type(TypeKind::int_))};
  co_await cluster.found(tables);
  for (size_t machine = 1; machine < 3; ++machine) co_await cluster.join(machine);
  co_await settle(cluster, 3);
}

}  // namespace

TEST_CASE("sim: an idle witness exchanges at most 40 MB a day, and keeps its leader") {
  run_cluster(1, {.factor = 2}, [](SimCluster& cluster) -> Task<void> {
    const std::vector<Table> tables{table_of(1, "t", native_type(TypeKind::int_))};
    co_await found_pair(cluster, tables);
    StatementScene scene{cluster};
    cluster.network.weather.usual_max = millis(150);
    const raft::Term term = cluster.node(0).node().catalog().stored_term();
    CHECK_LE(co_await idle_megabytes_a_day(scene, kWitnessMachine), 40);
    CHECK_EQ(cluster.node(0).node().catalog().stored_term().raw, term.raw);
  });
}

TEST_CASE("sim: the idle leader of a ring of three exchanges at most 150 MB a day") {
  run_cluster(1, {}, [](SimCluster& cluster) -> Task<void> {
    co_await found_three(cluster);
    StatementScene scene{cluster};
    CHECK_LE(co_await idle_megabytes_a_day(scene, leader_of(cluster)), 150);
  });
}

TEST_CASE("sim: a pair that has been idle continues within five seconds after either data node dies") {
  for (const uint64_t seed : seeds(24))
    run_cluster(seed, {.factor = 2}, [seed](SimCluster& cluster) -> Task<void> {
      const std::vector<Table> tables{table_of(1, "t", native_type(TypeKind::int_))};
      co_await found_pair(cluster, tables);
      StatementScene scene{cluster};
      const size_t dead = seed % 2, survivor = 1 - dead;
      if (seed % 3 == 0) cluster.network.weather.usual_max = millis(150);
      scene.be_patient(seconds(10));
      co_await scene.pass(millis(15000 + static_cast<int64_t>(seed % 24) * 211));
      const Instant limit = cluster.scheduler.now() + seconds(5);
      co_await cluster.crash(dead);
      while (!co_await cluster.query(survivor, "UPDATE k.t SET v = 5 WHERE k = 1") && cluster.scheduler.now() < limit)
        co_await scene.pass(millis(20));
      CHECK_LT(cluster.scheduler.now().nanos, limit.nanos);
    });
}

TEST_CASE("sim: an idle ring replaces a leader that dies, or whose disk hangs") {
  for (const uint64_t seed : seeds(6))
    run_cluster(seed, {}, [seed](SimCluster& cluster) -> Task<void> {
      co_await found_three(cluster);
      StatementScene scene{cluster};
      co_await scene.pass(millis(15000 + static_cast<int64_t>(seed % 6) * 270));
      const size_t leader = leader_of(cluster);
      if (seed % 2 == 0)
        co_await cluster.crash(leader);
      else
        scene.stall_disk(leader);
      scene.be_patient(seconds(10));
      co_await scene.run((leader + 1) % 3, "ALTER TABLE k.t ADD w int");
      cluster.world(leader).disk.clear_faults();
    });
}

}  // namespace ringlet::sim

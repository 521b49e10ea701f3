// Keyspaces that lose replicas: the rows that only those have reach the remaining ones, whatever the operator does next.
#include <doctest/doctest.h>

#include "core/membership/cleanups.h"
#include "core/membership/repairs.h"
#include "core/membership/ring_keeper.h"
#include "core/snapshot/ring_snapshots.h"
#include "tests/sim/statement_scene.h"

namespace ringlet::sim {
namespace {

constexpr size_t kRows = 40;
constexpr const char* kAll = "SELECT v FROM k.t";

std::string replicate_to(const std::string& factors) {
  return "ALTER KEYSPACE k WITH replication = {'class': 'NetworkTopologyStrategy', " + factors + "}";
}

Task<void> write_rows(StatementScene& scene, Consistency level) {
  for (size_t k = 0; k < kRows; ++k)
    co_await scene.run(0, "UPDATE k.t SET v = 1 WHERE k = " + std::to_string(k), level);
}

// Machines 0 and 2 are in dc0, and machine 1 is in dc1 and has the only copy. Machine 3, of dc1, has not joined.
void with_rows_in_dc1(Task<void> (*play)(StatementScene&), FormatVersion format = kNewestFormat) {
  run_cluster(1, {.machines = 4, .factor = 1, .centers = 2}, [play, format](SimCluster& cluster) -> Task<void> {
    StatementScene scene{cluster};
    for (size_t machine = 0; machine < cluster.size(); ++machine)
      cluster.node(machine).options().versions.supported = format;
    co_await cluster.found({table_of(1, "t", native_type(TypeKind::int_))});
    for (const size_t machine : {1, 2}) co_await cluster.join(machine);
    co_await settle(cluster, 3);
    co_await scene.run(0, replicate_to("'dc1': 1"));
    co_await scene.pass(seconds(90));
    co_await write_rows(scene, Consistency::quorum);
    co_await play(scene);
  });
}

// `ringlet decommission ADDRESS` without --accept-data-loss.
Task<Status> remove_dead(StatementScene& scene, std::string id) {
  const auto remove = [&id](Node& node) {
    return node.ring_keeper().let_go(id, false, node.repairs()->unrepaired_replications());
  };
  co_return co_await scene.cluster.ask(0, remove);
}

}  // namespace

TEST_SUITE("lower_replication_sim") {
  TEST_CASE("sim: the last replica gets the writes at QUORUM that it missed") {
    in_ring({}, [](StatementScene& scene) -> Task<void> {
      co_await scene.cluster.crash(2);
      co_await write_rows(scene, Consistency::quorum);
      co_await scene.run(0, "ALTER KEYSPACE k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}");
      co_await scene.pass(seconds(20));
      co_await scene.cluster.wake(2, 0);
      co_await scene.pass(seconds(90));
      co_await scene.expect(0, kAll, Numbers(kRows, 1));
    });
  }

  TEST_CASE("sim: a node that is decommissioned right after its data center was removed hands its rows over first") {
    with_rows_in_dc1([](StatementScene& scene) -> Task<void> {
      co_await scene.run(0, replicate_to("'dc0': 1"));
      require_ok(co_await scene.cluster.let_go(1, ""));
      for (int ms = 0; (co_await scene.cluster.node(0).node().catalog().ring())->nodes().size() > 2; ms += 10) {
        REQUIRE_LT(ms, 30000);
        co_await scene.pass(millis(10));
      }
      co_await scene.cluster.crash(1);
      co_await scene.expect(0, kAll, Numbers(kRows, 1));
    });
  }

  TEST_CASE("sim: a former replica that is down is not removed before it has handed its rows over") {
    with_rows_in_dc1([](StatementScene& scene) -> Task<void> {
      const std::string id = to_string(scene.cluster.node(1).node().info().host_id);
      co_await scene.cluster.crash(1);
      co_await scene.pass(seconds(10));
      co_await scene.run(0, replicate_to("'dc0': 1"));
      co_await scene.pass(seconds(90));
      co_await scene.cluster.crash(0);
      co_await scene.cluster.wake(0, 0);
      co_await scene.pass(seconds(90));
      const Status refused = co_await remove_dead(scene, id);
      REQUIRE_FALSE(refused);
      CHECK(refused.error().detail.contains("would lose the last copy of its rows in k.t"));

      co_await scene.cluster.wake(1, 0);
      co_await scene.pass(seconds(90));
      co_await scene.cluster.crash(1);
      co_await scene.pass(seconds(10));
      require_ok(co_await remove_dead(scene, id));
      co_await scene.expect(0, kAll, Numbers(kRows, 1));
    });
  }

  TEST_CASE("sim: a cleanup right after a change of replication drops no row that its new replicas lack") {
    in_ring(
        {.machines = 2, .factor = 1, .centers = 2},
        [](StatementScene& scene) -> Task<void> {
          const std::string alter = "ALTER KEYSPACE k WITH replication = {'class': 'NetworkTopologyStrategy', ";
          co_await scene.run(0, alter + "'dc1': 1}");
          co_await scene.pass(seconds(20));
          co_await scene.run(0, "UPDATE k.t SET v = 1 WHERE k = 1");
          co_await scene.run(0, alter + "'dc0': 1}");
          const auto clean = [](Node& node) -> Task<Status> {
            const std::atomic<bool> stopping{false};
            const CleanupParts parts{
                node.catalog(),      node.shards(), [&node] { return node.ring_snapshots().is_restoring(); },
                node.info().host_id, stopping,      node.repairs()};
            const auto done = co_await clean_up(parts, node.catalog().schema()->table("k", "t"));
            co_return done ? Status{} : fail(done.error());
          };
          CHECK_FALSE(co_await scene.cluster.ask(1, clean));
          co_await scene.pass(seconds(20));
          CHECK(co_await scene.cluster.ask(1, clean));
          co_await scene.expect(0, kAll, {1});
        },
        kRepairFillsFormat);
  }

  // From format version 5 on, the join waits for the former replica, which still serves the rows.
  TEST_CASE("sim: a former replica hands over all of its rows although a node has joined meanwhile") {
    with_rows_in_dc1(
        [](StatementScene& scene) -> Task<void> {
          co_await scene.cluster.crash(1);
          co_await scene.pass(seconds(10));
          co_await scene.run(0, replicate_to("'dc0': 1"));
          co_await scene.cluster.join(3);
          co_await scene.pass(seconds(30));
          co_await scene.cluster.wake(1, 0);
          co_await scene.pass(seconds(150));
          co_await scene.expect(0, kAll, Numbers(kRows, 1));
        },
        kRepairFillsFormat);
  }
}

}  // namespace ringlet::sim

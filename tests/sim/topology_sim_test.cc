// Changes of the topology finish or are rejected, leave the shares even, and keep the work that an interruption finds done.
#include <doctest/doctest.h>

#include "core/membership/change_blockers.h"
#include "core/membership/invitations.h"
#include "core/membership/rebalance.h"
#include "core/membership/repairs.h"
#include "core/membership/ring_keeper.h"
#include "core/replication/rules/token_allocator.h"
#include "tests/sim/statement_scene.h"

namespace ringlet::sim {
namespace {

constexpr size_t kTopologyRows = 200;

Task<void> write_rows(StatementScene& scene) {
  for (size_t k = 0; k < kTopologyRows; ++k)
    co_await scene.run(0, "UPDATE k.t SET v = 1 WHERE k = " + std::to_string(k));
}

Task<double> imbalance_of(SimCluster& cluster) {
  Catalog& catalog = cluster.node(0).node().catalog();
  const RingRef ring = co_await catalog.ring();
  co_return imbalance(Placement(ring, catalog.schema()->keyspace("k")->replication));
}

// The last machine streams about a row a second if `is_slow`.
Task<void> grow_ring(SimCluster& cluster, size_t nodes, bool is_slow) {
  co_await cluster.found({table_of(1, "t", native_type(TypeKind::int_))});
  if (is_slow) cluster.node(cluster.size() - 1).options().info.transfer_bytes_per_second = 50;
  for (size_t machine = 1; machine < nodes; ++machine) co_await cluster.join(machine);
  co_await settle(cluster, nodes);
}

// Gives an empty ring random tokens, of which the last node's lie close together.
Task<Status> scatter_tokens(Node& node) {
  SeededRng rng(1);
  const RingRef ring = co_await node.catalog().ring();
  CatalogCommand command{node.catalog().schema()->version, {}};
  for (RingNode member : ring->nodes()) {
    for (Token& token : member.tokens)
      token.raw = static_cast<int64_t>(rng.next() >> (member.id == ring->nodes().back().id ? 3 : 0));
    command.changes.emplace_back(PutNode{member});
  }
  CO_TRY_STATUS(co_await node.catalog().propose(std::move(command)));
  co_return Status{};
}

Task<void> until_rebalanced(StatementScene& scene) {
  for (int look = 0; look < 900 && !co_await scene.cluster.ask(0, check_rebalanced); ++look)
    co_await scene.pass(seconds(1));
  require_ok(co_await scene.cluster.ask(0, check_rebalanced));
}

bool is_rejected_for(const Status& status, const std::string& address) {
  return !status && status.error().code == Errc::invalid && status.error().detail.contains(address);
}

}  // namespace

TEST_CASE("sim: a ring that grows to nine nodes is within a tenth of even at every size") {
  run_cluster(1, {.machines = 9}, [](SimCluster& cluster) -> Task<void> {
    co_await grow_ring(cluster, 3, false);
    for (size_t machine = 3; machine < cluster.size(); ++machine) {
      co_await cluster.join(machine);
      co_await settle(cluster, machine + 1);
      CHECK_LT(co_await imbalance_of(cluster), 0.1);
    }
  });
}

TEST_CASE("sim: a rebalance evens out a ring in use, fails no write by itself, and loses nothing in power cuts") {
  for (const uint64_t seed : seeds(6))
    run_cluster(seed, {.machines = 5, .factor = seed % 2 == 0 ? 1u : 3u}, [seed](SimCluster& cluster) -> Task<void> {
      StatementScene scene{cluster};
      RingScene load{cluster, SeededRng(seed)};
      co_await grow_ring(cluster, 5, false);
      require_ok(co_await cluster.ask(0, scatter_tokens));
      CHECK_GT(co_await imbalance_of(cluster), 0.3);
      TaskGroup running;
      running.spawn(be_client(load));
      co_await scene.pass(seconds(4));
      cluster.network.weather.usual_max = millis(30);  // a move takes seconds
      require_ok(co_await cluster.ask(1, request_rebalance));
      const bool is_calm = seed % 3 == 0;
      if (!is_calm) running.spawn(cut_power(load));
      co_await scene.pass(seconds(20));
      load.ending = true;
      co_await running.join();
      co_await until_rebalanced(scene);
      co_await scene.pass(seconds(40));  // the former owners drop their rows
      CHECK_LT(co_await imbalance_of(cluster), 0.1);
      if (is_calm) CHECK(load.errors.empty());
      co_await check_rows(load, 5);
    });
}

TEST_CASE("sim: a rebalance gives way to a node that dies, and continues once that is removed") {
  run_cluster(1, {.machines = 5}, [](SimCluster& cluster) -> Task<void> {
    StatementScene scene{cluster};
    co_await grow_ring(cluster, 5, true);
    co_await write_rows(scene);
    require_ok(co_await cluster.ask(4, upset_and_rebalance));
    co_await scene.pass(seconds(3));
    CHECK((co_await cluster.node(0).node().catalog().ring())->token_mover() != nullptr);
    co_await cluster.crash(4);
    co_await scene.pass(seconds(10));
    CHECK((co_await cluster.node(0).node().catalog().ring())->token_mover() == nullptr);
    const std::string dead = cluster.world(4).net.address();
    CHECK(is_rejected_for(co_await cluster.ask(0, request_rebalance), dead));
    require_ok(co_await cluster.let_go(0, dead));
    co_await until_rebalanced(scene);
    CHECK_LT(co_await imbalance_of(cluster), 0.1);
    co_await scene.expect(0, "SELECT count(*) FROM k.t", {kTopologyRows}, Consistency::one);
  });
}

TEST_CASE("sim: a cancelled rebalance leaves the tokens where they were") {
  run_cluster(1, {.machines = 4}, [](SimCluster& cluster) -> Task<void> {
    StatementScene scene{cluster};
    co_await grow_ring(cluster, 4, true);
    co_await write_rows(scene);
    const double before = co_await imbalance_of(cluster);
    require_ok(co_await cluster.ask(3, upset_and_rebalance));
    co_await scene.pass(seconds(3));
    require_ok(co_await cluster.ask(1, [](Node& node) { return cancel_rebalance(node.catalog()); }));
    co_await until_rebalanced(scene);
    CHECK_EQ(co_await imbalance_of(cluster), before);
  });
}

TEST_CASE("sim: a replacement, a join or a leave that needs a dead node is rejected and names it") {
  in_ring({.machines = 5}, [](StatementScene& scene) -> Task<void> {
    SimCluster& cluster = scene.cluster;
    const std::string one = cluster.world(3).net.address(), other = cluster.world(4).net.address();
    const auto replace = [&](Node& node) -> Task<Status> {
      CO_TRY_STATUS(co_await node.invitations().invite(1, 1, one));
      co_return Status{};
    };
    const auto join = [](Node& node) -> Task<Status> {
      RingNode guest = node.membership().own_node();
      guest.id = random_uuid(1, 1);
      guest.address = "guest";
      CO_TRY_STATUS(co_await node.ring_keeper().let_in({.node = guest, .format = kNewestFormat}, {}));
      co_return Status{};
    };
    co_await cluster.crash(3);
    co_await scene.pass(seconds(10));
    CHECK(co_await cluster.ask(0, replace));
    CHECK(is_rejected_for(co_await cluster.let_go(2, ""), one));
    co_await cluster.crash(4);
    co_await scene.pass(seconds(10));
    CHECK(is_rejected_for(co_await cluster.ask(0, replace), other));
    CHECK(is_rejected_for(co_await cluster.ask(0, join), other));

    require_ok(co_await cluster.let_go(0, one));
    Node& first = cluster.node(0).node();
    const RingRef ring = co_await first.catalog().ring();
    CHECK(change_blockers(first.ring_keeper().state_of(ring, {})) == std::vector{other});
    require_ok(co_await cluster.let_go(0, other));
    co_await settle(cluster, 3);
  });
}

TEST_CASE("sim: telemetry on a node that is down does not hold up a join") {
  run_cluster(1, {.machines = 4}, [](SimCluster& cluster) -> Task<void> {
    StatementScene scene{cluster};
    co_await grow_ring(cluster, 3, false);
    co_await scene.run(0,
                       "CREATE KEYSPACE telemetry WITH replication = {'class': 'SimpleStrategy', 'replication_factor': "
                       "1} AND durable_writes = false");
    co_await scene.run(0, "CREATE TABLE telemetry.latest (k int PRIMARY KEY)");
    co_await cluster.crash(2);
    co_await scene.pass(seconds(10));
    co_await cluster.join(3);
    co_await scene.pass(seconds(20));
    const RingRef ring = co_await cluster.node(0).node().catalog().ring();
    CHECK_EQ(std::ranges::count(ring->nodes(), RingNode::State::normal, &RingNode::state), 4);
  });
}

TEST_CASE("sim: a joining node that was away keeps what it had fetched, and gets what it has missed") {
  for (const bool loses_power : {false, true})
    run_cluster(1, {.machines = 3}, [loses_power](SimCluster& cluster) -> Task<void> {
      StatementScene scene{cluster};
      co_await grow_ring(cluster, 2, true);
      co_await write_rows(scene);
      const auto seconds_until_far = [&]() -> Task<int> {
        int waited = 0;
        for (; waited < 900 && cluster.node(2).node().ring_keeper().transfer().done() < 0.8; ++waited)
          co_await scene.pass(seconds(1));
        co_return waited;
      };
      co_await cluster.join(2);
      const int at_first = co_await seconds_until_far();
      scene.cut_off(2);
      if (loses_power) co_await cluster.crash(2);
      co_await scene.pass(seconds(10));
      co_await scene.run(0, "DELETE FROM k.t WHERE k IN (1, 2)");
      co_await scene.run(0, "UPDATE k.t SET v = 11 WHERE k IN (3, 4)");
      cluster.network.mend();
      if (loses_power) co_await cluster.wake(2, 0);
      co_await scene.pass(seconds(at_first * 2 / 3));
      CHECK(co_await is_settled(cluster, 3));
      co_await scene.expect(2, "SELECT count(*), sum(v) FROM k.t", {kTopologyRows - 2, kTopologyRows + 18},
                            Consistency::one);
    });
}

TEST_CASE("sim: a repair with a replica down synchronizes the others and names it") {
  in_ring({}, [](StatementScene& scene) -> Task<void> {
    SimCluster& cluster = scene.cluster;
    co_await scene.run(0, "ALTER TABLE k.t WITH gc_grace_seconds = 0");  // its hints expire at once
    co_await cluster.crash(2);
    scene.cut(0, 1);
    co_await scene.run(0, "UPDATE k.t SET v = 1 WHERE k = 1", Consistency::one);
    co_await scene.pass(seconds(10));
    cluster.network.mend();
    co_await scene.pass(seconds(3));
    co_await scene.expect(1, "SELECT v FROM k.t", {}, Consistency::one);
    RepairReport report;
    const auto repair = [&](Node& node) -> Task<Status> {
      CO_TRY(report, co_await node.repairs()->repair(node.catalog().schema()->table("k", "t"), Repairs::IfAway::go_on));
      co_return Status{};
    };
    require_ok(co_await cluster.ask(0, repair));
    CHECK(report.away == std::set{cluster.world(2).net.address()});
    co_await scene.expect(1, "SELECT v FROM k.t", {1}, Consistency::one);
    const uint64_t incomplete = report.incomplete;
    co_await cluster.wake(2, 0);
    co_await scene.pass(seconds(3));
    require_ok(co_await cluster.ask(0, repair));
    CHECK(report.away.empty());
    CHECK_EQ(report.parts, incomplete);
    co_await scene.expect(2, "SELECT v FROM k.t", {1}, Consistency::one);
  });
}

}  // namespace ringlet::sim

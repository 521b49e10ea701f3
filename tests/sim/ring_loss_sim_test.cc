// Rings that lose more than a moment of one node: two nodes at once, a coordinator's hints, the work of a transfer or a repair.
#include <doctest/doctest.h>

#include "core/membership/repairs.h"
#include "core/membership/ring_keeper.h"
#include "tests/sim/statement_scene.h"

namespace ringlet::sim {
namespace {

using Scene = StatementScene;
using std::to_string;

constexpr size_t kRows = 60;

Task<void> fill(Scene& scene) {
  for (size_t k = 0; k < kRows; ++k)
    co_await scene.run(0, "UPDATE k.t SET v = 1 WHERE k = " + to_string(k), Consistency::all);
}

Task<void> expect_rows(Scene& scene, size_t rows) {
  CHECK_EQ((co_await scene.run(0, "SELECT k FROM k.t", Consistency::all)).size(), rows);
}

// How far a machine's transfer is: the first share above `least` that is shown; 0: none in two minutes.
Task<double> share_above(Scene& scene, size_t machine, double least) {
  for (int look = 0; look < 1200; ++look, co_await scene.pass(millis(100)))
    if (const double share = scene.cluster.node(machine).node().ring_keeper().transfer().done(); share > least)
      co_return share;
  co_return 0;
}

// The last of four machines hands over about a row a second.
Task<void> begin_slow_leave(Scene& scene) {
  SimCluster& cluster = scene.cluster;
  co_await cluster.found({table_of(1, "t", native_type(TypeKind::int_))});
  cluster.node(3).options().info.transfer_bytes_per_second = 50;
  for (const size_t machine : {1, 2, 3}) co_await cluster.join(machine);
  co_await settle(cluster, 4);
  co_await fill(scene);
  require_ok(co_await cluster.let_go(3, ""));
}

std::string id_of(SimCluster& cluster, size_t machine) {
  return to_string(cluster.node(machine).node().info().host_id);
}

// Deletions are older than any grace then, and gone where nothing keeps them.
Task<void> repair_and_compact_a_month_later(Scene& scene, std::vector<size_t> machines) {
  SimCluster& cluster = scene.cluster;
  const Table table = table_of(1, "t", native_type(TypeKind::int_));
  for (const size_t machine : machines)
    if (cluster.is_up(machine)) co_await cluster.shut_down(machine);
  co_await scene.pass(seconds(30 * 86400));
  for (const size_t machine : machines) co_await cluster.wake(machine, 0);
  co_await scene.pass(seconds(4));
  for (const size_t machine : machines) {
    require_ok(co_await cluster.ask(machine, repair_everything));
    require_ok(co_await cluster.node(machine).flush(table));
    require_ok(co_await cluster.node(machine).compact(table));
  }
}

}  // namespace

TEST_CASE("sim: a replica whose disk stalls costs a read at QUORUM little, though that replica lacks the row") {
  in_ring({}, [](Scene& scene) -> Task<void> {
    scene.stall_disk(1);
    for (size_t k = 0; k < 9; ++k) {
      co_await scene.run(0, "UPDATE k.t SET v = 1 WHERE k = " + to_string(k));
      const Instant asked = scene.cluster.scheduler.now();
      co_await scene.expect(k % 3, "SELECT v FROM k.t WHERE k = " + to_string(k), {1});
      CHECK_LT((scene.cluster.scheduler.now() - asked).nanos, millis(100).nanos);
    }
    scene.cluster.world(1).disk.clear_faults();
  });
}

TEST_CASE("sim: a replica gets what it has missed, though the coordinator lost its power before the hint was stored") {
  in_ring({}, [](Scene& scene) -> Task<void> {
    for (size_t machine = 0; machine < 3; ++machine) require_ok(co_await scene.cluster.ask(machine, repair_everything));
    scene.cut(0, 2);
    co_await scene.run(0, "UPDATE k.t SET v = 7 WHERE k = 1");
    co_await scene.cluster.crash(0);
    co_await scene.cluster.heal();
    co_await scene.expect(2, "SELECT v FROM k.t WHERE k = 1", {}, Consistency::one);
    co_await scene.pass(seconds(320));
    co_await scene.expect(2, "SELECT v FROM k.t WHERE k = 1", {7}, Consistency::one);
  });
}

TEST_CASE("sim: a repair of several tables that a power cut has ended goes on with those that it had not begun") {
  in_ring({}, [](Scene& scene) -> Task<void> {
    for (size_t machine = 0; machine < 3; ++machine) require_ok(co_await scene.cluster.ask(machine, repair_everything));
    scene.cut(0, 2);
    co_await scene.run(0, "UPDATE k.t SET v = 7 WHERE k = 1");
    Node& asked = scene.cluster.node(1).node();
    const auto begin = [&asked](Node&) -> Task<Status> {
      co_await asked.repairs()->expect({asked.catalog().schema()->keyspace("k")->tables.at("t")});
      co_return Status{};
    };
    require_ok(co_await scene.cluster.ask(1, begin));
    for (const size_t machine : {0, 1}) co_await scene.cluster.crash(machine);
    co_await scene.cluster.heal();
    co_await scene.pass(seconds(20));
    co_await scene.expect(2, "SELECT v FROM k.t WHERE k = 1", {7}, Consistency::one);
  });
}

TEST_CASE("sim: a replacement that loses its power goes on fetching about where it was") {
  in_ring({}, [](Scene& scene) -> Task<void> {
    SimCluster& cluster = scene.cluster;
    co_await fill(scene);
    co_await cluster.crash(2);
    cluster.network.weather.usual_max = millis(400);
    co_await cluster.replace(2);
    REQUIRE_GT(co_await share_above(scene, 2, 0.8), 0.8);
    co_await cluster.crash(2);
    co_await cluster.wake(2, 0);
    CHECK_GT(co_await share_above(scene, 2, 0), 0.4);
    cluster.network.mend();
    co_await settle(cluster, 3);
    CHECK_EQ((co_await scene.run(2, "SELECT k FROM k.t", Consistency::one)).size(), kRows);
  });
}

TEST_CASE("sim: a node leaves at the rate that it is given, and after a power cut goes on about where it was") {
  run_cluster(1, {.machines = 4}, [](SimCluster& cluster) -> Task<void> {
    Scene scene{cluster};
    co_await begin_slow_leave(scene);
    const Instant began = cluster.scheduler.now();
    REQUIRE_GT(co_await share_above(scene, 3, 0.8), 0.8);
    CHECK_GT((cluster.scheduler.now() - began).nanos, seconds(15).nanos);
    co_await cluster.crash(3);
    co_await cluster.wake(3, 0);
    CHECK_GT(co_await share_above(scene, 3, 0), 0.4);
    co_await settle(cluster, 3);
    for (const size_t machine : {0, 1, 2})
      CHECK_EQ((co_await scene.run(machine, "SELECT k FROM k.t", Consistency::one)).size(), kRows);
  });
}

TEST_CASE("sim: what a read at QUORUM has shown while a node leaves is there when the node has left") {
  run_cluster(1, {.machines = 4}, [](SimCluster& cluster) -> Task<void> {
    Scene scene{cluster};
    co_await begin_slow_leave(scene);
    REQUIRE_GT(co_await share_above(scene, 3, 0.5), 0.5);
    scene.cut(2, 0);
    scene.cut(2, 1);
    std::set<size_t> shown;
    const auto write_and_read = [&](size_t k) -> Task<void> {
      (void)co_await cluster.query(2, "UPDATE k.t SET v = 2 WHERE k = " + to_string(k));
      const auto seen = co_await cluster.query(2, "SELECT v FROM k.t WHERE k = " + to_string(k));
      if (seen && numbers_in(*seen) == Numbers{2}) shown.insert(k);
    };
    TaskGroup clients;
    for (size_t k = 0; k < kRows; ++k) clients.spawn(write_and_read(k));
    co_await clients.join();
    co_await scene.pass(seconds(90));
    REQUIRE(cluster.node(0).node().coordinator(ShardId{0}).replicas()->ring()->nodes().size() == 3);
    for (const size_t k : shown) co_await scene.expect(0, "SELECT v FROM k.t WHERE k = " + to_string(k), {2});
  });
}

TEST_CASE("sim: an increment that too few replicas are alive for is Unavailable, whichever node finds that out") {
  in_ring({.machines = 5}, [](Scene& scene) -> Task<void> {
    co_await scene.run(0, "CREATE TABLE k.c (k int PRIMARY KEY, n counter)");
    for (const size_t dead : {3, 4}) co_await scene.cluster.crash(dead);
    scene.cut(1, 2);
    co_await scene.pass(seconds(10));
    for (size_t k = 0; k < kRows; ++k) {
      const auto done = co_await scene.cluster.query(0, "UPDATE k.c SET n = n + 1 WHERE k = " + to_string(k));
      if (!done) CHECK_EQ(done.error().code, Errc::unavailable);
    }
  });
}

TEST_CASE("sim: hints for a node that leaves as soon as it is back, or is let go, reach who takes over") {
  for (const bool comes_back : {true, false})
    run_cluster(1, {.machines = 4, .factor = 1}, [comes_back](SimCluster& cluster) -> Task<void> {
      Scene scene{cluster};
      co_await cluster.found({table_of(1, "t", native_type(TypeKind::int_))});
      for (const size_t machine : {1, 2, 3}) co_await cluster.join(machine);
      co_await settle(cluster, 4);
      const std::string away = id_of(cluster, 3);
      co_await cluster.shut_down(3);
      co_await scene.pass(seconds(5));
      for (size_t k = 0; k < kRows; ++k)
        co_await scene.run(0, "UPDATE k.t SET v = 1 WHERE k = " + to_string(k), Consistency::any);
      if (comes_back) co_await cluster.wake(3, 0);
      require_ok(co_await cluster.let_go(comes_back ? 3 : 0, comes_back ? "" : away));
      co_await settle(cluster, 3);
      co_await expect_rows(scene, kRows);
    });
}

TEST_CASE("sim: two nodes of five that are dead are let go together, and all rows have three copies again") {
  in_ring({.machines = 5}, [](Scene& scene) -> Task<void> {
    SimCluster& cluster = scene.cluster;
    co_await fill(scene);
    const std::string dead[] = {id_of(cluster, 3), id_of(cluster, 4)};
    for (const size_t machine : {3, 4}) co_await cluster.crash(machine);
    for (const std::string& id : dead) {
      co_await scene.pass(seconds(10));
      require_ok(co_await cluster.let_go(0, id));
    }
    co_await settle(cluster, 3);
    for (size_t machine = 0; machine < 3; ++machine)
      CHECK_EQ((co_await scene.run(machine, "SELECT k FROM k.t", Consistency::one)).size(), kRows);
  });
}

TEST_CASE("sim: a node that was said to be dead answers no read when it runs again") {
  in_ring({.machines = 5}, [](Scene& scene) -> Task<void> {
    SimCluster& cluster = scene.cluster;
    co_await fill(scene);
    const std::string dead = id_of(cluster, 3);
    for (const size_t machine : {3, 4})
      co_await cluster.crash(machine);  // the second one keeps the removal from ending
    co_await scene.pass(seconds(10));
    require_ok(co_await cluster.let_go(0, dead));
    co_await cluster.wake(3, 0);
    co_await scene.pass(seconds(5));
    CHECK_FALSE(co_await cluster.query(3, "SELECT k FROM k.t", Consistency::one));
  });
}

TEST_CASE("sim: a node stays that cannot leave for a dead one, which is let go first") {
  in_ring({.machines = 5}, [](Scene& scene) -> Task<void> {
    SimCluster& cluster = scene.cluster;
    co_await fill(scene);
    const std::string dead = id_of(cluster, 4);
    co_await cluster.crash(4);  // unnoticed so far, or the next command would be rejected
    require_ok(co_await cluster.let_go(3, ""));
    co_await scene.pass(seconds(10));
    require_ok(co_await cluster.let_go(0, dead));
    co_await settle(cluster, 4);
    co_await expect_rows(scene, kRows);
  });
}

TEST_CASE("sim: a node of three does not leave while another is down, and names that one") {
  in_ring({}, [](Scene& scene) -> Task<void> {
    SimCluster& cluster = scene.cluster;
    co_await cluster.crash(2);
    co_await scene.pass(seconds(10));
    const Status left = co_await cluster.let_go(0, "");
    CHECK((!left && left.error().detail.contains("start " + cluster.world(2).net.address() + " first")));
  });
}

TEST_CASE("sim: a replacement that cannot fetch for a second dead node is let go with that one") {
  in_ring({.machines = 5}, [](Scene& scene) -> Task<void> {
    SimCluster& cluster = scene.cluster;
    co_await fill(scene);
    const std::string dead = id_of(cluster, 4);
    co_await cluster.crash(3);
    co_await scene.pass(seconds(10));
    co_await cluster.crash(4);  // unnoticed so far, or the replacement would be rejected
    co_await cluster.replace(3);
    co_await scene.pass(seconds(20));
    const std::string replacement = id_of(cluster, 3);
    CHECK_FALSE(co_await cluster.let_go(0, dead));
    co_await cluster.crash(3);
    co_await scene.pass(seconds(10));
    for (const std::string& id : {replacement, dead}) require_ok(co_await cluster.let_go(0, id));
    co_await settle(cluster, 3);
    co_await expect_rows(scene, kRows);
  });
}

TEST_CASE("sim: deleted rows are not back with a node that is no replica of them any more, and was away since then") {
  run_cluster(1, {.machines = 4}, [](SimCluster& cluster) -> Task<void> {
    Scene scene{cluster};
    co_await cluster.found({table_of(1, "t", native_type(TypeKind::int_))});
    for (const size_t machine : {1, 2}) co_await cluster.join(machine);
    co_await settle(cluster, 3);
    co_await fill(scene);
    co_await cluster.join(3);
    co_await settle(cluster, 4);
    co_await cluster.shut_down(1);
    for (size_t k = 0; k < kRows; ++k) co_await scene.run(0, "DELETE FROM k.t WHERE k = " + to_string(k));
    co_await repair_and_compact_a_month_later(scene, {0, 1, 2, 3});
    require_ok(co_await cluster.let_go(3, ""));
    co_await settle(cluster, 3);
    co_await expect_rows(scene, 0);
  });
}

TEST_CASE("sim: the batch of a coordinator that is lost is finished as soon as the ring knows, before the next loss") {
  in_ring({}, [](Scene& scene) -> Task<void> {
    SimCluster& cluster = scene.cluster;
    for (const size_t holder : {0, 2}) cluster.network.cut(cluster.world(holder).net, cluster.world(1).net);
    CHECK_FALSE(co_await cluster.query(
        1, "BEGIN BATCH INSERT INTO k.t (k, v) VALUES (1, 1); INSERT INTO k.t (k, v) VALUES (2, 1); APPLY BATCH"));
    co_await scene.expect(0, "SELECT v FROM k.t", {});
    co_await cluster.crash(1);
    cluster.network.mend();
    co_await cluster.replace(1);
    co_await scene.pass(millis(300));
    co_await scene.expect(0, "SELECT v FROM k.t", {1, 1});
  });
}

TEST_CASE("sim: deleted rows are not back with a node that is no replica, and has held their batch for a month") {
  in_ring({.factor = 1, .centers = 2}, [](Scene& scene) -> Task<void> {
    SimCluster& cluster = scene.cluster;
    co_await scene.run(0, "ALTER KEYSPACE k WITH replication = {'class': 'NetworkTopologyStrategy', 'dc0': 2}");
    co_await scene.pass(seconds(20));
    co_await scene.run(
        0, "BEGIN BATCH INSERT INTO k.t (k, v) VALUES (1, 7); INSERT INTO k.t (k, v) VALUES (2, 7); APPLY BATCH");
    co_await cluster.crash(1);  // of the other data centre, before the batch's end is on its medium
    co_await scene.run(0, "DELETE FROM k.t WHERE k IN (1, 2)");
    co_await repair_and_compact_a_month_later(scene, {0, 2});
    co_await cluster.heal();
    co_await scene.pass(seconds(20));
    co_await expect_rows(scene, 0);
  });
}

}  // namespace ringlet::sim

// `ringlet ring recover` after the loss of a majority, and `ringlet role recover` in a ring.
#include <doctest/doctest.h>

#include "core/membership/ring_keeper.h"
#include "core/node/offline/recover_role.h"
#include "tests/sim/site_scene.h"
#include "tests/sim/statement_scene.h"

namespace ringlet::sim {
namespace {

constexpr int kRecoveredRows = 40;

Task<void> fill_and_lose(StatementScene& scene, std::vector<size_t> machines) {
  for (int key = 0; key < kRecoveredRows; ++key)
    co_await scene.run(0, "UPDATE k.t SET v = 1 WHERE k = " + std::to_string(key), Consistency::all);
  for (const size_t machine : machines) co_await scene.cluster.crash(machine);
}

Task<void> expect_rejected(SimCluster& cluster, size_t machine, std::string words,
                           RecoveryRequest request = {.is_confirmed = true}) {
  const auto plan = co_await recover_on(cluster, machine, std::move(request));
  const std::string said = plan ? "a plan" : plan.error().detail;
  CHECK_MESSAGE(said.contains(words), said);
}

bool has_table(SimCluster& cluster, size_t machine, const char* name) {
  return cluster.node(machine).node().catalog().schema()->table("k", name) != nullptr;
}

// Five machines of which 2, 3 and 4 are lost. Machine 0 is stopped, and has missed the table k.late.
Task<void> leave_first_behind(StatementScene& scene) {
  co_await scene.cluster.crash(0);
  co_await scene.pass(seconds(5));
  co_await scene.run(1, "CREATE TABLE k.late (k int PRIMARY KEY)");
  for (const size_t machine : {2, 3, 4}) co_await scene.cluster.crash(machine);
}

}  // namespace

TEST_CASE("sim: the second of two nodes is recovered with all rows, and the first is rejected when it returns") {
  in_ring({.machines = 2, .factor = 2}, [](StatementScene& scene) -> Task<void> {
    SimCluster& cluster = scene.cluster;
    co_await fill_and_lose(scene, {0, 1});
    CHECK(co_await recover_on(cluster, 1));
    co_await cluster.wake(1, 0);
    co_await settle(cluster, 1);
    co_await scene.run(1, "ALTER KEYSPACE k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}");
    co_await scene.run(1, "DELETE FROM k.t WHERE k = 0");
    co_await cluster.wake(0, 0);
    const Status served = co_await wait_until_serving(cluster, 0);
    CHECK((!served && served.error().detail.contains("recovered without it")));
    CHECK(has_logged(cluster, 1, "has returned and was rejected"));
    co_await scene.expect(1, "SELECT count(*) FROM k.t", {kRecoveredRows - 1});

    co_await cluster.crash(0);
    co_await expect_rejected(cluster, 0, "recovered without it");
    cluster.node(0).options().info.is_export_only = true;
    co_await cluster.wake(0, 0);
    co_await scene.expect(0, "SELECT count(*) FROM k.t", {kRecoveredRows}, Consistency::one);
    for (const char* change :
         {"DELETE FROM k.t WHERE k = 1", "DELETE FROM k.t WHERE k = 1 IF EXISTS", "TRUNCATE k.t", "DROP TABLE k.t"})
      CHECK_FALSE(co_await cluster.query(0, change, Consistency::one));
  });
}

TEST_CASE("sim: a running survivor follows a recovery, and every row of either survivor reaches both") {
  in_ring({.machines = 5, .factor = 4}, [](StatementScene& scene) -> Task<void> {
    co_await fill_and_lose(scene, {0, 2, 3, 4});
    const auto plan = co_await recover_on(scene.cluster, 3);
    CHECK((plan && plan->survivors.size() == 2 && plan->lost_rows.tables.empty()));
    co_await scene.cluster.wake(3, 0);
    co_await settle(scene.cluster, 2);
    co_await scene.run(1, "CREATE TABLE k.later (k int PRIMARY KEY)");
    for (const size_t machine : {1, 3})
      co_await scene.expect(machine, "SELECT count(*) FROM k.t", {kRecoveredRows}, Consistency::one);
  });
}

TEST_CASE("sim: a recovery is rejected while a majority answers, and its preview changes nothing") {
  in_ring({}, [](StatementScene& scene) -> Task<void> {
    SimCluster& cluster = scene.cluster;
    co_await fill_and_lose(scene, {0, 1});
    co_await expect_rejected(cluster, 0, "needs no recovery");
    co_await cluster.crash(2);
    co_await expect_rejected(cluster, 0, "needs no recovery", {.survivors = {"node 2"}, .is_confirmed = true});
    co_await expect_rejected(cluster, 0, "'nowhere' does not name", {.survivors = {"nowhere"}, .is_confirmed = true});
    const auto preview = co_await recover_on(cluster, 0, {});
    CHECK((preview && preview->lost.size() == 2 && preview->short_keyspaces.size() == 1));
    co_await cluster.heal();
    co_await settle(cluster, 3);
    co_await scene.expect(0, "SELECT count(*) FROM k.t", {kRecoveredRows}, Consistency::all);
  });
}

TEST_CASE("sim: a recovery runs on the survivor with the newest catalog, and a stopped survivor follows later") {
  in_ring({.machines = 5}, [](StatementScene& scene) -> Task<void> {
    SimCluster& cluster = scene.cluster;
    co_await leave_first_behind(scene);
    co_await expect_rejected(cluster, 0, "node 1 has a newer catalog");
    co_await cluster.crash(1);
    CHECK(co_await recover_on(cluster, 1, {.survivors = {"node 0"}, .is_confirmed = true}));
    co_await cluster.wake(1, 0);
    co_await expect_rejected(cluster, 0, "already been recovered");
    co_await cluster.wake(0, 0);
    co_await settle(cluster, 2);
    CHECK(has_table(cluster, 0, "late"));
  });
}

TEST_CASE("sim: a survivor keeps its tables instead of following a recovery from an older catalog") {
  in_ring({.machines = 5}, [](StatementScene& scene) -> Task<void> {
    SimCluster& cluster = scene.cluster;
    co_await leave_first_behind(scene);
    co_await cluster.crash(1);
    CHECK(co_await recover_on(cluster, 0, {.survivors = {"node 1"}, .is_confirmed = true}));
    for (const size_t machine : {0, 1}) co_await cluster.wake(machine, 0);
    co_await scene.pass(seconds(15));
    CHECK(has_table(cluster, 1, "late"));
    for (const size_t machine : {0, 1}) CHECK(has_logged(cluster, machine, "does not follow the recovery"));
  });
}

TEST_CASE("sim: two recoveries of one ring never merge") {
  in_ring({.machines = 5}, [](StatementScene& scene) -> Task<void> {
    SimCluster& cluster = scene.cluster;
    co_await fill_and_lose(scene, {0, 1, 2, 3, 4});
    CHECK(co_await recover_on(cluster, 0, {.survivors = {"node 1"}, .is_confirmed = true}));
    CHECK(co_await recover_on(cluster, 1, {.survivors = {"node 0"}, .is_confirmed = true}));
    for (const size_t machine : {0, 1}) co_await cluster.wake(machine, 0);
    co_await scene.pass(seconds(5));
    for (const size_t machine : {0, 1})
      CHECK_FALSE(
          cluster.node(machine).node().ring_keeper().sight_of(cluster.node(1 - machine).node().info().host_id).answers);
    co_await scene.run(0, "CREATE TABLE k.first (k int PRIMARY KEY)");
    co_await scene.run(1, "CREATE TABLE k.second (k int PRIMARY KEY)");
    for (int key = 0; key < kRecoveredRows; ++key)
      CHECK_FALSE(co_await cluster.query(0, "SELECT v FROM k.t WHERE k = " + std::to_string(key), Consistency::two));
    co_await scene.pass(seconds(15));
    CHECK((has_table(cluster, 0, "first") && !has_table(cluster, 0, "second")));
    CHECK((has_table(cluster, 1, "second") && !has_table(cluster, 1, "first")));
    for (const size_t machine : {0, 1}) CHECK(has_logged(cluster, machine, "another recovery"));
  });
}

TEST_CASE("sim: a recovery that loses power at any fsync can be repeated, also in a ring that is not finalized") {
  bool was_cut = true;
  for (uint64_t nth = 1; was_cut; nth += cut_stride())
    run_cluster(nth, {.machines = 2, .factor = 2}, [&](SimCluster& cluster) -> Task<void> {
      StatementScene scene{cluster};
      cluster.node(0).options().versions.supported = kFirstFormat;
      co_await cluster.found({table_of(1, "t", native_type(TypeKind::int_))});
      co_await cluster.join(1);
      co_await settle(cluster, 2);
      co_await fill_and_lose(scene, {0, 1});
      SimDisk& disk = cluster.world(1).disk;
      cluster.world(1).restart(0);
      disk.plan({.kind = FaultKind::crash, .op = DiskOp::sync, .nth = nth});
      (void)co_await recover_on(cluster, 1);
      was_cut = disk.faults_fired() > 0;
      disk.clear_faults();
      const auto again = co_await recover_on(cluster, 1);
      CHECK((again || again.error().detail.contains("needs no recovery")));
      co_await cluster.wake(1, nth);
      co_await settle(cluster, 1);
      CHECK(cluster.node(1).node().catalog().format() == kFirstFormat);
      co_await scene.expect(1, "SELECT count(*) FROM k.t", {kRecoveredRows}, Consistency::one);
    });
}

TEST_CASE("sim: a recovered password waits for a majority, then works on every node and is audited") {
  in_ring({.services = true}, [](StatementScene& scene) -> Task<void> {
    SimCluster& cluster = scene.cluster;
    require_ok(co_await cluster.node(0).node().logins().make_administrator("admin", "forgotten"));
    for (const size_t machine : {0, 1, 2}) co_await cluster.crash(machine);
    cluster.world(0).restart(0);
    CHECK(co_await recover_role(cluster.world(0).env, "admin", "recovered"));
    cluster.world(0).disk.crash();
    co_await cluster.heal();
    co_await scene.pass(seconds(10));
    CHECK(co_await cluster.node(2).node().logins().log_in({"admin", "recovered", "here"}));
    CHECK_FALSE(co_await cluster.node(2).node().logins().log_in({"admin", "forgotten", "here"}));
    CHECK(has_logged(cluster, 0, "'admin' was given a new password"));
  });
}

}  // namespace ringlet::sim

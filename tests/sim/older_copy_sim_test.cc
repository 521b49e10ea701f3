// Members whose directories go back to an older copy, catalogs that diverge because of that, and recoveries beside a running majority.
#include <doctest/doctest.h>

#include "core/features/health/health_monitor.h"
#include "core/membership/peers.h"
#include "tests/sim/figures.h"
#include "tests/sim/site_scene.h"
#include "tests/sim/statement_scene.h"

namespace ringlet::sim {
namespace {

constexpr const char* kClaimRow = "INSERT INTO k.t (k, v) VALUES (-1, 1) IF NOT EXISTS";

using Play = std::function<Task<void>(StatementScene&)>;

void in_site(uint64_t seed, bool has_witness, const Play& play) {
  const ClusterOptions options{.shards = 1 + (seed % 2), .factor = has_witness ? 2U : 3U, .services = true};
  run_cluster(seed, options, [&](SimCluster& cluster) -> Task<void> {
    std::vector<Table> tables = {table_of(1, "t", native_type(TypeKind::int_))};
    cluster.node(kWitnessMachine).options().info.is_witness = has_witness;
    co_await cluster.found(std::move(tables));
    for (const size_t machine : {1, 2}) co_await cluster.join(machine);
    co_await settle(cluster, 3);
    StatementScene scene{cluster};
    co_await play(scene);
  });
}

DiskState snapshot_of(SimCluster& cluster, size_t machine) {
  return survivor_of(cluster.world(machine).disk.state(), 0);
}

Task<void> start_from_copy(SimCluster& cluster, size_t machine, DiskState copy) {
  if (cluster.is_up(machine)) co_await cluster.crash(machine);
  cluster.world(machine).disk.restart(std::move(copy));
  co_await cluster.wake(machine, 0);
}

Task<bool> has_finding(SimCluster& cluster, size_t machine, std::string code) {
  bool is_found = false;
  const auto look = [&](Node& node) -> Task<Status> {
    CO_TRY(const Verdict verdict, co_await node.service<HealthMonitor>().look());
    is_found = std::ranges::count(verdict.findings, code, &Finding::code) > 0;
    co_return Status{};
  };
  require_ok(co_await cluster.ask(machine, look));
  co_return is_found;
}

bool knows_table(SimCluster& cluster, size_t machine, const char* name) {
  return cluster.node(machine).node().catalog().schema()->table("k", name) != nullptr;
}

Task<void> expect_no_quorum(SimCluster& cluster, size_t machine) {
  for (const char* text : {"SELECT v FROM k.t WHERE k = 0", kClaimRow})
    CHECK_MESSAGE(!co_await cluster.query(machine, text), text, " through node ", machine);
}

// Machine 0 has only the table k.a, and the others only k.b. Nobody who saw machine 1 commit k.a was running when it went back.
Task<void> split_catalog(StatementScene& scene, int later_changes = 0) {
  SimCluster& cluster = scene.cluster;
  co_await cluster.crash(2);
  co_await scene.pass(seconds(5));
  DiskState copy = snapshot_of(cluster, 1);
  co_await scene.run(0, "CREATE TABLE k.a (k int PRIMARY KEY)");
  co_await scene.run(0, "INSERT INTO k.a (k) VALUES (7)");
  co_await cluster.crash(0);
  co_await start_from_copy(cluster, 1, std::move(copy));
  co_await cluster.wake(2, 0);
  co_await scene.pass(seconds(6));
  co_await scene.run(1, "CREATE TABLE k.b (k int PRIMARY KEY)");
  for (int change = 0; change < later_changes; ++change)
    co_await scene.run(1, "ALTER TABLE k.b WITH comment = '" + std::to_string(change) + "'");
  if (later_changes > 0) {  // the history must also be on disk
    co_await scene.pass(seconds(3));
    for (const size_t machine : {1, 2}) co_await cluster.crash(machine);
    for (const size_t machine : {1, 2}) co_await cluster.wake(machine, 0);
    co_await scene.pass(seconds(6));
  }
  co_await cluster.wake(0, 0);
  co_await scene.pass(seconds(6));
}

}  // namespace

TEST_CASE(
    "sim: a snapshot of a running node loses nothing, however soon after the last write the node goes back to it") {
  for (const uint64_t seed : seeds(8))
    in_site(seed, seed % 4 < 2, [seed](StatementScene& scene) -> Task<void> {
      SimCluster& cluster = scene.cluster;
      const bool has_witness = seed % 4 < 2;
      const size_t restored = seed / 4 % 2, other = 1 - restored, coordinator = seed % 3 == 0 ? restored : other;
      co_await scene.run(0, "UPDATE k.t SET v = 1 WHERE k = 9");
      if (!has_witness) co_await cluster.crash(2);
      co_await scene.pass(seconds(5));
      DiskState copy = snapshot_of(cluster, restored);
      co_await scene.run(coordinator, "UPDATE k.t SET v = 2 WHERE k = 0");
      co_await scene.run(coordinator, "DELETE FROM k.t WHERE k = 9");
      co_await scene.expect(coordinator, kClaimRow, {1});
      co_await start_from_copy(cluster, restored, std::move(copy));
      co_await scene.pass(millis(50));

      co_await cluster.crash(other);
      if (!has_witness) co_await cluster.wake(2, 0);
      co_await scene.pass(seconds(10));
      for (const size_t machine : {restored, size_t{2}}) co_await expect_no_quorum(cluster, machine);

      co_await cluster.wake(other, 0);
      co_await scene.pass(seconds(10));
      co_await settle(cluster, 3);
      co_await cluster.crash(other);
      co_await scene.pass(seconds(6));
      co_await scene.expect(restored, "SELECT k, v FROM k.t WHERE k IN (0, 9)", {0, 2});
      CHECK_EQ((co_await scene.run(restored, kClaimRow)).at(0), 0);
    });
}

TEST_CASE("sim: in a ring of two, either node catches up from an older copy, although only one of them votes") {
  for (const uint64_t seed : seeds(8))
    run_cluster(seed, {.machines = 2, .factor = 2, .services = true}, [seed](SimCluster& cluster) -> Task<void> {
      std::vector<Table> tables = {table_of(1, "t", native_type(TypeKind::int_))};
      co_await cluster.found(std::move(tables));
      co_await cluster.join(1);
      co_await settle(cluster, 2);
      StatementScene scene{cluster};
      const size_t restored = seed % 8 < 6 ? 0 : 1, other = 1 - restored;
      co_await cluster.shut_down(restored);
      DiskState copy = snapshot_of(cluster, restored);
      co_await cluster.wake(restored, 0);
      co_await scene.pass(seconds(10));
      co_await scene.run(0, "CREATE TABLE k.a (k int PRIMARY KEY)");
      co_await scene.run(0, "INSERT INTO k.a (k) VALUES (7)");
      cluster.node(restored).options().is_restored = seed % 2 == 0;
      if (seed % 4 == 0) co_await cluster.crash(other);  // it then sends a snapshot instead of entries
      co_await start_from_copy(cluster, restored, std::move(copy));
      if (seed % 4 == 0) {
        CHECK_FALSE(co_await cluster.query(restored, "CREATE TABLE k.b (k int PRIMARY KEY)"));
        co_await cluster.wake(other, 0);
      }
      co_await scene.pass(seconds(20));
      co_await settle(cluster, 2);
      for (const size_t machine : {0, 1}) CHECK_FALSE(co_await has_finding(cluster, machine, "older_copy"));
      co_await scene.run(restored, "CREATE TABLE k.b (k int PRIMARY KEY)");
      co_await scene.expect(restored, kClaimRow, {1});
      co_await cluster.crash(other);
      co_await scene.expect(restored, "SELECT k FROM k.a", {7}, Consistency::one);
    });
}

TEST_CASE("sim: a restored witness lets no stale node take over") {
  in_site(1, true, [](StatementScene& scene) -> Task<void> {
    SimCluster& cluster = scene.cluster;
    co_await cluster.crash(kWitnessMachine);
    DiskState copy = snapshot_of(cluster, kWitnessMachine);
    co_await cluster.wake(kWitnessMachine, 0);
    co_await scene.pass(seconds(5));
    co_await cluster.crash(1);
    co_await scene.pass(seconds(6));
    co_await scene.expect(0, kClaimRow, {1});
    co_await cluster.crash(0);
    co_await start_from_copy(cluster, kWitnessMachine, std::move(copy));
    co_await cluster.wake(1, 0);
    co_await scene.pass(seconds(20));
    co_await expect_no_quorum(cluster, 1);
    CHECK(co_await has_finding(cluster, 1, "older_copy"));

    co_await cluster.wake(0, 0);
    co_await scene.pass(seconds(10));
    co_await settle(cluster, 3);
    CHECK_FALSE(co_await has_finding(cluster, 1, "older_copy"));
    co_await cluster.crash(0);
    co_await scene.pass(seconds(6));
    CHECK_EQ((co_await scene.run(1, kClaimRow)).at(0), 0);
  });
}

TEST_CASE("sim: a copy that no running member can detect waits for the others if it is declared") {
  in_site(1, false, [](StatementScene& scene) -> Task<void> {
    SimCluster& cluster = scene.cluster;
    co_await cluster.crash(2);
    co_await scene.pass(seconds(5));
    DiskState copy = snapshot_of(cluster, 1);
    co_await scene.run(0, "CREATE TABLE k.a (k int PRIMARY KEY)");
    co_await scene.run(0, "UPDATE k.t SET v = 2 WHERE k = 0");
    co_await cluster.crash(0);
    cluster.node(1).options().is_restored = true;
    co_await start_from_copy(cluster, 1, std::move(copy));
    co_await scene.pass(seconds(2));
    cluster.node(1).options().is_restored = false;
    co_await cluster.crash(1);  // the declaration lasts
    for (const size_t machine : {1, 2}) co_await cluster.wake(machine, 0);
    co_await scene.pass(seconds(10));
    for (const size_t machine : {1, 2}) co_await expect_no_quorum(cluster, machine);
    CHECK_FALSE(co_await cluster.query(2, "CREATE TABLE k.b (k int PRIMARY KEY)"));
    co_await scene.run(1, "UPDATE k.t SET v = 3 WHERE k = 1", Consistency::one);

    co_await cluster.wake(0, 0);
    co_await scene.pass(seconds(10));
    co_await settle(cluster, 3);
    CHECK(knows_table(cluster, 1, "a"));
    co_await scene.expect(1, "SELECT v FROM k.t WHERE k IN (0, 1)", {2, 3}, Consistency::one);
  });
}

TEST_CASE("sim: an older copy catches up after the removal of a dead node that it was waiting for") {
  in_site(1, false, [](StatementScene& scene) -> Task<void> {
    SimCluster& cluster = scene.cluster;
    co_await cluster.crash(2);
    co_await scene.pass(seconds(5));
    if (cluster.node(1).node().catalog().leads())
      require_ok(co_await cluster.ask(
          1, [&](Node& node) { return node.catalog().hand_over(cluster.node(0).node().info().host_id); }));
    co_await scene.pass(seconds(1));
    DiskState copy = snapshot_of(cluster, 1);
    co_await scene.run(0, "UPDATE k.t SET v = 2 WHERE k = 0");
    co_await start_from_copy(cluster, 1, std::move(copy));
    co_await scene.pass(seconds(10));
    CHECK(co_await has_finding(cluster, 1, "older_copy"));
    require_ok(co_await cluster.let_go(0, "node 2"));
    co_await scene.pass(seconds(10));
    co_await settle(cluster, 2);
    CHECK_FALSE(co_await has_finding(cluster, 1, "older_copy"));
    co_await scene.expect(1, "SELECT v FROM k.t", {2}, Consistency::one);
  });
}

TEST_CASE(
    "sim: after a power cut of the whole site under load, any two members serve QUORUM and nobody counts as a copy") {
  for (const uint64_t seed : seeds(6))
    in_site(seed, seed % 2 == 0, [seed](StatementScene& scene) -> Task<void> {
      SimCluster& cluster = scene.cluster;
      RingScene load{.cluster = cluster, .dice = SeededRng(seed), .asked = 2};
      TaskGroup tasks, cuts;
      tasks.spawn(be_client(load));
      co_await load.sleep_up_to(3000);
      load.ending = true;
      for (const size_t machine : {0, 1, 2}) cuts.spawn(cluster.crash(machine));
      co_await cuts.join();
      co_await tasks.join();
      const size_t absent = seed / 2 % 3, asked = absent == 0 ? 1 : 0;
      for (const size_t machine : {0, 1, 2})
        if (machine != absent) co_await cluster.wake(machine, seed);
      co_await scene.pass(seconds(10));
      for (const int key : load.acknowledged)
        co_await scene.expect(asked, "SELECT v FROM k.t WHERE k = " + std::to_string(key), {key});
      co_await cluster.heal();
      for (const size_t machine : {0, 1, 2}) CHECK_FALSE(has_logged(cluster, machine, "older copy"));
    });
}

TEST_CASE("sim: under load, any one, two or all members go back to snapshots, and the ring serves again by itself") {
  for (const uint64_t seed : seeds(8))
    in_site(seed, seed % 3 == 0, [seed](StatementScene& scene) -> Task<void> {
      SimCluster& cluster = scene.cluster;
      RingScene load{.cluster = cluster, .dice = SeededRng(seed), .asked = 2};
      TaskGroup clients;
      clients.spawn(be_client(load));
      const size_t first = load.dice.below(3), count = seed % 4 < 2 ? 1 : seed % 4;
      std::map<size_t, DiskState> copies;
      std::set<int> in_copies;
      for (size_t i = 0; i < count; ++i) {
        co_await load.sleep_up_to(1500);
        if (i == 0) in_copies = load.acknowledged;
        copies.emplace((first + i) % 3, snapshot_of(cluster, (first + i) % 3));
      }
      co_await scene.pass(seconds(1));
      load.ending = count > 1;
      if (count == 1) co_await scene.run(0, "CREATE TABLE k.a (k int PRIMARY KEY)");
      for (const auto& [machine, copy] : copies) co_await cluster.crash(machine);
      co_await load.sleep_up_to(4000);
      for (auto& [machine, copy] : copies) co_await start_from_copy(cluster, machine, std::move(copy));
      co_await scene.pass(seconds(10));
      load.ending = true;
      co_await clients.join();
      co_await settle(cluster, 3);
      if (count > 1) load.acknowledged = in_copies;  // later rows may have been only on the nodes that went back
      co_await check_rows(load, 2);
      co_await scene.run(1, "CREATE TABLE k.b (k int PRIMARY KEY)");
      for (const size_t machine : {0, 1, 2}) CHECK_EQ(knows_table(cluster, machine, "a"), count == 1);
      add_figure("directories that went back", count);
    });
}

TEST_CASE("sim: diverged catalogs stop quorums and schema changes on both sides, and a recovery keeps either side") {
  for (const size_t kept : {0, 1})
    in_site(1 + kept, false, [kept](StatementScene& scene) -> Task<void> {
      SimCluster& cluster = scene.cluster;
      co_await split_catalog(scene);
      for (const size_t machine : {0, 1, 2}) co_await cluster.crash(machine);
      co_await cluster.heal();
      co_await scene.pass(seconds(10));
      for (const size_t machine : {0, 1, 2}) {
        CHECK(co_await has_finding(cluster, machine, "catalogs_diverged"));
        co_await expect_no_quorum(cluster, machine);
        const auto dropped = co_await cluster.query(machine, "DROP TABLE k.t");
        CHECK((!dropped && dropped.error().detail.contains("diverged")));
        co_await scene.run(machine, "UPDATE k.t SET v = 1 WHERE k = 1", Consistency::one);
        CHECK_EQ(knows_table(cluster, machine, "a"), machine == 0);
        CHECK_EQ(knows_table(cluster, machine, "b"), machine != 0);
      }
      co_await scene.expect(0, "SELECT k FROM k.a", {7}, Consistency::one);

      co_await cluster.shut_down(kept);
      const auto plan = co_await recover_on(cluster, kept);
      REQUIRE_MESSAGE(plan, plan.error().detail);
      CHECK_EQ(plan->survivors.size(), 1 + kept);
      co_await cluster.wake(kept, 0);
      co_await scene.pass(seconds(5));
      co_await settle(cluster, 1 + kept);
      co_await scene.run(kept, "CREATE TABLE k.c (k int PRIMARY KEY)");
      CHECK_FALSE(co_await has_finding(cluster, kept, "catalogs_diverged"));
      CHECK(knows_table(cluster, kept, kept == 0 ? "a" : "b"));

      const size_t lost = 1 - kept;
      CHECK(has_logged(cluster, lost, "--export-only"));
      co_await cluster.crash(lost);
      cluster.node(lost).options().info.is_export_only = true;
      co_await cluster.wake(lost, 0);
      co_await scene.expect(lost, lost == 0 ? "SELECT k FROM k.a" : "SELECT k FROM k.b",
                            lost == 0 ? Numbers{7} : Numbers{}, Consistency::one);
    });
}

TEST_CASE("sim: diverged catalogs are detected although one side has made hundreds of changes since") {
  in_site(1, false, [](StatementScene& scene) -> Task<void> {
    co_await split_catalog(scene, 300);
    for (const size_t machine : {0, 1, 2}) CHECK(co_await has_finding(scene.cluster, machine, "catalogs_diverged"));
    co_await scene.expect(0, "SELECT k FROM k.a", {7}, Consistency::one);
  });
}

TEST_CASE("sim: a member remembers how far it has seen another, also through a power cut of both") {
  for (const bool changes_schema : {false, true})
    in_site(1, false, [changes_schema](StatementScene& scene) -> Task<void> {
      SimCluster& cluster = scene.cluster;
      co_await cluster.crash(2);
      co_await scene.pass(seconds(40));
      DiskState copy = snapshot_of(cluster, 1);
      co_await scene.run(0, changes_schema ? "ALTER TABLE k.t ADD w int" : "UPDATE k.t SET v = 2 WHERE k = 0");
      co_await scene.pass(seconds(changes_schema ? 3 : 35));
      co_await cluster.crash(0);
      co_await start_from_copy(cluster, 1, std::move(copy));
      co_await cluster.wake(0, 0);
      co_await scene.pass(seconds(5));
      CHECK(has_logged(cluster, 1, "older copy"));
    });
}

TEST_CASE("sim: a recovery on a node that was only cut off does not stop the majority, also after its restart") {
  in_site(1, false, [](StatementScene& scene) -> Task<void> {
    SimCluster& cluster = scene.cluster;
    scene.cut_off(2);
    co_await scene.pass(seconds(6));
    co_await scene.run(0, "UPDATE k.t SET v = 1 WHERE k = 0");
    co_await cluster.shut_down(2);
    CHECK(co_await recover_on(cluster, 2));
    co_await cluster.wake(2, 0);
    co_await scene.pass(seconds(10));
    co_await cluster.heal();
    for (const size_t machine : {0, 1, 2}) CHECK(co_await has_finding(cluster, machine, "rival_ring"));
    co_await scene.run(1, "CREATE TABLE k.a (k int PRIMARY KEY)");

    for (const size_t machine : {0, 1}) co_await cluster.crash(machine);
    co_await cluster.heal();
    co_await scene.pass(seconds(5));
    co_await scene.expect(1, "SELECT v FROM k.t WHERE k = 0", {1});
    co_await cluster.crash(2);
    require_ok(co_await cluster.let_go(0, "node 2"));
    co_await settle(cluster, 2);
  });
}

}  // namespace ringlet::sim

// Two data nodes and a witness, one rule at a time. storm_sim_test.cc has them under all faults at once.
#include <doctest/doctest.h>

#include "core/features/health/health_monitor.h"
#include "core/membership/ring_keeper.h"
#include "tests/sim/site_scene.h"
#include "tests/sim/statement_scene.h"

namespace ringlet::sim {
namespace {

void in_pair(const std::function<Task<void>(StatementScene&)>& play, uint64_t seed = 1,
             FormatVersion format = kNewestFormat) {
  run_cluster(seed, {.machines = 4, .factor = 2}, [&play, format](SimCluster& cluster) -> Task<void> {
    for (size_t machine = 0; machine < cluster.size(); ++machine)
      cluster.node(machine).options().versions.supported = format;
    co_await found_pair(cluster, {table_of(1, "t", native_type(TypeKind::int_))});
    StatementScene scene{cluster};
    co_await play(scene);
  });
}

Task<void> lose_partner(StatementScene& scene, size_t machine) {
  co_await scene.cluster.crash(machine);
  co_await scene.pass(seconds(5));
}

// The executor of metadata.db stands still, and with it the commit log, which checks its files there.
void hang_disk(SimCluster& cluster, size_t machine, Duration time) {
  cluster.world(machine).local.pause_until(cluster.scheduler.now() + time);
}

// Machine 0 has missed the write of v = 2, and machine 1 is down.
Task<void> leave_only_stale_node(StatementScene& scene) {
  co_await scene.run(0, "UPDATE k.t SET v = 1 WHERE k = 0");
  co_await lose_partner(scene, 0);
  co_await scene.run(1, "UPDATE k.t SET v = 2 WHERE k = 0");
  co_await scene.cluster.crash(1);
  co_await scene.cluster.wake(0, 0);
  co_await scene.pass(seconds(20));
}

Task<void> expect_unavailable(StatementScene& scene, size_t machine, std::string text,
                              Consistency level = Consistency::quorum) {
  const auto answer = co_await scene.cluster.query(machine, text, level);
  CHECK_MESSAGE((!answer && answer.error().code == Errc::unavailable), text);
}

// Hints older than gc_grace_seconds are dropped, so only the catching up can bring what the partner missed.
Task<void> let_hints_expire(StatementScene& scene, size_t holder) {
  co_await scene.run(holder, "ALTER TABLE k.t WITH gc_grace_seconds = 1");
  co_await scene.pass(seconds(3));
}

}  // namespace

TEST_CASE("sim: QUORUM and conditional writes continue within five seconds after either data node dies") {
  for (const uint64_t seed : seeds(12))
    in_pair(
        [seed](StatementScene& scene) -> Task<void> {
          SimCluster& cluster = scene.cluster;
          const size_t dead = seed % 2, survivor = 1 - dead;
          if (seed % 3 == 0) cluster.network.weather.usual_max = millis(150);
          scene.be_patient(seconds(10));
          co_await scene.run(dead, "UPDATE k.t SET v = 1 WHERE k = 0");
          co_await scene.pass(millis(static_cast<int64_t>(seed % 12) * 83));
          const Instant limit = cluster.scheduler.now() + seconds(5);
          co_await cluster.crash(dead);
          while (!co_await cluster.query(survivor, "UPDATE k.t SET v = 5 WHERE k = 1") &&
                 cluster.scheduler.now() < limit)
            co_await scene.pass(millis(20));
          co_await scene.expect(survivor, "UPDATE k.t SET v = 2 WHERE k = 0 IF v = 1", {1});
          co_await scene.expect(survivor, "SELECT v FROM k.t WHERE k = 0", {2});
          CHECK_LT(cluster.scheduler.now().nanos, limit.nanos);
          for (const Consistency level : {Consistency::all, Consistency::two})
            co_await expect_unavailable(scene, survivor, "SELECT v FROM k.t WHERE k = 0", level);
        },
        seed);
}

TEST_CASE("sim: the partner takes over from a node whose disk fails, which catches up when the disk works again") {
  for (const uint64_t seed : seeds(4))
    in_pair(
        [seed](StatementScene& scene) -> Task<void> {
          SimCluster& cluster = scene.cluster;
          const size_t broken = seed % 2, healthy = 1 - broken;
          co_await scene.pass(seconds(5));
          for (const DiskOp op : {DiskOp::write, DiskOp::sync})
            cluster.world(broken).disk.plan({.kind = FaultKind::io_error, .op = op, .for_good = true});
          CHECK_FALSE(co_await cluster.query(healthy, "UPDATE k.t SET v = 1 WHERE k = 1"));
          co_await scene.pass(seconds(5));
          co_await scene.expect(healthy, "INSERT INTO k.t (k, v) VALUES (0, 2) IF NOT EXISTS", {1});
          cluster.world(broken).disk.clear_faults();
          co_await scene.pass(seconds(30));
          co_await lose_partner(scene, healthy);
          co_await scene.expect(broken, "SELECT v FROM k.t WHERE k = 0", {2});
        },
        seed);
}

TEST_CASE("sim: QUORUM and conditional writes continue within five seconds after either data node's disk hangs") {
  for (const uint64_t seed : seeds(12))
    in_pair(
        [seed](StatementScene& scene) -> Task<void> {
          SimCluster& cluster = scene.cluster;
          const size_t hung = seed % 2, healthy = 1 - hung;
          if (seed % 3 == 0) cluster.network.weather.usual_max = millis(50);
          scene.be_patient(seconds(10));
          co_await scene.pass(millis(10'000 + (static_cast<int64_t>(seed % 12) * 83)));
          const Instant limit = cluster.scheduler.now() + seconds(5);
          hang_disk(cluster, hung, seconds(15));
          co_await scene.pass(seconds(1));
          while (!co_await cluster.query(healthy, "UPDATE k.t SET v = 1 WHERE k = 0") &&
                 cluster.scheduler.now() < limit)
            co_await scene.pass(millis(20));
          co_await scene.expect(healthy, "UPDATE k.t SET v = 2 WHERE k = 0 IF v = 1", {1});
          CHECK_LT(cluster.scheduler.now().nanos, limit.nanos);
          CHECK(has_logged(cluster, healthy, "is marked stale: QUORUM now depends on the other data node"));
          co_await scene.pass(seconds(20));
          co_await lose_partner(scene, healthy);
          co_await scene.expect(hung, "SELECT v FROM k.t WHERE k = 0", {2});
        },
        seed);
}

TEST_CASE("sim: a disk that stalls for three seconds causes no takeover") {
  in_pair([](StatementScene& scene) -> Task<void> {
    for (const size_t machine : {0, 1, 0}) {
      co_await scene.pass(seconds(10));
      hang_disk(scene.cluster, machine, millis(3400));
    }
    co_await scene.pass(seconds(10));
    CHECK_FALSE(has_logged(scene.cluster, kWitnessMachine, "is marked stale"));
    co_await scene.run(0, "ALTER TABLE k.t ADD w int");
  });
}

TEST_CASE("sim: the witness reports that the disk of the only current node fails") {
  run_cluster(1, {.machines = 3, .factor = 2}, [](SimCluster& cluster) -> Task<void> {
    cluster.node(2).enable_services();
    co_await found_pair(cluster, {table_of(1, "t", native_type(TypeKind::int_))});
    StatementScene scene{cluster};
    const auto is_reported = [&cluster] {
      const auto is_it = [](const Finding& one) {
        return one.code == "peer_disk_fails" && one.level == HealthLevel::bad;
      };
      return std::ranges::any_of(cluster.node(2).node().service<HealthMonitor>().latest().findings, is_it);
    };
    co_await lose_partner(scene, 0);
    cluster.world(1).disk.plan({.kind = FaultKind::io_error, .op = DiskOp::sync, .for_good = true});
    CHECK_FALSE(co_await cluster.query(1, "UPDATE k.t SET v = 1 WHERE k = 1"));
    co_await scene.pass(seconds(20));
    CHECK(is_reported());
    cluster.world(1).disk.clear_faults();
    co_await scene.pass(seconds(20));
    CHECK_FALSE(is_reported());
  });
}

TEST_CASE("sim: a stale node and the witness never serve a quorum") {
  in_pair([](StatementScene& scene) -> Task<void> {
    co_await leave_only_stale_node(scene);
    for (const char* text : {"SELECT v FROM k.t WHERE k = 0", "UPDATE k.t SET v = 3 WHERE k = 0",
                             "UPDATE k.t SET v = 3 WHERE k = 0 IF v = 1"})
      co_await expect_unavailable(scene, 0, text);
    co_await scene.expect(0, "SELECT v FROM k.t WHERE k = 0", {1}, Consistency::one);
    co_await scene.cluster.wake(1, 0);
    co_await settle(scene.cluster, 3);
    co_await scene.expect(0, "SELECT v FROM k.t WHERE k = 0", {2});
  });
}

TEST_CASE("sim: the only current copy is given up only with accept-data-loss") {
  in_pair([](StatementScene& scene) -> Task<void> {
    SimCluster& cluster = scene.cluster;
    co_await leave_only_stale_node(scene);
    RingKeeper& keeper = cluster.node(0).node().ring_keeper();
    const Status removed = co_await keeper.let_go("node 1", false, {}),
                 replaced = co_await keeper.check_replacement_is_lossless("node 1", {});
    CHECK((!removed && removed.error().detail.contains("--accept-data-loss")));
    CHECK((!replaced && replaced.error().detail.contains("--accept-data-loss")));
    require_ok(co_await keeper.accept_loss_of("node 1"));
    co_await scene.expect(0, "SELECT v FROM k.t WHERE k = 0", {1});
    co_await cluster.replace(1);
    co_await settle(cluster, 3);
    co_await scene.expect(1, "SELECT v FROM k.t WHERE k = 0", {1}, Consistency::all);
  });
}

TEST_CASE("sim: a node that may be stale without knowing it is recovered only with accept-data-loss") {
  in_pair([](StatementScene& scene) -> Task<void> {
    co_await lose_partner(scene, 0);
    for (const size_t machine : {size_t{1}, kWitnessMachine}) co_await scene.cluster.crash(machine);
    const auto plain = co_await recover_on(scene.cluster, 0);
    CHECK((!plain && plain.error().detail.contains("--accept-data-loss")));
    CHECK(co_await recover_on(scene.cluster, 0, {.is_confirmed = true, .accepts_data_loss = true}));
    co_await scene.cluster.wake(0, 0);
    co_await settle(scene.cluster, 1);
  });
}

TEST_CASE("sim: the only current node reports a start from an old copy, and can go on without its partner") {
  in_pair([](StatementScene& scene) -> Task<void> {
    SimCluster& cluster = scene.cluster;
    co_await scene.run(0, "UPDATE k.t SET v = 1 WHERE k = 0");
    co_await lose_partner(scene, 1);
    co_await cluster.crash(0);
    DiskState copy = survivor_of(cluster.world(0).disk.state(), 0);
    co_await cluster.wake(0, 0);
    co_await scene.pass(seconds(5));
    co_await cluster.crash(0);
    cluster.world(0).disk.restart(std::move(copy));
    co_await cluster.wake(0, 0);
    co_await scene.pass(seconds(15));
    CHECK(has_logged(cluster, 0, "since its directory was copied are lost"));
    CHECK_FALSE(co_await cluster.node(0).node().ring_keeper().let_go("node 1", false, {}));
    require_ok(co_await cluster.let_go(0, "node 1"));
    co_await settle(cluster, 2);
    co_await scene.expect(0, "SELECT v FROM k.t", {1}, Consistency::one);
  });
}

TEST_CASE("sim: the only current node does not go on from an old copy without its partner, until it is recovered") {
  in_pair([](StatementScene& scene) -> Task<void> {
    SimCluster& cluster = scene.cluster;
    co_await scene.run(0, "UPDATE k.t SET v = 1 WHERE k = 0");
    co_await lose_partner(scene, 1);
    co_await cluster.crash(0);
    DiskState copy = survivor_of(cluster.world(0).disk.state(), 0);
    co_await cluster.wake(0, 0);
    co_await scene.pass(seconds(5));
    co_await cluster.crash(0);
    co_await scene.pass(seconds(5));  // the witness stops leading
    cluster.world(0).disk.restart(std::move(copy));
    co_await cluster.wake(0, 0);
    co_await scene.pass(seconds(15));
    CHECK(has_logged(cluster, 0, "is an older copy"));
    co_await expect_unavailable(scene, 0, "SELECT v FROM k.t WHERE k = 0");
    co_await cluster.shut_down(0);
    CHECK(co_await recover_on(cluster, 0));
    co_await cluster.wake(0, 0);
    co_await settle(cluster, 2);
    co_await scene.expect(0, "SELECT v FROM k.t", {1}, Consistency::one);
  });
}

TEST_CASE("sim: a returning node is current only when it has every row and deletion") {
  in_pair([](StatementScene& scene) -> Task<void> {
    SimCluster& cluster = scene.cluster;
    co_await scene.run(0, "INSERT INTO k.t (k, v) VALUES (0, 1)");
    co_await lose_partner(scene, 1);
    co_await scene.run(0, "DELETE FROM k.t WHERE k = 0");
    co_await scene.run(0, "UPDATE k.t SET v = 2 WHERE k = 1");
    co_await let_hints_expire(scene, 0);
    const Table table = table_of(1, "t", native_type(TypeKind::int_));
    require_ok(co_await cluster.node(0).flush(table));
    require_ok(co_await cluster.node(0).compact(table));
    co_await cluster.wake(1, 0);
    while (!co_await is_settled(cluster, 3)) co_await scene.pass(millis(20));
    co_await lose_partner(scene, 0);
    co_await scene.expect(1, "SELECT k, v FROM k.t", {1, 2});
  });
}

TEST_CASE("sim: a proposal that only the stale node accepted is not finished after its return") {
  for (const bool has_journal : {false, true})
    in_pair([has_journal](StatementScene& scene) -> Task<void> {
      SimCluster& cluster = scene.cluster;
      if (has_journal) co_await scene.pass(seconds(80));
      // The cut moves through the steps of a conditional write, so that some proposals reach machine 1 alone.
      constexpr int kKeys = 60;
      TaskGroup writes;
      std::vector<Status> told(kKeys);
      cluster.network.weather.usual_max = millis(20);
      for (int key = 0; key < kKeys; ++key) {
        writes.spawn(scene.attempt(1, "INSERT INTO k.t (k, v) VALUES (" + std::to_string(key) + ", 1) IF NOT EXISTS",
                                   Consistency::quorum, told[key]));
        co_await scene.pass(millis(2));
      }
      scene.cut_off(1);
      co_await writes.join();
      co_await scene.pass(seconds(5));
      const auto read_all = [&](size_t machine) -> Task<std::vector<Numbers>> {
        std::vector<Numbers> rows(kKeys);
        for (int key = 0; key < kKeys; ++key)
          rows[key] =
              co_await scene.run(machine, "SELECT v FROM k.t WHERE k = " + std::to_string(key), Consistency::serial);
        co_return rows;
      };
      const auto decided = co_await read_all(0);
      cluster.network.mend();
      co_await settle(cluster, 3);
      co_await lose_partner(scene, 0);
      const auto later = co_await read_all(1);
      CHECK(later == decided);
      CHECK_EQ(has_logged(cluster, 0, "whole tables 0"), has_journal);
    });
}

TEST_CASE("sim: when the cable between the data nodes is cut, exactly one of them serves quorums") {
  for (const uint64_t seed : seeds(4))
    in_pair(
        [](StatementScene& scene) -> Task<void> {
          scene.cut(0, 1);
          co_await scene.pass(seconds(5));
          for (int round = 0; round < 4; ++round, co_await scene.pass(seconds(5))) {
            const auto first = co_await scene.cluster.query(0, "UPDATE k.t SET v = 1 WHERE k = 0");
            const auto second = co_await scene.cluster.query(1, "UPDATE k.t SET v = 2 WHERE k = 0");
            CHECK_NE(first.has_value(), second.has_value());
          }
        },
        seed);
}

TEST_CASE("sim: a data node takes over only with all rows of a keyspace whose replication was raised") {
  const auto play = [](StatementScene& scene) -> Task<void> {
    const std::string replication =
        " KEYSPACE one WITH replication = {'class': 'SimpleStrategy', 'replication_factor': ";
    co_await scene.run(0, "CREATE" + replication + "1}");
    co_await scene.run(0, "CREATE TABLE one.t (k int PRIMARY KEY)");
    for (int key = 0; key < 20; ++key)
      co_await scene.run(0, "INSERT INTO one.t (k) VALUES (" + std::to_string(key) + ")");
    co_await scene.run(0, "ALTER" + replication + "2}");
    co_await lose_partner(scene, 1);
    co_await expect_unavailable(scene, 0, "SELECT count(*) FROM one.t");
  };
  for (const FormatVersion format : {kRepairFillsFormat, kNewestFormat}) in_pair(play, 1, format);
}

TEST_CASE("sim: QUORUM stays available while a stale node is replaced") {
  in_pair([](StatementScene& scene) -> Task<void> {
    co_await lose_partner(scene, 1);
    RingScene load{.cluster = scene.cluster, .dice = SeededRng(1), .asked = 1};
    TaskGroup clients;
    clients.spawn(be_client(load));
    co_await scene.cluster.replace(1);
    co_await settle(scene.cluster, 3);
    load.ending = true;
    co_await clients.join();
    CHECK_EQ(load.errors.size(), 0);
    co_await lose_partner(scene, 0);
    co_await scene.expect(1, "SELECT count(*) FROM k.t", {load.written});
  });
}

TEST_CASE("sim: a witness stores no rows, and can be lost, replaced and removed") {
  in_pair([](StatementScene& scene) -> Task<void> {
    SimCluster& cluster = scene.cluster;
    const uint64_t operations = cluster.world(kWitnessMachine).disk.operations(DiskOp::write);
    co_await scene.run(0,
                       "BEGIN BATCH UPDATE k.t SET v = 1 WHERE k = 0; UPDATE k.t SET v = 1 WHERE k = 1; APPLY BATCH");
    co_await expect_unavailable(scene, kWitnessMachine, "UPDATE k.t SET v = 2 WHERE k = 0");
    CHECK_EQ(cluster.world(kWitnessMachine).disk.operations(DiskOp::write), operations);
    co_await lose_partner(scene, kWitnessMachine);
    co_await scene.run(1, "ALTER TABLE k.t ADD w int");
    co_await cluster.replace(kWitnessMachine);
    co_await settle(cluster, 3);
    CHECK_EQ(cluster.node(0).node().catalog().members().voters.size(), 3);
    require_ok(co_await cluster.let_go(0, "node 2"));
    co_await settle(cluster, 2);
    co_await cluster.join(3);
    co_await settle(cluster, 3);
    co_await scene.expect(3, "SELECT v FROM k.t", {1, 1});
  });
}

TEST_CASE("sim: the removal of the witness ends, at whatever moment the power fails while one data node is down") {
  for (const int variant : {0, 1, 2, 3})
    for (const int after_ms : {0, 5, 60, 105, 205, 305, 1000}) {
      const size_t absent = variant % 2;
      const bool witness_fails = variant >= 2;
      CAPTURE(variant);
      CAPTURE(after_ms);
      in_pair([=](StatementScene& scene) -> Task<void> {
        const size_t asked = 1 - absent;
        co_await lose_partner(scene, absent);
        require_ok(co_await scene.cluster.let_go(asked, "node 2"));
        co_await scene.pass(millis(after_ms));
        co_await scene.cluster.crash(asked);
        if (witness_fails) co_await scene.cluster.crash(kWitnessMachine);
        co_await scene.pass(seconds(3));
        if (witness_fails) co_await scene.cluster.wake(kWitnessMachine, 0);
        co_await scene.cluster.wake(asked, 0);
        co_await scene.cluster.wake(absent, 0);
        co_await settle(scene.cluster, 2);
        co_await scene.run(absent, "ALTER TABLE k.t ADD w int");
        co_await scene.run(absent, "UPDATE k.t SET w = 1 WHERE k = 0");
      });
    }
}

}  // namespace ringlet::sim

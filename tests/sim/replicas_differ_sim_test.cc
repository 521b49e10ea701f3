// Rings whose replicas differ in their rows, their clocks or their pace: one case each of what storms (storm.h) meet by chance.
#include <doctest/doctest.h>

#include "core/membership/cleanups.h"
#include "core/membership/ring_keeper.h"
#include "core/snapshot/ring_snapshots.h"
#include "tests/sim/cql_client.h"
#include "tests/sim/figures.h"
#include "tests/sim/payloads.h"
#include "tests/sim/ring_scene.h"
#include "tests/sim/statement_scene.h"
#include "tests/sim/storm.h"

namespace ringlet::sim {
namespace {

using Scene = StatementScene;
using std::to_string;

constexpr const char* kBatch =
    "BEGIN BATCH INSERT INTO k.t (k, v) VALUES (1, 7); INSERT INTO k.t (k, v) VALUES (2, 7); APPLY BATCH";

std::string insert_once(int k) { return "INSERT INTO k.t (k, v) VALUES (" + to_string(k) + ", 1) IF NOT EXISTS"; }
std::string update_of(int k) { return "UPDATE k.t SET v = 1 WHERE k = " + to_string(k); }
std::string select_of(int k) { return "SELECT v FROM k.t WHERE k = " + to_string(k); }

}  // namespace

TEST_CASE(
    "sim: a conditional write whose coordinator is cut off at any moment stays as the next serial read finds it") {
  in_ring({}, [](Scene& scene) -> Task<void> {
    for (int k = 0; k < 240; ++k) {
      // A slow network widens the moment in which only the coordinator has accepted the proposal.
      const bool slow = k >= 40;
      if (slow) scene.cluster.network.weather.usual_max = millis(10);
      Status told;
      TaskGroup client;
      client.spawn(scene.attempt(0, insert_once(k), Consistency::quorum, told));
      co_await scene.pass(slow ? micros(250 * (k - 40)) : micros(200 * k));
      scene.cut_off(0);
      co_await client.join();
      co_await scene.pass(seconds(3));
      const Numbers first = co_await scene.run(1, select_of(k), Consistency::serial);
      scene.cluster.network.mend();
      scene.cut_off(1);
      co_await scene.pass(seconds(4));
      co_await scene.expect(0, select_of(k), first, Consistency::serial);
      scene.cluster.network.mend();
      co_await scene.pass(seconds(3));
    }
  });
}

TEST_CASE("sim: a conditional write that was acknowledged at ONE outlives a power cut of all, and of one for good") {
  in_ring({}, [](Scene& scene) -> Task<void> {
    scene.be_patient(seconds(10));
    for (const size_t machine : {1, 2}) scene.stall_disk(machine);
    co_await scene.run(0, insert_once(1), Consistency::one);
    TaskGroup all;
    for (const size_t machine : {0, 1, 2}) all.spawn(scene.cluster.crash(machine));
    co_await all.join();
    for (const size_t machine : {1, 2}) {
      scene.cluster.world(machine).disk.clear_faults();
      co_await scene.cluster.wake(machine, 0);
    }
    co_await scene.pass(seconds(5));
    co_await scene.expect(1, select_of(1), {1}, Consistency::serial);
  });
}

TEST_CASE("sim: a conditional write is told Unavailable only where nothing is done, whenever a replica is found down") {
  in_ring({}, [](Scene& scene) -> Task<void> {
    scene.be_patient(seconds(10));
    for (int k = 0; k < 8; ++k) {
      scene.stall_disk(0);
      scene.cut_off(2);
      co_await scene.pass(millis(500 * k));
      Status told;
      co_await scene.attempt(0, insert_once(k), Consistency::all, told);
      scene.cluster.world(0).disk.clear_faults();
      co_await scene.cluster.heal();
      if (!told && told.error().code == Errc::unavailable)
        co_await scene.expect(1, select_of(k), {}, Consistency::serial);
    }
  });
}

// The first table is with the newcomer when the cable is cut, and is not fetched again. The power cut takes the hints.
TEST_CASE("sim: what is acknowledged while a newcomer is out of reach is there once the newcomer has its place") {
  run_cluster(1, {.factor = 1}, [](SimCluster& cluster) -> Task<void> {
    const TypeRef number = native_type(TypeKind::int_);
    Scene scene{cluster};
    co_await cluster.found({table_of(1, "t", number), table_of(2, "u", number)});
    co_await cluster.join(1);
    co_await settle(cluster, 2);
    co_await cluster.join(2);
    while (cluster.node(2).node().ring_keeper().transfer().done() < 0.5) co_await scene.pass(micros(50));
    scene.cut(1, 2);
    scene.be_patient(millis(100));
    std::vector<Status> told(30);
    TaskGroup clients;
    for (int k = 0; k < std::ssize(told); ++k)
      clients.spawn(scene.attempt(1, update_of(k), Consistency::quorum, told[k]));
    co_await clients.join();
    co_await cluster.crash(1);
    co_await cluster.wake(1, 0);
    cluster.network.mend();
    co_await settle(cluster, 3);
    CHECK(std::ranges::any_of(told, &Status::has_value));
    for (int k = 0; k < std::ssize(told); ++k)
      if (told[k]) co_await scene.expect(0, select_of(k), {1});
  });
}

TEST_CASE("sim: a node that has not heard of a newcomer reads no quorum of the owners that were") {
  run_cluster(1, {.machines = 4}, [](SimCluster& cluster) -> Task<void> {
    Scene scene{cluster};
    co_await cluster.found({table_of(1, "t", native_type(TypeKind::int_))});
    for (const size_t machine : {1, 2}) co_await cluster.join(machine);
    co_await settle(cluster, 3);
    for (const size_t other : {0, 3}) scene.cut(2, other);
    co_await cluster.join(3);
    co_await scene.pass(seconds(20));
    for (const size_t other : {0, 3}) scene.cut(1, other);
    scene.be_patient(millis(30));
    int acknowledged = 0;
    for (int k = 0; k < 10; ++k) {
      if (!co_await cluster.query(0, update_of(k))) continue;
      ++acknowledged;
      const auto shown = co_await cluster.query(2, select_of(k));
      if (shown) CHECK(numbers_in(*shown) == Numbers{1});
    }
    CHECK_GT(acknowledged, 0);
    cluster.network.mend();
  });
}

TEST_CASE("sim: a row is found by two indexes though each of its values is on another replica") {
  in_ring({}, [](Scene& scene) -> Task<void> {
    for (const char* change :
         {"ALTER TABLE k.t ADD w int", "CREATE INDEX ON k.t (v) USING 'sai'", "CREATE INDEX ON k.t (w) USING 'sai'"})
      co_await scene.run(0, change);
    co_await scene.write_alone(1, "UPDATE k.t SET v = 1 WHERE k = 5");
    co_await scene.write_alone(2, "UPDATE k.t SET w = 1 WHERE k = 5");
    co_await scene.expect(0, "SELECT k FROM k.t WHERE v = 1 AND w = 1", {5}, Consistency::all);
  });
}

TEST_CASE("sim: a range of an indexed column whose bounds have crossed is empty on every replica") {
  in_ring({}, [](Scene& scene) -> Task<void> {
    co_await scene.run(0, "CREATE INDEX ON k.t (v) USING 'sai'");
    co_await scene.run(0, update_of(1), Consistency::all);
    for (const char* range : {"v > 2 AND v < 0", "v > 1 AND v < 1", "v >= 1 AND v < 1"})
      co_await scene.expect(1, std::string("SELECT k FROM k.t WHERE ") + range, {}, Consistency::all);
  });
}

TEST_CASE("sim: an index on a static column finds the rows that other replicas hold than the one with the value") {
  in_ring({}, [](Scene& scene) -> Task<void> {
    co_await scene.run(0,
                       "CREATE TABLE k.s (k int, c int, s int static, PRIMARY KEY (k, c)) WITH read_repair = 'NONE'");
    co_await scene.run(0, "CREATE INDEX ON k.s (s) USING 'sai'");
    const auto write = [](int k, int s, Numbers rows) {
      std::string batch = "BEGIN UNLOGGED BATCH ";
      if (s != 0) batch += "INSERT INTO k.s (k, s) VALUES (" + to_string(k) + ", " + to_string(s) + "); ";
      for (const int64_t c : rows)
        batch += "INSERT INTO k.s (k, c) VALUES (" + to_string(k) + ", " + to_string(c) + "); ";
      return batch + "APPLY BATCH";
    };
    co_await scene.write_alone(1, write(1, 7, {1, 3, 5}));
    co_await scene.write_alone(2, write(1, 0, {0, 2, 4, 6}));
    co_await scene.write_alone(1, write(2, 7, {}));
    co_await scene.write_alone(0, write(2, 0, {8}));
    co_await scene.write_alone(2, "DELETE FROM k.s WHERE k = 1 AND c >= 3 AND c <= 4");
    const Numbers all = {0, 1, 2, 5, 6, 8};               // the token of 1 is before that of 2
    for (size_t limit = 1; limit <= all.size(); ++limit)  // replicas' pages end within the partition
      co_await scene.expect(0, "SELECT c FROM k.s WHERE s = 7 LIMIT " + to_string(limit),
                            {all.begin(), all.begin() + static_cast<ptrdiff_t>(limit)}, Consistency::all);
    co_await scene.expect(1, "SELECT c FROM k.s WHERE s > 0", all, Consistency::all);
    co_await scene.expect(2, "SELECT c FROM k.s WHERE s = 7 AND c > 1 ALLOW FILTERING", {2, 5, 6, 8}, Consistency::all);
  });
}

TEST_CASE("sim: the guardrail of the disk refuses the writes that the full node would hold, through any node") {
  run_cluster(1, {.factor = 1}, [](SimCluster& cluster) -> Task<void> {
    Scene scene{cluster};
    for (size_t machine = 0; machine < cluster.size(); ++machine)
      REQUIRE(cluster.node(machine).options().info.guardrails.set(Guardrail::data_disk_usage_percentage, {.fail = 40}));
    co_await cluster.found({table_of(1, "t", native_type(TypeKind::int_))});
    for (size_t machine = 1; machine < cluster.size(); ++machine) co_await cluster.join(machine);
    co_await settle(cluster, cluster.size());
    const auto refused_keys = [&scene](size_t through) -> Task<Numbers> {
      Numbers keys;
      for (int k = 0; k < 30; ++k) {
        Status told;
        co_await scene.attempt(through, update_of(k), Consistency::one, told);
        if (!told && told.error().detail.contains("replica_disk_usage")) keys.push_back(k);
      }
      co_return keys;
    };
    auto& disk = cluster.world(2).disk;
    disk.set_capacity(disk.used_bytes() * 2);
    co_await scene.pass(seconds(35));
    const Numbers of_the_full = co_await refused_keys(0);
    CHECK_GT(of_the_full.size(), 0);
    CHECK_LT(of_the_full.size(), 30);
    CHECK((co_await refused_keys(2) == of_the_full));
    disk.set_capacity(disk.used_bytes() * 100);
    co_await scene.pass(seconds(35));
    CHECK((co_await refused_keys(1)).empty());
  });
}

TEST_CASE("sim: reads at QUORUM go on while one replica's disk takes no writes") {
  static constexpr FaultKind kFaults[] = {FaultKind::no_space, FaultKind::io_error};
  for (const FaultKind kind : kFaults)
    run_cluster(1, {}, [kind](SimCluster& cluster) -> Task<void> {
      Scene scene{cluster};
      co_await cluster.start({table_of(1, "t", native_type(TypeKind::int_))});
      cluster.world(1).disk.plan({.kind = kind, .for_good = true});
      for (int k = 0; k < 9; ++k) {
        co_await scene.run(0, "UPDATE k.t SET v = 1 WHERE k = " + to_string(k));
        co_await scene.expect(k % 3, "SELECT v FROM k.t WHERE k = " + to_string(k), {1});
      }
      co_await cluster.crash(1);
    });
}

TEST_CASE("sim: rows reach their new replicas soon after a keyspace's replication has changed, whoever loses power") {
  in_ring({.factor = 1}, [](Scene& scene) -> Task<void> {
    co_await scene.run(0, "CREATE TABLE k.u (k int PRIMARY KEY, v int)");
    for (size_t machine = 0; machine < 3; ++machine) require_ok(co_await scene.cluster.ask(machine, repair_everything));
    for (const std::string table : {"t", "u"})
      for (int k = 0; k < 20; ++k) co_await scene.run(0, "UPDATE k." + table + " SET v = 1 WHERE k = " + to_string(k));
    const auto altered = co_await scene.cluster.query(
        0, "ALTER KEYSPACE k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 3}");
    CHECK((altered && altered->warnings.size() == 1));
    co_await scene.pass(seconds(20));
    for (size_t machine = 0; machine < 3; ++machine)
      for (const std::string table : {"t", "u"})
        co_await scene.expect(machine, "SELECT v FROM k." + table, Numbers(20, 1), Consistency::one);
  });
  in_ring({.machines = 2, .factor = 1, .centers = 2}, [](Scene& scene) -> Task<void> {
    const std::string alter = "ALTER KEYSPACE k WITH replication = {'class': 'NetworkTopologyStrategy', ";
    co_await scene.run(0, alter + "'dc1': 1}");
    co_await scene.pass(seconds(20));
    for (int k = 0; k < 20; ++k) co_await scene.run(0, "UPDATE k.t SET v = 1 WHERE k = " + to_string(k));
    const Status left = co_await scene.cluster.let_go(1, "");
    CHECK((!left && left.error().detail.contains("too few for a quorum")));
    co_await scene.run(0, alter + "'dc0': 1}");
    co_await scene.cluster.crash(1);
    scene.cluster.node(1).options().info.data_center = "forgotten";
    co_await scene.cluster.wake(1, 0);
    CHECK_EQ(scene.cluster.node(1).node().info().data_center, "dc1");
    co_await scene.pass(seconds(20));
    co_await scene.expect(0, "SELECT v FROM k.t", Numbers(20, 1));
  });
}

TEST_CASE("sim: conditional writes that share a message each see their own row") {
  in_ring({.factor = 1}, [](Scene& scene) -> Task<void> {
    constexpr int kRows = 30;
    for (int k = 0; k < kRows; ++k)
      co_await scene.run(0, "UPDATE k.t SET v = " + to_string(k + 2) + " WHERE k = " + to_string(k));
    std::vector<Status> outcomes(kRows);
    TaskGroup clients;
    for (int k = 0; k < kRows; ++k)
      clients.spawn(scene.attempt(0, update_of(k) + " IF v = " + to_string(k + 2), Consistency::quorum, outcomes[k]));
    co_await clients.join();
    for (const Status& outcome : outcomes) CHECK(outcome);
    co_await scene.expect(0, "SELECT v FROM k.t", Numbers(kRows, 1));
  });
}

TEST_CASE(
    "sim: before format version 5, raising the replication factor while a node is down hides no row of the live "
    "nodes") {
  in_ring(
      {.factor = 1},
      [](Scene& scene) -> Task<void> {
        co_await scene.cluster.crash(2);
        co_await scene.pass(seconds(10));
        size_t rows = 0;
        for (int k = 0; k < 60; ++k) rows += co_await scene.cluster.query(0, update_of(k), Consistency::one) ? 1 : 0;
        CHECK_GT(rows, 20);
        co_await scene.run(0,
                           "ALTER KEYSPACE k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 3}");
        co_await scene.pass(seconds(20));
        for (const size_t machine : {0, 1})
          co_await scene.expect(machine, "SELECT v FROM k.t", Numbers(rows, 1), Consistency::one);
      },
      kRepairFillsFormat);
}

TEST_CASE("sim: a node that has missed writes which nobody keeps repairs all of its tables at once") {
  in_ring({}, [](Scene& scene) -> Task<void> {
    for (const std::string table : {"a", "b", "c"})
      co_await scene.run(0, "CREATE TABLE k." + table + " (k int PRIMARY KEY) WITH gc_grace_seconds = 0");
    for (size_t machine = 0; machine < 3; ++machine) require_ok(co_await scene.cluster.ask(machine, repair_everything));
    scene.cut_off(2);
    for (const std::string table : {"a", "b", "c"}) co_await scene.run(0, "INSERT INTO k." + table + " (k) VALUES (1)");
    co_await scene.pass(seconds(10));
    scene.cluster.network.mend();
    co_await scene.pass(seconds(20));
    for (const std::string table : {"a", "b", "c"})
      co_await scene.expect(2, "SELECT k FROM k." + table, {1}, Consistency::one);
  });
}

TEST_CASE(
    "sim: once a replacement has its place it has its vote, so that the ring survives the loss of the next node") {
  // The leader loses power between two steps by which the vote passes on.
  for (int64_t on_ms = 0; on_ms < 1200; on_ms += 20)
    run_cluster(1, {}, [on_ms](SimCluster& cluster) -> Task<void> {
      Scene scene{cluster};
      co_await cluster.found({table_of(1, "t", native_type(TypeKind::int_))});
      for (size_t machine = 1; machine < cluster.size(); ++machine) co_await cluster.join(machine);
      co_await settle(cluster, cluster.size());
      co_await cluster.crash(2);
      co_await cluster.replace(2);
      co_await scene.pass(millis(on_ms));
      co_await cluster.crash(0);
      co_await scene.pass(millis(on_ms % 300));
      co_await cluster.wake(0, 0);
      for (int looks = 0; looks < 100'000 && !co_await is_settled(cluster, 3); ++looks) co_await scene.pass(millis(1));
      co_await cluster.crash(1);
      co_await scene.pass(seconds(10));
      scene.be_patient(seconds(20));
      co_await scene.run(0, "ALTER TABLE k.t ADD w int");
    });
}

TEST_CASE("sim: a write that cannot be kept promises nothing") {
  in_ring({}, [](Scene& scene) -> Task<void> {
    co_await scene.run(0,
                       "CREATE KEYSPACE none WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 0}");
    co_await scene.run(0, "CREATE TABLE none.t (k int PRIMARY KEY)");
    co_await scene.run(0, "CREATE TABLE k.n (k int PRIMARY KEY, v counter)");
    CHECK_FALSE(co_await scene.cluster.query(0, "INSERT INTO none.t (k) VALUES (1)", Consistency::all));
    CHECK_FALSE(co_await scene.cluster.query(0, "UPDATE k.n SET v = v + 1 WHERE k = 1", Consistency::any));
    scene.cut_off(0);
    const auto batch = co_await scene.cluster.query(0, kBatch);
    CHECK((!batch && payload_of<Timeout>(batch.error()).write_type == WriteType::batch_log));
  });
}

TEST_CASE(
    "sim: a deleted range that a read has met stays deleted for the next read, though a page ended within the range") {
  in_ring({}, [](Scene& scene) -> Task<void> {
    co_await scene.run(0, "CREATE TABLE k.wide (k int, c int, PRIMARY KEY (k, c))");
    for (int c = 0; c < 20; ++c)
      co_await scene.run(0, "INSERT INTO k.wide (k, c) VALUES (1, " + to_string(c) + ")", Consistency::all);
    co_await scene.write_alone(1, "DELETE FROM k.wide WHERE k = 1 AND c < 18");
    co_await scene.expect(0, "SELECT c FROM k.wide WHERE k = 1 LIMIT 1", {18}, Consistency::all);
    co_await scene.expect(2, "SELECT c FROM k.wide WHERE k = 1", {18, 19}, Consistency::one);
  });
}

TEST_CASE("sim: a node with tens of thousands of tiny rows leaves its ring, and takes none along") {
  in_ring({.machines = 2, .factor = 1}, [](Scene& scene) -> Task<void> {
    co_await scene.run(0, "CREATE TABLE k.tiny (k int PRIMARY KEY)");
    const int rows = every_seed() ? 100'000 : 2000;
    for (int first = 0; first < rows; first += 100) {
      std::string batch = "BEGIN UNLOGGED BATCH USING TIMESTAMP 1 ";
      for (int key = first; key < first + 100; ++key)
        batch += "INSERT INTO k.tiny (k) VALUES (" + to_string(key) + "); ";
      co_await scene.run(0, batch + "APPLY BATCH");
    }
    require_ok(co_await scene.cluster.let_go(1, ""));
    co_await settle(scene.cluster, 1);
    co_await scene.expect(0, "SELECT count(*) FROM k.tiny", {rows});
  });
}

TEST_CASE("sim: a repair over a slow link comes to its end, though one partition takes longer than any request may") {
  in_ring(
      {.machines = 2, .factor = 1},
      [](Scene& scene) -> Task<void> {
        co_await scene.run(0, "CREATE TABLE k.wide (k int, c int, v text, PRIMARY KEY (k, c))");
        for (int c = 0; c < 40; ++c)
          co_await scene.run(
              0, "INSERT INTO k.wide (k, c, v) VALUES (1, " + to_string(c) + ", '" + std::string(140'000, 'v') + "')");
        co_await scene.run(0,
                           "ALTER KEYSPACE k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 2}");
        scene.cluster.network.weather.usual_max = millis(400);
        require_ok(co_await scene.cluster.ask(0, repair_everything));
        for (const size_t machine : {0, 1})
          co_await scene.expect(machine, "SELECT count(*) FROM k.wide", {40}, Consistency::one);
      },
      kRepairFillsFormat);
}

TEST_CASE("sim: a repair that a power cut has ended goes on by itself after the start, about where it was") {
  in_ring({}, [](Scene& scene) -> Task<void> {
    SimCluster& cluster = scene.cluster;
    for (int k = 0; k < 20; ++k) co_await scene.run(0, update_of(k), Consistency::all);
    require_ok(co_await cluster.ask(0, repair_everything));  // none is due by the schedule
    cluster.network.weather.usual_max = millis(300);
    const auto share_above = [&](double least) -> Task<double> {  // the first that is shown; 0: none in half a minute
      for (int look = 0; look < 300; ++look, co_await scene.pass(millis(100)))
        for (const StorageTask& task : cluster.node(0).node().shards()[ShardId{0}].engine.tasks()) {
          const double share = static_cast<double>(task.bytes_done) / static_cast<double>(task.bytes_total);
          if (std::string_view(task.kind) == "repair" && share > least) co_return share;
        }
      co_return 0;
    };
    const auto repair = [&]() -> Task<void> { CHECK_FALSE(co_await cluster.ask(0, repair_everything)); };
    TaskGroup asked;
    asked.spawn(repair());
    for (const double share : {0.25, 0.5, 0.75}) CHECK_GT(co_await share_above(share), share);
    co_await cluster.crash(0);
    co_await asked.join();
    co_await cluster.wake(0, 1);
    CHECK_GT(co_await share_above(0), 0.5);
  });
}

TEST_CASE("sim: a node that hears nothing of the others begins no logged batch that it alone would know of") {
  in_ring({}, [](Scene& scene) -> Task<void> {
    scene.cut_off(0);
    scene.be_patient(millis(400));  // the first attempt finds the others silent, and the second not yet down
    for (const auto& batch : {co_await scene.cluster.query(0, kBatch), co_await scene.cluster.query(0, kBatch)})
      CHECK((!batch && payload_of<Timeout>(batch.error()).write_type == WriteType::batch_log));
  });
}

TEST_CASE("sim: a node that was away while another one came catches up, though the newcomer leads the ring") {
  in_ring({.machines = 5, .factor = 5}, [](Scene& scene) -> Task<void> {
    SimCluster& cluster = scene.cluster;
    co_await cluster.crash(1);
    co_await cluster.crash(4);
    co_await cluster.replace(4);
    co_await scene.pass(seconds(20));
    const auto leads = [&](size_t machine) { return cluster.node(machine).node().catalog().leads(); };
    for (int elections = 0; elections < 50 && !leads(4); ++elections) {
      const size_t leader = leads(0) ? 0 : leads(2) ? 2 : 3;
      co_await cluster.crash(leader);
      co_await cluster.wake(leader, 1);
      co_await scene.pass(seconds(10));
    }
    CHECK(leads(4));
    co_await cluster.wake(1, 1);
    co_await settle(cluster, 5);
  });
}

TEST_CASE("sim: a logged batch waits for no node that has just stopped, and fails for none whose disk is full") {
  in_ring({}, [](Scene& scene) -> Task<void> {
    scene.cut_off(2);
    const Instant began = scene.cluster.scheduler.now();
    co_await scene.run(0, kBatch);
    CHECK(scene.cluster.scheduler.now() - began < millis(100));
    co_await scene.cluster.heal();
    scene.cluster.world(1).disk.plan({.kind = FaultKind::no_space, .for_good = true});
    for (int batch = 0; batch < 3; ++batch) co_await scene.run(0, kBatch);
    scene.cluster.world(1).disk.clear_faults();
    co_await scene.cluster.heal();
  });
}

TEST_CASE(
    "sim: what a node with a fast clock wrote can be deleted, after all of its replicas have started again or were "
    "replaced") {
  in_ring({}, [](Scene& scene) -> Task<void> {
    scene.cluster.world(1).clock.jump_wall(seconds(600));
    for (const char* key : {"1", "2"})
      co_await scene.run(1, std::string("UPDATE k.t SET v = 1 WHERE k = ") + key, Consistency::all);
    co_await scene.pass(seconds(40));
    const auto sight = scene.cluster.node(0).node().ring_keeper().sight_of(scene.cluster.node(1).node().info().host_id);
    CHECK(std::abs(sight.clock_ahead_s - 600) <= 1);
    scene.cluster.world(1).clock.jump_wall(seconds(-600));
    for (const size_t machine : {0, 1, 2}) co_await scene.cluster.crash(machine);
    co_await scene.cluster.heal();
    co_await scene.run(0, "DELETE FROM k.t WHERE k = 1");
    for (const size_t machine : {1, 2}) co_await scene.replace(machine);
    co_await scene.cluster.crash(0);
    co_await scene.run(1, "DELETE FROM k.t WHERE k = 2");
    co_await scene.expect(2, "SELECT k FROM k.t", {});
  });
}

TEST_CASE("sim: a node without a battery that was off for a day writes above what it has missed") {
  in_ring({}, [](Scene& scene) -> Task<void> {
    co_await scene.cluster.crash(2);
    for (const size_t machine : {0, 1}) scene.cluster.world(machine).clock.jump_wall(seconds(86400));
    co_await scene.run(0, "UPDATE k.t SET v = 1 WHERE k = 1");
    co_await scene.cluster.wake(2, 1);
    co_await scene.run(2, "UPDATE k.t SET v = 2 WHERE k = 1");
    co_await scene.expect(0, "SELECT v FROM k.t", {2});
  });
}

TEST_CASE("sim: a node whose log has lost its last increments loses none of those that follow") {
  in_ring({}, [](Scene& scene) -> Task<void> {
    co_await scene.run(0, "CREATE TABLE k.n (k int PRIMARY KEY, v counter)");
    scene.cluster.node(1).options().log.mode = LogMode::periodic;
    for (int life = 0; life < 2; ++life) {
      co_await scene.cluster.crash(1);
      co_await scene.cluster.wake(1, 0);
      for (int i = 0; i < 5; ++i) co_await scene.run(1, "UPDATE k.n SET v = v + 1 WHERE k = 1", Consistency::all);
    }
    co_await scene.expect(0, "SELECT v FROM k.n", {10});
  });
}

TEST_CASE("sim: a node whose hints have grown too old is told to repair itself") {
  in_ring({}, [](Scene& scene) -> Task<void> {
    for (size_t machine = 0; machine < 3; ++machine) require_ok(co_await scene.cluster.ask(machine, repair_everything));
    scene.cut_off(2);
    co_await scene.run(0, "UPDATE k.t SET v = 1 WHERE k = 1");
    co_await scene.pass(seconds(20));
    for (size_t machine = 0; machine < 3; ++machine) scene.cluster.world(machine).clock.jump_wall(seconds(4 * 3600));
    scene.cluster.network.mend();
    co_await scene.pass(seconds(130));
    co_await scene.expect(2, "SELECT v FROM k.t", {1}, Consistency::one);
  });
}

// The second machine loses power before its cleanup is due, and the first has its rows in a memtable.
TEST_CASE(
    "sim: rows of a range that has gone to another node, and were deleted there, are not back when the range is") {
  run_cluster(1, {.machines = 4}, [](SimCluster& cluster) -> Task<void> {
    constexpr int kRows = 60;
    const Table table = table_of(1, "t", native_type(TypeKind::int_));
    Scene scene{cluster};
    co_await cluster.found({table});
    for (const size_t machine : {1, 2}) co_await cluster.join(machine);
    co_await settle(cluster, 3);
    for (int k = 0; k < 2 * kRows; ++k)
      co_await scene.run(0, "UPDATE k.t SET v = 1 WHERE k = " + to_string(k), Consistency::all);
    co_await cluster.join(3);
    co_await settle(cluster, 4);
    co_await scene.pass(seconds(1));
    co_await cluster.crash(1);
    co_await cluster.wake(1, 0);
    co_await scene.pass(seconds(3));
    for (int k = 0; k < kRows; ++k)
      co_await scene.run(0, "DELETE FROM k.t WHERE k = " + to_string(k), Consistency::all);
    co_await scene.pass(seconds(60));

    for (size_t machine = 0; machine < 4; ++machine) co_await cluster.shut_down(machine);
    co_await scene.pass(seconds(30 * 86400));
    co_await cluster.heal();
    for (size_t machine = 0; machine < 4; ++machine) {
      require_ok(co_await cluster.ask(machine, repair_everything));
      require_ok(co_await cluster.node(machine).flush(table));
      require_ok(co_await cluster.node(machine).compact(table));
    }
    require_ok(co_await cluster.let_go(3, ""));
    co_await settle(cluster, 3);
    CHECK_EQ((co_await scene.run(0, "SELECT k FROM k.t", Consistency::all)).size(), kRows);
  });
}

// Each round: a deletion that one machine misses and gets no hint of, then the ring is off for years, and compacts before and after a repair.
TEST_CASE("sim: through a century, past 2038 and 2106, rows expire on time and no deleted one comes back") {
  in_ring({}, [](Scene& scene) -> Task<void> {
    constexpr int64_t kDays = 1500;
    SimCluster& cluster = scene.cluster;
    const Table table = table_of(1, "t", native_type(TypeKind::int_));
    for (int round = 1; round <= 25; ++round) {
      const size_t away = static_cast<size_t>(round) % 3, asked = (away + 1) % 3;
      co_await scene.run(asked, "UPDATE k.t SET v = 0 WHERE k = -" + to_string(round), Consistency::all);
      co_await cluster.crash(away);
      co_await scene.run(asked, "DELETE FROM k.t WHERE k = -" + to_string(round));
      co_await scene.run(
          asked, "UPDATE k.t USING TTL " + to_string((kDays + 1) * 86400) + " SET v = 1 WHERE k = " + to_string(round));
      for (const size_t machine : {asked, (asked + 1) % 3}) co_await cluster.crash(machine);
      co_await scene.pass(seconds(kDays * 86400));
      add_figure("idle days of rings", kDays);
      for (const size_t machine : {asked, (asked + 1) % 3}) co_await cluster.wake(machine, 0);
      CHECK_FALSE(co_await cluster.ask(asked, repair_everything));
      for (const bool is_repaired : {false, true}) {
        for (size_t machine = 0; machine < 3; ++machine) {
          if (!cluster.is_up(machine)) continue;
          if (is_repaired) require_ok(co_await cluster.ask(machine, repair_everything));
          require_ok(co_await cluster.node(machine).flush(table));
          require_ok(co_await cluster.node(machine).compact(table));
        }
        co_await cluster.heal();
      }
      for (size_t machine = 0; machine < 3; ++machine)
        co_await scene.expect(machine, "SELECT k FROM k.t", {round}, Consistency::one);
    }
  });
}

}  // namespace ringlet::sim

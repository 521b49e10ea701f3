// A ring in which one node's card is slow or hangs: who waits for it, and who reports it.
#include <doctest/doctest.h>

#include <string>

#include "core/features/health/health_monitor.h"
#include "core/replication/replicas.h"
#include "core/snapshot/ring_snapshots.h"
#include "tests/sim/statement_scene.h"

namespace ringlet::sim {
namespace {

constexpr size_t kBadCard = 1;
constexpr Duration kPromptly = millis(300);

std::string update_of(int64_t k, int64_t v) {
  return "UPDATE k.t SET v = " + std::to_string(v) + " WHERE k = " + std::to_string(k);
}

Task<Numbers> run_promptly(StatementScene& scene, size_t machine, std::string text) {
  const Instant asked = scene.cluster.scheduler.now();
  const auto answer = co_await scene.cluster.query(machine, text);
  CHECK_MESSAGE(answer.has_value(), text, " through node ", machine, ": ", (answer ? "" : answer.error().detail));
  CHECK_MESSAGE((scene.cluster.scheduler.now() - asked).nanos < kPromptly.nanos, text, " through node ", machine);
  co_return answer ? numbers_in(*answer) : Numbers{};
}

std::string address_of(StatementScene& scene, size_t machine) { return scene.cluster.world(machine).net.address(); }

// Its title; empty if the node has no such finding.
std::string finding_of(StatementScene& scene, size_t machine, const std::string& code) {
  const auto& findings = scene.cluster.node(machine).node().service<HealthMonitor>().latest().findings;
  const auto found = std::ranges::find(findings, code, &Finding::code);
  return found == findings.end() ? "" : found->title;
}

void check_no_disk_finding(StatementScene& scene) {
  for (size_t machine = 0; machine < scene.cluster.size(); ++machine)
    for (const char* code : {"disk_slow", "peer_disk_slow", "peer_disk_fails"})
      CHECK_EQ(finding_of(scene, machine, code), "");
}

Task<void> write_for(StatementScene& scene, int64_t whole_seconds) {
  for (int64_t i = 0; i < 2 * whole_seconds; ++i) {
    co_await run_promptly(scene, 0, update_of(i, i));
    co_await scene.pass(millis(500));
  }
}

Task<void> keep_updating(StatementScene& scene, size_t machine, Instant until) {
  for (int64_t v = 1; scene.cluster.scheduler.now() < until; ++v)
    co_await run_promptly(scene, machine, update_of(0, v));
}

Task<void> keep_reading(StatementScene& scene, size_t machine, Instant until) {
  while (scene.cluster.scheduler.now() < until) co_await run_promptly(scene, machine, "SELECT v FROM k.t WHERE k = 0");
}

}  // namespace

TEST_CASE("sim: a QUORUM read that has the rows of all replicas does not wait for the one whose disk hangs") {
  in_ring({}, [](StatementScene& scene) -> Task<void> {
    scene.be_patient(seconds(10));
    co_await scene.run(0, "ALTER TABLE k.t WITH speculative_retry = 'ALWAYS'");
    scene.cluster.world(kBadCard).hang_disk(seconds(12));
    const Instant until = scene.cluster.scheduler.now() + millis(400);
    TaskGroup clients;
    clients.spawn(keep_updating(scene, 0, until));
    for (const size_t machine : {0, 1, 2}) clients.spawn(keep_reading(scene, machine, until));
    co_await clients.join();
  });
}

TEST_CASE("sim: a QUORUM read shows no row that only one replica has, and names those whose disks hang") {
  in_ring({}, [](StatementScene& scene) -> Task<void> {
    for (const size_t machine : {0, 1}) scene.cluster.world(machine).hang_disk(seconds(4));
    co_await scene.run(2, update_of(0, 7), Consistency::one);
    Status read;
    co_await scene.attempt(2, "SELECT v FROM k.t WHERE k = 0", Consistency::quorum, read);
    CHECK_FALSE(read);
    const std::string late = read ? "" : late_nodes(read.error());
    CHECK((late.contains(address_of(scene, 0)) || late.contains(address_of(scene, 1))));
    CHECK_FALSE(late.contains(address_of(scene, 2)));
    co_await scene.pass(seconds(3));
    co_await scene.expect(0, "SELECT v FROM k.t WHERE k = 0", {7});
  });
}

TEST_CASE("sim: a node whose disk hangs delays neither conditional writes after a schema change nor the next change") {
  in_ring({}, [](StatementScene& scene) -> Task<void> {
    scene.be_patient(seconds(10));
    const size_t hung = scene.cluster.node(1).node().catalog().leads() ? 2 : 1;
    scene.cluster.world(hung).hang_disk(seconds(20));
    co_await scene.run(0, "ALTER TABLE k.t ADD w int");
    for (int k = 0; k < 24; ++k) {
      const std::string insert = "INSERT INTO k.t (k, v) VALUES (" + std::to_string(k) + ", 1) IF NOT EXISTS";
      CHECK_EQ(co_await run_promptly(scene, 0, insert), Numbers{1});
      co_await scene.pass(millis(300));
    }
    co_await run_promptly(scene, 0, "ALTER TABLE k.t ADD x int");
  });
}

TEST_CASE("sim: once a disk is known to hang, every node serves without it, also without speculative retries") {
  in_ring({.shards = 2}, [](StatementScene& scene) -> Task<void> {
    scene.be_patient(seconds(10));
    co_await scene.run(0, "CREATE TABLE k.n (k int PRIMARY KEY, n counter)");
    co_await scene.run(0, "ALTER TABLE k.t WITH speculative_retry = 'NEVER'");
    scene.cluster.world(kBadCard).hang_disk(seconds(20));
    co_await write_for(scene, 5);
    for (int64_t k = 0; k < 9; ++k) {
      const auto machine = static_cast<size_t>(k % 3);
      const std::string where = " WHERE k = " + std::to_string(k);
      CHECK_EQ(co_await run_promptly(scene, machine, "SELECT v FROM k.t" + where), Numbers{k});
      CHECK_EQ(co_await run_promptly(scene, machine, update_of(k, 99) + " IF EXISTS"), Numbers{1});
      co_await run_promptly(scene, machine, "UPDATE k.n SET n = n + 1" + where);
      co_await scene.expect(kBadCard, "SELECT v FROM k.t" + where, {99}, Consistency::one);
    }
  });
}

TEST_CASE("sim: a snapshot does not wait for a node whose disk hangs before its first write, and names it") {
  in_ring({.services = true}, [](StatementScene& scene) -> Task<void> {
    scene.cluster.world(kBadCard).hang_disk(seconds(60));
    co_await write_for(scene, 25);
    const Instant asked = scene.cluster.scheduler.now();
    CHECK(co_await scene.cluster.ask(0, [](Node& node) -> Task<Status> {
      CO_TRY(const SnapshotOfRing taken, co_await node.ring_snapshots().take("s", {}));
      CHECK_EQ(taken.parts.size(), 2);
      CHECK_EQ(std::ranges::count(taken.nodes, "its disk hangs", &SnapshotOnNode::why), 1);
      co_return Status{};
    }));
    CHECK_LT((scene.cluster.scheduler.now() - asked).nanos, seconds(5).nanos);
  });
}

TEST_CASE("sim: a counter update that its own node's disk has held up blames that node") {
  in_ring({}, [](StatementScene& scene) -> Task<void> {
    co_await scene.run(0, "CREATE TABLE k.n (k int PRIMARY KEY, n counter)");
    const std::string update = "UPDATE k.n SET n = n + 1 WHERE k = 0";
    co_await scene.run(kBadCard, update);
    scene.cluster.world(kBadCard).hang_disk(seconds(4));
    Status counted;
    co_await scene.attempt(kBadCard, update, Consistency::quorum, counted);
    CHECK_FALSE(counted);
    if (counted) co_return;
    CHECK_EQ(late_nodes(counted.error()), address_of(scene, kBadCard));
    for (const size_t machine : {0, 1, 2})
      CHECK_EQ(counted.error().detail.contains(address_of(scene, machine)), machine == kBadCard);
  });
}

TEST_CASE("sim: a card with slow fsyncs is named by its node and by the peers, until it is quick again") {
  in_ring({.services = true}, [](StatementScene& scene) -> Task<void> {
    scene.cluster.world(kBadCard).disk.set_sync_time(millis(400));
    co_await write_for(scene, 55);
    CHECK(finding_of(scene, kBadCard, "disk_slow").starts_with("The disk is slow: an fsync takes about 40"));
    for (const size_t peer : {0, 2}) {
      CHECK_EQ(finding_of(scene, peer, "peer_disk_slow"), "The disk of " + address_of(scene, kBadCard) + " is slow.");
      CHECK_EQ(finding_of(scene, peer, "disk_slow"), "");
    }
    scene.cluster.world(kBadCard).disk.set_sync_time({});
    co_await write_for(scene, 20);
    check_no_disk_finding(scene);
  });
}

TEST_CASE("sim: pauses of a few seconds are no finding, but the peers name a card that hangs or keeps stalling") {
  in_ring({.services = true}, [](StatementScene& scene) -> Task<void> {
    for (int pause = 0; pause < 4; ++pause) {
      scene.cluster.world(kBadCard).hang_disk(seconds(4));
      co_await write_for(scene, 5);
      check_no_disk_finding(scene);
    }
    scene.cluster.world(kBadCard).hang_disk(seconds(26));
    co_await write_for(scene, 25);
    for (const size_t peer : {0, 2})
      CHECK_EQ(finding_of(scene, peer, "peer_disk_fails"),
               "The disk of " + address_of(scene, kBadCard) + " hangs or fails.");
    co_await write_for(scene, 10);
    check_no_disk_finding(scene);
    for (int pause = 0; pause < 2; ++pause) {
      scene.cluster.world(kBadCard).hang_disk(seconds(8));
      co_await write_for(scene, 9);
    }
    co_await scene.pass(seconds(9));
    CHECK(finding_of(scene, kBadCard, "disk_slow").contains("3 fsyncs took over 5 seconds"));
    CHECK(finding_of(scene, 0, "peer_disk_slow").contains(address_of(scene, kBadCard)));
  });
}

}  // namespace ringlet::sim

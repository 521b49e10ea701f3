// A ring whose flash returns wrong bytes. No test here gives a command after the corruption, except where it says that an operator does.
#include <doctest/doctest.h>

#include "core/features/health/health_monitor.h"
#include "core/membership/repairs.h"
#include "core/replication/paxos/paxos_acceptor.h"
#include "tests/sim/corruption.h"
#include "tests/sim/figures.h"
#include "tests/sim/site_scene.h"
#include "tests/sim/statement_scene.h"
#include "tests/sim/storm_clients.h"

namespace ringlet::sim {
namespace {

constexpr size_t kA = 0, kB = 1, kC = 2;
constexpr int64_t kFilledRows = 600;

struct Flash : StatementScene {
  Dice dice{1};

  TableRef table(size_t machine) { return cluster.node(machine).node().catalog().schema()->table("k", "t"); }
  SimDisk& disk(size_t machine) { return cluster.world(machine).disk; }

  // `format` has {} for the key.
  Task<void> for_keys(size_t machine, std::string_view format, int64_t first, int64_t end, Consistency level) {
    for (int64_t key = first; key < end;) {
      std::string batch = "BEGIN UNLOGGED BATCH ";
      for (const int64_t last = std::min(end, key + 10); key < last; ++key) {
        std::string statement(format);
        batch += statement.replace(statement.find("{}"), 2, std::to_string(key)) + "; ";
      }
      co_await run(machine, batch + "APPLY BATCH", level);
    }
  }
  Task<void> fill(Consistency level = Consistency::all) {
    co_await for_keys(kA, "INSERT INTO k.t (k, v) VALUES ({}, 1)", 0, kFilledRows, level);
  }
  Task<void> flush(size_t machine) { require_ok(co_await cluster.node(machine).flush(*table(machine))); }
  void flip_first_block(size_t machine) {
    disk(machine).flip_bit(sstable_paths(disk(machine), table(machine)->id).back(), 40, 3);
  }
  Task<void> find_rot(size_t machine) { require_ok(co_await cluster.ask(machine, verify_all_files)); }
  // Later records show that the earlier ones were synced.
  Task<void> lose_whole_log(size_t machine) {
    for (int n = 0; n < 3; ++n) co_await run(machine, "DELETE FROM k.t WHERE k = -1", Consistency::one);
    co_await pass(millis(50));
    co_await cluster.crash(machine);
    REQUIRE(flip_log_records(disk(machine), dice, 100));
  }
  Task<void> pass_hours(int64_t hours) {
    for (const Instant end = cluster.scheduler.now() + seconds(hours * 3600); cluster.scheduler.now() < end;)
      if (!cluster.scheduler.skip_idle_time(end, millis(10))) co_await pass(millis(7));
    co_await pass(seconds(5));
  }

  Task<std::string> findings(size_t machine) {
    std::string text;
    const auto look = [&text](Node& node) -> Task<Status> {
      CO_TRY(const Verdict verdict, co_await node.service<HealthMonitor>().look());
      for (const Finding& found : verdict.findings)
        for (const char* code : {"healing", "log_holes", "scrub_losses", "damaged_files", "quarantined_files"})
          if (found.code == code) text += found.code + ": " + found.means + "\n";
      co_return Status{};
    };
    require_ok(co_await cluster.ask(machine, look));
    co_return text;
  }
  Task<void> wait_until_healed(size_t machine) {
    const Instant end = cluster.scheduler.now() + seconds(120);
    while (cluster.scheduler.now() < end && !co_await cluster.ask(machine, check_healed)) co_await pass(millis(500));
    require_ok(co_await cluster.ask(machine, check_healed));
  }
  // What this node has by itself.
  Task<void> expect_alone(size_t machine, std::string text, Numbers wanted) {
    cut_off(machine);
    const auto answer = co_await cluster.query(machine, text, Consistency::one);
    require_ok(answer ? Status{} : fail(answer.error()));
    CHECK_MESSAGE(numbers_in(*answer) == wanted, text, " shows ",
                  numbers_in(*answer).empty() ? -1 : numbers_in(*answer)[0]);
    for (const std::string& warning : answer->warnings) CHECK_FALSE(warning.contains("corruption"));
    cluster.network.mend();
    co_await pass(seconds(5));
  }
  Task<void> expect_refusal(size_t machine, std::string text, Consistency level) {
    const auto answer = co_await cluster.query(machine, text, level);
    CHECK_MESSAGE(!answer, text);
  }
};

void with_flash(ClusterOptions options, const std::function<Task<void>(Flash&)>& play, uint64_t seed = 1) {
  options.services = true;
  run_cluster(seed, options, [&play](SimCluster& cluster) -> Task<void> {
    for (size_t machine = 0; machine < cluster.size(); ++machine) {
      cluster.node(machine).options().compaction = false;
      cluster.node(machine).enable_services().telemetry = false;
      cluster.world(machine).clock.vouch(true);
    }
    co_await cluster.found({table_of(1, "t", native_type(TypeKind::int_))});
    for (size_t machine = 1; machine < cluster.size(); ++machine) co_await cluster.join(machine);
    co_await settle(cluster, cluster.size());
    Flash flash{{cluster}};
    co_await play(flash);
  });
}

// Only A and B have a plain and a conditional write. Then A is down, and B has lost both.
Task<void> lose_one_of_two_copies(Flash& f) {
  co_await f.cluster.crash(kC);
  co_await f.run(kA, "INSERT INTO k.t (k, v) VALUES (1, 10)");
  co_await f.expect(kA, "INSERT INTO k.t (k, v) VALUES (2, 20) IF NOT EXISTS", {1});
  co_await f.lose_whole_log(kB);
  co_await f.cluster.crash(kA);
  co_await f.cluster.wake(kB, 0);
  co_await f.cluster.wake(kC, 0);
  co_await f.pass(seconds(40));
}

// A's second file has the tombstones for half of the rows of its first one. The other nodes have purged both.
Task<void> purge_deleted_rows_on_peers(Flash& f) {
  co_await f.run(kA, "ALTER TABLE k.t WITH gc_grace_seconds = 3600");
  co_await f.pass(seconds(70));
  co_await f.fill();
  co_await f.flush(kA);
  co_await f.for_keys(kA, "DELETE FROM k.t WHERE k = {}", 0, kFilledRows / 4, Consistency::all);
  co_await f.for_keys(kA, "DELETE v FROM k.t WHERE k = {}", kFilledRows / 4, kFilledRows / 2, Consistency::all);
  for (const size_t machine : {kA, kB, kC}) co_await f.flush(machine);
  co_await f.pass_hours(8);
  for (const size_t machine : {kA, kB, kC}) require_ok(co_await f.cluster.ask(machine, repair_everything));
  for (const size_t machine : {kB, kC}) {
    require_ok(co_await f.cluster.node(machine).compact(*f.table(machine)));
    const auto count_tombstones = [&f, machine](Node& node) -> Task<Status> {
      const auto files = node.shards()[ShardId{0}].engine.live_files(f.table(machine)->id);
      for (const ManifestFile& file : files.value())
        CHECK_EQ(node.shards()[ShardId{0}].engine.open_file(file.table, file.id).value()->statistics().tombstones, 0);
      co_return Status{};
    };
    require_ok(co_await f.cluster.ask(machine, count_tombstones));
  }
}

// Past the coordinator, so that no hint exists.
Task<void> write_only_on(Flash& f, size_t machine, std::string text) {
  f.cut_off(machine);
  co_await f.run(machine, std::move(text), Consistency::one);
  co_await f.pass(seconds(15));
  co_await f.cluster.shut_down(machine);
  SimDisk& disk = f.disk(machine);
  disk.restart(0);
  const std::vector<std::string> peers = disk.list("hints").value();
  for (const std::string& peer : peers) {
    const std::vector<std::string> names = disk.list("hints/" + peer).value();
    for (const std::string& name : names) require_ok(disk.remove("hints/" + peer + "/" + name));
    require_ok(disk.sync_directory("hints/" + peer));
  }
  disk.crash();
  f.cluster.network.mend();
  co_await f.cluster.wake(machine, 0);
}

// One node at a time, so that a minority of each row's replicas is corrupt.
Task<void> corrupt_nodes(Storm& storm, std::vector<TableId> tables) {
  SimCluster& cluster = storm.cluster;
  for (; !storm.ending; co_await storm.sleep_up_to(seconds(8))) {
    const size_t machine = storm.any_member();
    if (!storm.held.insert(machine).second) continue;
    SimDisk& disk = cluster.world(machine).disk;
    const TableId table = tables[roll(storm.dice, tables.size())];
    const uint64_t kind = roll(storm.dice, 5);
    storm.tell("FAULT corruption of kind " + std::to_string(kind) + " on machine " + std::to_string(machine));
    if (kind < 4) co_await cluster.crash(machine);
    const bool has_struck = kind < 2    ? flip_log_records(disk, storm.dice, roll(storm.dice, 60))
                            : kind == 2 ? truncate_log(disk, storm.dice)
                            : kind == 3 ? truncate_sstable(disk, storm.dice, table)
                                        : flip_sstable_bit(disk, storm.dice, table);
    if (kind < 4) co_await cluster.wake(machine, 0);
    if (has_struck) add_figure("corruptions in storms");
    storm.held.erase(machine);
    Status healed = fail(Errc::busy, "the node has not been verified");
    bool is_verified = false;
    for (const Instant end = cluster.scheduler.now() + seconds(400); !healed && cluster.scheduler.now() < end;) {
      co_await storm.sleep(seconds(1));
      if (!cluster.is_up(machine)) continue;
      is_verified = is_verified || co_await cluster.ask(machine, verify_all_files);
      if (is_verified && cluster.is_up(machine)) healed = co_await cluster.ask(machine, check_healed);
      // A power cut may have struck before the node stored what it had found.
      if (healed) healed = co_await cluster.ask(machine, verify_all_files);
      if (healed) healed = co_await cluster.ask(machine, check_healed);
    }
    if (!healed) storm.wrong("machine " + std::to_string(machine) + " has not healed: " + healed.error().detail);
  }
}

Task<void> live_through_corruption(SimCluster& cluster, uint64_t seed) {
  Storm storm{cluster, Dice(seed), {0}};
  StormClients clients(storm);
  co_await cluster.found(clients.tables());
  for (size_t machine = 1; machine < cluster.size(); ++machine) {
    co_await cluster.join(machine);
    storm.members.push_back(machine);
  }
  co_await settle(cluster, cluster.size());
  std::vector<TableId> tables{paxos_table()->id};
  for (const Table& table : clients.tables()) tables.push_back(table.id);
  TaskGroup all;
  for (int client = 0; client < 3; ++client) all.spawn(clients.be_one());
  all.spawn(make_faults(storm, storm.dice()));
  all.spawn(keep_house(storm));
  all.spawn(corrupt_nodes(storm, tables));
  co_await storm.sleep(seconds(100));
  storm.ending = true;
  co_await all.join();
  co_await storm.sleep(seconds(60));
  co_await clients.judge_all();
  for (const size_t machine : storm.members) {
    require_ok(co_await cluster.ask(machine, check_healed));
    // The registers have tiny timestamps, so a failed write that only this node has looks as old as a purged deletion.
    const TableId registers = clients.tables().front().id;
    for (const DataLoss& loss : cluster.node(machine).node().known_damage().losses())
      if (loss.table != registers || !loss.what.contains("deleted rows may be back"))
        storm.wrong("machine " + std::to_string(machine) + " reports a loss: " + loss.what);
  }
}

}  // namespace

TEST_SUITE("healing_sim") {
  TEST_CASE("sim: a node with a hole in its log counts toward no quorum until it has fetched what it lost") {
    for (const size_t shards : {1, 3})
      with_flash({.shards = shards}, [](Flash& f) -> Task<void> {
        co_await lose_one_of_two_copies(f);
        for (int restarts = 0; restarts < 2; ++restarts) {
          for (const size_t machine : {kB, kC}) {
            co_await f.expect_refusal(machine, "SELECT v FROM k.t WHERE k = 1", Consistency::quorum);
            co_await f.expect_refusal(machine, "SELECT count(*) FROM k.t", Consistency::quorum);
            co_await f.expect_refusal(machine, "SELECT v FROM k.t WHERE k = 2", Consistency::serial);
            co_await f.expect_refusal(machine, "INSERT INTO k.t (k, v) VALUES (2, 21) IF NOT EXISTS",
                                      Consistency::quorum);
          }
          co_await f.run(kB, "INSERT INTO k.t (k, v) VALUES (3, 30)");
          CHECK((co_await f.findings(kB)).contains("healing: It may lack rows of k.t"));
          CHECK((co_await f.findings(kB)).contains("waiting for "));
          co_await f.cluster.shut_down(kB);  // this flushes, and the corrupt segment goes
          co_await f.cluster.wake(kB, 0);
          co_await f.pass(seconds(25));
        }
        co_await f.cluster.wake(kA, 0);
        co_await f.wait_until_healed(kB);
        CHECK_EQ(co_await f.findings(kB), "");
        co_await f.expect_alone(kB, "SELECT sum(v) FROM k.t", {60});
        co_await f.cluster.crash(kA);
        co_await f.pass(seconds(5));
        co_await f.expect(kB, "INSERT INTO k.t (k, v) VALUES (2, 21) IF NOT EXISTS", {0, 2, 20});
      });
  }

  TEST_CASE("sim: a hole that was filled does not count again after the next power cut") {
    with_flash({}, [](Flash& f) -> Task<void> {
      co_await f.fill();
      co_await f.lose_whole_log(kB);
      co_await f.cluster.wake(kB, 0);
      co_await f.wait_until_healed(kB);
      co_await f.pass(seconds(1));
      for (const size_t machine : {kA, kB}) co_await f.cluster.crash(machine);
      co_await f.cluster.wake(kB, 0);
      CHECK_FALSE(f.cluster.node(kB).node().replay_report().holes.empty());
      co_await f.pass(seconds(8));
      co_await f.expect(kB, "SELECT count(*) FROM k.t", {kFilledRows});
      CHECK_EQ(co_await f.findings(kB), "");
    });
  }

  TEST_CASE("sim: an acceptor that has lost its state takes part in no round of Paxos") {
    with_flash({}, [](Flash& f) -> Task<void> {
      co_await f.cluster.crash(kC);
      co_await f.expect(kA, "INSERT INTO k.t (k, v) VALUES (2, 20) IF NOT EXISTS", {1});
      co_await f.pass(millis(50));
      require_ok(co_await f.cluster.node(kB).flush(*paxos_table()));
      co_await f.cluster.crash(kA);
      co_await f.cluster.shut_down(kB);
      REQUIRE(truncate_sstable(f.disk(kB), f.dice, paxos_table()->id));
      f.disk(kB).restart(0);
      f.disk(kB).flip_bit(sstable_paths(f.disk(kB), paxos_table()->id).front(), 0, 1);
      f.disk(kB).crash();
      co_await f.cluster.wake(kB, 0);
      co_await f.cluster.wake(kC, 0);
      co_await f.pass(seconds(40));
      co_await f.expect(kC, "SELECT v FROM k.t WHERE k = 2", {20});
      co_await f.expect_refusal(kC, "UPDATE k.t SET v = 21 WHERE k = 2 IF v = 20", Consistency::quorum);
      co_await f.cluster.wake(kA, 0);
      co_await f.wait_until_healed(kB);
      co_await f.cluster.crash(kA);
      co_await f.pass(seconds(5));
      co_await f.expect(kC, "UPDATE k.t SET v = 21 WHERE k = 2 IF v = 20", {1});
    });
  }

  TEST_CASE("sim: a read at ONE goes to a sound replica, and carries a warning if none is reachable") {
    with_flash({}, [](Flash& f) -> Task<void> {
      co_await f.run(kA, "INSERT INTO k.t (k, v) VALUES (1, 10)", Consistency::all);
      co_await f.lose_whole_log(kB);
      co_await f.cluster.crash(kA);
      co_await f.cluster.wake(kB, 0);
      co_await f.pass(seconds(30));
      const std::vector<std::string> queries{"SELECT v FROM k.t WHERE k = 1", "SELECT sum(v) FROM k.t",
                                             "SELECT v FROM k.t"};
      const auto warns = [](const QueryResult& answer) {
        return std::ranges::any_of(answer.warnings,
                                   [](const std::string& text) { return text.contains("No intact replica"); });
      };
      for (const std::string& query : queries) {
        const QueryResult answer = (co_await f.cluster.query(kB, query, Consistency::one)).value();
        CHECK_MESSAGE(numbers_in(answer) == Numbers{10}, query);
        CHECK_FALSE(warns(answer));
      }
      co_await f.cluster.crash(kC);
      co_await f.pass(seconds(10));
      for (const std::string& query : queries) {
        const auto answer = co_await f.cluster.query(kB, query, Consistency::one);
        CHECK_MESSAGE((answer && warns(*answer)), query);
      }
    });
  }

  TEST_CASE("sim: a bad block is replaced from the peers, and every read is right meanwhile") {
    for (const size_t shards : {1, 2})
      with_flash({.shards = shards}, [](Flash& f) -> Task<void> {
        co_await f.fill();
        co_await f.flush(kA);
        co_await f.cluster.shut_down(kA);
        co_await f.cluster.wake(kA, 0);
        f.flip_first_block(kA);
        for (int n = 0; n < 20; ++n, co_await f.pass(seconds(2)))
          for (const Consistency level : {Consistency::one, Consistency::quorum})
            co_await f.expect(kA, "SELECT count(*) FROM k.t", {kFilledRows}, level);
        CHECK_EQ(co_await f.findings(kA), "");
        CHECK_EQ(f.disk(kA).list("quarantine").value().size(), 1);
        co_await f.expect_alone(kA, "SELECT count(*) FROM k.t", {kFilledRows});
      });
  }

  TEST_CASE(
      "sim: rows that an operator's scrub gives up are never missed, and need only one peer if they were repaired") {
    with_flash({}, [](Flash& f) -> Task<void> {
      co_await f.pass(seconds(70));
      co_await f.fill();
      co_await f.flush(kA);
      co_await f.pass_hours(4);
      require_ok(co_await f.cluster.ask(kA, repair_everything));
      co_await f.cluster.crash(kC);
      f.flip_first_block(kA);
      CHECK_EQ((co_await f.cluster.node(kA).work_on_files(*f.table(kA), FileWork::scrub)).value().damage.size(), 1);
      co_await f.expect(kA, "SELECT count(*) FROM k.t", {kFilledRows}, Consistency::one);
      co_await f.wait_until_healed(kA);
      co_await f.expect_alone(kA, "SELECT count(*) FROM k.t", {kFilledRows});
    });
  }

  TEST_CASE("sim: healing brings back no deleted row whose tombstone the peers have purged, and drops no new one") {
    with_flash({}, [](Flash& f) -> Task<void> {
      co_await purge_deleted_rows_on_peers(f);
      const std::string tombstones = sstable_paths(f.disk(kA), f.table(kA)->id).back();
      co_await write_only_on(f, kA, "INSERT INTO k.t (k, v) VALUES (7, 1000)");
      co_await f.cluster.shut_down(kA);
      f.disk(kA).restart(0);
      require_ok(f.disk(kA).remove(tombstones));
      require_ok(f.disk(kA).sync_directory(tombstones.substr(0, tombstones.rfind('/'))));
      f.disk(kA).crash();
      co_await f.cluster.wake(kA, 0);
      co_await f.pass(seconds(5));
      co_await f.wait_until_healed(kA);
      CHECK_EQ(co_await f.findings(kA), "");
      for (const size_t machine : {kA, kB, kC})
        co_await f.expect_alone(machine, "SELECT count(*), sum(v) FROM k.t",
                                {(kFilledRows * 3 / 4) + 1, (kFilledRows / 2) + 1000});
    });
  }

  TEST_CASE("sim: a new row with an old timestamp survives healing, and health says that deleted rows may be back") {
    with_flash({}, [](Flash& f) -> Task<void> {
      co_await purge_deleted_rows_on_peers(f);
      const std::string tombstones = sstable_paths(f.disk(kA), f.table(kA)->id).back();
      co_await f.for_keys(kA, "UPDATE k.t SET v = 1 WHERE k = {}", 1000, 1001, Consistency::all);
      std::string batch = "BEGIN UNLOGGED BATCH ";
      for (int key = 2000; key < 2020; ++key)
        batch += "INSERT INTO k.t (k, v) VALUES (" + std::to_string(key) + ", 5) USING TIMESTAMP 9; ";
      co_await write_only_on(f, kA, batch + "APPLY BATCH");
      f.disk(kA).flip_bit(tombstones, 40, 3);
      co_await f.find_rot(kA);
      co_await f.wait_until_healed(kA);
      co_await f.expect_alone(kA, "SELECT count(*) FROM k.t WHERE v = 5 ALLOW FILTERING", {20});
      CHECK((co_await f.findings(kA)).contains("deleted rows may be back in the partitions with tokens from"));
    });
  }

  TEST_CASE("sim: after one power cut has corrupted all logs, the ring waits for every replica, merges, and says so") {
    with_flash({}, [](Flash& f) -> Task<void> {
      co_await f.fill();
      for (const size_t machine : {kA, kB, kC}) {
        co_await f.cluster.crash(machine);
        REQUIRE(flip_log_records(f.disk(machine), f.dice, 0));
      }
      for (const size_t machine : {kA, kB}) co_await f.cluster.wake(machine, 0);
      co_await f.pass(seconds(60));
      co_await f.expect_refusal(kA, "SELECT count(*) FROM k.t", Consistency::quorum);
      co_await f.cluster.wake(kC, 0);
      for (const size_t machine : {kA, kB, kC}) co_await f.wait_until_healed(machine);
      std::string findings;
      for (const size_t machine : {kA, kB, kC}) {
        co_await f.expect_alone(machine, "SELECT count(*) FROM k.t", {kFilledRows});
        findings += co_await f.findings(machine);
      }
      CHECK(findings.contains("log_holes: Writes from before a restart may be missing: too few of the other replicas"));
      co_await f.expect(kA, "INSERT INTO k.t (k, v) VALUES (-5, 0) IF NOT EXISTS", {1});
    });
  }

  TEST_CASE("sim: a node that waits for a dead replica goes on when that is removed") {
    with_flash({}, [](Flash& f) -> Task<void> {
      const std::string dead = to_string(f.cluster.node(kA).node().info().host_id);
      co_await lose_one_of_two_copies(f);
      require_ok(co_await f.cluster.let_go(kC, dead));
      co_await f.wait_until_healed(kB);
      CHECK((co_await f.findings(kB)).contains("log_holes: "));
      co_await f.pass(seconds(30));
      co_await f.run(kB, "SELECT count(*) FROM k.t");
    });
  }

  TEST_CASE("sim: a replacement finishes although one of its sources has a bad block") {
    with_flash({}, [](Flash& f) -> Task<void> {
      co_await f.fill();
      co_await f.flush(kA);
      co_await f.cluster.shut_down(kA);
      co_await f.cluster.wake(kA, 0);
      f.flip_first_block(kA);
      co_await f.replace(kC);
      co_await f.wait_until_healed(kA);
      for (const size_t machine : {kA, kC}) co_await f.expect_alone(machine, "SELECT count(*) FROM k.t", {kFilledRows});
    });
  }

  TEST_CASE("sim: a repair and a snapshot get past a bad block") {
    for (const bool repairs : {true, false})
      with_flash({}, [repairs](Flash& f) -> Task<void> {
        co_await f.fill();
        co_await f.flush(kA);
        co_await f.cluster.shut_down(kA);
        co_await f.cluster.wake(kA, 0);
        co_await f.pass(seconds(3));
        f.flip_first_block(kA);
        if (!repairs) co_await f.find_rot(kA);
        const auto take_snapshot = [](Node& node) -> Task<Status> {
          CO_TRY(const SnapshotSummary taken, co_await node.snapshots().take("one", {"k", "t"}));
          CHECK_EQ(taken.damaged_files(), 0);
          co_return co_await check_healed(node);
        };
        const auto repair = [](Node& node) -> Task<Status> {
          CO_TRY(const RepairReport report,
                 co_await node.repairs()->repair(node.catalog().schema()->table("k", "t"), Repairs::IfAway::go_on));
          CHECK_EQ(report.incomplete, 0);
          co_return Status{};
        };
        require_ok(co_await (repairs ? f.cluster.ask(kB, repair) : f.cluster.ask(kA, take_snapshot)));
        co_await f.expect_alone(kA, "SELECT count(*) FROM k.t", {kFilledRows});
      });
  }

  TEST_CASE("sim: with two replicas, QUORUM is served from the sound one while the other heals") {
    with_flash({.machines = 2, .factor = 2}, [](Flash& f) -> Task<void> {
      co_await f.fill();
      co_await f.lose_whole_log(kB);
      co_await f.cluster.wake(kB, 0);
      co_await f.pass(seconds(4));
      CHECK_FALSE(co_await f.cluster.ask(kB, check_healed));
      for (const size_t machine : {kA, kB}) {
        co_await f.expect(machine, "SELECT count(*) FROM k.t", {kFilledRows});
        co_await f.expect(machine, "SELECT v FROM k.t WHERE k = 5", {1});
      }
      co_await f.wait_until_healed(kB);
      CHECK_EQ(co_await f.findings(kB), "");
      co_await f.expect_alone(kB, "SELECT count(*) FROM k.t", {kFilledRows});
    });
  }

  TEST_CASE("sim: a table with one replica is served after a hole in the log, and health reports the loss") {
    with_flash({.factor = 1}, [](Flash& f) -> Task<void> {
      co_await f.fill(Consistency::one);
      co_await f.cluster.crash(kB);
      REQUIRE(flip_log_records(f.disk(kB), f.dice, 0));
      co_await f.cluster.wake(kB, 0);
      co_await f.pass(seconds(4));
      CHECK_GT((co_await f.run(kA, "SELECT count(*) FROM k.t")).at(0), kFilledRows - 11);
      for (int key = 1000; key < 1010; ++key)
        co_await f.expect(kA, "INSERT INTO k.t (k, v) VALUES (" + std::to_string(key) + ", 0) IF NOT EXISTS", {1});
      co_await f.wait_until_healed(kB);
      CHECK((co_await f.findings(kB)).contains("log_holes: "));
    });
  }

  TEST_CASE("sim: a ring gives up corrupt telemetry without an operator") {
    run_cluster(1, {.services = true}, [](SimCluster& cluster) -> Task<void> {
      for (size_t machine = 0; machine < cluster.size(); ++machine)
        cluster.node(machine).enable_services().telemetry = true;
      co_await cluster.found({table_of(1, "t", native_type(TypeKind::int_))});
      for (const size_t machine : {kB, kC}) co_await cluster.join(machine);
      co_await settle(cluster, cluster.size());
      Flash f{{cluster}};
      co_await f.pass(seconds(60));
      const TableRef readings = cluster.node(kA).node().catalog().schema()->table("telemetry", "readings");
      size_t corrupted = 0;
      for (const size_t machine : {kA, kB, kC}) {
        require_ok(co_await cluster.node(machine).flush(*readings));
        corrupted += flip_sstable_bit(f.disk(machine), f.dice, readings->id) ? 1 : 0;
        co_await f.find_rot(machine);
        co_await f.wait_until_healed(machine);
        co_await f.pass(seconds(1));
        CHECK_EQ(co_await f.findings(machine), "");
      }
      CHECK_GT(corrupted, 0);
    });
  }

  TEST_CASE("sim: increments that follow a scrub add to those that it lost") {
    with_flash({}, [](Flash& f) -> Task<void> {
      co_await f.run(kA, "CREATE TABLE k.c (k int PRIMARY KEY, n counter)");
      const TableRef counters = f.cluster.node(kA).node().catalog().schema()->table("k", "c");
      for (int n = 0; n < 5; ++n) co_await f.run(kA, "UPDATE k.c SET n = n + 1 WHERE k = 1", Consistency::all);
      require_ok(co_await f.cluster.node(kA).flush(*counters));
      f.disk(kA).flip_bit(sstable_paths(f.disk(kA), counters->id).back(), 20, 3);
      CHECK_EQ((co_await f.cluster.node(kA).work_on_files(*counters, FileWork::scrub)).value().damage.size(), 1);
      co_await f.run(kA, "UPDATE k.c SET n = n + 1 WHERE k = 1");
      co_await f.wait_until_healed(kA);
      co_await f.expect_alone(kA, "SELECT n FROM k.c WHERE k = 1", {6});
    });
  }

  TEST_CASE("sim: in a storm that corrupts one node at a time, nothing is lost or resurrected, and the ring heals") {
    for (const uint64_t seed : seeds(24))
      run_cluster(seed,
                  {.machines = seed % 4 == 0 ? 5U : 3U, .shards = 1 + (seed % 3), .factor = seed % 8 == 0 ? 5U : 3U},
                  [seed](SimCluster& cluster) { return live_through_corruption(cluster, seed); });
  }
}

}  // namespace ringlet::sim

// A restore brings back every row or names what it lacks, also after nodes have come and gone.
#include "core/snapshot/snapshot_folder.h"
#include "tests/sim/backup_store_scene.h"
#include "tests/sim/restore_scene.h"

namespace ringlet::sim::snapshot_gaps {
namespace {

constexpr int kRows = 90;

Task<void> insert(RestoreScene& scene, int from, int to) {
  for (int k = from; k < to; ++k) co_await scene.run(0, backup_store::insert_row(k));
}

// The snapshot "s" lacks the rows of machine 2.
Task<void> check_gap(RestoreScene& scene) {
  const std::string absent = "only on " + scene.cluster.world(2).net.address();
  for (const bool incomplete : {false, true}) {
    const auto refused = co_await scene.try_restore({.snapshot = "s", .incomplete = incomplete, .replace = true});
    const std::string why = refused ? "" : refused.error().detail;
    CHECK_MESSAGE((why.contains(absent) && why.contains("--accept-data-loss")), why);
    CHECK_EQ(co_await scene.count("k.t"), kRows);
  }
  const auto names_gap = [&](const RestoredRing& one) { return one.gaps.size() == 1 && one.gaps[0].contains(absent); };
  CHECK(names_gap(co_await scene.restore({.snapshot = "s"})));
  CHECK_EQ(co_await scene.count("k.t"), kRows);
  CHECK(names_gap(co_await scene.restore({"s", "k", "t", "k", "copy"})));
  const int64_t saved = co_await scene.count("k.copy");
  CHECK((saved > 0 && saved < kRows));

  const RestoredRing accepted = co_await scene.restore({.snapshot = "s", .replace = true, .accepts_loss = true});
  CHECK(names_gap(accepted));
  CHECK_EQ(co_await scene.count("k.t"), saved);
  co_await scene.restore_whole({.snapshot = accepted.report.kept, .replace = true});
  CHECK_EQ(co_await scene.count("k.t"), kRows);
}

Task<void> back_up_through(SimCluster& cluster, size_t machine) {
  Executor& caller = *Executor::current();
  co_await cluster.world(machine).shards.front()->hop();
  std::ignore = co_await backup_store::back_up_monday(cluster.node(machine).node());
  co_await caller.hop();
}

void corrupt_part(SimCluster& cluster, size_t machine) {
  SimDisk& disk = cluster.world(machine).disk;
  const TableId table = backup_store::backed_up_table().id;
  for (const SnapshotFile& file : read_snapshot(disk, "s").value().files)
    if (file.table == table) disk.flip_bit(snapshot_file_path("s", table, file.id), file.bytes / 2, 1);
}

// `kind` is "data" or "parts".
void corrupt_uploads(SimCluster& cluster, size_t machine, SimDisk& store, const std::string& kind) {
  const std::string folder = "nodes/" + to_string(cluster.node(machine).node().info().host_id) + "/" + kind + "/";
  for (const std::string& name : store.list(folder.substr(0, folder.size() - 1)).value())
    store.flip_bit(folder + name, 50, 1);
}

Task<Result<BackupOutcome>> replace_from_backup(SimCluster& cluster) {
  Result<BackupOutcome> outcome;
  require_ok(co_await cluster.ask(0, [&outcome](Node& node) -> Task<Status> {
    outcome = co_await node.service<RemoteBackups>().run(
        {.kind = BackupKind::restore,
         .target = backup_store::usb_stick(),
         .request = {.snapshot = "monday", .keyspace = "k", .table = "t", .replace = true}});
    if (outcome && !outcome->error.empty()) outcome = fail(Errc::io, outcome->error);
    co_return Status{};
  }));
  co_return outcome;
}

}  // namespace

TEST_SUITE("snapshot_gaps_sim") {
  TEST_CASE("sim: a restore takes the rows of a corrupt part from the other replicas, and says so") {
    for (const bool replace : {false, true})
      with_operator(1, {.factor = 3}, 3, [replace](RestoreScene& scene) -> Task<void> {
        co_await insert(scene, 0, kRows);
        co_await scene.take("s");
        co_await scene.run(0, "TRUNCATE k.t");
        corrupt_part(scene.cluster, 2);
        const std::string notes = co_await scene.restore_whole({.snapshot = "s", .replace = replace});
        CHECK_MESSAGE(notes.contains("the part of node " + scene.cluster.world(2).net.address() + " is corrupt"),
                      notes);
        scene.cut_off(2);
        co_await scene.pass(seconds(10));
        CHECK_EQ(co_await scene.count("k.t", 2, Consistency::one), kRows);
      });
  }

  TEST_CASE("sim: a restore changes nothing if the intact parts may lack rows of the corrupt ones") {
    for (const auto& [factor, corrupt] : {std::pair<uint32_t, size_t>{1, 1}, {3, 2}})
      with_operator(1, {.factor = factor}, 3, [corrupt](RestoreScene& scene) -> Task<void> {
        co_await insert(scene, 0, kRows);
        co_await scene.take("s");
        co_await scene.run(0, "TRUNCATE k.t");
        co_await insert(scene, 0, 1);
        for (size_t machine = 1; machine <= corrupt; ++machine) corrupt_part(scene.cluster, machine);
        for (const bool replace : {false, true}) {
          const auto refused = co_await scene.try_restore({.snapshot = "s", .replace = replace});
          CHECK((!refused && refused.error().detail.contains("Nothing was restored: use --incomplete")));
          CHECK_EQ(co_await scene.count("k.t"), 1);
        }
      });
  }

  TEST_CASE("sim: a backup is restored without one corrupt part only if the other replicas have its rows") {
    for (const uint32_t factor : {1U, 3U})
      for (const std::string kind : {"data", "parts"})
        run_cluster(1, {.factor = factor}, [&](SimCluster& cluster) -> Task<void> {
          INFO(kind, ", replication factor ", factor);
          SimDisk store(cluster.scheduler, cluster.rng, {});
          RestoreScene scene{{cluster}};
          co_await backup_store::found_backed_up_ring(cluster, store, {backup_store::backed_up_table()});
          require_ok(co_await cluster.ask(0, backup_store::back_up_monday));
          co_await scene.run(0, "TRUNCATE k.t");
          corrupt_uploads(cluster, 2, store, kind);
          if (factor == 3) {
            const auto restored = co_await replace_from_backup(cluster);
            require_ok(restored ? Status{} : fail(restored.error()));
            CHECK(
                std::ranges::any_of(restored->notes, [](const std::string& note) { return note.contains("corrupt"); }));
            CHECK_EQ(co_await scene.count("k.t", 2, Consistency::one), backup_store::kBackupRows);
            co_await scene.run(0, "TRUNCATE k.t");
            corrupt_uploads(cluster, 1, store, "data");
          }
          const auto refused = co_await replace_from_backup(cluster);
          CHECK((!refused && refused.error().detail.contains("--incomplete")));
          CHECK_EQ(co_await scene.count("k.t"), 0);
          co_await cluster.stop();
        });
  }

  TEST_CASE("sim: a snapshot whose node has left replaces nothing without consent, and a merge names the gap") {
    with_operator(1, {.machines = 4, .factor = 1}, 3, [](RestoreScene& scene) -> Task<void> {
      co_await insert(scene, 0, kRows);
      co_await scene.take("s");
      co_await scene.grow(3, 4);
      co_await decommission(scene.cluster, 2, 3);
      co_await check_gap(scene);
    });
  }

  TEST_CASE("sim: a snapshot that was taken while a node was down has the same gap") {
    with_operator(1, {.factor = 1}, 3, [](RestoreScene& scene) -> Task<void> {
      co_await insert(scene, 0, kRows);
      co_await scene.cluster.crash(2);
      co_await scene.take("s");
      co_await scene.cluster.heal();
      co_await check_gap(scene);
    });
  }

  TEST_CASE("sim: replicas that joined after a snapshot have its rows when the restore returns") {
    for (const uint64_t seed : seeds(3))
      with_operator(seed, {.factor = 1}, 1, [](RestoreScene& scene) -> Task<void> {
        co_await insert(scene, 0, kRows);
        co_await scene.take("s");
        co_await scene.grow(1, 3);
        co_await scene.run(0,
                           "ALTER KEYSPACE k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 3}");
        co_await scene.pass(seconds(60));
        co_await scene.restore_whole({.snapshot = "s", .replace = true});
        co_await scene.cluster.crash(0);
        scene.cut(1, 2);
        co_await scene.pass(seconds(10));
        for (const size_t machine : {1, 2}) CHECK_EQ(co_await scene.count("k.t", machine, Consistency::one), kRows);
      });
  }

  TEST_CASE("sim: an automatic snapshot has no gap where a node had no rows, whether it coordinated or was down") {
    for (const std::string loss : {"TRUNCATE k.t", "DROP TABLE k.t", "DROP KEYSPACE k"})
      with_operator(1, {.factor = 1}, 3, [&loss](RestoreScene& scene) -> Task<void> {
        co_await insert(scene, 0, 1);
        for (size_t machine = 0; machine < 3; ++machine) {
          const std::string name = snapshot_named_in(co_await scene.warnings_of(machine, loss));
          co_await scene.restore_whole({.snapshot = name, .replace = true});
          CHECK_EQ(co_await scene.count("k.t"), 1);
        }
        int undone = 0;
        for (const size_t down : {1, 2}) {
          co_await scene.cluster.crash(down);
          co_await scene.pass(seconds(10));
          const bool had_no_rows = (co_await scene.cluster.query(0, "SELECT v FROM k.t WHERE k = 0")).has_value();
          const std::string warnings = had_no_rows ? co_await scene.warnings_of(0, loss) : "";
          co_await scene.cluster.heal();
          co_await scene.pass(seconds(10));
          if (had_no_rows) co_await scene.restore_whole({.snapshot = snapshot_named_in(warnings), .replace = true});
          undone += had_no_rows ? 1 : 0;
          CHECK_EQ(co_await scene.count("k.t"), 1);
        }
        CHECK_GT(undone, 0);
      });
  }

  TEST_CASE("sim: a restore with incremental backups includes the rows that were not flushed") {
    for (const size_t nodes : {1, 3})
      with_operator(1, {.machines = nodes, .factor = 1}, nodes, [](RestoreScene& scene) -> Task<void> {
        for (size_t machine = 0; machine < scene.cluster.size(); ++machine)
          require_ok(co_await scene.cluster.ask(machine, [](Node& node) { return node.backups().switch_to(true); }));
        co_await insert(scene, 0, 1);
        co_await scene.take("s");
        co_await insert(scene, 1, kRows);
        co_await scene.restore_whole({.snapshot = "s", .backups = true, .replace = true});
        CHECK_EQ(co_await scene.count("k.t"), kRows);
      });
  }

  TEST_CASE("sim: a backup does not wait for a coordinator that was replaced") {
    run_cluster(1, {}, [](SimCluster& cluster) -> Task<void> {
      SimDisk store(cluster.scheduler, cluster.rng, {});
      StatementScene scene{cluster};
      co_await backup_store::found_backed_up_ring(cluster, store, {backup_store::backed_up_table()});
      const auto is_running = [&cluster] { return job_in(*cluster.node(0).node().catalog().entries()).has_value(); };
      TaskGroup backup;
      backup.spawn(back_up_through(cluster, 2));
      while (!is_running() && backup.running() > 0) co_await scene.pass(micros(100));
      const Instant died = cluster.scheduler.now();
      co_await cluster.crash(2);
      co_await backup.join();
      co_await scene.pass(seconds(15));
      CHECK(is_running());
      co_await cluster.replace(2);
      co_await settle(cluster, 3);
      co_await scene.pass(seconds(10));
      CHECK_FALSE(is_running());
      require_ok(co_await cluster.ask(
          0, [](Node& node) { return backup_store::job_status(node, BackupKind::backup, "next"); }));
      CHECK(cluster.scheduler.now() < died + seconds(150));
      co_await cluster.stop();
    });
  }
}

}  // namespace ringlet::sim::snapshot_gaps

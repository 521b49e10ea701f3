// Restores and backups as jobs of the ring: they continue after power cuts, can be cancelled from any node, and exclude each other.
#include <doctest/doctest.h>

#include "core/membership/version_gate.h"
#include "core/node/node_options.h"
#include "tests/sim/backup_store_scene.h"
#include "tests/sim/job_scene.h"

namespace ringlet::sim::backup_store {
namespace {

constexpr int64_t kLaterRows = kBackupRows + 5;

Task<Status> restore_snapshot_with(Node& node, bool replace, bool incomplete) {
  RestoreRequest request{
      .snapshot = "monday", .incomplete = incomplete, .replace = replace, .accepts_loss = incomplete};
  CO_TRY_STATUS(co_await node.service<RemoteBackups>().restore_snapshot(std::move(request)));
  co_return Status{};
}
Task<Status> replace_from_snapshot(Node& node) { return restore_snapshot_with(node, true, false); }
Task<Status> merge_what_is_there(Node& node) { return restore_snapshot_with(node, false, true); }

Task<Status> replace_from_backup(Node& node) {
  BackupJob job{.kind = BackupKind::restore, .target = usb_stick(), .request = {.snapshot = "monday", .replace = true}};
  CO_TRY(const BackupOutcome outcome, co_await node.service<RemoteBackups>().run(std::move(job)));
  co_return outcome.error.empty() ? Status{} : fail(Errc::io, outcome.error);
}

Task<Status> take_monday(Node& node) {
  CO_TRY_STATUS(co_await node.ring_snapshots().take("monday", {}));
  co_return Status{};
}
Task<Status> finalize_ring(Node& node) {
  CO_TRY_STATUS(co_await node.service<RingJobs>().finalize());
  co_return Status{};
}
Task<Status> lock_for_restart(Node& node) {
  co_return node.service<RingJobs>().hold_lock(JobKind::rolling_restart, "operator");
}

std::string error_of(const Status& status) { return status ? "" : status.error().detail; }

// A ring whose snapshot or backup "monday" has kBackupRows rows, and whose table has kLaterRows.
struct JobRing {
  explicit JobRing(SimCluster& its_cluster) : cluster(its_cluster), store(cluster.scheduler, cluster.rng, {}) {}

  Task<void> begin(JobCommand save) {
    std::vector<Table> tables = {backed_up_table()};
    co_await found_backed_up_ring(cluster, store, std::move(tables));
    co_await wait_in(cluster, seconds(1));  // until every replica has the rows
    if (save) require_ok(co_await cluster.ask(0, std::move(save)));
    for (int64_t k = kBackupRows; k < kLaterRows; ++k) MUST(co_await cluster.query(0, insert_row(k), Consistency::all));
    co_await wait_in(cluster, seconds(2));
  }
  Task<void> check_rows(int64_t rows) {
    for (size_t machine = 0; machine < cluster.size(); ++machine) {
      const auto counted = co_await cluster.query(machine, kCountRows, Consistency::one);
      CHECK_EQ(counted ? std::to_string(numbers_in(*counted).front()) : counted.error().detail, std::to_string(rows));
    }
  }
  // Of a job of that kind. None: the power failed before the ring had accepted it.
  std::optional<BackupOutcome> outcome(BackupKind kind) {
    for (const std::string_view entry : {kRestoreOutcomeEntry, kBackupOutcomeEntry})
      if (auto last = outcome_in(*cluster.node(0).node().catalog().entries(), entry); last && last->kind == kind)
        return last;
    return std::nullopt;
  }
  // A node's background work is paced, so its copies take a while.
  void slow_down(uint64_t bytes_per_second) {
    for (size_t machine = 0; machine < cluster.size(); ++machine)
      cluster.node(machine).node().compaction_budget().set(bytes_per_second);
  }
  // Returns the job as the last machine sees it, once that has begun to check its files.
  Task<RingJob> start_slow_restore(BackgroundCommand& request, JobCommand restore) {
    slow_down(20);
    co_await request.start(cluster, 0, std::move(restore));
    co_await wait_in(cluster, seconds(4));
    const std::vector<RingJob> jobs = co_await jobs_at(cluster, cluster.size() - 1);
    MUST(jobs.size() == 1);
    co_return jobs.front();
  }

  SimCluster& cluster;
  SimDisk store;
};

struct RestoreKind {
  Task<Status> (*save)(Node&);
  Task<Status> (*restore)(Node&);
};
constexpr RestoreKind kFromSnapshot{take_monday, replace_from_snapshot},
    kFromBackup{back_up_monday, replace_from_backup};

Duration outage_for(uint64_t cut) { return seconds(cut % 2 == 0 ? 1 : 15); }  // shorter and longer than a peer waits

Task<bool> interrupt_restore(SimCluster& cluster, RestoreKind kind, size_t victim, uint64_t cut) {
  JobRing ring(cluster);
  co_await ring.begin(kind.save);
  const bool was_cut = co_await interrupt_job(cluster, kind.restore, victim, cut, outage_for(cut));
  const auto outcome = ring.outcome(BackupKind::restore);
  CHECK((outcome || victim == 0));
  CHECK_EQ(outcome ? outcome->error : "", "");
  co_await ring.check_rows(outcome ? kBackupRows : kLaterRows);
  if (outcome) {  // the report names the snapshot that undoes it
    const JobCommand undo = [&outcome](Node& node) -> Task<Status> {
      RestoreRequest request{.snapshot = outcome->kept};
      CO_TRY_STATUS(co_await node.service<RemoteBackups>().restore_snapshot(std::move(request)));
      co_return Status{};
    };
    CHECK_EQ(error_of(co_await cluster.ask(0, undo)), "");
    co_await ring.check_rows(kLaterRows);
  }
  co_await cluster.stop();
  co_return was_cut;
}

Task<bool> interrupt_backup(SimCluster& cluster, size_t victim, uint64_t cut) {
  JobRing ring(cluster);
  co_await ring.begin({});
  const bool was_cut = co_await interrupt_job(cluster, back_up_monday, victim, cut, outage_for(cut));
  if (const auto outcome = ring.outcome(BackupKind::backup)) {
    CHECK_EQ(outcome->error, "");
    MUST(co_await cluster.query(0, "TRUNCATE k.t"));
    CHECK_EQ(error_of(co_await cluster.ask(0, restore_monday)), "");
  }
  co_await ring.check_rows(kLaterRows);
  co_await cluster.stop();
  co_return was_cut;
}

Task<void> cancel_restore(SimCluster& cluster, RestoreKind kind, bool loses_coordinator) {
  JobRing ring(cluster);
  co_await ring.begin(kind.save);
  BackgroundCommand request;
  const RingJob job = co_await ring.start_slow_restore(request, kind.restore);
  CHECK_EQ(job.nodes.size(), cluster.size());
  for (const JobNode& node : job.nodes) CHECK((node.step == "check" && node.per_mille > 0));
  const size_t last = cluster.size() - 1;
  for (const auto command : {replace_from_snapshot, back_up_monday, finalize_ring, lock_for_restart})
    CHECK(error_of(co_await cluster.ask(last, command)).contains("`ringlet job cancel " + job.id + "`"));

  if (loses_coordinator) co_await cluster.crash(0);
  if (loses_coordinator) co_await wait_in(cluster, seconds(5));
  CHECK_EQ(error_of(co_await cancel_at(cluster, last, job.id)), "");
  co_await wait_in(cluster, seconds(1));
  CHECK_FALSE(cluster.node(last).node().ring_snapshots().is_restoring());
  if (loses_coordinator) co_await cluster.wake(0, 1);
  ring.slow_down(0);
  co_await wait_in(cluster, seconds(10));
  CHECK((!request.is_running() && !has_jobs(cluster)));
  if (!loses_coordinator) CHECK(request.error().contains("cancelled"));
  co_await ring.check_rows(kLaterRows);
  CHECK_EQ(error_of(co_await cluster.ask(last, kind.restore)), "");
  co_await ring.check_rows(kBackupRows);
  co_await cluster.stop();
}

// Returns whether the cancellation was accepted.
Task<bool> race_cancel_with_commit(SimCluster& cluster, Duration after) {
  JobRing ring(cluster);
  co_await ring.begin(take_monday);
  BackgroundCommand request;
  co_await request.start(cluster, 0, replace_from_snapshot);
  const auto job = [&] { return job_in(*cluster.node(1).node().catalog().entries()); };
  while (!job()) co_await wait_in(cluster, millis(1));
  const std::string id = short_job_id(job()->id);
  co_await wait_in(cluster, after);
  const bool is_cancelled = (co_await cancel_at(cluster, 1, id)).has_value();
  co_await wait_in(cluster, seconds(5));
  CHECK_EQ(request.error().empty(), !is_cancelled);
  co_await ring.check_rows(is_cancelled ? kLaterRows : kBackupRows);
  co_await cluster.stop();
  co_return is_cancelled;
}

}  // namespace

TEST_SUITE("ring_job_sim") {
  TEST_CASE("sim: a restore of a snapshot or a backup ends by itself, whichever node loses power at whichever step") {
    for (const RestoreKind kind : {kFromSnapshot, kFromBackup})
      for (const uint32_t machines : {1U, 3U})
        interrupt_at_many_steps({.machines = machines, .factor = machines},
                                (4 * machines + 1) * std::min<uint64_t>(cut_stride(), 3),
                                [kind](SimCluster& cluster, size_t victim, uint64_t cut) {
                                  return interrupt_restore(cluster, kind, victim, cut);
                                });
  }

  TEST_CASE("sim: a ring's backup is complete, whichever node loses power at whichever step") {
    interrupt_at_many_steps({}, 7 * cut_stride(), interrupt_backup);
  }

  TEST_CASE("sim: a restore shows its progress and excludes other jobs, and any node cancels it without a trace") {
    for (const RestoreKind kind : {kFromSnapshot, kFromBackup}) {
      run_cluster(1, {.machines = 1, .factor = 1},
                  [kind](SimCluster& cluster) { return cancel_restore(cluster, kind, false); });
      for (const bool loses_coordinator : {false, true})
        run_cluster(1, {}, [=](SimCluster& cluster) { return cancel_restore(cluster, kind, loses_coordinator); });
    }
  }

  TEST_CASE("sim: a cancellation that races with a restore's commit either fails or leaves every row as it was") {
    std::set<bool> answers;
    for (const int64_t after : {0, 100, 200, 280, 310, 340, 400, 700, 1500})
      run_cluster(1, {}, [&](SimCluster& cluster) -> Task<void> {
        answers.insert(co_await race_cancel_with_commit(cluster, millis(after)));
      });
    CHECK_EQ(answers.size(), 2);
  }

  TEST_CASE("sim: another node completes a restore whose coordinator stays down, which then replaces nothing again") {
    run_cluster(1, {}, [](SimCluster& cluster) -> Task<void> {
      JobRing ring(cluster);
      co_await ring.begin(take_monday);
      BackgroundCommand request;
      co_await request.start(cluster, 0, replace_from_snapshot);
      while (!is_committing_restore(*cluster.node(0).node().catalog().entries()))
        co_await wait_in(cluster, micros(100));
      co_await cluster.crash(0);
      co_await wait_in(cluster, seconds(300));
      co_await wait_for_jobs(cluster);
      MUST(co_await cluster.query(1, insert_row(kLaterRows)));
      co_await cluster.wake(0, 1);
      co_await wait_in(cluster, seconds(60));
      CHECK_EQ(ring.outcome(BackupKind::restore).value().error, "");
      co_await ring.check_rows(kBackupRows + 1);
      co_await cluster.stop();
    });
  }

  TEST_CASE("sim: a restore works after one that ran while the clocks were ahead, also through a restarted node") {
    for (const bool restarts : {false, true})
      run_cluster(1, {}, [restarts](SimCluster& cluster) -> Task<void> {
        const auto jump_clocks = [&cluster](Duration by) {
          for (size_t machine = 0; machine < cluster.size(); ++machine) cluster.world(machine).clock.jump_wall(by);
        };
        JobRing ring(cluster);
        co_await ring.begin(take_monday);
        jump_clocks(seconds(1800));
        co_await wait_in(cluster, seconds(5));
        CHECK_EQ(error_of(co_await cluster.ask(0, merge_what_is_there)), "");
        jump_clocks(seconds(-1800));
        if (restarts) {
          co_await cluster.crash(0);
          co_await cluster.wake(0, 1);
        }
        co_await wait_in(cluster, seconds(10));
        CHECK_EQ(error_of(co_await cluster.ask(0, replace_from_snapshot)), "");
        co_await ring.check_rows(kBackupRows);
        co_await cluster.stop();
      });
  }

  TEST_CASE("sim: the lock of a rolling restart excludes restores, backups and finalizing until it expires") {
    run_cluster(1, {.machines = 1, .factor = 1}, [](SimCluster& cluster) -> Task<void> {
      JobRing ring(cluster);
      co_await ring.begin(take_monday);
      require_ok(co_await cluster.ask(0, lock_for_restart));
      for (const auto command : {replace_from_snapshot, back_up_monday, finalize_ring})
        CHECK(error_of(co_await cluster.ask(0, command)).contains("during a rolling restart"));
      co_await wait_in(cluster, RingJobs::kRestartLockLasts);
      for (const auto command : {replace_from_snapshot, back_up_monday, finalize_ring})
        CHECK_EQ(error_of(co_await cluster.ask(0, command)), "");
      co_await cluster.stop();
    });
  }

  TEST_CASE("sim: a restore waits for a node that joins meanwhile, which then has its rows") {
    run_cluster(1, {.machines = 3, .factor = 1}, [](SimCluster& cluster) -> Task<void> {
      SimDisk store(cluster.scheduler, cluster.rng, {});
      for (size_t machine = 0; machine < 3; ++machine) plug_in(cluster.node(machine), store);
      co_await cluster.found({backed_up_table()});
      co_await cluster.join(1);
      co_await settle(cluster, 2);
      for (int64_t k = 0; k < kBackupRows; ++k) MUST(co_await cluster.query(0, insert_row(k), Consistency::one));
      require_ok(co_await cluster.ask(0, take_monday));
      MUST(co_await cluster.query(0, "TRUNCATE k.t"));
      BackgroundCommand request;
      co_await request.start(cluster, 0, replace_from_snapshot);
      co_await cluster.join(2);
      co_await settle(cluster, 3);
      co_await wait_for_jobs(cluster);
      co_await wait_in(cluster, seconds(1));
      CHECK_EQ(request.error(), "");
      CHECK_EQ(numbers_in((co_await cluster.query(2, kCountRows, Consistency::one)).value()).front(), kBackupRows);
      co_await cluster.stop();
    });
  }

  TEST_CASE("sim: a restore names the rows for which their new owner has no room, and leaves no job behind") {
    run_cluster(1, {.machines = 2, .factor = 1}, [](SimCluster& cluster) -> Task<void> {
      SimDisk store(cluster.scheduler, cluster.rng, {});
      for (size_t machine = 0; machine < 2; ++machine) plug_in(cluster.node(machine), store);
      co_await cluster.found({backed_up_table()});
      for (int64_t k = 0; k < kBackupRows; ++k) MUST(co_await cluster.query(0, insert_row(k), Consistency::one));
      require_ok(co_await cluster.ask(0, take_monday));
      MUST(co_await cluster.query(0, "TRUNCATE k.t"));
      co_await cluster.join(1);
      co_await settle(cluster, 2);
      cluster.world(1).disk.plan({.kind = FaultKind::no_space, .for_good = true});
      const JobCommand restore = [](Node& node) -> Task<Status> {
        RestoreRequest request{.snapshot = "monday"};
        CO_TRY(const RestoredRing restored, co_await node.service<RemoteBackups>().restore_snapshot(request));
        CHECK_EQ(restored.report.missing.size(), 1);
        co_return Status{};
      };
      CHECK_EQ(error_of(co_await cluster.ask(0, restore)), "");
      CHECK_FALSE(has_jobs(cluster));
      for (size_t machine = 0; machine < 2; ++machine) co_await cluster.crash(machine);
    });
  }

  TEST_CASE("sim: a backup's restore fails if a node is removed or replaced with its download, and works again") {
    for (const bool is_replaced : {false, true})
      run_cluster(1, {}, [is_replaced](SimCluster& cluster) -> Task<void> {
        JobRing ring(cluster);
        co_await ring.begin(back_up_monday);
        BackgroundCommand request;
        std::ignore = co_await ring.start_slow_restore(request, replace_from_backup);
        co_await cluster.crash(2);
        co_await wait_in(cluster, seconds(10));
        if (is_replaced)
          co_await cluster.replace(2);
        else
          require_ok(co_await cluster.let_go(0, "node 2"));
        for (const size_t machine : {0, 1}) cluster.node(machine).node().compaction_budget().set(0);
        co_await settle(cluster, is_replaced ? 3 : 2);
        co_await wait_for_jobs(cluster);
        co_await wait_in(cluster, seconds(1));
        CHECK_MESSAGE(request.error().contains("removed or replaced"), request.error());
        CHECK_EQ(numbers_in((co_await cluster.query(0, kCountRows)).value()).front(), kLaterRows);
        CHECK_EQ(error_of(co_await cluster.ask(0, replace_from_backup)), "");
        CHECK_EQ(numbers_in((co_await cluster.query(0, kCountRows)).value()).front(), kBackupRows);
        co_await cluster.stop();
      });
  }

  TEST_CASE("sim: a restore that replaces ends without a dead node in a grown ring, and needs a majority") {
    run_cluster(1, {.machines = 3, .factor = 1}, [](SimCluster& cluster) -> Task<void> {
      SimDisk store(cluster.scheduler, cluster.rng, {});
      for (size_t machine = 0; machine < 3; ++machine) plug_in(cluster.node(machine), store);
      co_await cluster.found({backed_up_table()});
      co_await cluster.join(1);
      co_await settle(cluster, 2);
      for (int64_t k = 0; k < kBackupRows; ++k) MUST(co_await cluster.query(0, insert_row(k), Consistency::one));
      require_ok(co_await cluster.ask(0, take_monday));
      co_await cluster.join(2);
      co_await settle(cluster, 3);
      const JobCommand replace = [](Node& node) { return restore_snapshot_with(node, true, true); };
      for (const size_t dead : {1, 2}) {
        co_await cluster.crash(dead);
        co_await wait_in(cluster, seconds(10));
        BackgroundCommand request;
        co_await request.start(cluster, 0, replace);
        co_await wait_in(cluster, seconds(90));
        CHECK_FALSE(request.is_running());
        CHECK_FALSE(has_jobs(cluster));
        CHECK_EQ(request.error().contains("needs a majority"), dead == 2);
      }
      co_await cluster.stop();
    });
  }

  TEST_CASE("sim: a snapshot's restore waits for a scheduled backup instead of failing") {
    run_cluster(1, {}, [](SimCluster& cluster) -> Task<void> {
      JobRing ring(cluster);
      co_await ring.begin(take_monday);
      const JobCommand schedule = [](Node& node) -> Task<Status> {
        CO_TRY_STATUS(co_await node.service<RemoteBackups>().schedule(usb_stick(), 86400, 1));
        co_return Status{};
      };
      require_ok(co_await cluster.ask(0, schedule));
      while (!job_in(*cluster.node(0).node().catalog().entries())) co_await wait_in(cluster, millis(1));
      CHECK_EQ(error_of(co_await cluster.ask(0, replace_from_snapshot)), "");
      co_await wait_in(cluster, seconds(2));
      co_await ring.check_rows(kBackupRows);
      co_await cluster.stop();
    });
  }

  TEST_CASE("sim: a snapshot is taken and restored with --incomplete, with or without a majority") {
    for (const size_t down : {1, 2})
      run_cluster(1, {}, [down](SimCluster& cluster) -> Task<void> {
        JobRing ring(cluster);
        co_await ring.begin({});
        for (size_t machine = 1; machine <= down; ++machine) co_await cluster.crash(machine);
        co_await wait_in(cluster, seconds(10));
        CHECK_EQ(error_of(co_await cluster.ask(0, take_monday)), "");
        CHECK_EQ(error_of(co_await cluster.ask(0, merge_what_is_there)), "");
        CHECK_FALSE(has_jobs(cluster));
        for (size_t machine = 1; machine <= down; ++machine) co_await cluster.wake(machine, 1);
        co_await wait_in(cluster, seconds(15));
        CHECK_FALSE(has_jobs(cluster));
        co_await ring.check_rows(kLaterRows);
        co_await cluster.stop();
      });
  }

  TEST_CASE("sim: before format version 3 a restore stores no new record, and its coordinator can cancel it") {
    run_cluster(1, {}, [](SimCluster& cluster) -> Task<void> {
      for (size_t machine = 0; machine < 3; ++machine)
        cluster.node(machine).options().versions.supported = FormatVersion{2};
      JobRing ring(cluster);
      co_await ring.begin(take_monday);
      BackgroundCommand request;
      const RingJob job = co_await ring.start_slow_restore(request, replace_from_snapshot);
      CHECK(entries_under(*cluster.node(0).node().catalog().entries(), "backup/").empty());
      CHECK(error_of(co_await cluster.ask(2, back_up_monday)).contains("during the restore of the snapshot monday"));
      CHECK(error_of(co_await cancel_at(cluster, 2, job.id)).contains("the node that started it"));
      CHECK_EQ(error_of(co_await cancel_at(cluster, 0, job.id)), "");
      co_await wait_for_jobs(cluster);
      CHECK(request.error().contains("cancelled"));
      co_await ring.check_rows(kLaterRows);
      ring.slow_down(0);
      for (const auto command : {back_up_monday, replace_from_snapshot, replace_from_backup})
        CHECK_EQ(error_of(co_await cluster.ask(1, command)), "");
      co_await ring.check_rows(kLaterRows);
      CHECK_FALSE(cluster.node(0).node().catalog().entries()->contains(kRestoreOutcomeEntry));
      co_await cluster.stop();
    });
  }
}

}  // namespace ringlet::sim::backup_store

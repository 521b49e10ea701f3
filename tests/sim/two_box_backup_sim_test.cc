// Backups by one of two data nodes while the other is down. Without the first node, which has the only vote, there is no majority.
#include <doctest/doctest.h>

#include <algorithm>

#include "core/membership/version_gate.h"
#include "tests/sim/backup_store_scene.h"

namespace ringlet::sim::backup_store {
namespace {

struct TwoBoxes {
  TwoBoxes(SimCluster& its_cluster, size_t lost_machine)
      : cluster(its_cluster), store(cluster.scheduler, cluster.rng, {}), lost(lost_machine), survivor(1 - lost) {}

  RemoteBackups& backups(size_t machine) { return cluster.node(machine).node().service<RemoteBackups>(); }
  BackupOutcome last_job(size_t machine) { return backups(machine).status().last.value_or(BackupOutcome{}); }
  Task<void> pass(int64_t span) { return let_pass(cluster.world(survivor).clock, seconds(span)); }

  Task<void> begin(FormatVersion format) {
    for (const size_t machine : {lost, survivor}) cluster.node(machine).options().versions.supported = format;
    std::vector<Table> tables = {backed_up_table()};
    co_await found_backed_up_ring(cluster, store, std::move(tables));
    require_ok(co_await cluster.ask(survivor, back_up_monday));
  }
  Task<void> lose_one() {
    co_await cluster.crash(lost);
    co_await pass(20);
  }
  Task<void> bring_back() {
    co_await cluster.wake(lost, 1);
    co_await pass(20);
  }
  Task<Status> back_up(std::string name) {
    const auto work = [&name](Node& node) { return job_status(node, BackupKind::backup, name); };
    co_return co_await cluster.ask(survivor, work);
  }
  void expect_last_job(size_t machine, const std::string& name, bool is_complete) {
    const BackupOutcome last = last_job(machine);
    CHECK_EQ(last.name, name);
    CHECK_EQ(last.is_complete(), is_complete);
  }

  SimCluster& cluster;
  SimDisk store;
  const size_t lost, survivor;
};

void with_either_box_lost(Task<void> (*play)(TwoBoxes&)) {
  for (const uint64_t seed : seeds(2))
    for (const size_t lost : {0, 1}) {
      INFO("seed " << seed << ", without machine " << lost);
      run_cluster(seed, {.machines = 2, .factor = 2}, [play, lost](SimCluster& cluster) -> Task<void> {
        TwoBoxes boxes(cluster, lost);
        co_await play(boxes);
        co_await cluster.stop();
      });
    }
}

Task<void> report_lone_backups(TwoBoxes& boxes) {
  co_await boxes.begin(kNewestFormat);
  co_await boxes.lose_one();
  for (const char* name : {"tuesday", "wednesday"}) {
    require_ok(co_await boxes.back_up(name));
    boxes.expect_last_job(boxes.survivor, name, false);
  }
  co_await boxes.bring_back();
  for (const size_t machine : {0, 1}) boxes.expect_last_job(machine, "wednesday", false);
  require_ok(co_await boxes.back_up("thursday"));
  co_await boxes.pass(20);
  for (const size_t machine : {0, 1}) boxes.expect_last_job(machine, "thursday", true);
}

Task<void> back_up_before_loss_is_noticed(TwoBoxes& boxes) {
  co_await boxes.begin(kNewestFormat);
  co_await boxes.cluster.crash(boxes.lost);
  const Status taken = co_await boxes.back_up("tuesday");
  CHECK_EQ(taken ? "" : taken.error().detail, "");
  co_await boxes.bring_back();
  for (const size_t machine : {0, 1}) boxes.expect_last_job(machine, "tuesday", false);
}

Task<void> report_failed_lone_backup(TwoBoxes& boxes) {
  co_await boxes.begin(kNewestFormat);
  co_await boxes.lose_one();
  MUST(co_await boxes.cluster.query(boxes.survivor, insert_row(kBackupRows), Consistency::one));
  boxes.store.plan({.kind = FaultKind::no_space, .for_good = true, .path_contains = "data/"});
  CHECK_FALSE(co_await boxes.back_up("tuesday"));
  boxes.expect_last_job(boxes.survivor, "tuesday", false);
  boxes.store.clear_faults();
  co_await boxes.bring_back();
  for (const size_t machine : {0, 1}) CHECK_NE(boxes.last_job(machine).error, "");
}

Task<void> continue_schedule(TwoBoxes& boxes) {
  co_await boxes.begin(kNewestFormat);
  const auto schedule = [](Node& node) { return node.service<RemoteBackups>().schedule(usb_stick(), 200, 1); };
  require_ok(co_await boxes.cluster.ask(boxes.survivor, schedule));
  co_await boxes.pass(20);
  const BackupOutcome whole = boxes.last_job(boxes.survivor);
  CHECK((whole.name.ends_with("-000001") && whole.is_complete()));
  co_await boxes.lose_one();
  co_await boxes.pass(330);
  const BackupOutcome lone = boxes.last_job(boxes.survivor);
  CHECK_NE(lone.name, whole.name);
  CHECK(lone.error.contains("was written, but it comes from one copy"));
  const auto complete = co_await verified_backups(boxes.cluster.world(boxes.survivor).env, boxes.store);
  CHECK_EQ(std::ranges::count(complete, whole.name), 1);  // although the schedule keeps only one
  co_await boxes.cluster.wake(boxes.lost, 1);
  co_await boxes.pass(230);
  for (const size_t machine : {0, 1}) {
    CHECK(boxes.last_job(machine).is_complete());
    CHECK_NE(boxes.last_job(machine).name, whole.name);
    CHECK(boxes.backups(machine).problems().empty());
  }
}

// A time in the outcome would make the entry unreadable for the last release.
Task<void> back_up_during_upgrade(TwoBoxes& boxes) {
  SimCluster& cluster = boxes.cluster;
  co_await boxes.begin(FormatVersion{4});
  co_await cluster.shut_down(boxes.survivor);
  cluster.node(boxes.survivor).options().versions.supported = kNewestFormat;
  co_await cluster.wake(boxes.survivor, 1);
  co_await boxes.pass(20);
  co_await boxes.lose_one();
  require_ok(co_await boxes.back_up("tuesday"));
  co_await boxes.bring_back();
  boxes.expect_last_job(boxes.lost, "tuesday", false);
  CHECK_EQ(boxes.last_job(boxes.lost).ended.raw, 0);

  co_await boxes.lose_one();
  require_ok(co_await boxes.back_up("wednesday"));
  cluster.node(boxes.lost).options().versions.supported = kNewestFormat;
  co_await boxes.bring_back();
  const auto finalize = [](Node& node) -> Task<Status> {
    CO_TRY_STATUS(co_await node.version_gate().finalize());
    co_return Status{};
  };
  require_ok(co_await cluster.ask(boxes.lost, finalize));
  for (const size_t machine : {0, 1}) boxes.expect_last_job(machine, "wednesday", false);
}

}  // namespace

TEST_SUITE("two_box_backup_sim") {
  TEST_CASE("sim: a backup from one of two boxes is the last job, for both once the other is back, until a later one") {
    with_either_box_lost(report_lone_backups);
  }

  TEST_CASE("sim: one of two boxes takes a backup right after the other has died") {
    with_either_box_lost(back_up_before_loss_is_noticed);
  }

  TEST_CASE("sim: both boxes learn that a backup from one of them found its destination full") {
    with_either_box_lost(report_failed_lone_backup);
  }

  TEST_CASE("sim: a schedule continues on one of two boxes, and is complete again when the other is back") {
    with_either_box_lost(continue_schedule);
  }

  TEST_CASE("sim: a backup from one of two boxes during an upgrade is recorded in the format of the last release") {
    with_either_box_lost(back_up_during_upgrade);
  }
}

}  // namespace ringlet::sim::backup_store

// The backups of the combined simulation. They are taken beside the writes and restored under another name by the next audit. After an
// operator's mistake, and after nodes were exchanged, one is restored in the table's place.
#include <algorithm>

#include "core/catalog/catalog.h"
#include "core/data/time_of_day.h"
#include "core/data/time_text.h"
#include "core/features/backup/remote_backups.h"
#include "core/features/backup/sealed_object.h"
#include "core/features/stores/disk_store.h"
#include "core/snapshot/backups.h"
#include "core/snapshot/ring_snapshots.h"
#include "tests/sim/combined_features.h"
#include "tests/sim/figures.h"

namespace ringlet::sim::combined {
namespace {

constexpr int kBackupTriesMax = 30;

class BackupFeature final : public Feature {
 public:
  BackupFeature(Scene& scene, Writers& writers)
      : scene_(scene), plan_(scene.plan), writers_(writers), store_(scene.cluster.scheduler, scene.cluster.rng, {}) {}

  Task<void> prepare() override {
    for (size_t m = 0; m < scene_.cluster.size(); ++m)
      scene_.cluster.node(m).enable_services().open_store =
          [this](const StoreAddress&, const StoreUse&) -> Result<std::unique_ptr<ObjectStore>> {
        return std::make_unique<DiskStore>(store_);
      };
    co_return;
  }

  Task<void> step(int round) override {
    if (round > 0 && plan_.has("mistake") && scene_.chance(6)) co_await make_and_undo_mistake();
    if (is_incremental() && base_.empty()) co_await take_base();
    if (!is_incremental() && scene_.chance(15)) scene_.background.spawn(take());
  }

  Task<void> audit(bool is_last) override {
    if (is_incremental()) co_return co_await check_incremental();
    if (latest_) co_await check(*std::exchange(latest_, {}));
    if (is_last && co_await insist_on_backup()) co_await check(*std::exchange(latest_, {}));
  }

  Task<void> before_exchange() override { std::ignore = co_await insist_on_backup(); }

  Task<void> after_exchange(bool has_lost_parts) override {
    if (!latest_) co_return;
    const Status replaced = co_await restore(*latest_, {.replace = true});
    if (replaced && !gap_.empty()) co_return scene_.violate("a restore with a gap replaces nothing", gap_);
    if (replaced) {
      add_figure("combined: restores after an exchange");
      if (has_doubt_ && scene_.plan.number("exchanged nodes") > 1) co_return;
      co_return co_await check_copy(*latest_, "t");
    }
    if (is_remote() || !has_lost_parts || !replaced.error().detail.contains("--accept-data-loss"))
      co_return scene_.violate("a backup can be restored", replaced.error().detail);
    const int64_t began = scene_.now();
    const Rows rows = co_await scene_.read({"SELECT * FROM k.t"}, scene_.model);
    if (const std::string difference = scene_.model.first_difference(rows, scene_.reading_since(began));
        !difference.empty())
      scene_.violate("a refused restore changes nothing", difference);
    const Status merged = co_await restore(*latest_, {.as_keyspace = "k", .as_table = next_name()});
    if (!merged || gap_.empty()) scene_.violate("a merging restore names its gap", merged ? "" : merged.error().detail);
    add_figure("combined: restores that name a gap");
  }

  // A schedule takes one backup at once, and the next one at its time of day, also after a restart.
  Task<void> epilogue() override {
    if (!is_remote()) co_return;
    const int64_t minute = minute_of_day("Asia/Kolkata", scene_.now() / kSecond + 3900);
    const ScheduleTime time{time_text(minute * 60'000'000'000).substr(0, 5), "Asia/Kolkata"};
    co_await scene_.insist("a backup is scheduled", [&](Node& node) {
      return node.service<RemoteBackups>().schedule(target(), 86400, 2, nullptr, time);
    });
    co_await scene_.sleep(seconds(30));
    scene_.restart(scene_.below(scene_.cluster.size()));
    co_await scene_.sleep(seconds(5));
    co_await scene_.heal();
    co_await scene_.skip(seconds(3900));
    const Work has_run = [](Node& node) -> Task<Status> {
      const auto all = node.service<RemoteBackups>().status().schedules;
      if (all.empty() || all.front().last_backup.empty()) co_return fail(Errc::unavailable, "there is no backup");
      if (all.front().seconds_since_success < 1800 && all.front().seconds_until_due > 80'000) co_return Status{};
      co_return fail(Errc::unavailable, "the last backup is " + all.front().last_backup + ". " + all.front().problem);
    };
    co_await scene_.insist("a backup is taken at its time of day", has_run);
  }

 private:
  struct Backup {
    std::string name;
    Model model;
    Limits limits;
    bool has_horizon = false;
  };

  bool is_incremental() const { return plan_["backup"] == "incremental"; }
  bool is_remote() const { return plan_["backup"].starts_with("remote"); }
  BackupTarget target() const {
    return {{.url = "/usb"}, Bytes(plan_["backup"].contains("encrypted") ? kBackupKeyBytes : 0, 'k')};
  }
  std::string next_name() { return "b" + std::to_string(++names_); }

  // A job outlasts a power cut and ends only when its node stops, so it is not one of the clients that the cut waits for.
  Task<Status> restore_snapshot(RestoreRequest request) {
    const size_t m = co_await scene_.pick();
    Executor& caller = *Executor::current();
    co_await scene_.cluster.world(m).shards.front()->hop();
    Result<RestoredRing> restored = fail(Errc::unavailable, "the machine has no power");
    if (scene_.cluster.is_up(m))
      restored = co_await scene_.cluster.node(m).node().service<RemoteBackups>().restore_snapshot(std::move(request));
    co_await caller.hop();
    if (!restored) co_return fail(restored.error());
    gap_ = restored->gaps.empty() ? "" : restored->gaps.front();
    has_doubt_ = std::ranges::any_of(restored->report.notes,
                                     [](const std::string& note) { return note.contains("may lack writes"); });
    co_return Status{};
  }

  Task<Status> run_job(BackupKind kind, RestoreRequest request) {
    const size_t m = co_await scene_.pick();
    Executor& caller = *Executor::current();
    co_await scene_.cluster.world(m).shards.front()->hop();
    Result<BackupOutcome> outcome = fail(Errc::unavailable, "the machine has no power");
    if (scene_.cluster.is_up(m)) {
      BackupJob job{.kind = kind, .target = target(), .request = std::move(request)};
      outcome = co_await scene_.cluster.node(m).node().service<RemoteBackups>().run(std::move(job));
    }
    co_await caller.hop();
    if (!outcome) co_return fail(outcome.error());
    if (!outcome->error.empty()) co_return fail(Errc::io, outcome->error);
    co_return outcome->missing.empty() ? Status{} : fail(Errc::unavailable, outcome->missing.front());
  }

  Task<Status> take_snapshot(std::string name) {
    const auto take_here = [&name](Node& node) -> Task<Status> {
      CO_TRY(const SnapshotOfRing taken, co_await node.ring_snapshots().take(name, {}));
      for (const SnapshotOnNode& one : taken.nodes)
        if (one.state != SnapshotOnNode::State::whole) co_return fail(Errc::unavailable, one.why);
      co_return Status{};
    };
    co_return co_await scene_.ask(take_here);
  }

  Backup backup_since(std::string name, int64_t began) {
    std::ignore = scene_.reading_since(began);
    Backup backup{std::move(name), scene_.model.backup(began), scene_.limits, scene_.highest_horizon > 0};
    backup.model.retire(scene_.horizon_of("t"), {began, scene_.now()}, false);
    return backup;
  }

  Task<void> take() {
    const std::string name = next_name();
    const int64_t began = scene_.now();
    scene_.trace("backup " + name + " begins");
    const Status taken =
        is_remote() ? co_await run_job(BackupKind::backup, {.snapshot = name}) : co_await take_snapshot(name);
    problem_ = taken ? "" : taken.error().detail;
    scene_.trace("backup " + name + " ends " + problem_);
    if (taken) latest_ = backup_since(name, began);
  }

  Task<bool> insist_on_backup() {
    latest_.reset();
    for (int tries = 0; !latest_ && tries < kBackupTriesMax && !scene_.has_failed(); ++tries) {
      if (tries > 0) co_await scene_.sleep(seconds(1));
      co_await take();
    }
    if (!latest_) scene_.violate("a backup succeeds while all nodes run", problem_);
    co_return latest_.has_value();
  }

  // A restore leaves out the rows that max_age would remove, but only with --incomplete.
  Task<Status> restore(Backup& backup, RestoreRequest request) {
    request.snapshot = backup.name;
    request.keyspace = "k";
    request.table = "t";
    request.incomplete = (!request.backups || request.until) &&
                         (backup.limits.max_age_seconds != 0 || backup.has_horizon || scene_.highest_horizon > 0);
    scene_.trace("restore " + backup.name + " as " + (request.as_table.empty() ? "t" : request.as_table));
    Status restored;
    for (int tries = 0; tries < kBackupTriesMax; ++tries) {
      restored = is_remote() ? co_await run_job(BackupKind::restore, request) : co_await restore_snapshot(request);
      if (restored || (restored.error().code != Errc::busy && restored.error().code != Errc::unavailable)) break;
      co_await scene_.sleep(seconds(1));
    }
    if (restored) add_figure("combined: restores");
    co_return restored;
  }

  // The restored table has the limits of the backup, and its own horizon.
  void apply_limits(Backup& backup, const std::string& table, int64_t began) {
    int64_t horizon = backup.limits.has_max_bytes ? scene_.horizon_of(table) : INT64_MIN;
    if (backup.limits.max_age_seconds != 0)
      horizon = std::max(horizon, scene_.now() - (backup.limits.max_age_seconds * kSecond));
    backup.model.retire(horizon, {began, scene_.now()}, false);
  }

  Task<void> check_copy(Backup backup, std::string table) {
    const int64_t began = scene_.now();
    const Rows rows = co_await scene_.read({"SELECT * FROM k." + table}, backup.model);
    apply_limits(backup, table, began);
    const std::string difference = backup.model.first_difference(rows, scene_.reading_since(began));
    if (!difference.empty())
      scene_.violate("every acknowledged value returns from the next backup", backup.name + ": " + difference);
    add_figure("combined: rows restored and judged", rows.size());
    co_await scene_.execute("DROP TABLE IF EXISTS k." + table);
  }

  Task<void> check(Backup backup) {
    const std::string table = next_name();
    const Status restored = co_await restore(backup, {.as_keyspace = "k", .as_table = table});
    if (!restored) co_return scene_.violate("a backup can be restored", restored.error().detail);
    if (!gap_.empty() || has_doubt_) scene_.violate("a snapshot of all nodes has no gap", gap_);
    co_await check_copy(std::move(backup), table);
  }

  Task<void> take_base() {
    co_await scene_.heal();
    for (size_t m = 0; m < scene_.cluster.size(); ++m)
      std::ignore = co_await scene_.cluster.ask(m, [](Node& node) { return node.backups().switch_to(true); });
    if (co_await insist_on_backup()) base_ = latest_->name;
  }

  Task<bool> flush_increments() {
    for (size_t m = 0; m < scene_.cluster.size(); ++m) {
      const auto flush = [this, m](Node& node) -> Task<Status> {
        const TableRef table = node.catalog().schema()->table("k", "t");
        if (!(co_await node.backups().state()).on) co_return fail(Errc::config, "a restart has switched them off");
        co_return table ? co_await scene_.cluster.node(m).flush(*table) : fail(Errc::not_found, "no table");
      };
      if (!co_await scene_.cluster.ask(m, flush)) co_return false;
    }
    co_return true;
  }

  // A restore may refuse because of a gap, or of rows that retention would remove. If it succeeds, it has every row.
  Task<void> check_incremental() {
    if (base_.empty()) co_return;
    const int64_t began = scene_.now();
    if (!co_await flush_increments()) co_return co_await begin_again();
    Backup backup = backup_since(base_, began);
    const std::string table = next_name();
    const Status restored = co_await restore(backup, {.as_keyspace = "k", .as_table = table, .backups = true});
    if (restored) {
      add_figure("combined: incremental restores");
      co_return co_await check_copy(std::move(backup), table);
    }
    scene_.trace("it refused: " + restored.error().detail);
    co_await begin_again();
  }

  Task<void> begin_again() {
    co_await take_base();
    if (latest_) co_await check(*std::exchange(latest_, {}));
  }

  Task<Timestamp> time_between_writes() {
    co_await scene_.sleep(millis(2));
    const Timestamp time{scene_.now()};
    co_await scene_.sleep(millis(2));
    co_return time;
  }

  Task<void> make_and_undo_mistake() {
    co_await scene_.heal();
    if (is_incremental())
      co_await take_base();
    else
      std::ignore = co_await insist_on_backup();
    if (!latest_) co_return;
    Backup backup = *std::exchange(latest_, {});
    RestoreRequest request{.replace = plan_["mistake"] == "delete" || plan_.has("restore until")};
    if (plan_.has("restore until") && is_incremental()) {
      co_await writers_.write_round();
      const int64_t flushed = scene_.now();
      request.backups = co_await flush_increments();
      if (request.backups) backup = backup_since(backup.name, flushed);
    }
    if (plan_.has("restore until")) request.until = co_await time_between_writes();
    if (request.until) writers_.imports_after = request.until->raw;
    co_await writers_.write_round();
    const std::string& mistake = plan_["mistake"];
    const int64_t began = scene_.now();
    if (mistake == "delete")
      co_await writers_.delete_series();
    else
      co_await scene_.execute(mistake == "drop" ? "DROP TABLE IF EXISTS k.t" : "TRUNCATE k.t");
    const Status restored = co_await restore(backup, std::move(request));
    if (!restored) co_return scene_.violate("a backup can be restored", restored.error().detail);
    apply_limits(backup, "t", began);
    scene_.model.restore(backup.model, began);
    base_.clear();
    add_figure("combined: mistakes undone");
  }

  Scene& scene_;
  const Plan& plan_;
  Writers& writers_;
  SimDisk store_;
  int names_ = 0;
  std::optional<Backup> latest_;
  std::string base_;        // the snapshot that the incremental backups follow
  std::string problem_;     // of the last backup
  std::string gap_;         // that the last restore of a snapshot has named
  bool has_doubt_ = false;  // it said that too few replicas had a part
};

}  // namespace

FeatureRef backup_feature(Scene& scene, Writers& writers) {
  return scene.plan.has("backup") ? std::make_unique<BackupFeature>(scene, writers) : nullptr;
}

}  // namespace ringlet::sim::combined

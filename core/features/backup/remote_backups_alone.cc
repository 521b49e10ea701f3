// Backups by one of two data nodes that has no majority without the other. The catalog cannot store the job, so a restart ends it.
#include <algorithm>
#include <tuple>

#include "core/features/backup/remote_backups.h"
#include "core/node/node.h"
#include "core/replication/coordinator.h"
#include "core/replication/replicas.h"
#include "core/replication/rules/current_copies.h"

namespace ringlet {
namespace {

constexpr Duration kAloneCheckEvery = millis(50);
constexpr Duration kPartnerPatience = seconds(300);  // a schedule waits for a reboot

}  // namespace

bool RemoteBackups::is_only_live_copy() const {
  const Replicas* const replicas = node_.coordinator(ShardId{0}).replicas();
  const RingNode* partner = replicas != nullptr ? partner_of(*replicas->ring(), node_.info().host_id) : nullptr;
  return partner != nullptr && is_down(partner->id);
}

bool RemoteBackups::must_back_up_alone() const {
  if (!is_only_live_copy()) return false;
  const std::set<NodeId>& voters = node_.catalog().members().voters;
  const auto down = std::ranges::count_if(voters, [this](const NodeId& voter) { return is_down(voter); });
  return 2 * static_cast<size_t>(down) >= voters.size();
}

Task<Result<BackupOutcome>> RemoteBackups::run_alone(BackupJob job) {
  if (job_alone_) co_return fail(Errc::busy, "this node is taking another backup: try again when it has finished");
  const auto awaited = awaited_alone_.try_emplace(job.id).first;
  job_alone_ = std::move(job);
  worker_.wake();
  while (!awaited->second && co_await supervisor_.sleep_until(node_.env().clock.now() + kAloneCheckEvery)) continue;
  const std::optional<BackupOutcome> outcome = awaited_alone_.extract(awaited).mapped();
  if (outcome) co_return *outcome;
  co_return fail(Errc::cancelled, "the node is shutting down: repeat the backup when it is back");
}

// The backup gets the schedule's next name. The first complete one takes its place when the other node is back.
Task<void> RemoteBackups::start_due_backup_alone() {
  const Instant now = node_.env().clock.now();
  if (!must_back_up_alone()) {
    alone_since_.reset();
    due_alone_at_.clear();
    co_return;
  }
  if (!alone_since_) alone_since_ = now;
  if (job_alone_ || now - *alone_since_ < kPartnerPatience) co_return;
  for (BackupSchedule& schedule : schedules_in(*node_.catalog().entries())) {
    if (due_in(schedule, ages_[schedule.id]) > 0 || now < due_alone_at_[schedule.id]) continue;
    BackupJob job{.target = schedule.target, .schedule = schedule.id, .sequence = schedule.attempt.sequence + 1};
    job.request.snapshot = schedule.name_of(job.sequence);
    if (!check_can_start(job) || !co_await prepare(job) || job_alone_) co_return;
    schedule.is_requested = false;  // in this copy, which says when the next backup would be due
    schedule.attempt = schedule.success = {job.sequence, trusted_now()};
    due_alone_at_[schedule.id] = node_.env().clock.now() + seconds(static_cast<int64_t>(due_in(schedule, {})));
    job_alone_ = std::move(job);
    co_return worker_.wake();
  }
}

Task<void> RemoteBackups::work_alone() {
  BackupJob job = job_alone_.value_or(BackupJob{});
  working_on_ = job.id;
  is_abandoned_ = worker_.is_stopping();
  progress_.bytes = progress_.bytes_done = 0;
  snapshots_checked_for_.reset();  // work() then removes this job's snapshot
  const auto done = co_await transfer(job);
  for (BackupWorker& worker : job.workers) {
    const bool is_self = worker.node == node_.info().host_id;
    worker.state = is_self && done ? BackupWorker::State::done : BackupWorker::State::failed;
    worker.error = !is_self ? "it is down" : done ? "" : done.error().detail;
    if (is_self && done) worker.counts = *done;
  }
  BackupOutcome outcome = outcome_of(job);
  if (const auto committed = co_await commit_backup(job, outcome); !committed)
    outcome.error += (outcome.error.empty() ? "" : "; ") + committed.error().detail;
  node_.env().log.warning("backup", describe(outcome) + ", taken without a majority" +
                                        (outcome.error.empty() ? ", has finished" : ": " + outcome.error));
  if (node_.catalog().format() >= kOutcomeTimeFormat) outcome.ended = node_.env().clock.wall();
  shorten(unrecorded_.emplace(outcome));
  unrecorded_follows_ = outcome_in(*node_.catalog().entries()).value_or(BackupOutcome{}).job;
  if (const auto awaited = awaited_alone_.find(job.id); awaited != awaited_alone_.end())
    awaited->second = std::move(outcome);
  job_alone_.reset();
}

bool RemoteBackups::is_unrecorded_the_last(const CatalogEntries& entries) const {
  return unrecorded_ && outcome_in(entries).value_or(BackupOutcome{}).job == unrecorded_follows_;
}

// Once there is a majority again, both nodes report the backup as the last job, unless a later one has ended.
Task<void> RemoteBackups::record_alone_outcome() {
  if (!is_unrecorded_the_last(*node_.catalog().entries())) unrecorded_.reset();
  if (!unrecorded_ || must_back_up_alone()) co_return;
  const Plan plan = [this](const Schema&, const CatalogEntries& entries) -> Result<std::vector<CatalogChange>> {
    std::vector<CatalogChange> changes;
    if (unrecorded_ && is_unrecorded_the_last(entries))
      changes.emplace_back(SetEntry{std::string(kBackupOutcomeEntry), encode_backup_outcome(*unrecorded_)});
    return changes;
  };
  std::ignore = co_await propose(plan);  // repeated in a second
}

}  // namespace ringlet

// The catalog's job as core/features/jobs sees it: its conflicts, its progress and its cancellation.
#include <algorithm>

#include "core/features/backup/remote_backups.h"
#include "core/node/node.h"

namespace ringlet {
namespace {

constexpr const char* kCommitting = "it is committing, and can no longer be cancelled";
constexpr const char* kUnownedRestoreId = "restore";

JobKind job_kind(BackupKind kind) {
  constexpr JobKind kKinds[] = {JobKind::backup, JobKind::restore, JobKind::verify, JobKind::delete_backup};
  return kKinds[static_cast<size_t>(kind)];
}

void show_restore_progress(const Snapshots& snapshots, JobNode& node) {
  const auto progress = snapshots.progress();
  if (!progress || std::string_view(progress->kind) != "restore" || *progress->step == '\0') return;
  node.step = progress->step;
  node.per_mille = per_mille_of(progress->bytes_done, progress->bytes_total);
}

}  // namespace

Status RemoteBackups::check_can_start(const BackupJob& job) const {
  return ringlet::check_can_start(node_, job_kind(job.kind), job.request.incomplete);
}

// Only a restore changes the ring. Any other job can be given up while nobody is there to commit it.
bool RemoteBackups::can_cancel(const BackupJob& job) const {
  return job.stage != BackupJob::Stage::commit || (job.kind != BackupKind::restore && is_down(job.coordinator));
}

Task<Status> RemoteBackups::cancel() {
  const Entered entered(requests_);
  const auto seen = job_in(*node_.catalog().entries());
  if (!seen && !request_flags_.empty()) {
    for (std::atomic<bool>& flag : request_flags_) flag = true;
    co_return Status{};
  }
  if (!seen) co_return fail(Errc::not_found, "no backup, restore or verification is in progress");
  // The job may reach its next stage before the proposal.
  for (auto job = seen; job && job->id == seen->id; job = job_in(*node_.catalog().entries())) {
    if (!can_cancel(*job))
      co_return fail(Errc::busy, "cannot cancel " + describe(outcome_of(*job)) + ": " + kCommitting);
    BackupOutcome outcome = job->stage == BackupJob::Stage::clean ? job->outcome : outcome_of(*job);
    if (job->stage != BackupJob::Stage::clean) outcome.error = "it was cancelled";
    CO_TRY_STATUS(co_await finish(*job, std::move(outcome)));
  }
  const auto last = outcome_in(*node_.catalog().entries(), seen->outcome_entry());
  if (seen->stage == BackupJob::Stage::clean || (last && last->job == seen->id && !last->error.empty()))
    co_return Status{};
  co_return fail(Errc::not_found, describe(outcome_of(*seen)) + " has ended in the meantime");
}

JobNode RemoteBackups::progress_of(const BackupJob& job, const BackupWorker& worker) const {
  constexpr const char* kTransfers[] = {"upload", "download", "verify", "clean"};
  JobNode node{worker.node, worker.address, "wait", 0, worker.error};
  const bool is_self = worker.node == node_.info().host_id;
  if (worker.state == BackupWorker::State::failed) {
    node.step = "failed";
  } else if (job.is_waiting_for(worker.node)) {
    node.step = job.stage == BackupJob::Stage::clean ? "clean" : kTransfers[static_cast<size_t>(job.kind)];
    if (is_self && job.id == working_on_) node.per_mille = per_mille_of(progress_.bytes_done, progress_.bytes);
  } else {
    node.per_mille = job.is_copying() ? 0 : kJobDone;
    if (is_self && job.kind == BackupKind::restore) show_restore_progress(node_.snapshots(), node);
  }
  return node;
}

void RemoteBackups::add_jobs(const RingRef& /*ring*/, std::vector<RingJob>& jobs) const {
  if (const auto job = job_in(*node_.catalog().entries())) {
    RingJob& listed =
        jobs.emplace_back(RingJob{short_job_id(job->id), job_kind(job->kind), describe(outcome_of(*job))});
    if (!can_cancel(*job)) listed.obstacle = kCommitting;
    for (const BackupWorker& worker : job->workers) listed.nodes.push_back(progress_of(*job, worker));
    if (job->kind == BackupKind::restore) return;
  }
  // From format version 3 on, a node's part may be the remainder of a job that has ended, and the coordinator reports for all.
  const auto restore = node_.ring_snapshots().unowned_restore();
  if (!restore || (!restore->is_coordinator && node_.catalog().format() >= kRingJobFormat)) return;
  RingJob listed{kUnownedRestoreId, JobKind::restore, "the restore of the snapshot " + restore->snapshot};
  if (!restore->is_coordinator) listed.obstacle = "only the node that started it can cancel it";
  if (restore->is_committing) listed.obstacle = kCommitting;
  for (const RingSnapshots::Progress& one : node_.ring_snapshots().progress())
    listed.nodes.push_back(
        {one.node, one.address, one.step, std::min(kJobDone, static_cast<uint16_t>(one.done * kJobDone))});
  if (listed.nodes.empty())
    show_restore_progress(node_.snapshots(),
                          listed.nodes.emplace_back(JobNode{node_.info().host_id, node_.info().address}));
  jobs.push_back(std::move(listed));
}

Task<Status> RemoteBackups::cancel_job(RingJob job) {
  if (job.id != kUnownedRestoreId) co_return co_await cancel();
  node_.ring_snapshots().cancel_unowned_restore();
  co_return Status{};
}

}  // namespace ringlet

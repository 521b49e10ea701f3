// RemoteBackups: backups of the whole ring to a directory or an S3 bucket, restores from there or from a snapshot, and schedules.
//
// A job is a catalog entry (backup_job.h); each node watches it, does its share and proposes the result. So a job needs a majority, and it
// continues by itself when a node restarts. A restore's coordinator has the nodes copy and commit their files (core/snapshot/ring_snapshots.h).
//
// One of two data nodes may have no majority without the other. It then takes a backup alone, with a job that only it knows.
//
// Always holds
//   - a backup has every write that was acknowledged before it was started, or is marked incomplete
//   - an incomplete backup never displaces a complete one
//   - a restore changes nothing before every node has downloaded its share
//   - a two-phase restore commits only after the catalog has stored that decision, so a cancelled one has restored nothing
//   - no status, error or log line contains a credential or a key
// On shard 0's executor.
#pragma once

#include <list>
#include "core/catalog/catalog_command.h"
#include "core/env/periodic_task.h"
#include "core/features/backup/backup_repository.h"
#include "core/features/jobs/ring_jobs.h"
#include "core/features/spec/backup_share.h"
#include "core/features/stores/store_threads.h"
#include "core/snapshot/ring_snapshots.h"

namespace ringlet {

class Node;

inline constexpr const char* kBackupOnSameDisk = "backup_on_same_disk";  // the code of the finding

struct ScheduleStatus {
  std::string destination, last_backup, problem;
  uint64_t every_seconds = 0, keep = 0, seconds_until_due = 0, seconds_since_success = 0;
  bool is_encrypted = false, is_overdue = false;
  bool may_be_older = false;  // than seconds_since_success, which then leaves out the time while this node was off
  ScheduleTime time{};
};

struct RemoteBackupStatus {
  std::optional<BackupJob> running;    // its target has nothing but the URL
  uint64_t bytes = 0, bytes_done = 0;  // of this node's share
  std::optional<BackupOutcome> last;
  std::vector<ScheduleStatus> schedules;
};

class RemoteBackups final : public NodeService, public JobSource {
 public:
  // `threads` may be null. It and the node outlive this.
  RemoteBackups(Node& node, EntryKinds kinds, OpenStore open, StoreThreads* threads);
  void add_share(BackupShare share) { shares_.push_back(std::move(share)); }  // before start()

  Task<Status> start() override;
  Task<void> stop() override;
  Task<Status> join() override;
  Task<void> on_catalog_change(const CatalogState& before, const CatalogState& after) override;

  // Checks the destination, starts a job and waits for its end. `wish` has its kind, target, request and flags. An error means that
  // the job did not start, or that this node is stopping; Errc::busy: another one is running.
  Task<Result<BackupOutcome>> run(BackupJob wish);
  // The same for a snapshot, with the errors of RingSnapshots::restore(). Before format version 3 or without a majority the catalog stores
  // no job: the restore then continues after a restart only if it was committing, and only its coordinator can cancel it.
  Task<Result<RestoredRing>> restore_snapshot(RestoreRequest request);
  Task<Status> cancel();
  void add_jobs(const RingRef& ring, std::vector<RingJob>& jobs) const override;
  Task<Status> cancel_job(RingJob job) override;
  Task<Result<BackupListing>> list(BackupTarget target);

  // Creates the destination's schedule or changes it. A new schedule's first backup starts immediately.
  Task<Status> schedule(BackupTarget target, uint64_t every_seconds, uint64_t keep,
                        std::vector<std::string>* warnings = nullptr, ScheduleTime time = {});
  Task<Status> prepare_destination(BackupTarget target);  // what schedule() does besides storing the schedule
  Task<Status> unschedule(std::string url);               // its backups stay

  RemoteBackupStatus status() const;
  std::vector<std::string> problems() const;       // of schedules that fail or are overdue
  std::vector<std::string> unfinished() const;     // what restores have left to do
  std::vector<std::string> single_copies() const;  // the tables that have neither a replica, a backup nor another copy

 private:
  struct Entered {  // a request, which join() waits for
    explicit Entered(TaskGroup& its_group) : group(its_group) { group.enter(); }
    Entered(const Entered&) = delete;
    ~Entered() { group.leave(); }
    TaskGroup& group;
  };

  enum class Use : uint8_t { read, write, job, repeated_download };
  using RepositoryWork = std::function<Task<Status>(BackupRepository&)>;
  using Plan = std::function<Result<std::vector<CatalogChange>>(const Schema&, const CatalogEntries&)>;
  using JobEdit = std::function<void(BackupJob&)>;

  Task<Status> with_repository(const BackupTarget& target, Use use, const RepositoryWork& work,
                               std::vector<std::string>* warnings = nullptr);
  Task<Status> propose(const Plan& plan);
  Task<Status> edit_job(const BackupJob& seen, const JobEdit& edit);
  Task<Status> finish(const BackupJob& seen, BackupOutcome outcome);
  Task<Status> prepare(BackupJob& job);
  static Task<Status> check_wish(BackupJob& job, SchemaRef schema, RingRef ring, BackupRepository& repository);
  bool can_cancel(const BackupJob& job) const;
  Status check_can_start(const BackupJob& job) const;
  Task<Status> start_job(const BackupJob& job);
  Task<Result<BackupOutcome>> wait_for_outcome(const BackupJob& job);
  Task<bool> has_majority();
  JobNode progress_of(const BackupJob& job, const BackupWorker& worker) const;
  Timestamp trusted_now() const;
  uint64_t due_in(const BackupSchedule& schedule, const ScheduleAges& ages) const;  // seconds
  bool is_down(const NodeId& node) const;
  bool leads() const;

  // Short steps, every second.
  Task<void> supervise();
  Task<Status> probe(const BackupTarget& target, std::vector<std::string>* warnings);
  Task<void> age_schedules();
  Task<void> give_up_on_absent_nodes(const BackupJob& job);
  Task<void> start_due_backup();

  // This node's share of the job (remote_backups_work.cc).
  Task<void> work();
  Task<void> remove_old_snapshots(std::string current);
  Task<Result<BackupCounts>> transfer(const BackupJob& job);
  Task<Status> download_again(std::string snapshot);
  Task<Result<bool>> can_repair_instead(const BackupJob& job, const BackupHead& head);
  Task<Status> take_snapshot(const BackupJob& job);
  Task<Status> conclude(const BackupJob& job);
  Task<Result<bool>> commit_backup(const BackupJob& job, BackupOutcome& outcome);  // true: it deleted a manifest
  Task<Result<bool>> prune(const BackupJob& job, BackupOutcome& outcome);
  std::optional<BackupJob> coordinated(
      const Uuid& job) const;  // unless it has ended, or another node has taken it over
  Task<Status> decide_restore(BackupJob job, RestoreRequest request);
  Task<Result<RestoredRing>> restore_on_ring(const BackupJob& job, RestoreRequest request);
  Task<Status> commit_snapshot_restore(const BackupJob& job, BackupOutcome& outcome);
  Task<bool> take_saved_tokens(const BackupJob& job, const BackupManifest& manifest);  // true: the nodes have them
  Task<Status> commit_restore(const BackupJob& job, BackupOutcome& outcome);
  Task<Result<bool>> commit_removal(const BackupJob& job, BackupOutcome& outcome);

  // remote_backups_alone.cc
  bool is_only_live_copy() const;
  bool must_back_up_alone() const;
  Task<Result<BackupOutcome>> run_alone(BackupJob job);
  Task<void> start_due_backup_alone();
  Task<void> work_alone();
  bool is_unrecorded_the_last(const CatalogEntries& entries) const;
  Task<void> record_alone_outcome();

  // remote_backups_settings.cc
  Task<Status> restore_settings(const BackupJob& job, const BackupManifest& manifest, bool is_foreign,
                                std::vector<std::string>& notes);
  Task<Status> after_rows(RestoredRows rows);
  Task<Result<RestoredRing>> restore_without_majority(RestoreRequest request);
  bool is_settled(const Reminder& reminder) const;
  Task<void> forget_settled();
  Task<void> remember_warnings(std::vector<std::string> warnings);  // about a destination

  Node& node_;
  std::vector<BackupShare> shares_;
  const EntryKinds kinds_;
  const OpenStore open_;
  StoreThreads* const threads_;
  PeriodicTask supervisor_, worker_;
  TaskGroup requests_;

  Uuid working_on_;
  std::atomic<bool> is_abandoned_{false};       // the node is stopping, or the job no longer needs what the worker does
  std::list<std::atomic<bool>> request_flags_;  // each cancels one request that waits for a store
  TransferProgress progress_;
  std::optional<std::string> snapshots_checked_for_;
  // The full result of the last restore of a snapshot that this node has coordinated, for the request that waits for it.
  std::optional<std::pair<Uuid, Result<RestoredRing>>> snapshot_result_;

  std::optional<BackupJob> job_alone_;
  std::map<Uuid, std::optional<BackupOutcome>> awaited_alone_;  // by the requests that wait for them
  std::optional<BackupOutcome> unrecorded_;  // of the last backup without a majority, until the catalog has it
  Uuid unrecorded_follows_;                  // the job whose outcome the catalog had then
  std::optional<Instant> alone_since_;
  std::map<std::string, Instant> due_alone_at_;  // by schedule

  AgesBySchedule ages_;
  Instant aged_at_, ages_stored_at_;
  std::map<NodeId, Instant> down_since_;
};

// What the workers have reported so far, with their failures as the error.
BackupOutcome outcome_of(const BackupJob& job);
// The outcome becomes a catalog entry, so its size is limited.
void shorten(BackupOutcome& outcome);

}  // namespace ringlet

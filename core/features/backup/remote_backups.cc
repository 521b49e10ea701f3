// What people ask for, and the supervision that starts scheduled backups and keeps a job from waiting for a dead node.
#include "core/features/backup/remote_backups.h"

#include <algorithm>
#include <tuple>

#include "core/base/numbers.h"
#include "core/catalog/catalog_retry.h"
#include "core/env/run_on.h"
#include "core/features/backup/restore_mapping.h"
#include "core/features/backup/take_over.h"
#include "core/node/node.h"
#include "core/replication/coordinator.h"
#include "core/replication/replicas.h"
#include "core/replication/rules/node_info.h"
#include "core/snapshot/expired_rows.h"
#include "core/snapshot/restore_until.h"
#include "core/snapshot/snapshot_folder.h"
#include "core/snapshot/snapshots.h"
#include "core/storage/metadata/local_store.h"

namespace ringlet {
namespace {

constexpr const char* kAgesSetting = "backup-schedule-ages";
constexpr const char* kFeature = "a backup to another disk or store";
constexpr Duration kSuperviseEvery = seconds(1), kOutcomeCheckEvery = millis(50);
constexpr Duration kAbsentNodePatience = seconds(300);  // long enough for a gateway to reboot
constexpr Duration kScheduledBackupPatience = seconds(300);
constexpr Duration kStoreAgesEvery = seconds(600);  // the running time that a power cut can lose
constexpr int kRequestSilentSecondsMax = 10, kJobRetrySeconds = 60;
constexpr FormatVersion kBucketHostFormat{3};
constexpr size_t kErrorBytesMax = 2000, kNotesMax = 32, kTablesReportedMax = 1000;

void order_workers(BackupJob& job, const std::vector<NodeId>& nodes) {
  std::vector<BackupWorker> ordered;
  for (const NodeId& node : nodes)
    if (const auto worker = std::ranges::find(job.workers, node, &BackupWorker::node); worker != job.workers.end())
      ordered.push_back(*worker);
  job.workers_match_parts = ordered.size() == nodes.size() && ordered.size() == job.workers.size();
  if (job.workers_match_parts) job.workers = std::move(ordered);
}

// Every node must be able to use a target that the catalog stores.
Status check_format(const BackupTarget& target, FormatVersion active) {
  TRY_STATUS(require_format(active, kCatalogEntriesFormat, kFeature));
  if (!target.store.endpoint.contains(kBucketPlaceholder)) return {};
  return require_format(active, kBucketHostFormat, "{bucket} in --s3-endpoint");
}

// What --incomplete accepts waits in the job's outcome until the commit.
Task<Status> check_restore(BackupJob& job, const BackupHead& head, const Schema& schema, BackupRepository& repository) {
  if (job.takes_over && (!head.whole || !job.request.keyspace.empty() || !job.with_roles))
    co_return fail(Errc::invalid,
                   "--take-over needs all of a full backup, with its roles: name no table, or restore without it");
  CO_TRY_STATUS(check_taken_before("the backup " + head.name, head.taken_at, job.request));
  CO_TRY(const auto parts, co_await repository.contents(head));
  const SnapshotGaps gaps = gaps_of_backup(head, parts, job.request);
  // Without --incomplete, the download reports a part that cannot be read, with its cause.
  if (job.request.incomplete || parts.size() == head.nodes.size())
    CO_TRY_STATUS(check_may_replace("the backup " + head.name, job.request, gaps));
  job.outcome.missing = rows_over_limits(head, parts, job.request, schema, job.workers.size());
  if (!job.outcome.missing.empty() && !job.request.incomplete)
    co_return fail(over_limit_error(job.outcome.missing.front()));
  job.outcome.missing.insert(job.outcome.missing.end(), gaps.missing.begin(), gaps.missing.end());
  job.outcome.notes = gaps.doubts;
  shorten(job.outcome);
  co_return Status{};
}

Task<Status> list_in(BackupRepository& repository, std::vector<NodeId> nodes, BackupListing& listing) {
  CO_TRY(listing.unfinished, co_await repository.names_begun_by(std::move(nodes)));
  CO_TRY(listing.backups, co_await repository.list(""));
  for (const ListedBackup& backup : listing.backups) listing.unfinished.erase(backup.head.name);
  co_return Status{};
}

const char* why_absent(Node& node, const NodeId& peer) {
  const Replicas* const replicas = node.coordinator(ShardId{0}).replicas();
  return replicas != nullptr && replicas->health().pace(peer).is_hung() ? "its disk hangs" : "it is down";
}

}  // namespace

void shorten(BackupOutcome& outcome) {
  outcome.error = outcome.error.substr(0, kErrorBytesMax);
  for (auto* lines : {&outcome.notes, &outcome.missing}) {
    if (const size_t count = lines->size(); count > kNotesMax) {
      lines->resize(kNotesMax);
      lines->push_back("and " + grouped(count - kNotesMax) + " more");
    }
    for (std::string& line : *lines) line = line.substr(0, kErrorBytesMax);
  }
  if (outcome.tables.size() > kTablesReportedMax) outcome.tables.resize(kTablesReportedMax);
}

BackupOutcome outcome_of(const BackupJob& job) {
  BackupOutcome outcome{
      .job = job.id, .kind = job.kind, .name = job.request.snapshot, .destination = job.target.store.url};
  for (const BackupWorker& worker : job.workers) {
    outcome.counts.add(worker.counts);
    if (worker.state != BackupWorker::State::failed) continue;
    outcome.error += (outcome.error.empty() ? "" : "; ") +
                     (job.workers.size() > 1 ? "node " + worker.address + ": " : "") + worker.error;
  }
  return outcome;
}

RemoteBackups::RemoteBackups(Node& node, EntryKinds kinds, OpenStore open, StoreThreads* threads)
    : node_(node),
      kinds_(kinds),
      open_(std::move(open)),
      threads_(threads),
      supervisor_(node.env().clock, kSuperviseEvery, [this] { return supervise(); }),
      worker_(node.env().clock, PeriodicTask::kOnDemand, [this] { return work(); }) {}

Task<Status> RemoteBackups::start() {
  const auto stored = co_await node_.local().setting(kAgesSetting);
  ages_ = decode_schedule_ages(stored.value_or(std::nullopt).value_or("")).value_or(AgesBySchedule{});
  aged_at_ = ages_stored_at_ = node_.env().clock.now();
  node_.snapshots().download_again_with([this](std::string snapshot) { return download_again(std::move(snapshot)); });
  supervisor_.start(PeriodicTask::FirstRun::after_pause);
  worker_.start(PeriodicTask::FirstRun::after_pause);
  co_return Status{};
}

Task<void> RemoteBackups::stop() {
  node_.snapshots().download_again_with({});
  supervisor_.stop();
  worker_.stop();
  is_abandoned_ = true;
  for (std::atomic<bool>& flag : request_flags_) flag = true;
  co_return;
}

Task<Status> RemoteBackups::join() {
  co_await supervisor_.join();
  co_await worker_.join();
  co_await requests_.join();
  if (!ages_.empty()) (void)co_await node_.local().set_setting(kAgesSetting, encode_schedule_ages(ages_));
  co_return Status{};
}

// The coordinator of a cancelled restore may be down, so each node gives up its own copies.
Task<void> RemoteBackups::on_catalog_change(const CatalogState& before, const CatalogState& after) {
  if (before.entries == after.entries) co_return;
  const auto was = job_in(*before.entries), is = job_in(*after.entries);
  if (!was || (is && is->id == was->id)) co_return;
  if (was->id == working_on_) is_abandoned_ = true;
  if (was->is_copying()) node_.ring_snapshots().give_up_part();
}

Timestamp RemoteBackups::trusted_now() const { return node_.time().is_trusted() ? node_.time().now() : Timestamp{0}; }

// A node whose disk hangs can do no part of a job either.
bool RemoteBackups::is_down(const NodeId& node) const {
  Replicas* const replicas = node_.coordinator(ShardId{0}).replicas();
  return node != node_.info().host_id && (replicas == nullptr || !replicas->ring()->find(node) ||
                                          replicas->health().is_down(node) || replicas->health().pace(node).is_hung());
}

bool RemoteBackups::leads() const { return node_.is_alone() || node_.catalog().leads(); }

// Requests have another thread than the job, so that they do not queue behind its transfer.
Task<Status> RemoteBackups::with_repository(const BackupTarget& target, Use use, const RepositoryWork& work,
                                            std::vector<std::string>* warnings) {
  const bool is_job = use == Use::job || use == Use::repeated_download;
  StoreUse how{.creates_directory = use == Use::write,
               .cancelled = use == Use::job ? &is_abandoned_ : &supervisor_.stop_flag(),
               .warnings = warnings};
  auto flag = request_flags_.end();
  if (is_job) {
    how.retry_seconds = kJobRetrySeconds;
  } else {
    how.silent_seconds_max = kRequestSilentSecondsMax;
    flag = request_flags_.emplace(flag, how.cancelled->load());
    how.cancelled = &*flag;
  }
  const auto open_and_work = [](RemoteBackups& self, const BackupTarget& to, StoreUse with, TransferProgress* progress,
                                const RepositoryWork& what) -> Task<Status> {
    CO_TRY(const auto store, self.open_(to.store, with));
    BackupRepository repository(
        {self.node_.env(), *store, to, *with.cancelled, progress, &self.node_.local().reserve()});
    co_return co_await what(repository);
  };
  const auto there = [&] { return open_and_work(*this, target, how, is_job ? &progress_ : nullptr, work); };
  const StoreThreads::Lease thread =
      lease_store_thread(threads_, is_job ? "backup job" : target.store.endpoint + target.store.url, node_.env().asked);
  const Status done = co_await run_on(*thread, there);
  if (!is_job) request_flags_.erase(flag);
  co_return done;
}

// The restore's commit waits for this, whatever the job still expects of this node.
Task<Status> RemoteBackups::download_again(std::string snapshot) {
  const Entered entered(requests_);
  const auto job = job_in(*node_.catalog().entries());
  if (!job || job->snapshot_name() != snapshot) co_return Status{};  // the restore reports the absent files
  const auto download = [&job, self = node_.info().host_id](BackupRepository& repository) -> Task<Status> {
    CO_TRY_STATUS(co_await repository.download(*job, self));
    co_return Status{};
  };
  const RepositoryWork work = download;
  const Status done = co_await with_repository(job->target, Use::repeated_download, work);
  if (done || supervisor_.is_stopping()) co_return done;
  co_return fail(Errc::io, "the restore was interrupted, and the backup's files could not be downloaded again: " +
                               done.error().detail);
}

// --- the catalog --------------------------------------------------------------------------------------------------------

Task<Status> RemoteBackups::propose(const Plan& plan) {
  bool has_changes = false;
  CommandPlan command = [&](const Schema& schema) -> Result<CatalogCommand> {
    TRY(std::vector<CatalogChange> changes, plan(schema, *node_.catalog().entries()));
    has_changes = !changes.empty();
    return CatalogCommand{schema.version, std::move(changes)};
  };
  CO_TRY_STATUS(co_await propose_with_retry(node_.catalog(), std::move(command)));
  if (has_changes) worker_.wake();
  co_return Status{};
}

// Does nothing if the job has ended or reached another stage since `seen`.
Task<Status> RemoteBackups::edit_job(const BackupJob& seen, const JobEdit& edit) {
  const Plan plan = [&](const Schema&, const CatalogEntries& entries) -> Result<std::vector<CatalogChange>> {
    auto job = job_in(entries);
    if (!job || job->id != seen.id || job->stage != seen.stage) return std::vector<CatalogChange>{};
    edit(*job);
    if (job->stage == BackupJob::Stage::transfer && !job->has_workers_left() && !job->is_two_phase)
      job->stage = BackupJob::Stage::commit;
    for (BackupWorker& worker : job->workers) worker.error = worker.error.substr(0, kErrorBytesMax / 4);
    shorten(job->outcome);
    return std::vector<CatalogChange>{SetEntry{std::string(kBackupJobEntry), encode_backup_job(*job)}};
  };
  co_return co_await propose(plan);
}

Task<Status> RemoteBackups::finish(const BackupJob& seen, BackupOutcome outcome) {
  shorten(outcome);
  if (node_.catalog().format() >= kOutcomeTimeFormat) outcome.ended = node_.env().clock.wall();
  const Plan plan = [&](const Schema&, const CatalogEntries& entries) -> Result<std::vector<CatalogChange>> {
    std::vector<CatalogChange> changes;
    const auto job = job_in(entries);
    if (!job || job->id != seen.id || job->stage != seen.stage) return changes;
    changes.emplace_back(SetEntry{std::string(kBackupJobEntry), std::nullopt});
    changes.emplace_back(SetEntry{std::string(job->outcome_entry()), encode_backup_outcome(outcome)});
    if (job->kind == BackupKind::backup && job->request.keyspace.empty() && outcome.error.empty() &&
        node_.catalog().format() >= kTakeOverFormat)
      changes.emplace_back(SetEntry{std::string(kBackupTakenEntry), Bytes()});
    for (BackupSchedule& schedule : schedules_in(entries)) {
      if (schedule.id != job->schedule) continue;
      schedule.problem = outcome.error;
      if (outcome.error.empty()) schedule.success = schedule.attempt;
      changes.emplace_back(entry_of(schedule));
    }
    return changes;
  };
  CO_TRY_STATUS(co_await propose(plan));
  if (const auto job = job_in(*node_.catalog().entries()); job && job->id == seen.id) co_return Status{};
  const std::string what = describe(outcome);
  if (outcome.error.empty())
    node_.env().log.info("backup", what + " has finished");
  else
    node_.env().log.warning("backup", what + " failed: " + outcome.error);
  co_return Status{};
}

// --- requests -----------------------------------------------------------------------------------------------------------

// Gives the job its ID and its workers.
Task<Status> RemoteBackups::prepare(BackupJob& job) {
  job.backup = job.id = uuid_from_bytes(node_.env().rng.secret(16));
  job.coordinator = node_.info().host_id;
  if (job.kind == BackupKind::remove) job.stage = BackupJob::Stage::commit;  // it has nothing to transfer
  const RingRef ring = co_await node_.catalog().ring();
  // A snapshot needs no download.
  const auto state = job.restores_snapshot() ? BackupWorker::State::done : BackupWorker::State::working;
  if (!ring || job.kind == BackupKind::verify) {
    job.workers = {{.node = job.coordinator, .address = node_.info().address, .state = state}};
    co_return Status{};
  }
  for (const RingNode& node : ring->nodes()) {
    if (node.tokens.empty()) continue;
    BackupWorker& worker =
        job.workers.emplace_back(BackupWorker{.node = node.id, .address = node.address, .state = state});
    if (job.restores_snapshot() || !is_down(node.id)) continue;
    if (job.kind == BackupKind::restore)
      co_return fail(Errc::unavailable,
                     "nothing was restored: node " + node.address + " is down. Start it, or remove it from the ring");
    worker.state = BackupWorker::State::failed;
    worker.error = why_absent(node_, worker.node);
  }
  if (!job.has_workers_left() && !job.is_two_phase) job.stage = BackupJob::Stage::commit;
  co_return Status{};
}

// Rejects at once what cannot succeed.
Task<Status> RemoteBackups::check_wish(BackupJob& job, SchemaRef schema, RingRef ring, BackupRepository& repository) {
  const std::string& name = job.request.snapshot;
  if (job.kind == BackupKind::restore || job.kind == BackupKind::verify) {
    CO_TRY(const BackupManifest manifest, co_await repository.manifest(name));
    const BackupHead& head = manifest.head;
    job.backup = head.id;
    if (job.is_two_phase && ring) order_workers(job, match_nodes(manifest, *ring));
    if (head.is_complete() || job.request.incomplete)
      co_return job.kind == BackupKind::restore ? co_await check_restore(job, head, *schema, repository) : Status{};
    co_return fail(Errc::invalid, "the backup " + name + " is incomplete: it lacks the files of " +
                                      counted(head.missing_nodes, "node") + " and has " +
                                      counted(head.corrupt_files, "corrupt file") +
                                      ". `ringlet restore --incomplete` restores what it has");
  }
  if (job.kind == BackupKind::backup) CO_TRY_STATUS(co_await repository.probe(job.coordinator));
  const auto found = co_await repository.find(name);
  if (job.kind == BackupKind::remove && !found && found.error().code == Errc::corrupt) co_return Status{};
  if (!found) co_return fail(found.error());
  const std::optional<BackupHead>& head = *found;
  if (job.kind == BackupKind::remove && !head) {
    CO_TRY(const auto begun, co_await repository.names_begun_by(job.nodes()));
    if (!begun.contains(name))
      co_return fail(Errc::not_found, "there is no backup " + name + " at " + job.target.store.url);
  }
  if (job.kind == BackupKind::backup && head && head->is_complete())
    co_return fail(Errc::exists, "the backup " + name + " already exists at " + job.target.store.url +
                                     ": delete it, or choose another name");
  co_return Status{};
}

Task<Result<BackupOutcome>> RemoteBackups::run(BackupJob wish) {
  const Entered entered(requests_);
  const bool is_backup = wish.kind == BackupKind::backup;
  const std::string name = wish.request.snapshot;
  CO_TRY_STATUS(check_format(wish.target, node_.catalog().format()));
  CO_TRY_STATUS(check_snapshot_name(name));
  CO_TRY_STATUS(check_until(wish.request));
  if (wish.takes_over) CO_TRY_STATUS(require_format(node_.catalog().format(), kTakeOverFormat, "restore --take-over"));
  if (wish.request.until)
    CO_TRY_STATUS(require_format(node_.catalog().format(), kUntilFormat, "restore --from --until"));
  if (is_backup && (name.starts_with("auto-") || name.ends_with(".unfinished")))
    co_return fail(
        Errc::invalid,
        "names that begin with auto- or end with .unfinished are reserved: choose a name other than " + name);
  if (is_backup) CO_TRY_STATUS(node_.snapshots().tables_in({wish.request.keyspace, wish.request.table}));
  CO_TRY_STATUS(check_can_start(wish));
  // The other box may have just died. By the time the probe has failed, this node knows that and continues alone.
  if (is_backup && node_.catalog().members().voters.size() <= 2 && !must_back_up_alone())
    std::ignore = co_await has_majority();
  wish.is_two_phase = wish.kind == BackupKind::restore && node_.catalog().format() >= kRingJobFormat;
  CO_TRY_STATUS(co_await prepare(wish));
  const RingRef ring = co_await node_.catalog().ring();
  const SchemaRef schema = node_.catalog().schema();
  const RepositoryWork check = [&](BackupRepository& repository) { return check_wish(wish, schema, ring, repository); };
  std::vector<std::string> warnings;
  CO_TRY_STATUS(co_await with_repository(wish.target, is_backup ? Use::write : Use::read, check, &warnings));
  const bool is_alone = is_backup && must_back_up_alone();
  if (!is_alone) CO_TRY_STATUS(co_await start_job(wish));
  CO_TRY(BackupOutcome outcome, co_await (is_alone ? run_alone(wish) : wait_for_outcome(wish)));
  outcome.notes.insert(outcome.notes.end(), warnings.begin(), warnings.end());
  if (is_backup && !is_alone && outcome.error.empty()) co_await remember_warnings(std::move(warnings));
  co_return outcome;
}

Task<Status> RemoteBackups::start_job(const BackupJob& job) {
  const Plan plan = [&](const Schema&, const CatalogEntries&) -> Result<std::vector<CatalogChange>> {
    TRY_STATUS(check_can_start(job));
    return std::vector<CatalogChange>{SetEntry{std::string(kBackupJobEntry), encode_backup_job(job)}};
  };
  co_return co_await propose(plan);
}

Task<Result<BackupOutcome>> RemoteBackups::wait_for_outcome(const BackupJob& job) {
  while (co_await supervisor_.sleep_until(node_.env().clock.now() + kOutcomeCheckEvery)) {
    const CatalogEntriesRef entries = node_.catalog().entries();
    if (const auto last = outcome_in(*entries, job.outcome_entry()); last && last->job == job.id) co_return *last;
    if (const auto running = job_in(*entries); !running || running->id != job.id)
      co_return fail(Errc::unavailable,
                     "the job has ended, and a later one has replaced its outcome: see the nodes' logs");
  }
  co_return fail(Errc::cancelled, "the node is shutting down; the job continues when it is back: see `ringlet job`");
}

// Proposes a change without an effect. A job whose own proposal timed out could still start much later.
Task<bool> RemoteBackups::has_majority() {
  if (node_.is_alone() || node_.catalog().format() < kCatalogEntriesFormat) co_return true;
  const Plan probe = [](const Schema&, const CatalogEntries&) -> Result<std::vector<CatalogChange>> {
    return std::vector<CatalogChange>{SetEntry{"backup/probe", std::nullopt}};
  };
  co_return (co_await propose(probe)).has_value();
}

Task<Result<RestoredRing>> RemoteBackups::restore_snapshot(RestoreRequest request) {
  const Entered entered(requests_);
  RingSnapshots& ring = node_.ring_snapshots();
  BackupJob job{.kind = BackupKind::restore, .request = request, .is_two_phase = true};
  // The operator did not start a scheduled backup, so a script must not fail whenever the two happen to meet.
  const Instant patience = node_.env().clock.now() + kScheduledBackupPatience;
  for (auto running = job_in(*node_.catalog().entries());
       running && !running->schedule.empty() && !request.incomplete && node_.env().clock.now() < patience &&
       co_await supervisor_.sleep_until(node_.env().clock.now() + kOutcomeCheckEvery);)
    running = job_in(*node_.catalog().entries());
  if (!request.incomplete) CO_TRY_STATUS(check_can_start(job));
  CO_TRY_STATUS(co_await ring.check_restore(job.request));
  // Without a majority no other job can proceed or be cancelled, so none excludes this one.
  if (!co_await has_majority()) co_return co_await restore_without_majority(std::move(request));
  CO_TRY_STATUS(check_can_start(job));
  if (node_.catalog().format() < kRingJobFormat) co_return co_await ring.restore(std::move(request));
  CO_TRY_STATUS(co_await prepare(job));
  CO_TRY_STATUS(co_await start_job(job));
  CO_TRY(const BackupOutcome outcome, co_await wait_for_outcome(job));
  if (snapshot_result_ && snapshot_result_->first == job.id) co_return std::exchange(snapshot_result_, {})->second;
  if (!outcome.error.empty()) co_return fail(Errc::cancelled, describe(outcome) + " failed: " + outcome.error);
  RestoredRing restored{{.kept = outcome.kept, .missing = outcome.missing, .notes = outcome.notes}, {}};
  request.accepts_loss = request.incomplete = true;  // it has committed
  restored.gaps = (co_await ring.check_coverage(request)).value_or(SnapshotGaps{}).missing;
  for (const RestoredTable& table : outcome.tables) {  // another node has taken the job over
    const TableRef now = node_.catalog().schema()->table(table.keyspace, table.table);
    restored.report.tables.push_back(
        {table.keyspace, table.table, now ? now->id : TableId{}, table.files, table.bytes, 0, table.hidden_rows});
  }
  co_return restored;
}

Task<Result<BackupListing>> RemoteBackups::list(BackupTarget target) {
  const Entered entered(requests_);
  BackupJob of_all_nodes;
  CO_TRY_STATUS(co_await prepare(of_all_nodes));
  const auto running = job_in(*node_.catalog().entries());
  BackupListing listing;
  const RepositoryWork work = [&](BackupRepository& repository) {
    return list_in(repository, of_all_nodes.nodes(), listing);
  };
  CO_TRY_STATUS(co_await with_repository(target, Use::read, work));
  if (running && running->target.store.url == target.store.url) listing.unfinished.erase(running->request.snapshot);
  co_return listing;
}

Task<Status> RemoteBackups::schedule(BackupTarget target, uint64_t every_seconds, uint64_t keep,
                                     std::vector<std::string>* warnings, ScheduleTime time) {
  const Entered entered(requests_);
  CO_TRY_STATUS(check_format(target, node_.catalog().format()));
  CO_TRY_STATUS(require_format(node_.catalog().format(), time.needed_format(), "a backup schedule with --at"));
  const std::string new_id = to_hex(node_.env().rng.secret(6));
  const Plan plan = [&](const Schema&, const CatalogEntries& entries) -> Result<std::vector<CatalogChange>> {
    TRY(SetEntry entry, plan_schedule(entries, target, every_seconds, keep, new_id, time));
    return std::vector<CatalogChange>{std::move(entry)};
  };
  CO_TRY_STATUS(plan_schedule(*node_.catalog().entries(), target, every_seconds, keep, new_id, time));
  CO_TRY_STATUS(co_await probe(target, warnings));
  CO_TRY_STATUS(co_await propose(plan));
  if (warnings != nullptr) co_await remember_warnings(*warnings);
  supervisor_.wake();
  co_return Status{};
}

Task<Status> RemoteBackups::probe(const BackupTarget& target, std::vector<std::string>* warnings) {
  const RepositoryWork work = [self = node_.info().host_id](BackupRepository& repository) {
    return repository.probe(self);
  };
  co_return co_await with_repository(target, Use::write, work, warnings);
}

Task<Status> RemoteBackups::prepare_destination(BackupTarget target) {
  const Entered entered(requests_);
  std::vector<std::string> warnings;
  CO_TRY_STATUS(co_await probe(target, &warnings));
  co_await remember_warnings(std::move(warnings));
  co_return Status{};
}

Task<Status> RemoteBackups::unschedule(std::string url) {
  const Entered entered(requests_);
  const Plan plan = [&](const Schema&, const CatalogEntries& entries) -> Result<std::vector<CatalogChange>> {
    for (const BackupSchedule& schedule : schedules_in(entries))
      if (schedule.target.store.url == url)
        return std::vector<CatalogChange>{SetEntry{entry_of(schedule).name, std::nullopt}};
    return fail(Errc::not_found, "there is no backup schedule for " + url + ": see `ringlet backup status`");
  };
  co_return co_await propose(plan);
}

// --- supervision --------------------------------------------------------------------------------------------------------

Task<void> RemoteBackups::supervise() {
  co_await age_schedules();
  co_await start_due_backup_alone();
  if (job_alone_) co_return;
  co_await record_alone_outcome();
  const auto job = job_in(*node_.catalog().entries());
  const NodeId self = node_.info().host_id;
  if (!job || job->id != working_on_ || (!job->is_waiting_for(self) && job->coordinator != self)) is_abandoned_ = true;
  if (job || snapshots_checked_for_ != "") worker_.wake();
  if (!job) co_await forget_settled();
  if (!job || !leads()) down_since_.clear();
  if (!leads()) co_return;
  if (job)
    co_await give_up_on_absent_nodes(*job);
  else
    co_await start_due_backup();
}

Task<void> RemoteBackups::age_schedules() {
  const Instant now = node_.env().clock.now();
  const int64_t passed = (now - aged_at_).nanos / millis(1).nanos;
  aged_at_ = aged_at_ + millis(passed);
  AgesBySchedule ages;
  for (const BackupSchedule& schedule : schedules_in(*node_.catalog().entries())) {
    ScheduleAges& age = ages[schedule.id] = ages_[schedule.id];
    age.attempt.advance(schedule.attempt, static_cast<uint64_t>(passed));
    age.success.advance(schedule.success, static_cast<uint64_t>(passed));
  }
  ages_ = std::move(ages);
  if (ages_.empty() || now - ages_stored_at_ < kStoreAgesEvery) co_return;
  ages_stored_at_ = now;
  (void)co_await node_.local().set_setting(kAgesSetting, encode_schedule_ages(ages_));
}

Task<void> RemoteBackups::give_up_on_absent_nodes(const BackupJob& job) {
  const Instant now = node_.env().clock.now();
  const RingRef ring = co_await node_.catalog().ring();
  const auto is_absent = [&](const NodeId& node) {
    // A node that was removed or replaced does not come back.
    if (ring && is_down(node) && (ring->has_left(node) || ring->node(*ring->find(node)).state == RingNode::State::dead))
      return true;
    if (is_down(node)) return now - down_since_.try_emplace(node, now).first->second >= kAbsentNodePatience;
    down_since_.erase(node);
    return false;
  };
  std::set<NodeId> absent;
  if (is_absent(job.coordinator)) absent.insert(job.coordinator);
  for (const BackupWorker& worker : job.workers)
    if (job.is_waiting_for(worker.node) && is_absent(worker.node)) absent.insert(worker.node);
  if (absent.empty()) co_return;
  const JobEdit edit = [&](BackupJob& current) {
    if (absent.contains(current.coordinator)) current.coordinator = node_.info().host_id;
    for (BackupWorker& worker : current.workers) {
      if (!absent.contains(worker.node) || !current.is_waiting_for(worker.node)) continue;
      worker.state = BackupWorker::State::failed;
      worker.error = why_absent(node_, worker.node);
    }
  };
  (void)co_await edit_job(job, edit);  // repeated in a second
}

Task<void> RemoteBackups::start_due_backup() {
  // The one that has waited longest goes first, so that a frequent schedule cannot starve the others.
  std::optional<BackupSchedule> due;
  for (BackupSchedule& schedule : schedules_in(*node_.catalog().entries()))
    if (due_in(schedule, ages_[schedule.id]) == 0 &&
        (!due || ages_[schedule.id].attempt.millis > ages_[due->id].attempt.millis))
      due = std::move(schedule);
  if (!due) co_return;
  BackupJob job{.schedule = due->id, .sequence = due->attempt.sequence + 1};
  job.request.snapshot = due->name_of(job.sequence);
  if (!co_await prepare(job)) co_return;
  const Plan plan = [&](const Schema&, const CatalogEntries& entries) -> Result<std::vector<CatalogChange>> {
    TRY_STATUS(check_can_start(job));
    for (BackupSchedule& schedule : schedules_in(entries)) {
      if (schedule.id != job.schedule || schedule.attempt.sequence + 1 != job.sequence) continue;
      job.target = schedule.target;
      schedule.attempt = {job.sequence, trusted_now()};
      schedule.is_requested = false;
      for (const BackupWorker& worker : job.workers)
        if (std::ranges::count(schedule.writers, worker.node) == 0) schedule.writers.push_back(worker.node);
      return std::vector<CatalogChange>{SetEntry{std::string(kBackupJobEntry), encode_backup_job(job)},
                                        entry_of(schedule)};
    }
    return std::vector<CatalogChange>{};
  };
  (void)co_await propose(plan);  // repeated in a second; the schedule becomes overdue if it never succeeds
}

}  // namespace ringlet

// This node's share of the running job. Each step can be repeated: after a restart it simply runs again.
#include <algorithm>

#include "core/base/numbers.h"
#include "core/catalog/catalog.h"
#include "core/env/run_on.h"
#include "core/features/backup/corrupt_parts.h"
#include "core/features/backup/remote_backups.h"
#include "core/features/backup/restore_mapping.h"
#include "core/membership/repairs.h"
#include "core/node/node.h"
#include "core/node/upkeep/healer.h"
#include "core/replication/rules/placement.h"
#include "core/snapshot/restore_verdict.h"
#include "core/snapshot/ring_snapshots.h"
#include "core/snapshot/snapshot_folder.h"

namespace ringlet {
namespace {

constexpr Duration kBusyPause = seconds(1);
constexpr int kTokenTriesMax = 60;
constexpr int kBusyTriesMax = 600;  // while another snapshot or restore runs

// Adapters that keep a repository's result, since with_repository() returns only a status.
template <class T>
Task<Status> store_in(T& into, Task<Result<T>> work) {
  CO_TRY(into, co_await std::move(work));
  co_return Status{};
}

Task<Status> commit_unless_taken(BackupRepository& repository, const BackupManifest& manifest) {
  CO_TRY(const std::optional<BackupHead> there, co_await repository.find(manifest.head.name));
  // A node without a majority cannot advance its schedule, so each of its backups takes the place of the one before.
  const bool is_renewed = there && !there->schedule.empty() && there->nodes == manifest.head.nodes &&
                          manifest.head.corrupt_files <= there->corrupt_files;
  if (there && there->id != manifest.head.id && (there->is_complete() || (!manifest.head.is_complete() && !is_renewed)))
    co_return fail(Errc::exists, "the destination already has a backup named " + there->name + ", which is kept");
  co_return co_await repository.commit(manifest);
}

// Of `departed`, those that have nothing left at the destination remain.
Task<Status> prune_in(BackupRepository& repository, const BackupSchedule& schedule, std::vector<NodeId>& departed,
                      size_t& pruned) {
  CO_TRY(const auto listed, co_await repository.list("auto-" + schedule.id));
  std::vector<BackupHead> heads;
  heads.reserve(listed.size());
  for (const ListedBackup& backup : listed) heads.push_back(backup.head);
  for (const std::string& name : backups_to_prune(std::move(heads), schedule)) {
    CO_TRY_STATUS(co_await repository.remove(name));
    ++pruned;
  }
  for (const NodeId& node : std::vector(departed)) {
    CO_TRY(const size_t parts, co_await repository.clean(node));
    if (parts > 0) std::erase(departed, node);
  }
  co_return Status{};
}

Task<Status> remove_in(BackupRepository& repository, std::string name, std::optional<BackupHead>& head) {
  head = (co_await repository.find(name)).value_or(std::nullopt);
  co_return co_await repository.remove(std::move(name));
}

size_t foreign_nodes(const BackupHead& head, const BackupJob& job) {
  return static_cast<size_t>(std::ranges::count_if(head.nodes, [&job](const NodeId& node) {
    return std::ranges::count(job.workers, node, &BackupWorker::node) == 0;
  }));
}

// A node that is restarting or busy causes these.
bool is_worth_repeating(const Error& error) {
  return is_conflict(error.code) || error.code == Errc::unavailable || error.code == Errc::cancelled ||
         error.code == Errc::timeout;
}

// The nodes whose downloaded files are gone, because they have left the ring or were replaced.
Task<std::vector<std::string>> nodes_without_download(Node& node, const BackupJob& job) {
  std::vector<std::string> addresses;
  const RingRef ring = co_await node.catalog().ring();
  if (!ring || job.restores_snapshot()) co_return addresses;
  std::vector<SnapshotOnNode> holders;
  for (SnapshotOfRing& snapshot : (co_await node.ring_snapshots().list()).value_or(std::vector<SnapshotOfRing>{}))
    if (snapshot.all.name == job.snapshot_name()) holders = std::move(snapshot.nodes);
  for (const BackupWorker& worker : job.workers) {
    const auto index = ring->find(worker.node);
    const auto holder =
        index ? std::ranges::find(holders, ring->node(*index).address, &SnapshotOnNode::address) : holders.end();
    const bool has_left = !index || ring->has_left(worker.node) || ring->node(*index).state == RingNode::State::dead;
    if (worker.counts.files > 0 &&
        (has_left || (holder != holders.end() && holder->state == SnapshotOnNode::State::missing)))
      addresses.push_back(worker.address);
  }
  co_return addresses;
}

void copy_report(const RestoreReport& report, BackupOutcome& outcome) {
  outcome.kept = report.kept;
  outcome.missing = report.missing;
  outcome.notes = report.notes;
  outcome.notes.insert(outcome.notes.end(), report.left_out.begin(), report.left_out.end());
  for (const SnapshotTable& table : report.tables)
    outcome.tables.push_back({table.keyspace, table.table, table.files, table.bytes, table.hidden_rows});
}

}  // namespace

Task<void> RemoteBackups::work() {
  if (job_alone_) co_await work_alone();
  const auto job = job_in(*node_.catalog().entries());
  const NodeId self = node_.info().host_id;
  co_await remove_old_snapshots(job ? job->snapshot_name() : "");
  if (!job || worker_.is_stopping()) co_return;
  working_on_ = job->id;
  is_abandoned_ = false;
  if (!job->is_waiting_for(self)) {
    if (job->coordinator == self && !job->has_workers_left()) (void)co_await conclude(*job);  // repeated if it fails
    co_return;
  }
  progress_.bytes = progress_.bytes_done = 0;
  const auto done = co_await transfer(*job);
  if (is_abandoned_) co_return;
  const JobEdit report = [&](BackupJob& current) {
    for (BackupWorker& worker : current.workers) {
      if (worker.node != self || !current.is_waiting_for(self)) continue;
      worker.state = done ? BackupWorker::State::done : BackupWorker::State::failed;
      worker.error = done ? "" : done.error().detail;
      worker.counts = done.value_or(BackupCounts{});
    }
  };
  // Without a majority the report waits, so that the transfer is not repeated.
  while (!co_await edit_job(*job, report) && co_await worker_.sleep_until(node_.env().clock.now() + kBusyPause))
    continue;
}

Task<void> RemoteBackups::remove_old_snapshots(std::string current) {
  if (snapshots_checked_for_ == current) co_return;
  const auto list = [this] { return snapshot_names(node_.env().disk); };
  const auto names = co_await run_on(node_.env().background, list);
  if (!names) co_return;
  for (const std::string& name : *names) {
    if (name == current || !is_transfer_snapshot(name)) continue;
    if (!co_await node_.snapshots().remove(name)) co_return;
  }
  snapshots_checked_for_ = std::move(current);
}

// After a restart the snapshot exists already, and the upload continues with the same files.
Task<Status> RemoteBackups::take_snapshot(const BackupJob& job) {
  const TableScope scope{job.request.keyspace, job.request.table};
  for (int tries = 1;; ++tries) {
    const auto taken = co_await node_.snapshots().take_as(job.snapshot_name(), scope);
    if (taken || taken.error().code == Errc::exists) co_return Status{};
    if (taken.error().code != Errc::busy || tries == kBusyTriesMax || is_abandoned_) co_return fail(taken.error());
    (void)co_await worker_.sleep_until(node_.env().clock.now() + kBusyPause);
  }
}

Task<Result<BackupCounts>> RemoteBackups::transfer(const BackupJob& job) {
  const NodeId self = node_.info().host_id;
  const bool cleans = job.stage == BackupJob::Stage::clean;
  const bool uploads = !cleans && job.kind == BackupKind::backup;
  Healer& healer = node_.service<Healer>();
  const std::vector<TableRef> tables =
      node_.snapshots().tables_in({job.request.keyspace, job.request.table}).value_or(std::vector<TableRef>{});
  const bool is_whole = !uploads || co_await healer.wait_until_healed(tables);
  if (uploads) CO_TRY_STATUS(co_await take_snapshot(job));
  BackupCounts counts;
  size_t parts = 0;
  const RepositoryWork work = [&](BackupRepository& repository) {
    if (cleans) return store_in(parts, repository.clean(self));
    if (job.kind == BackupKind::backup) return store_in(counts, repository.upload(job, self));
    return store_in(counts, job.kind == BackupKind::restore ? repository.download(job, self) : repository.verify(job));
  };
  CO_TRY_STATUS(co_await with_repository(job.target, Use::job, work));
  if (job.kind == BackupKind::restore) CO_TRY_STATUS(check_corrupt_parts(job, counts, node_.catalog().format()));
  // Where the peers can replace a corrupt file, the node starts over once. What it has uploaded is not sent again.
  if (uploads && counts.corrupt_files > 0 && co_await healer.verify_and_heal(tables)) {
    CO_TRY_STATUS(co_await node_.snapshots().remove(job.snapshot_name()));
    CO_TRY_STATUS(co_await take_snapshot(job));
    CO_TRY_STATUS(co_await with_repository(job.target, Use::job, work));
  } else if (!is_whole && counts.corrupt_files == 0) {
    counts.corrupt_files = 1;  // the files are readable, but lack rows, so the backup must not count as complete
  }
  co_return counts;
}

// --- the coordinator ----------------------------------------------------------------------------------------------------

Task<Status> RemoteBackups::conclude(const BackupJob& job) {
  BackupOutcome outcome = outcome_of(job);
  if (job.stage == BackupJob::Stage::clean) {
    const std::string failures = outcome.error;
    outcome = job.outcome;
    if (!failures.empty())
      outcome.notes.push_back("the next backup frees the space that is still in use (" + failures + ")");
    co_return co_await finish(job, std::move(outcome));
  }
  Result<bool> has_deleted = false;
  if (job.kind == BackupKind::backup) has_deleted = co_await commit_backup(job, outcome);
  if (job.kind == BackupKind::remove) has_deleted = co_await commit_removal(job, outcome);
  if (job.kind == BackupKind::restore && !outcome.error.empty()) {
    outcome.error = "nothing was restored: " + outcome.error;
  } else if (job.kind == BackupKind::restore) {
    const Status restored =
        co_await (job.restores_snapshot() ? commit_snapshot_restore(job, outcome) : commit_restore(job, outcome));
    if (!restored) has_deleted = fail(restored.error());
  }
  if (is_abandoned_) co_return Status{};
  if (!has_deleted) outcome.error += (outcome.error.empty() ? "" : "; ") + has_deleted.error().detail;
  const JobEdit begin_cleaning = [&](BackupJob& current) {
    current.stage = BackupJob::Stage::clean;
    current.outcome = outcome;
    // A worker that failed keeps what it has uploaded for the next attempt.
    for (BackupWorker& worker : current.workers)
      if (worker.state == BackupWorker::State::done) worker.state = BackupWorker::State::working;
  };
  while (true) {  // without a majority the outcome waits, so that a restore is not repeated
    const auto current = coordinated(job.id);  // a restore may have reached its commit
    if (!current) co_return Status{};
    const Status stored =
        has_deleted.value_or(false) ? co_await edit_job(job, begin_cleaning) : co_await finish(*current, outcome);
    if (stored || !co_await worker_.sleep_until(node_.env().clock.now() + kBusyPause)) co_return stored;
  }
}

Task<Result<bool>> RemoteBackups::commit_backup(const BackupJob& job, BackupOutcome& outcome) {
  BackupManifest manifest{.head = {.id = job.backup,
                                   .name = job.request.snapshot,
                                   .taken_at = node_.env().clock.wall(),
                                   .schedule = job.schedule,
                                   .sequence = job.sequence,
                                   .whole = job.request.keyspace.empty(),
                                   .corrupt_files = outcome.counts.corrupt_files,
                                   .files = outcome.counts.files,
                                   .bytes = outcome.counts.bytes}};
  BackupHead& head = manifest.head;
  for (const BackupWorker& worker : job.workers)
    if (worker.state == BackupWorker::State::done) head.nodes.push_back(worker.node);
  if (head.nodes.empty()) co_return false;
  head.missing_nodes = job.workers.size() - head.nodes.size();
  std::vector<SnapshotManifest> parts;
  const RepositoryWork read = [&](BackupRepository& repository) { return store_in(parts, repository.contents(head)); };
  CO_TRY_STATUS(co_await with_repository(job.target, Use::job, read));
  const SnapshotGaps gaps = gaps_of_backup(head, parts, job.request);
  const bool is_of_one_copy = head.missing_nodes == 1 && head.nodes.size() == 1 && head.corrupt_files == 0 &&
                              gaps.missing.empty() && is_only_live_copy();
  if (!gaps.missing.empty()) {
    head.missing_nodes = std::max<uint64_t>(head.missing_nodes, 1);
    outcome.error += (outcome.error.empty() ? "it lacks " : "; it lacks ") + gaps.summary();
  }
  if (head.whole) {
    manifest.access = node_.catalog().schema()->access;
    manifest.entries = entries_to_back_up(kinds_, *node_.catalog().entries());
  }
  if (const RingRef ring = co_await node_.catalog().ring(); ring && node_.catalog().format() >= kRingJobFormat)
    save_ring(*ring, manifest);
  const BackupSaving saving{node_,        job.snapshot_name(), head.whole, !job.target.key.empty(), manifest.entries,
                            outcome.notes};
  for (const BackupShare& share : shares_)
    if (share.save) CO_TRY_STATUS(co_await share.save(saving));
  const RepositoryWork commit = [&](BackupRepository& repository) { return commit_unless_taken(repository, manifest); };
  CO_TRY_STATUS(co_await with_repository(job.target, Use::job, commit));
  if (head.corrupt_files > 0)
    outcome.error += (outcome.error.empty() ? "" : "; ") + std::string("the nodes have ") +
                     counted(head.corrupt_files, "corrupt file") +
                     ", so rows may be missing. `ringlet status` on each node says what to do";
  if (is_of_one_copy) {
    outcome.missing.emplace_back("any writes that only the other node has");
    const std::string text = "the backup " + head.name + " was written, but it comes from one copy (" +
                             std::exchange(outcome.error, {}) +
                             "). It may lack writes that only that node has, so it counts as incomplete and displaces "
                             "no complete backup; `ringlet restore --incomplete` restores it";
    if (job.schedule.empty())
      outcome.notes.push_back(text);
    else
      outcome.error = text;  // health reports it
  } else if (!head.is_complete()) {
    outcome.error = "the backup " + head.name + " was written, but it is incomplete: " + outcome.error;
  }
  if (job.target.key.empty() && (manifest.access || !stored_secrets(kinds_, manifest.entries).empty()))
    outcome.notes.emplace_back(
        "the backup is not encrypted and contains password hashes or credentials of uplinks or alerts; --key-file "
        "encrypts it");
  co_return co_await prune(job, outcome);
}

Task<Result<bool>> RemoteBackups::prune(const BackupJob& job, BackupOutcome& outcome) {
  const RingRef ring = co_await node_.catalog().ring();
  const std::vector<BackupSchedule> schedules = schedules_in(*node_.catalog().entries());
  const auto schedule = std::ranges::find(schedules, job.schedule, &BackupSchedule::id);
  if (schedule == schedules.end() || schedule->attempt.sequence != job.sequence) co_return false;
  std::vector<NodeId> departed;
  for (const NodeId& node : schedule->writers)
    if (node != node_.info().host_id && (!ring || !ring->find(node))) departed.push_back(node);
  size_t pruned = 0;
  const RepositoryWork work = [&](BackupRepository& repository) {
    return prune_in(repository, *schedule, departed, pruned);
  };
  if (const Status done = co_await with_repository(job.target, Use::job, work); !done)
    co_return fail(done.error().code,
                   "the backup was written, but older ones could not be deleted: " + done.error().detail);
  if (pruned > 0) outcome.notes.push_back("deleted " + counted(pruned, "older backup"));
  const Plan forget_departed = [&](const Schema&, const CatalogEntries& entries) -> Result<std::vector<CatalogChange>> {
    std::vector<CatalogChange> changes;
    for (BackupSchedule& current : schedules_in(entries))
      if (current.id == job.schedule && std::erase_if(current.writers, [&](const NodeId& node) {
                                          return std::ranges::count(departed, node) > 0;
                                        }) > 0)
        changes.emplace_back(
            SetEntry{std::string(kBackupSchedulePrefix) + current.id, encode_backup_schedule(current)});
    return changes;
  };
  (void)co_await propose(forget_departed);  // otherwise the next backup does it
  co_return pruned > 0;
}

Task<Result<bool>> RemoteBackups::commit_removal(const BackupJob& job, BackupOutcome& outcome) {
  outcome.error.clear();  // a node that is down frees its space with its next backup
  std::optional<BackupHead> head;
  const RepositoryWork remove = [&](BackupRepository& repository) {
    return remove_in(repository, job.request.snapshot, head);
  };
  CO_TRY_STATUS(co_await with_repository(job.target, Use::job, remove));
  if (const size_t foreign = head ? foreign_nodes(*head, job) : 0; foreign > 0)
    outcome.notes.push_back("the files that " + counted(foreign, "node") + " outside this ring wrote stay under " +
                            job.target.store.url + "/nodes");
  co_return true;
}

// Whether each node has downloaded one part, and each keyspace has one replica or one on every node. Sending each part to the others would
// then fill their disks with what they have already, so a repair exchanges only the differences.
Task<Result<bool>> RemoteBackups::can_repair_instead(const BackupJob& job, const BackupHead& head) {
  const RingRef ring = co_await node_.catalog().ring();
  if (!ring || head.nodes.size() != job.workers.size()) co_return false;
  const auto read = [&] { return read_snapshot(node_.env().disk, job.snapshot_name()); };
  CO_TRY(const SnapshotManifest downloaded, co_await run_on(node_.env().background, read));
  const SchemaRef schema = node_.catalog().schema();
  for (const auto& [name, saved] : downloaded.schema->keyspaces) {
    if (!job.request.keyspace.empty() && name != job.request.keyspace) continue;
    const KeyspaceRef existing = schema->keyspace(job.request.as_keyspace.empty() ? name : job.request.as_keyspace);
    const Placement placement(ring, (existing ? existing : saved)->replication);
    for (const Placement::Range& range : placement.ranges())
      if (range.owners != job.workers.size() && range.owners != 1) co_return false;
  }
  co_return true;
}

// A ring without tables has no rows to move, and the command applies only to the schema that it was planned with.
Task<bool> RemoteBackups::take_saved_tokens(const BackupJob& job, const BackupManifest& manifest) {
  for (int tries = 0; job.workers_match_parts && tries < kTokenTriesMax; ++tries) {
    const SchemaRef schema = node_.catalog().schema();
    const RingRef ring = co_await node_.catalog().ring();
    auto changes = ring ? token_changes(manifest, job.nodes(), *ring) : std::nullopt;
    if (changes && changes->empty()) co_return true;
    if (!changes || !job.is_copying() || is_abandoned_ || has_user_tables(*schema)) break;
    CatalogCommand command{schema->version, {}};
    for (RingNode& node : *changes) command.changes.emplace_back(PutNode{std::move(node)});
    if (co_await node_.catalog().propose(std::move(command)))
      node_.env().log.info("backup", "the nodes have taken the tokens of those that wrote " + manifest.head.name);
    else if (!co_await worker_.sleep_until(node_.env().clock.now() + kBusyPause))
      break;
  }
  co_return false;
}

std::optional<BackupJob> RemoteBackups::coordinated(const Uuid& job) const {
  auto current = job_in(*node_.catalog().entries());
  return current && current->id == job && current->coordinator == node_.info().host_id ? current : std::nullopt;
}

// This and a cancellation are commands of the catalog, so only one of them takes effect.
Task<Status> RemoteBackups::decide_restore(BackupJob job, RestoreRequest request) {
  const JobEdit commit = [&](BackupJob& current) {
    if (current.coordinator != node_.info().host_id) return;
    current.stage = BackupJob::Stage::commit;
    current.request.of_ring = request.of_ring;
    current.request.kept_as = request.kept_as;
    current.request.to_all_replicas = request.to_all_replicas;
  };
  for (auto current = coordinated(job.id); current && !is_abandoned_; current = coordinated(job.id)) {
    if (current->stage == BackupJob::Stage::commit && current->request.of_ring == request.of_ring) co_return Status{};
    if (current->request.of_ring) break;  // an earlier attempt, whose proposal had timed out, is the one to commit
    CO_TRY_STATUS(check_topology_allows_restore(node_, request.incomplete));
    if (const auto gone = co_await nodes_without_download(node_, job); !gone.empty() && !request.incomplete)
      co_return fail(Errc::invalid, "nothing was restored: node " + gone.front() +
                                        " had downloaded a part, and has since been removed or replaced. Repeat the "
                                        "restore");
    if (!co_await edit_job(*current, commit)) (void)co_await worker_.sleep_until(node_.env().clock.now() + kBusyPause);
  }
  co_return fail(Errc::cancelled, "nothing was restored: the restore was cancelled");
}

// After a restart the ring may still be finishing this same restore, or the other nodes may not have been seen yet.
Task<Result<RestoredRing>> RemoteBackups::restore_on_ring(const BackupJob& job, RestoreRequest request) {
  std::optional<RestoreOwner> owner;
  if (job.is_two_phase)
    owner = {job.id, &is_abandoned_,
             [this, job](RestoreRequest copied) { return decide_restore(job, std::move(copied)); }};
  for (int tries = 1;; ++tries) {
    Status ready;
    if (const auto current = coordinated(job.id); current && current->request.of_ring) {
      request.of_ring = current->request.of_ring;
      request.kept_as = current->request.kept_as;
      request.to_all_replicas = current->request.to_all_replicas;
    } else if (owner) {
      ready = check_topology_allows_restore(node_, request.incomplete);
    }
    Result<RestoredRing> restored = fail(Errc::busy, ready ? "" : ready.error().detail);
    if (ready) restored = co_await node_.ring_snapshots().restore(request, owner);
    if (restored || is_abandoned_ || !is_worth_repeating(restored.error()) || tries == kBusyTriesMax ||
        !co_await worker_.sleep_until(node_.env().clock.now() + kBusyPause))
      co_return restored;
  }
}

// The job ends without the nodes that are down. The coordinator has stored the request, and brings them to commit when they are back.
Task<Status> RemoteBackups::commit_snapshot_restore(const BackupJob& job, BackupOutcome& outcome) {
  auto restored = co_await restore_on_ring(job, job.request);
  if (restored)
    CO_TRY_STATUS(co_await after_rows({node_, job.request, restored->report, nullptr, true, restored->report.notes}));
  if (!is_abandoned_ && coordinated(job.id)) snapshot_result_.emplace(job.id, restored);
  if (!restored) co_return fail(restored.error());
  copy_report(restored->report, outcome);
  for (const std::string& gap : restored->gaps) outcome.notes.push_back("the snapshot lacks " + gap);
  co_return check_restored_whole("snapshot", job.request, outcome.missing);
}

Task<Status> RemoteBackups::commit_restore(const BackupJob& job, BackupOutcome& outcome) {
  if (const Status covered = check_corrupt_parts(job, outcome.counts, node_.catalog().format()); !covered)
    co_return fail(Errc::corrupt, "nothing was restored: " + covered.error().detail);
  BackupManifest manifest;
  const RepositoryWork read = [&](BackupRepository& repository) {
    return store_in(manifest, repository.manifest(job.request.snapshot));
  };
  CO_TRY_STATUS(co_await with_repository(job.target, Use::job, read));
  const BackupHead& head = manifest.head;
  if (head.id != job.backup)
    co_return fail(Errc::invalid, "nothing was restored: the backup " + head.name + " was replaced meanwhile");

  const SchemaRef before = node_.catalog().schema();
  RestoreRequest request = job.request;
  request.snapshot = job.snapshot_name();
  const bool is_other_ring = head.nodes.size() != job.workers.size() || foreign_nodes(head, job) > 0;
  const bool has_same_tokens = is_other_ring && co_await take_saved_tokens(job, manifest);
  const bool repairs = has_same_tokens || (is_other_ring && (co_await can_repair_instead(job, head)).value_or(false));
  request.to_all_replicas = is_other_ring && !repairs;
  auto restored = co_await restore_on_ring(job, request);
  if (!restored) {
    std::string& detail = restored.error().detail;  // the user knows the backup's name, not the local snapshot's
    if (const size_t at = detail.find("snapshot " + request.snapshot); at != std::string::npos)
      detail.replace(at, std::string_view("snapshot ").size() + request.snapshot.size(), "backup " + head.name);
    co_return fail(restored.error());
  }
  // A node that went down during the commit needs its snapshot when it is back, so the job lasts until then.
  while (!node_.ring_snapshots().progress().empty() &&
         co_await worker_.sleep_until(node_.env().clock.now() + kBusyPause))
    continue;

  copy_report(restored->report, outcome);
  outcome.missing.insert(outcome.missing.end(), job.outcome.missing.begin(), job.outcome.missing.end());
  for (const std::string& address : co_await nodes_without_download(node_, job))
    outcome.missing.push_back("the files that node " + address +
                              " had downloaded before it was removed or replaced; repeat the restore");
  outcome.notes.insert(outcome.notes.end(), job.outcome.notes.begin(), job.outcome.notes.end());
  if (outcome.counts.corrupt_files > 0 && !job.request.incomplete)
    outcome.notes.emplace_back(
        "one node's part of the backup is corrupt, so its rows were restored from the other replicas. Writes below "
        "QUORUM that had reached only that node were not; --incomplete also restores what is readable of that part");
  else if (const uint64_t nodes = head.missing_nodes + outcome.counts.corrupt_files; nodes > 0)
    outcome.missing.push_back("the files of " + counted(nodes, "node") + " of the original ring");
  if (const size_t nodes = head.nodes.size() + head.missing_nodes;
      nodes != job.workers.size() && node_.catalog().schema()->keyspaces.size() > before->keyspaces.size())
    outcome.notes.push_back("the backup is of " + counted(nodes, "node") + " and this ring has " +
                            grouped(job.workers.size()) +
                            (nodes > job.workers.size() ? ": new keyspaces have at most that replication factor"
                                                        : ": ALTER KEYSPACE raises a replication factor"));

  CO_TRY_STATUS(co_await restore_settings(job, manifest, foreign_nodes(head, job) == head.nodes.size(), outcome.notes));
  CO_TRY_STATUS(co_await after_rows({node_, job.request, restored->report, &manifest.entries, true, outcome.notes}));
  co_return check_restored_whole("backup", job.request, outcome.missing);
}

}  // namespace ringlet

// A copy arrives under a name that the next start would remove. It gets the file's name while every shard holds the table's exclusive lock,
// so no scrub, compaction or TRUNCATE can have removed the file.
#include "core/features/verify/file_recovery.h"

#include <algorithm>

#include "core/base/error_payload.h"
#include "core/catalog/catalog.h"
#include "core/env/link_or_copy.h"
#include "core/env/run_on.h"
#include "core/features/verify/file_verifier.h"
#include "core/features/verify/intact_copy.h"
#include "core/features/verify/stored_files.h"
#include "core/node/node.h"
#include "core/node/startup/known_damage.h"
#include "core/replication/coordinator.h"
#include "core/replication/replicas.h"
#include "core/replication/rules/node_info.h"
#include "core/replication/rules/placement.h"
#include "core/storage/sstable/sstable.h"
#include "core/storage/sstable/stray_files.h"
#include "core/storage/table_lock.h"

namespace ringlet {
namespace {

constexpr Duration kRecoveryLookEvery = seconds(10);
constexpr Duration kRetryFirstAfter = seconds(60), kRetryAfterMax = seconds(int64_t{6} * 3600);
constexpr Duration kLockAgainAfter = millis(500), kLockPatience = seconds(3600);  // for a compaction of the table

std::string staged_path(const ManifestFile& file) {
  return sstable_path(file.table, file.id) + ".recovered" + std::string(kUnfinishedSuffix);
}

bool has_one_replica(Node& node, const TableId& id) {
  const SchemaRef schema = node.catalog().schema();
  const TableRef table = schema->table(id);
  const KeyspaceRef keyspace = table ? schema->keyspace(table->keyspace) : nullptr;
  if (!keyspace) return false;
  const Replicas* const replicas = node.coordinator(ShardId{0}).replicas();
  const auto holds_rows = [](const RingNode& one) { return !one.tokens.empty(); };
  return replicas == nullptr || std::ranges::count_if(replicas->ring()->nodes(), holds_rows) <= 1 ||
         ReplicationFactors::of(keyspace->replication).total <= 1;
}

Status swap_files(Disk& disk, const ManifestFile& file) {
  const std::string path = sstable_path(file.table, file.id);
  TRY(const bool is_there, disk.exists(path));
  if (is_there) TRY_STATUS(quarantine_copy(disk, path));
  TRY_STATUS(disk.rename(staged_path(file), path));
  TRY_STATUS(disk.sync_directory(sstable_folder(file.table)));
  if (is_there) std::ignore = mark_as_healed(disk, file.table, {file.id});  // otherwise health keeps naming the file
  return {};
}

}  // namespace

FileRecovery::FileRecovery(Node& node, OpenStore open, StoreThreads* threads)
    : PeriodicService(node.env().clock, kRecoveryLookEvery, PeriodicTask::FirstRun::after_pause),
      node_(node),
      open_(std::move(open)),
      threads_(threads) {}

Task<std::set<FileKey>> FileRecovery::files_without_replica() {
  std::set<FileKey> files;
  auto ask = [&files](Shard& shard) -> Task<void> {
    for (const auto& [table, ids] : shard.engine.damaged_files())
      for (const FileId id : ids) files.insert({id, table});
    co_return;
  };
  co_await node_.shards().visit_all(ask);
  std::erase_if(files, [this](const FileKey& key) { return !has_one_replica(node_, key.second); });
  co_return files;
}

// The node stores no key or credentials for a backup that somebody took by hand, so it can read only a plain one in a directory.
std::vector<BackupTarget> FileRecovery::targets() const {
  const CatalogEntriesRef entries = node_.catalog().entries();
  std::vector<BackupTarget> targets;
  for (BackupSchedule& schedule : schedules_in(*entries)) targets.push_back(std::move(schedule.target));
  if (const auto last = outcome_in(*entries)) {
    const BackupTarget plain{.store = {.url = last->destination}};
    const auto is_same = [&](const BackupTarget& other) {
      return other.store.url == plain.store.url && other.key.empty();
    };
    if (!plain.store.url.empty() && plain.store.is_directory() && std::ranges::none_of(targets, is_same))
      targets.push_back(plain);
  }
  return targets;
}

Task<void> FileRecovery::run() {
  const std::set<FileKey> corrupt = co_await files_without_replica();
  std::erase_if(attempts_, [&](const auto& entry) { return !corrupt.contains(entry.first); });
  if (corrupt.empty()) co_return;
  const Clock& clock = node_.env().clock;
  const std::vector<BackupTarget> places = targets();
  std::vector<std::string> destinations;
  destinations.reserve(places.size());
  for (const BackupTarget& target : places) destinations.push_back(target.store.url);
  const auto is_due = [&](const FileKey& key) {
    return attempts_[key].next_at <= clock.now() || attempts_[key].destinations != destinations;
  };
  if (std::ranges::none_of(corrupt, is_due)) co_return;
  const auto manifest = co_await node_.local().manifest();
  if (!manifest) co_return;
  for (const ManifestFile& file : manifest->live) {
    const FileKey key{file.id, file.table};
    if (!corrupt.contains(key) || !is_due(key)) continue;
    Attempts& attempts = attempts_[key];
    const Status recovered = co_await recover(file, places, attempts);
    if (task().is_stopping()) co_return;
    if (!recovered && !places.empty() && attempts.destinations != destinations)
      node_.env().log.warning("backup", "cannot take " + sstable_path(file.table, file.id) + " from a backup: " +
                                            without_advice(recovered.error()) + "; the node will try again");
    attempts.destinations = destinations;
    attempts.pause = std::clamp(Duration{2 * attempts.pause.nanos}, kRetryFirstAfter, kRetryAfterMax);
    attempts.next_at = clock.now() + attempts.pause;
  }
}

Task<Status> FileRecovery::recover(ManifestFile file, std::vector<BackupTarget> targets, Attempts& attempts) {
  const auto find = [&] { return find_copy(file, targets, attempts); };
  const StoreThreads::Lease thread = lease_store_thread(threads_, "file recovery", node_.env().asked);
  const Result<Found> found = co_await run_on(*thread, find);
  // The verifier takes these for links to the live file, which they will no longer be.
  if (found)
    for (const auto& [path, error] : found->corrupt_copies)
      co_await node_.service<FileVerifier>().report_corrupt_copy(path, error);
  const Instant patience = node_.env().clock.now() + kLockPatience;
  Status done = found ? Status{} : fail(found.error());
  while (found) {
    done = co_await install(file, found->is_in_place);
    if (done || done.error().code != Errc::busy || node_.env().clock.now() >= patience) break;
    if (!co_await task().sleep_until(node_.env().clock.now() + kLockAgainAfter)) break;
  }
  const auto clean = [&] { std::ignore = node_.env().disk.remove(staged_path(file)); };
  co_await run_on(node_.env().background, clean);
  CO_TRY_STATUS(std::move(done));
  node_.known_damage().look_soon();
  const std::string path = sstable_path(file.table, file.id);
  node_.env().log.warning("storage", found->is_in_place
                                         ? path + " is intact again, and is back in use"
                                         : "replaced the unreadable file " + path + " with its intact copy from " +
                                               found->source + "; no data was lost");
  co_return Status{};
}

Task<Result<FileRecovery::Found>> FileRecovery::find_copy(ManifestFile file, std::vector<BackupTarget> targets,
                                                          Attempts& attempts) {
  Disk& disk = node_.env().disk;
  const std::atomic<bool>& stopping = task().stop_flag();
  if (co_await check_intact_copy(disk, sstable_path(file.table, file.id), file, stopping))
    co_return Found{.is_in_place = true};
  std::vector<std::string> copies;
  visit_local_copies(disk, [&](const FileKey& key, std::string path) {
    if (key == FileKey{file.id, file.table}) copies.push_back(std::move(path));
  });
  Found found;
  for (const std::string& path : copies) {
    const Status intact = co_await check_intact_copy(disk, path, file, stopping);
    if (intact) found.source = path;
    if (!intact && intact.error().code == Errc::corrupt) found.corrupt_copies.emplace(path, intact.error());
  }
  if (!found.source.empty()) {
    CO_TRY_STATUS(make_sstable_folder(disk, file.table));
    CO_TRY_STATUS(link_or_copy(disk, found.source, staged_path(file)));
    co_return found;
  }
  Error error(Errc::not_found, "the node knows of no backup");
  for (const BackupTarget& target : targets) {
    const auto backup = co_await download(file, target, attempts);
    if (backup) {
      found.source = "the backup " + *backup + " at " + target.store.url;
      co_return found;
    }
    error = backup.error();
  }
  co_return fail(std::move(error));
}

// Returns the name of the backup that had the file.
Task<Result<std::string>> FileRecovery::download(ManifestFile file, BackupTarget target, Attempts& attempts) {
  Env& env = node_.env();
  const std::atomic<bool>& stopping = task().stop_flag();
  CO_TRY(const auto store, open_(target.store, {.cancelled = &stopping}));
  TransferProgress progress;
  BackupRepository repository({env, *store, target, stopping, &progress});
  CO_TRY(auto backups, co_await repository.list(""));
  std::ranges::sort(backups, std::greater(), [](const ListedBackup& backup) { return backup.head.taken_at; });
  Error error(Errc::not_found, "no backup at " + target.store.url + " has an intact copy");
  const std::string path = staged_path(file);
  for (const ListedBackup& backup : backups) {
    const auto stored = co_await repository.find_file(backup.head, node_.info().host_id, file.table, file.id);
    if (!stored && stored.error().code == Errc::not_found) continue;
    if (!stored) {
      error = stored.error();
      if (is_transient(error) || stopping) break;
      continue;
    }
    if (stored->snapshot.files.front().bytes != file.bytes || attempts.rejected.contains(stored->objects.front()))
      continue;
    std::ignore = env.disk.remove(path);
    CO_TRY_STATUS(make_sstable_folder(env.disk, file.table));
    Status fetched = co_await repository.fetch_file(*stored, path);
    if (fetched) fetched = co_await check_intact_copy(env.disk, path, file, stopping);
    if (fetched) co_return backup.head.name;
    error = fetched.error();
    if (error.code != Errc::corrupt && error.code != Errc::invalid) break;
    attempts.rejected.insert(stored->objects.front());
  }
  co_return fail(std::move(error));
}

// Several shards have the file if it was written under another number of shards.
Task<Status> FileRecovery::install(ManifestFile file, bool is_in_place) {
  Shards& shards = node_.shards();
  std::vector<TableLock> locks(shards.count());
  Status done;
  auto lock = [&](Shard& shard) -> Task<void> {
    auto held = shard.engine.try_lock_to_replace(file.table, file.id);
    if (held)
      locks[shard.id.raw] = *std::move(held);
    else if (held.error().code != Errc::not_found)
      done = fail(held.error());
    co_return;
  };
  co_await shards.visit_all(lock);
  if (done && std::ranges::none_of(locks, &TableLock::operator bool))
    done = fail(Errc::not_found, "the table no longer uses the file");
  std::vector<std::shared_ptr<SstableReader>> readers(shards.count());
  const auto swap_and_open = [&]() -> Status {
    if (!is_in_place) TRY_STATUS(swap_files(node_.env().disk, file));
    for (uint16_t s = 0; s < shards.count(); ++s)
      if (locks[s]) {
        TRY(readers[s], shards[ShardId{s}].engine.open_file(file.table, file.id));
      }
    return {};
  };
  if (done) done = co_await run_on(node_.env().background, swap_and_open);
  auto finish = [&](Shard& shard) -> Task<void> {
    TableLock& held = locks[shard.id.raw];
    auto reader = std::move(readers[shard.id.raw]);
    if (done && held) shard.engine.replace_file(held, file.id, std::move(reader));
    held.release();
    co_return;
  };
  co_await shards.visit_all(finish);
  co_return done;
}

}  // namespace ringlet

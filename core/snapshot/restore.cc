// The steps of a restore up to its commit (restore_commit.cc): plan, check every file, and copy. Nobody sees a row before the
// commit, and an error before it removes the copies.
#include "core/snapshot/restore.h"

#include <algorithm>
#include <set>

#include "core/base/numbers.h"
#include "core/catalog/catalog_retry.h"
#include "core/data/retention_limits.h"
#include "core/env/run_on.h"
#include "core/query/retention_rules.h"
#include "core/snapshot/auto_snapshots.h"
#include "core/snapshot/backup_plan.h"
#include "core/snapshot/expired_rows.h"
#include "core/snapshot/restore_rewrite.h"
#include "core/snapshot/restore_until.h"
#include "core/snapshot/snapshot_folder.h"
#include "core/storage/compaction/compaction_run.h"
#include "core/storage/sstable/sstable_adopt.h"
#include "core/storage/sstable/sstable_salvage.h"
#include "core/storage/sstable/write_attempts.h"
#include "core/storage/stream/table_settings.h"

namespace ringlet {
namespace {

constexpr Duration kLookUpAfter = millis(100);  // is the node stopping?
constexpr int kCopyAttemptsMax = 3;             // of a file whose copy does not read back as it was written

}  // namespace

Task<Result<RestoreReport>> Restore::run() {
  Env& env = parts_.env;
  CO_TRY_STATUS(co_await plan());
  all_.work_->told.step = "check";
  if (is_download() || control_.job) {
    CO_TRY(const bool is_repeated, co_await has_committed());
    for (Copy& copy : copies_) copy.made = is_repeated;
    if (is_repeated) co_return report();
  }
  if (is_download()) CO_TRY_STATUS(co_await complete_download());
  const auto check = [&]() -> Task<Status> {
    CO_TRY_STATUS(co_await check_all());
    // What the earlier limits remove would have gone anyway.
    if (!request_.incomplete && !undoes_retention(request_)) CO_TRY_STATUS(co_await refuse_expired());
    co_return make_room();
  };
  CO_TRY_STATUS(co_await run_on(env.asked, check));

  if (!copies_.empty()) {
    CO_TRY(const uint64_t first, co_await parts_.local.take_ids("sstable", copies_.size()));
    for (size_t i = 0; i < copies_.size(); ++i) copies_[i].id = FileId{first + i};
  }
  all_.work_->told.step = "copy";
  const auto copy = [&]() -> Task<Status> {
    Status copied = co_await copy_all();
    if (!copied) remove_copies();
    co_return copied;
  };
  CO_TRY_STATUS(co_await run_on(env.asked, copy));
  note_later_writes();

  Status status = co_await refuse_to_empty();
  if (status) status = co_await keep_what_goes();
  if (status && control_.before_commit) {
    all_.work_->told.step = "wait";
    status = co_await control_.before_commit();
  }
  if (status) status = check_not_cancelled();
  if (!status) {
    co_await give_up_copies();
    co_await forget_kept();
    co_return fail(std::move(status).error());
  }
  all_.work_->told.step = "commit";
  status = request_.replace ? co_await commit() : co_await commit_beside();
  if (!status) co_return fail(std::move(status).error());
  co_return report();
}

Status Restore::check_not_cancelled() const {
  if (control_.is_cancelled == nullptr || !*control_.is_cancelled) return {};
  return fail(Errc::cancelled, "nothing was restored: the restore was cancelled");
}

Status Restore::going_on() const {
  TRY_STATUS(all_.going_on());
  return check_not_cancelled();
}

Task<Status> Restore::plan() {
  CO_TRY_STATUS(check_until(request_));
  CO_TRY_STATUS(co_await flush_for_backups());
  const auto read_there = [&] { return read(); };
  CO_TRY_STATUS(co_await run_on(parts_.env.background, read_there));
  CO_TRY_STATUS(check_time());
  CommandPlan columns = [this](const Schema& now) -> Result<CatalogCommand> {
    return restore_columns(snapshot_, request_, now, dropped_);
  };
  CO_TRY_STATUS(co_await propose_with_retry(parts_.catalog, std::move(columns)));
  CO_TRY_STATUS(co_await take_retention_back());
  const auto dice = parts_.env.rng.stream("restore");
  const auto new_id = [&] { return time_uuid(ticks_of(parts_.shards[ShardId{0}].stamps.next()), dice->next()); };
  const SchemaRef schema = parts_.catalog.schema();
  CO_TRY(targets_, plan_restore(snapshot_, request_, *schema, new_id, dropped_));
  for (const RestoreTarget& target : targets_)
    if (const TableRef there = schema->table(target.to->keyspace, target.to->name))
      for (std::string& note : notes_on_existing_table(*target.from, *there, *target.to))
        told_.notes.push_back(std::move(note));
  CO_TRY_STATUS(refuse_over_limit());
  for (std::string& reason : skipped_tables(snapshot_, request_, *schema)) told_.left_out.push_back(std::move(reason));
  CO_TRY(const CatalogCommand command, restore_schema(snapshot_, targets_, *schema));
  CO_TRY_STATUS(check_retention(command, parts_.catalog.format()));
  for (const RestoreTarget& target : targets_)
    horizons_.push_back(
        horizon_of_target(target, *parts_.shards[ShardId{0}].horizons.current, parts_.env.clock.wall()));
  uint64_t bytes = 0;
  for (const RestoreTarget& target : targets_)
    for (const SnapshotFile& file : target.files) {
      copies_.push_back({.target = &target, .file = &file, .bytes = file.bytes});
      bytes += file.bytes;
    }
  all_.work_->files = copies_.size();
  all_.work_->bytes_total = 2 * bytes;
  co_return Status{};
}

// Recent writes may still be in memory, where no incremental backup has them.
Task<Status> Restore::flush_for_backups() {
  if (!request_.backups) co_return Status{};
  const auto tables = all_.tables_in({request_.keyspace, request_.table});
  std::vector<SnapshotFile> files;
  co_return tables ? co_await all_.collect(*tables, files) : Status{};  // a dropped table has nothing in memory
}

Status Restore::check_time() {
  if (!request_.until) return {};
  const Timestamp until = *request_.until, taken_at = snapshot_.taken_at;
  TRY_STATUS(check_taken_before("the snapshot " + request_.snapshot, taken_at, request_));
  if (taken_at > until) {
    told_.missing.push_back("what was deleted or overwritten between " + utc_text(until) + " and " +
                            utc_text(taken_at) + " and had been erased by then");
    backups_lack_ = true;
  } else if (!request_.backups) {
    told_.notes.push_back(std::string("only the writes that were saved in the snapshot or backup were restored") +
                          (snapshot_.backups.number == 0 ? "" : "; --with-backups adds those since then"));
  }
  if (until > parts_.env.clock.wall())
    told_.notes.push_back(utc_text(until) + " is in the future: a time without a zone is in UTC");
  return {};
}

// The parts of a downloaded backup hold the same rows several times, so core/features/backup checks those before the download.
Status Restore::refuse_over_limit() {
  if (is_transfer_snapshot(request_.snapshot)) return {};
  std::map<std::string, uint64_t> shared;  // by keyspace
  for (const RestoreTarget& target : targets_)
    if (retention_limits(target.to->options).is_shared)
      for (const SnapshotFile& file : target.files) shared[target.to->keyspace] += file.bytes;
  for (const RestoreTarget& target : targets_) {
    uint64_t bytes = 0;
    for (const SnapshotFile& file : target.files) bytes += file.bytes;
    if (retention_limits(target.to->options).is_shared) bytes = std::exchange(shared[target.to->keyspace], 0);
    const auto lost = rows_over_limit(*target.from, *target.to, bytes, bytes);
    if (lost && !request_.incomplete) return fail(over_limit_error(*lost));
    if (lost) told_.missing.push_back(*lost);
  }
  return {};
}

void Restore::note_later_writes() {
  for (const RestoreTarget& target : targets_) {
    const auto was_cut = [&target](const Copy& copy) { return copy.target == &target && copy.has_later_writes; };
    if (std::ranges::none_of(copies_, was_cut)) continue;
    const std::string name = target.from->keyspace + "." + target.from->name;
    told_.notes.push_back(
        "ignored the writes and deletions in " + name + " after " + utc_text(*request_.until) + ". " +
        (target.from->is_counter ? "A counter that changed later" : "A row that changed again later") +
        " may lack its last changes before then, if no flush came in between");
  }
}

// The snapshot that a DROP takes shows that its tables were dropped, also to a restore of an earlier snapshot or of a backup.
void Restore::find_dropped_tables() {
  Disk& disk = parts_.env.disk;
  for (const std::string& name : snapshot_names(disk).value_or(std::vector<std::string>{})) {
    if (!name.starts_with("dropped-") || is_column_snapshot(name)) continue;
    if (const auto saved = read_snapshot(disk, name))
      for (const auto& [keyspace_name, keyspace] : saved->schema->keyspaces)
        for (const auto& [table_name, table] : keyspace->tables) dropped_.insert(table->id);
  }
}

Status Restore::read() {
  TRY(snapshot_, read_snapshot_with_parts(parts_.env.disk, request_.snapshot));
  find_dropped_tables();
  if (!request_.backups) return {};
  TRY_STATUS(read_backups());
  TRY_STATUS(check_places());
  backups_lack_ = !told_.missing.empty();
  if (!backups_lack_ || request_.incomplete) return {};
  std::string lack;
  for (size_t i = 0; i < std::min<size_t>(told_.missing.size(), 3); ++i)
    lack += (i == 0 ? "" : "; ") + told_.missing[i];
  return fail(
      Errc::invalid,
      "the backups since the snapshot " + request_.snapshot + " are missing " + lack +
          ". Nothing was restored: use --incomplete to restore what is available, or restore only the snapshot");
}

// Reads the backups that were copied here beside the snapshot, else this node's own, and merges them into the
// snapshot's manifest.
Status Restore::read_backups() {
  Disk& disk = parts_.env.disk;
  const std::string beside = snapshot_folder(request_.snapshot) + "/" + std::string(kBackupsFolder);
  TRY(const bool copied, disk.exists(beside));
  backups_ = copied ? beside : std::string(kBackupsFolder);
  std::map<uint64_t, BackupRun> runs;
  TRY(const auto numbers, backup_run_numbers(disk, backups_));
  std::vector<std::string> damage;
  for (const uint64_t number : numbers) {
    if (number < snapshot_.backups.number) continue;
    if (auto run = read_backup_run(disk, backups_, number))
      runs[number] = *std::move(run);
    else
      damage.push_back("a backup run: " + run.error().detail);
  }
  // Where the last log ends in no whole record, a crash cut that off, or it was damaged since. A file that no record
  // names tells that it was damaged.
  if (!runs.empty() && runs.rbegin()->second.torn_bytes > 0) {
    const uint64_t last = runs.rbegin()->first;
    TRY(const auto there, files_in_backup_run(disk, backups_, last));
    for (const auto& [id, path] : there)
      if (!runs.at(last).tells_of(id)) damage.push_back("the record of " + path + ": its backup log is truncated");
  }
  BackupPlan plan = plan_backups(snapshot_, runs, request_.undo_losses, request_.until);
  for (const TableRef& table : plan.not_undone) {
    const bool is_requested = (request_.keyspace.empty() || request_.keyspace == table->keyspace) &&
                              (request_.table.empty() || request_.table == table->name);
    if (is_requested && !request_.incomplete)
      return fail(Errc::invalid,
                  "--undo-losses cannot restore the dropped " + table->keyspace + "." + table->name +
                      ", because a later table has its name. Nothing was restored: use --until with a time before "
                      "the DROP and --as, or --incomplete to restore only the later table");
  }
  dropped_.merge(plan.dropped);
  snapshot_ = std::move(plan.merged);
  told_.missing = std::move(plan.missing);
  told_.missing.insert(told_.missing.end(), damage.begin(), damage.end());
  told_.left_out = std::move(plan.left_out);
  told_.through = plan.through;
  if (!copied) return {};
  // Nothing has flushed the tables of a copy's node, so each of them ends with its own last flush.
  for (const auto& [name, keyspace] : snapshot_.schema->keyspaces)
    for (const auto& [table_name, table] : keyspace->tables)
      if (const Timestamp flushed = std::max(snapshot_.taken_at, plan.last_flush[table->id]);
          is_requested(*table, request_) && to_seconds(flushed) < to_seconds(told_.through))
        told_.notes.push_back("the backups have the writes to " + name + "." + table_name +
                              " only up to its last flush, at " + utc_text(flushed));
  return {};
}

// A file that the logs tell of and that is not there is missing.
Status Restore::check_places() {
  std::erase_if(snapshot_.files, [this](const SnapshotFile& file) {
    if (file.run == 0) return false;
    const auto there = parts_.env.disk.exists(path_of(file));
    if (!there || *there) return false;
    told_.missing.push_back("the file " + path_of(file));
    return true;
  });
  return {};
}

std::string Restore::path_of(const SnapshotFile& file) const {
  return file.run == 0 ? snapshot_file_path(snapshot_part(request_.snapshot, file.part), file.table, file.id)
                       : backup_file_path(backups_, file.run, file.table, file.id);
}

// --- on Env::asked ----------------------------------------------------------------------------------------------------

Task<void> Restore::pace(uint64_t bytes) {
  all_.work_->bytes_done += bytes;
  const Clock& clock = parts_.env.clock;
  Executor& executor = *Executor::current();
  const Instant when = parts_.budget.take(bytes, clock.now());
  for (Instant now = clock.now(); now + millis(1) < when && going_on(); now = clock.now())
    co_await executor.sleep_until(std::min(when, now + kLookUpAfter));
  co_await executor.yield_if_due();
}

Task<Status> Restore::check_all() {
  for (Copy& copy : copies_) {
    const Status checked = co_await check(copy);
    if (checked) continue;
    const Errc why = checked.error().code;
    if (why != Errc::corrupt && why != Errc::not_found && why != Errc::io) co_return checked;
    copy.damage = checked.error().detail;
  }
  co_return request_.incomplete ? Status{} : refuse_damage();
}

Status Restore::refuse_damage() const {
  const auto first = std::ranges::find_if(copies_, [](const Copy& copy) { return !copy.damage.empty(); });
  if (first == copies_.end()) return {};
  const auto count = std::ranges::count_if(first, copies_.end(), [](const Copy& copy) { return !copy.damage.empty(); });
  return fail(Errc::corrupt,
              first->damage +
                  (count == 1 ? "" : "; and " + counted(count - 1, "more file") + " cannot be read completely") +
                  ". Nothing was restored: use --incomplete to restore what is readable");
}

Task<Status> Restore::refuse_expired() {
  for (size_t i = 0; i < targets_.size(); ++i) {
    if (horizons_[i] == kNoTimestamp) continue;
    uint64_t rows = 0;
    for (const SnapshotFile& file : targets_[i].files) {
      CO_TRY(const auto reader, SstableReader::open_at(parts_.env.disk, path_of(file), file.id));
      CO_TRY(const uint64_t below, co_await count_rows_below(*reader, horizons_[i], [this] { return going_on(); }));
      rows += below;
    }
    if (rows > 0) co_return fail(expired_rows_error(*targets_[i].to, rows, horizons_[i]));
  }
  co_return Status{};
}

Task<Status> Restore::check(Copy& copy) {
  const SnapshotFile& file = *copy.file;
  const std::string path = path_of(file);
  CO_TRY(const uint64_t hash, read_footer_hash(parts_.env.disk, path, file.bytes));
  if (hash != file.footer_hash)
    co_return fail(Errc::corrupt, path + ": this is not the file that the snapshot recorded");
  CO_TRY(const auto reader, SstableReader::open_at(parts_.env.disk, path, file.id));
  made_by_.insert(reader->manifest());
  copy.has_later_writes = request_.until && reader->statistics().max_timestamp > *request_.until;
  CO_TRY(const auto whole, reader->check());
  uint64_t counted = 0;
  for (bool more = true; more;) {
    CO_TRY_STATUS(going_on());
    CO_TRY(more, whole->step());
    const uint64_t done = more ? std::min(whole->bytes_done(), file.bytes) : file.bytes;
    co_await pace(done - std::exchange(counted, done));
  }
  co_return Status{};
}

Status Restore::make_room() {
  uint64_t wanted = 0, largest_rewrite = 0;
  for (const Copy& copy : copies_) {
    wanted += copy.file->bytes;
    if (needs_rewrite(copy) || !copy.damage.empty()) largest_rewrite = std::max(largest_rewrite, copy.file->bytes);
  }
  TRY(const DiskSpace space, parts_.env.disk.space());
  if (request_.replace && parts_.keeps_lost() && is_short_of_space(space))
    return fail(Errc::no_space,
                "less than an eighth of the disk is free, so no snapshot can be taken of the data that the restore "
                "would replace. Free some space, or TRUNCATE the tables and restore into them");
  consumes_download_ = is_download() && wanted + wanted / 4 >= space.free_bytes;  // others write meanwhile
  if (consumes_download_) wanted = largest_rewrite;
  if (wanted == 0 || wanted < space.free_bytes) return {};
  return fail(Errc::no_space, "the restore needs " + std::to_string(wanted) + " bytes, but only " +
                                  std::to_string(space.free_bytes) + " are free on the disk of the data directory");
}

Task<Status> Restore::copy_all() {
  for (Copy& one : copies_) {
    CO_TRY_STATUS(one.damage.empty() ? co_await copy(one) : co_await save(one));
    if (consumes_download_) std::ignore = parts_.env.disk.remove(path_of(*one.file));  // unless it was moved
    ++all_.work_->files_done;
  }
  co_return Status{};
}

bool Restore::needs_rewrite(const Copy& copy) const {
  return copy.target->renumbered || copy.has_later_writes || (request_.until && !copy.damage.empty());
}

Task<Status> Restore::pace_rewrite(uint64_t bytes, uint64_t bytes_max, uint64_t& counted) {
  const uint64_t done = std::clamp(bytes, counted, bytes_max);
  co_await pace(done - std::exchange(counted, done));
  co_return going_on();
}

SstableOptions Restore::output_of(const Copy& copy) const {
  SstableOptions output{.id = copy.id,
                        .manifest = parts_.manifest,
                        .shard = ShardId{copy.file->shard},
                        .shard_count = copy.file->shard_count};
  apply_table_settings(*copy.target->to, parts_.catalog.format().raw, output);
  output.on_mismatch = parts_.shards[ShardId{0}].engine.output_options(copy.target->to).on_mismatch;
  return output;
}

// `salvage` is set for a corrupt file. Compaction cannot do this, because it applies a file's deletions to its rows first.
Task<Status> Restore::rewrite(Copy& copy, SalvageReport* salvage) {
  uint64_t counted = 0;
  for (WriteAttempts attempts(output_of(copy));;) {
    if (salvage != nullptr) *salvage = {};
    const Status written = co_await rewrite_once(copy, salvage, attempts.options(), counted);
    if (written || !attempts.retry()) co_return written;
  }
}

Task<Status> Restore::rewrite_once(Copy& copy, SalvageReport* salvage, SstableOptions output, uint64_t& counted) {
  Disk& disk = parts_.env.disk;
  const SnapshotFile& file = *copy.file;
  const ReadRange everything;
  const auto reader = SstableReader::open_at(disk, path_of(file), file.id);
  std::unique_ptr<FragmentStream> source;
  if (reader) {
    CO_TRY(source, salvage == nullptr ? (*reader)->stream(everything) : (*reader)->salvage(*salvage));
  } else {
    if (salvage == nullptr || reader.error().code == Errc::io) co_return fail(reader.error());
    salvage->first_damage = reader.error().detail;
    salvage->missing = reader.error().code == Errc::not_found;
    std::vector<Uuid> made_by(made_by_.begin(), made_by_.end());
    made_by.push_back(parts_.manifest);
    auto beginning = salvage_beginning(disk, path_of(file), file.id, made_by, *salvage);
    salvage->all_lost = !beginning;
    if (!beginning) co_return beginning.error().code == Errc::io ? fail(beginning.error()) : Status{};
    source = *std::move(beginning);
  }
  RewriteWork work{.target = *copy.target, .until = request_.until, .output = std::move(output)};
  work.between_steps = [&](uint64_t bytes) { return pace_rewrite(bytes, file.bytes, counted); };
  CO_TRY(copy.bytes, co_await rewrite_for_restore(disk, std::move(source), std::move(work)));
  copy.made = copy.bytes > 0;
  all_.written_bytes_ += copy.bytes;
  all_.work_->bytes_done += file.bytes - counted;
  co_return Status{};
}

Task<Status> Restore::copy(Copy& copy) {
  if (needs_rewrite(copy)) co_return co_await rewrite(copy, nullptr);
  const auto report_mismatch = output_of(copy).on_mismatch;
  uint64_t counted = 0;
  for (int attempt = 1;; ++attempt) {
    bool differs = false;
    const auto on_mismatch = [&](const Error& mismatch) {
      differs = true;
      if (report_mismatch) report_mismatch(mismatch);
    };
    const Status copied = co_await copy_once(copy, on_mismatch, counted);
    if (copied || !differs || consumes_download_ || attempt == kCopyAttemptsMax) co_return copied;
  }
}

Task<Status> Restore::copy_once(Copy& copy, std::function<void(const Error&)> on_mismatch, uint64_t& counted) {
  const SnapshotFile& file = *copy.file;
  CO_TRY(const std::string from, consumes_download_ ? move_download(copy) : Result<std::string>(path_of(file)));
  const uint32_t format = parts_.catalog.format().raw;
  CO_TRY(const auto adoption, SstableAdoption::begin(parts_.env.disk, {from, copy.target->to, copy.id, parts_.manifest,
                                                                       format, std::move(on_mismatch)}));
  for (bool more = true; more;) {
    CO_TRY_STATUS(going_on());
    CO_TRY(more, adoption->step());
    const uint64_t done = more ? std::clamp(adoption->bytes_done(), counted, file.bytes) : file.bytes;
    co_await pace(done - std::exchange(counted, done));
  }
  copy.made = true;
  if (!consumes_download_) all_.written_bytes_ += file.bytes;
  co_return Status{};
}

Task<Status> Restore::save(Copy& copy) {
  const SnapshotFile& file = *copy.file;
  SalvageReport salvage;
  salvage.all_lost = is_another(file);
  if (!salvage.all_lost && needs_rewrite(copy)) {
    CO_TRY_STATUS(co_await rewrite(copy, &salvage));
  } else {
    if (!salvage.all_lost) CO_TRY_STATUS(co_await save_rows(copy, salvage));
    all_.work_->bytes_done += file.bytes;
  }
  const TableRef& from = copy.target->from;
  if (salvage.all_lost || salvage.damaged())  // a damaged filter costs no row
    told_.missing.push_back("rows of " + from->keyspace + "." + from->name + ": " + copy.damage + "; " +
                            loss_of(salvage));
  co_return Status{};
}

// A whole sstable that is not the one that the snapshot was made of.
bool Restore::is_another(const SnapshotFile& file) const {
  const std::string path = path_of(file);
  const auto hash = read_footer_hash(parts_.env.disk, path, file.bytes);
  if (hash && *hash == file.footer_hash) return false;
  return SstableReader::open_at(parts_.env.disk, path, file.id).has_value();
}

// Writes anew what can still be read of a damaged file.
Task<Status> Restore::save_rows(Copy& copy, SalvageReport& salvage) {
  const SnapshotFile& file = *copy.file;
  CompactionWork work;
  work.table = copy.target->to;
  work.inputs = {file.id};
  work.salvage = &salvage;
  work.salvage_from = path_of(file);
  work.salvage_made_by.assign(made_by_.begin(), made_by_.end());
  work.output = output_of(copy);
  work.output_ids = {copy.id};
  work.now = to_seconds(parts_.env.clock.wall());
  work.gc_before = Seconds{INT64_MIN};
  work.budget = &parts_.budget;
  work.cancelled = &all_.stopping_;
  CO_TRY(const CompactionResult saved, co_await run_compaction(parts_.env.disk, parts_.env.clock, std::move(work)));
  copy.made = !saved.outputs.empty();
  all_.written_bytes_ += saved.bytes_written;
  co_return Status{};
}

// Removes what was copied. A copy that stays is stamped with this manifest's id and not committed: the next start
// removes it.
void Restore::remove_copies() {
  for (const Copy& copy : copies_)
    if (copy.made) (void)parts_.env.disk.remove(sstable_path(copy.target->to->id, copy.id));
  for (const RestoreTarget& target : targets_)
    if (target.is_new) (void)parts_.env.disk.remove(sstable_folder(target.to->id));
}

Task<void> Restore::give_up_copies() {
  const auto remove = [&] { remove_copies(); };
  co_await run_on(parts_.env.background, remove);
}

RestoreReport Restore::report() const {
  RestoreReport told = told_;
  for (const RestoreTarget& target : targets_) {
    SnapshotTable line{target.to->keyspace, target.to->name, target.to->id};
    if (!hidden_rows_.empty()) line.hidden_rows = hidden_rows_[static_cast<size_t>(&target - targets_.data())];
    for (const Copy& copy : copies_) {
      if (copy.target != &target || !copy.made) continue;
      ++line.files;
      line.bytes += copy.bytes;
    }
    told.tables.push_back(std::move(line));
  }
  return told;
}

}  // namespace ringlet

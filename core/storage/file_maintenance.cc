// Cleanup, scrub, upgrade, verify and the correction of timestamps from the future.
#include "core/storage/file_maintenance.h"

#include <algorithm>

#include "core/env/run_on.h"
#include "core/storage/compaction/plan_inputs.h"
#include "core/storage/sstable/sstable_salvage.h"
#include "core/storage/uncovered_keys.h"

namespace ringlet {
namespace {

const char* name_of(FileWork what) {
  switch (what) {
    case FileWork::cleanup:
      return "cleanup";
    case FileWork::scrub:
    case FileWork::scrub_corrupt:
      return "scrub";
    case FileWork::verify:
      return "verify";
    case FileWork::upgrade:
    case FileWork::upgrade_all:
      return "upgrade sstables";
    case FileWork::timestamps:
      return "timestamps from the future";
  }
  return "";
}

bool lies_within(const PlanFile& file, const std::optional<std::vector<TokenSpan>>& owned) {
  const auto holds = [&](const TokenSpan& span) {
    return span.first <= file.first_token && file.last_token <= span.last;
  };
  return !owned || std::ranges::any_of(*owned, holds);
}

// The files that may hold rows which are in none of the `known` files: those flushed since, or merged with such a file.
std::vector<FileId> newer_than(const std::set<FileId>& known, const TableStore& store) {
  const auto is_known = [&](FileId id) { return known.contains(id); };
  std::vector<FileId> newer;
  for (const auto& file : *store.files) {
    const auto& inputs = file->compacted_from();
    const bool is_made_of_known = !inputs.empty() && std::ranges::all_of(inputs, is_known);
    if (!is_made_of_known && !is_known(file->id())) newer.push_back(file->id());
  }
  return newer;
}

}  // namespace

Task<Result<FileWorkReport>> FileMaintenance::run(TableId table, FileWork what, Owned owned) {
  shard_.must_be_home();
  // The ring may give the node more tokens while this waits for the lock, so files that arrive meanwhile are left alone.
  std::set<FileId> known;
  if (const StoreRef store = shard_.find(table))
    for (const auto& file : *store->files) known.insert(file->id());
  FileWorkReport report;
  const auto work = [&](TableLock& lock) {
    if (owned) lock.claim(newer_than(known, *lock.store()));
    if (what == FileWork::verify) return verify(lock.store(), report);
    if (what == FileWork::timestamps) return lower_timestamps(lock.store(), report);
    return rewrite(lock.store(), what, owned, report);
  };
  CO_TRY_STATUS(co_await compactor_.run_exclusively(table, work));
  co_return report;
}

Task<Status> FileMaintenance::verify(StoreRef store, FileWorkReport& report) {
  Env& env = shard_.env;
  VerifyWork work;
  work.table = store->table->id;
  for (const auto& file : *store->files) {
    work.files.push_back(file->id());
    report.bytes_in += file->statistics().file_bytes;
  }
  report.files = work.files.size();
  RunningJob job(jobs_, store, work.files);
  job.show(name_of(FileWork::verify));
  job.progress.bytes_total = report.bytes_in;
  work.budget = shard_.budget.get();
  work.cancelled = &store->lock.cancelled();
  work.threads = {&env.merges, &env.asked, true};
  work.progress = &job.progress;
  Executor& home = *Executor::current();
  co_await work.threads.choose(*shard_.budget, env.clock.now()).hop();
  auto failures = co_await run_verify(env.disk, env.clock, std::move(work));
  co_await home.hop();
  if (!failures) co_return fail(failures.error());
  // A file that was unreadable may be intact now: the error was transient, or an operator has put the file back.
  std::set<FileId> recovered = store->damaged_files();
  for (auto& [id, error] : *failures) {
    recovered.erase(id);
    shard_.mark_damaged(*store, id, error);
    report.damage.push_back(std::move(error.detail));
  }
  for (const FileId id : recovered) store->damaged.erase(id);
  co_return co_await reopen(store, std::move(recovered));
}

// Merges all files with timestamps from the future, across time windows: where two files hold the same cell, the newer one must win
// before both get the present time. Counters add up whatever their timestamps are, and are left alone.
Task<Status> FileMaintenance::lower_timestamps(StoreRef store, FileWorkReport& report) {
  if (store->table->is_counter) co_return Status{};
  CO_TRY(CompactionOptions options, parse_compaction_options(store->table->options.compaction));
  options.strategy = CompactionStrategy::unified;
  // Retention would remove a row that is lowered below the horizon.
  const Timestamp now = std::max(shard_.env.clock.wall(), store->retention.horizon);
  for (bool more = true; more;) {
    std::vector<PlanFile> files = plan_files(shard_, *store);
    report.files = std::max<uint64_t>(report.files, files.size());
    std::erase_if(files, [now](const PlanFile& f) { return f.busy || f.damaged || f.max_timestamp <= now; });
    if (files.empty()) break;
    const PlanContext context = plan_context(shard_, *store);
    const CompactionJob job = plan_major_compaction(files, options, context).front();
    more = job.more;
    JobOptions how;
    how.kind = name_of(FileWork::timestamps);
    how.waited_for = true;
    how.bytes_written = &report.bytes_out;
    if (!more) how.timestamps_most = now;
    CO_TRY_STATUS(co_await compactor_.run(store, job, context, std::move(how)));
    report.rewritten += job.inputs.size();
    report.bytes_in += job.bytes;
  }
  co_return Status{};
}

// Rewrites the table's files one by one. It skips foreign files, which core/node/startup/foreign_files.h splits and scrubs.
Task<Status> FileMaintenance::rewrite(StoreRef store, FileWork what, const Owned& owned, FileWorkReport& report) {
  CO_TRY(const CompactionOptions options, parse_compaction_options(store->table->options.compaction));
  const std::set<FileId> corrupt = store->damaged_files();
  const bool scrubs = what == FileWork::scrub || what == FileWork::scrub_corrupt;
  for (const PlanFile& file : plan_files(shard_, *store)) {
    if (what == FileWork::scrub_corrupt && !corrupt.contains(file.id)) continue;
    ++report.files;
    // A plain upgrade has nothing to do, because no open file is in a format older than the one that this version writes.
    const bool due = what == FileWork::cleanup ? !lies_within(file, owned) : what != FileWork::upgrade;
    if (!due || file.busy) continue;
    PlanContext context = plan_context(shard_, *store);
    SalvageReport salvage;
    JobOptions how;
    how.kind = name_of(what);
    how.waited_for = true;
    how.bytes_written = &report.bytes_out;
    if (what == FileWork::cleanup) how.keep = owned;
    if (scrubs) {
      how.salvage = &salvage;
      context.gc_before = Seconds{INT64_MIN};
    }
    const CompactionJob job = plan_rewrite(file, options, context);
    CO_TRY_STATUS(co_await compactor_.run(store, job, context, std::move(how)));
    ++report.rewritten;
    report.bytes_in += file.bytes;
    if (!salvage.damaged()) continue;
    const UncoveredKeys uncovered = co_await find_uncovered_keys(shard_, store, salvage.gaps);
    report.damage.push_back(uncovered.tokens + outcome_of(salvage));
    shard_.env.log.error("storage", "scrub of " + store->name() + ": " + report.damage.back());
    report.damage.back() += uncovered.keys;
  }
  for (const auto& file : *store->files)
    if (scrubs && shard_.is_foreign(*file) && store->damaged.contains(file->id()))
      co_return fail(Errc::invalid, sstable_path(store->table->id, file->id()) +
                                        " is corrupt, and all shards read it: run `ringlet scrub` again");
  co_return Status{};
}

// Gives intact files new readers. The old reader may be one that only returns errors (sstable_unreadable.h).
Task<Status> FileMaintenance::reopen(StoreRef store, std::set<FileId> ids) {
  if (ids.empty()) co_return Status{};
  const TableId table = store->table->id;
  std::map<FileId, std::shared_ptr<SstableReader>> opened;
  Status status;
  const auto open_all = [&] {
    for (const FileId id : ids) {
      auto file = files_.open(table, id);
      if (file)
        opened[id] = *std::move(file);
      else if (status)
        status = fail(file.error());
    }
  };
  co_await run_on(shard_.env.background, open_all);
  TableStore::Files files = *store->files;
  for (auto& file : files)
    if (const auto found = opened.find(file->id()); found != opened.end()) file = found->second;
  store->set_files(std::move(files));
  for (const FileId id : ids) {  // another file may have taken its place
    store->index_files.by_data_file.erase(id);
    for (size_t at = 0; shard_.cache.forget(id, at);) continue;
  }
  for (const FileId id : ids)
    if (!opened.contains(id)) store->damaged.insert(id);
  store->rows->clear();
  throttle_.files_changed(*store, FileChange::imported);
  co_return status;
}

}  // namespace ringlet

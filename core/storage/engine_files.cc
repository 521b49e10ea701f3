// Work on a table's files that its owner asks for: cleanup, scrub, upgrade, verify. One file after the other, each a job of its
// own, so that what is done stays done when the work is cut short.
#include <algorithm>

#include "core/env/run_on.h"
#include "core/storage/compaction/compaction_plan.h"
#include "core/storage/compaction/compaction_run.h"
#include "core/storage/engine.h"
#include "core/storage/engine_jobs.h"
#include "core/storage/engine_state.h"
#include "core/storage/sstable/stray_files.h"

namespace ringlet {
namespace {

const char* name_of(FileWork what) {
  switch (what) {
    case FileWork::cleanup:
      return "cleanup";
    case FileWork::scrub:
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

std::set<FileId> ids_of(const TableStore& store) {
  std::set<FileId> ids;
  for (const auto& file : *store.files) ids.insert(file->id());
  return ids;
}

// Files of other rows than those of `known`: flushed since, or merged with such.
std::vector<FileId> newer_than(const std::set<FileId>& known, const TableStore& store) {
  std::vector<FileId> newer;
  for (const auto& file : *store.files) {
    const auto& inputs = file->compacted_from();
    const bool is_merged =
        !inputs.empty() && std::ranges::all_of(inputs, [&](FileId id) { return known.contains(id); });
    if (!is_merged && !known.contains(file->id())) newer.push_back(file->id());
  }
  return newer;
}

// How much is lost, and a semicolon before the rest: known_damage.cc keeps that part.
std::string outcome_of(const SalvageReport& salvage) {
  return loss_of(salvage) +
         (salvage.missing ? "; reads of its table continue without it"
                          : "; the corrupt file was moved to quarantine/") +
         " (" + salvage.first_damage + ")";
}

}  // namespace

Task<Result<FileWorkReport>> Engine::work_on_files(TableId table, FileWork what,
                                                   std::optional<std::vector<TokenSpan>> owned) {
  must_be_home();
  if (what == FileWork::timestamps) CO_TRY_STATUS(co_await flush(table));
  // While this waits for its turn, the ring may give the node more than `owned`: files that come meanwhile are left alone.
  const StoreRef asked = find(table);
  const std::set<FileId> known = asked ? ids_of(*asked) : std::set<FileId>{};
  CO_TRY(const StoreRef store, co_await begin_alone(table));
  if (!store) co_return FileWorkReport{};
  const std::vector<FileId> newer = owned ? newer_than(known, *store) : std::vector<FileId>{};
  store->busy.insert(newer.begin(), newer.end());
  Result<FileWorkReport> report = FileWorkReport{};
  if (what == FileWork::verify)
    report = co_await verify_files(store);
  else if (what == FileWork::timestamps)
    report = co_await bring_timestamps_down(store);
  else
    report = co_await rewrite_files(store, what, std::move(owned));
  for (const FileId id : newer) store->busy.erase(id);
  co_await end_alone(store);
  co_return report;
}

Task<Result<FileWorkReport>> Engine::verify_files(StoreRef store) {
  FileWorkReport report;
  VerifyWork work;
  work.table = store->table->id;
  for (const auto& file : *store->files) {
    work.files.push_back(file->id());
    report.bytes_in += file->statistics().file_bytes;
  }
  report.files = work.files.size();
  JobHold hold(*store, work.files, jobs_, job_ended_);
  show(hold.entry, name_of(FileWork::verify));
  hold.entry.progress.bytes_total = report.bytes_in;
  work.budget = budget_.get();
  work.cancelled = &store->cancel_jobs;
  work.threads = {&env_.merges, &env_.asked, true};
  work.progress = &hold.entry.progress;
  Executor& home = *Executor::current();
  co_await work.threads.choose(*budget_, env_.clock.now()).hop();
  auto ran = co_await run_verify(env_.disk, env_.clock, std::move(work));
  co_await home.hop();
  if (!ran) co_return fail(ran.error());
  // A file that a merge or a read could not read may be whole now: the medium failed once, or somebody has put the file back.
  std::set<FileId> whole = store->damaged_files();
  for (auto& [id, error] : *ran) {
    whole.erase(id);
    leave_out(*store, {id}, error);
    report.damage.push_back(std::move(error.detail));
  }
  for (const FileId id : whole) store->damaged.erase(id);
  CO_TRY_STATUS(co_await open_again(store, std::move(whole)));
  co_return report;
}

// Merges all files that hold timestamps from the future, whatever their time windows: where two files hold the same
// cell, the newer one must win before both get the present time. Counters add up whatever their timestamps say, and are
// left alone.
Task<Result<FileWorkReport>> Engine::bring_timestamps_down(StoreRef store) {
  FileWorkReport report;
  if (store->table->is_counter) co_return report;
  CO_TRY(CompactionOptions options, parse_compaction_options(store->table->options.compaction));
  options.strategy = CompactionStrategy::unified;
  const Timestamp now = env_.clock.wall();
  for (bool more = true; more;) {
    std::vector<PlanFile> files = plan_files(*store);
    report.files = std::max<uint64_t>(report.files, files.size());
    std::erase_if(files, [now](const PlanFile& f) { return f.busy || f.damaged || f.max_timestamp <= now; });
    if (files.empty()) break;
    const CompactionContext context = compaction_context(*store);
    const CompactionJob job = plan_major_compaction(files, options, plan_context(*store, context)).front();
    more = job.more;
    JobRequest request;
    request.kind = name_of(FileWork::timestamps);
    request.waited_for = true;
    request.bytes_written = &report.bytes_out;
    if (!more) request.timestamps_most = now;
    CO_TRY_STATUS(co_await run_job(store, job, context, std::move(request)));
    report.rewritten += job.inputs.size();
    report.bytes_in += job.bytes;
  }
  co_return report;
}

// Opens files that turned out to be whole. Each replaces its reader, which may be one that only returns errors
// (sstable_unreadable.h).
Task<Status> Engine::open_again(StoreRef store, std::set<FileId> ids) {
  if (ids.empty()) co_return Status{};
  const TableId table = store->table->id;
  std::map<FileId, std::shared_ptr<SstableReader>> opened;
  Status status;
  const auto open_all = [&] {
    for (const FileId id : ids) {
      auto file = open_file(table, id);
      if (file)
        opened[id] = *std::move(file);
      else if (status)
        status = fail(file.error());
    }
  };
  co_await run_on(env_.background, open_all);
  TableStore::Files files = *store->files;
  for (auto& file : files)
    if (const auto found = opened.find(file->id()); found != opened.end()) file = found->second;
  store->set_files(std::move(files));
  for (const FileId id : ids) {  // somebody may have put another file there
    store->value_files.erase(id);
    for (size_t at = 0; cache_.forget(id, at);) continue;
  }
  for (const FileId id : ids)
    if (!opened.contains(id)) store->damaged.insert(id);
  store->rows->clear();
  note_backlog(*store, BacklogChange::brought);
  co_return status;
}

// Rewrites the table's files one by one. Files of another shard count are passed over: they are split in the background
// (core/recovery/foreign_files.h).
Task<Result<FileWorkReport>> Engine::rewrite_files(StoreRef store, FileWork what,
                                                   std::optional<std::vector<TokenSpan>> owned) {
  CO_TRY(const CompactionOptions options, parse_compaction_options(store->table->options.compaction));
  FileWorkReport report;
  for (const PlanFile& file : plan_files(*store)) {
    ++report.files;
    // This version reads no other format than the one it writes: nothing that is open is older.
    const bool due = what == FileWork::cleanup ? !lies_within(file, owned) : what != FileWork::upgrade;
    if (!due || file.busy) continue;
    CompactionContext context = compaction_context(*store);
    if (what == FileWork::scrub) context.gc_before = Seconds{INT64_MIN};
    SalvageReport salvage;
    JobRequest request;
    request.kind = name_of(what);
    request.waited_for = true;
    if (what == FileWork::cleanup) request.keep = owned;
    if (what == FileWork::scrub) request.salvage = &salvage;
    const CompactionJob job = plan_rewrite(file, options, plan_context(*store, context));
    request.bytes_written = &report.bytes_out;
    CO_TRY_STATUS(co_await run_job(store, job, context, std::move(request)));
    ++report.rewritten;
    report.bytes_in += file.bytes;
    if (!salvage.damaged()) continue;
    report.damage.push_back(outcome_of(salvage));
    env_.log.error("storage",
                   "scrub of " + store->table->keyspace + "." + store->table->name + ": " + report.damage.back());
  }
  for (const auto& file : *store->files)
    if (what == FileWork::scrub && file->shard_count() != shard_count_ && store->damaged.contains(file->id()))
      co_return fail(Errc::invalid,
                     "cannot scrub " + sstable_path(store->table->id, file->id()) +
                         ", which was written with another number of shards: start the node with --shards " +
                         std::to_string(file->shard_count()) + " and enough --memory, and scrub again");
  co_return report;
}

// Links the damaged file into quarantine/. Its first name is unlinked once what was saved of it is committed.
Task<Status> Engine::set_aside(TableId table, FileId damaged) {
  const auto link = [&] { return quarantine_copy(env_.disk, sstable_path(table, damaged)); };
  const Status kept = co_await run_on(env_.background, link);
  if (!kept && kept.error().code == Errc::not_found) co_return Status{};  // a missing one: nothing is left to keep
  co_return kept;
}

}  // namespace ringlet

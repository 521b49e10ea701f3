// How the Compactor runs one planned job: prepare, merge off the shard's executor, commit, swap.
#include <algorithm>

#include "core/base/planted.h"
#include "core/env/run_on.h"
#include "core/storage/compaction/compactor.h"
#include "core/storage/engine.h"
#include "core/storage/metadata/disk_plan.h"
#include "core/storage/sstable/sstable_salvage.h"
#include "core/storage/sstable/stray_files.h"
#include "core/storage/table_removals.h"

namespace ringlet {

Task<Status> Compactor::run(StoreRef store, const CompactionJob& job, const PlanContext& context, JobOptions options) {
  RunningJob running(jobs_, store, job.inputs);
  if (job.kind == CompactionJob::Kind::drop) co_return co_await commit(store, job.inputs, {});
  CO_TRY_STATUS(co_await files_.remove_uncommitted());
  CO_TRY(CompactionWork work, co_await prepare_work(*store, job, context));
  if (options.shadows != nullptr || shard_.is_disk_full()) {
    work.reserve = nullptr;  // the job works in the released reserve
    work.output_bytes_max = workspace_bytes((co_await shard_.measure_disk()).free_bytes);
  }
  Env& env = shard_.env;
  std::vector<FileId> damaged;
  work.keep = std::move(options.keep);
  work.salvage = options.salvage;
  work.timestamps_most = options.timestamps_most;
  work.shadows = options.shadows;
  work.only_measure = options.only_measure != nullptr;
  work.progress = &running.progress;
  work.damaged = &damaged;
  work.threads = {&env.merges, options.waited_for ? &env.asked : &env.background, options.waited_for};
  running.show(options.kind);
  const TableId table = store->table->id;
  shard_.budget->spend(static_cast<int64_t>(job.bytes));  // an estimate, corrected below

  Executor& home = *Executor::current();
  co_await work.threads.choose(*shard_.budget, env.clock.now()).hop();
  const auto ran = co_await run_compaction(env.disk, env.clock, std::move(work));
  std::vector<FileId> outputs;
  Result<TableStore::Files> opened;
  if (ran) {
    for (const CompactionOutput& output : ran->outputs) outputs.push_back(output.id);
    opened = files_.open_written(table, outputs);
  }
  co_await home.hop();

  const uint64_t written = ran ? ran->bytes_written : running.progress.bytes_written.load();
  shard_.budget->spend(static_cast<int64_t>(written) - static_cast<int64_t>(job.bytes));
  shard_.counts.compaction_written_bytes += written;
  if (!ran) {
    for (const FileId id : damaged) shard_.mark_damaged(*store, id, ran.error());
    co_return fail(ran.error());
  }
  if (!opened) co_return fail(opened.error());
  shard_.counts.compaction_read_bytes += ran->bytes_read;
  if (options.only_measure != nullptr) {
    *options.only_measure = ran->kept_share;
    co_return Status{};
  }
  store->counts.bytes_compacted_in += ran->bytes_read;
  store->counts.bytes_compacted += written;
  if (options.bytes_written != nullptr) *options.bytes_written += written;

  const bool lost_rows = options.salvage != nullptr && options.salvage->damaged();
  if (lost_rows) {
    Status kept = co_await shard_.announce_loss(store, job.inputs.front(), *options.salvage);
    if (kept) kept = co_await quarantine(table, job.inputs.front());
    if (!kept) {
      files_.unlink_in_background(table, outputs);
      co_return kept;
    }
  }
  if (options.outputs != nullptr) options.outputs->insert(outputs.begin(), outputs.end());
  if (job.kind == CompactionJob::Kind::purge)
    for (const FileId id : outputs) store->compaction.purged_at[id] = context.now;
  const Status committed = co_await commit(store, job.inputs, *std::move(opened), lost_rows);
  if (committed) running.record_success(ran->bytes_read, written);
  if (lost_rows) store->rows->clear();  // the row cache may hold rows that the salvaged file lacks
  co_return committed;
}

Task<Result<CompactionWork>> Compactor::prepare_work(const TableStore& store, const CompactionJob& job,
                                                     const PlanContext& context) {
  CompactionWork work;
  work.table = store.table;
  work.inputs = job.inputs;
  work.output = files_.output_options(store.table);
  work.output.level = job.level;
  work.parts = job.parts;
  work.small = job.bytes <= small_bytes_max();
  work.now = context.now;
  work.gc_before = context.gc_before;
  work.purge_below = context.memtable_min_timestamp;
  for (const auto& file : *store.files) {
    const SstableStatistics& s = file->statistics();
    if (std::ranges::find(job.inputs, file->id()) == job.inputs.end())
      work.elsewhere.push_back({s.first_prefix, s.last_prefix, s.min_timestamp});
    else
      work.largest_row_bytes = std::max(work.largest_row_bytes, static_cast<size_t>(s.largest_block_bytes));
  }
  work.large_rows = shard_.options.large_rows;
  work.budget = shard_.budget.get();
  work.cancelled = &store.lock.cancelled();
  work.reserve = &shard_.local.reserve();
  for (size_t n = job.outputs_max; n > 0; --n) {
    CO_TRY(const FileId id, co_await files_.next_id());
    work.output_ids.push_back(id);
  }
  co_return work;
}

// Links a damaged file into quarantine/. Its original name is unlinked once the salvaged rows are committed.
Task<Status> Compactor::quarantine(TableId table, FileId damaged) {
  const auto link = [&] { return quarantine_copy(shard_.env.disk, sstable_path(table, damaged)); };
  const Status linked = co_await run_on(shard_.env.background, link);
  if (!linked && linked.error().code == Errc::not_found) co_return Status{};  // the file is missing: nothing to keep
  co_return linked;
}

Task<Status> Compactor::commit(StoreRef store, std::vector<FileId> removed, TableStore::Files added, bool loses_rows) {
  MUST(std::ranges::all_of(removed, [&](FileId id) { return store->lock.is_claimed(id); }));
  const TableId table = store->table->id;
  ManifestEdit edit;
  if (!PLANTED(merged_files_stay)) edit.removed = removed;
  if (loses_rows) mark_removal(*store, std::to_string(removed.at(0).raw), edit);
  std::vector<FileId> outputs;
  for (const auto& file : added) {
    edit.added.push_back(manifest_file(table, *file));
    outputs.push_back(file->id());
  }
  // A compaction purges tombstones. Even if metadata.db is lost, log replay must not bring back the rows that they deleted.
  const LogPosition through = store->flushed_through;
  if (through > store->kept_through) {
    edit.flushed.push_back({table, shard_.id.raw, shard_.shard_count, through.segment.raw, through.offset});
    edit.outlives = true;
  }
  if (const Status committed = co_await shard_.local.edit_manifest(std::move(edit)); !committed) {
    for (const FileId id : outputs) files_.add_uncommitted(table, id);
    co_return committed;
  }
  store->kept_through = std::max(store->kept_through, through);
  store->index_files.inherit(removed, outputs);
  store->series.inherit(removed, added);
  store->replace_files(removed, added);
  throttle_.files_changed(*store, FileChange::compacted);
  files_.unlink_in_background(table, removed);
  ++store->counts.compactions;
  ++shard_.counts.compactions;
  co_return Status{};
}

}  // namespace ringlet

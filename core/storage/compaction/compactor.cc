// The Compactor's scheduling: which table and which job come next. compactor_job.cc runs a job.
#include "core/storage/compaction/compactor.h"

#include <algorithm>

#include "core/env/run_on.h"
#include "core/storage/change_log_plan.h"
#include "core/storage/compaction/plan_inputs.h"
#include "core/storage/many_tables.h"
#include "core/storage/retention/slice_inputs.h"

namespace ringlet {
namespace {

using Lane = Compactor::Lane;

constexpr Duration kPlanInterval = seconds(60);  // time alone creates work: windows close and data expires
constexpr uint64_t kLooksBetweenPlans = 4096;    // keeps planning cheap compared with the reads that ask for it
constexpr int kPlansInTurn = 64;

MergeCost cost_of(const CompactionJob& job) { return {job.bytes, job.deepest}; }

bool& wanted_flag(TableStore& store, Lane lane) {
  return lane == Lane::small ? store.compaction.small_wanted : store.compaction.wanted;
}

bool admits(const TableStore& store, Lane lane) {
  return lane == Lane::small ? store.admits_small_compactions() : store.admits_jobs();
}

bool writes(const CompactionJob& job) { return job.kind != CompactionJob::Kind::drop; }

// The most input that a background job may have, because its output may be as large. The rest of the free space stays for flushes, the
// log and the other lane. A full disk allows only tiny merges, which keep the files of flushed deletions few.
uint64_t input_bytes_within(uint64_t free_bytes, uint64_t memtable_bytes, Lane lane, bool is_full) {
  constexpr uint64_t kBytesOnFullDisk = 256u << 10;
  if (is_full) return std::min(free_bytes / 8, kBytesOnFullDisk);
  const uint64_t bytes = free_bytes - std::min(free_bytes / 3, 4 * memtable_bytes);
  return lane == Lane::small ? bytes / 2 : bytes;
}

// The most input of one merge, so that no file outgrows an eighth of the space that the shard can use. A full disk frees space file by
// file, and could not rewrite a larger one. Merges cut their outputs only between partitions, and not at all in a time window.
uint64_t uncut_bytes_max(const ShardStore& shard, const TableStore& store, const CompactionOptions& options,
                         uint64_t free_bytes) {
  constexpr uint64_t kShareOfSpace = 8;
  if (store.retention.limits.any() || free_bytes == UINT64_MAX) return UINT64_MAX;  // retention has its own slices
  uint64_t space = free_bytes, partitions = 0, own_bytes = 0;
  for (const auto& file : *store.files) own_bytes += file->statistics().file_bytes;
  if (own_bytes <= free_bytes / kShareOfSpace) return UINT64_MAX;  // no need to measure the other tables
  for (const auto& [id, table] : shard.tables)
    for (const auto& file : *table->files) space += file->statistics().file_bytes;
  if (options.strategy != CompactionStrategy::time_window)
    for (const auto& file : *store.files) partitions = std::max(partitions, file->statistics().partitions);
  const uint64_t file_bytes = std::max(space / kShareOfSpace, shard.options.file_bytes_max);
  const uint64_t outputs = std::clamp<uint64_t>(partitions / 2, 1, kShareOfSpace);
  return file_bytes > UINT64_MAX / outputs ? UINT64_MAX : file_bytes * outputs;
}

// Each file takes memory and a descriptor. Where a shard has many tables for its memory, small ones are merged at four files at the latest.
void merge_early_if_crowded(const ShardStore& shard, const TableStore& store, CompactionOptions& options) {
  constexpr uint64_t kMemtableBytesPerTable = 12u << 10, kSmallTableBytes = 1u << 20;
  constexpr int kScalingOfFourFiles = 2;
  if (shard.tables.size() <= shard.options.memtable_bytes / kMemtableBytesPerTable) return;
  uint64_t bytes = 0;
  for (const auto& file : *store.files) bytes += file->statistics().file_bytes;
  if (bytes > kSmallTableBytes) return;
  for (int& scaling : options.scaling) scaling = std::min(scaling, kScalingOfFourFiles);
}

bool is_due(const TableStore& store) { return store.compaction.wanted && store.admits_jobs(); }
bool is_small_due(const TableStore& store) { return store.compaction.small_wanted && store.admits_small_compactions(); }

StoreRef next_due(const ShardStore& shard, Lane lane, TableId& last) {
  return shard.next_due(lane == Lane::small ? is_small_due : is_due, last);
}

// `files` has one entry for each of the log's files, in the same order.
std::vector<CompactionJob> plan_for_change_log(const TableStore& log, const std::vector<PlanFile>& files,
                                               uint16_t shard_count, Seconds now) {
  MUST(files.size() == log.files->size());
  std::multimap<BytesView, size_t> by_position;
  for (size_t i = 0; i < files.size(); ++i) by_position.emplace((*log.files)[i]->statistics().last_position, i);
  std::vector<PlanFile> ordered;
  for (const auto& [position, i] : by_position) ordered.push_back(files[i]);
  ChangeLogBounds bounds = change_log_bounds(log.table->options);
  bounds.max_bytes /= shard_count;
  std::vector<CompactionJob> jobs;
  if (auto job = plan_change_log(ordered, bounds, now)) jobs.push_back(*std::move(job));
  return jobs;
}

}  // namespace

// The semaphores belong to the background executor, which all shards share.
Task<void> Compactor::take_turn(Lane lane) {
  Executor& home = *Executor::current();
  co_await shard_.env.background.hop();
  co_await shard_.budget->turn(lane == Lane::small).acquire();
  co_await home.hop();
}

Task<void> Compactor::end_turn(Lane lane) {
  const auto release = [&] { shard_.budget->turn(lane == Lane::small).release(); };
  co_await run_on(shard_.env.background, release);
}

// --- background compactions -----------------------------------------------------------------------------------------

Task<void> Compactor::loop(Lane lane) {
  const Clock& clock = shard_.env.clock;
  TableId last_table{};
  for (Instant plan_at = clock.now(); !shard_.stopping;) {  // plans at once, because a start may find many files
    if (clock.now() >= plan_at) {
      plan_at = clock.now() + kPlanInterval;
      for (const auto& [id, store] : shard_.tables)
        if (!store->files->empty()) wanted_flag(*store, lane) = true;
    }
    if (TableId next = last_table; next_due(shard_, lane, next)) {
      co_await serve_in_turn(lane, last_table);
    } else {
      co_await shard_.compaction_wanted.wait_until(plan_at);
      co_await pause_before_scan(shard_);
    }
  }
}

// Runs at most one job. Most plans find nothing to do, so several tables share the turn and the wake-up of the other loops.
Task<void> Compactor::serve_in_turn(Lane lane, TableId& last_table) {
  co_await take_turn(lane);
  for (int plans = 0; plans < kPlansInTurn && !shard_.stopping; ++plans) {
    const StoreRef store = next_due(shard_, lane, last_table);
    if (!store || co_await serve(store, lane)) break;
    co_await Executor::current()->yield_if_due();
  }
  co_await end_turn(lane);
  shard_.job_ended.notify_all();
}

// Runs at most one job of the table. A failed job is retried at the next planning interval, or at once without the file if it
// found one damaged. Returns false if there was nothing to do.
Task<bool> Compactor::serve(StoreRef store, Lane lane) {
  bool& wanted = wanted_flag(*store, lane);
  wanted = false;  // before planning, so that a request made meanwhile is not lost
  ++store->compaction.loops;
  const size_t damaged_before = store->damaged.size();
  const Result<bool> compacted = co_await compact_once(store, lane);
  MUST(store->compaction.loops > 0);
  --store->compaction.loops;
  if (compacted && *compacted) {
    store->compaction.error.reset();
    wanted = true;
  } else if (!compacted && store->damaged.size() > damaged_before) {
    wanted = true;
  } else if (!compacted) {
    store->compaction.error = compacted.error();
  }
  co_return !compacted || *compacted;
}

Task<Result<bool>> Compactor::compact_once(StoreRef store, Lane lane) {
  CO_TRY(CompactionOptions options, parse_compaction_options(store->table->options.compaction));
  merge_early_if_crowded(shard_, *store, options);
  PlanContext context = plan_context(shard_, *store);
  std::optional<CompactionJob> job = plan_next(*store, options, context, lane, UINT64_MAX);
  if (lane == Lane::any) store->compaction.lacks_space = false;
  if (job && writes(*job)) {  // the disk is measured only now, because most plans find nothing to do
    const uint64_t free_bytes = (co_await shard_.measure_disk()).free_bytes;
    if (shard_.stopping || !admits(*store, lane)) {
      wanted_flag(*store, lane) = true;
      co_return false;
    }
    context = plan_context(shard_, *store);
    context.merge_bytes_max = uncut_bytes_max(shard_, *store, options, free_bytes);
    job = plan_next(*store, options, context, lane, input_bytes_max(free_bytes, lane));
    if (lane == Lane::any) store->compaction.lacks_space = !job;
    if (!job) co_return false;
  }
  if (!job) {
    if (lane == Lane::small || is_change_log(store->table->id)) co_return false;
    if (store->retention.limits.any() || is_cutting(*store)) co_return false;
    co_return co_await compact_for_reads(store, options, context);
  }
  if (shard_.budget->allowance().bounded && is_piled_up(cost_of(*job))) ++shard_.counts.compactions_pressed;
  JobOptions how;
  if (job->kind == CompactionJob::Kind::purge) how.kind = "tombstone compaction";
  CO_TRY_STATUS(co_await run(store, *job, context, std::move(how)));
  co_return true;
}

uint64_t Compactor::input_bytes_max(uint64_t free_bytes, Lane lane) const {
  const uint64_t memtable_bytes = uint64_t{shard_.options.memtable_bytes} * shard_.shard_count;
  return input_bytes_within(free_bytes, memtable_bytes, lane, shard_.is_disk_full());
}

// The most urgent job that the lane, the daily flash budget and the disk allow now.
std::optional<CompactionJob> Compactor::plan_next(TableStore& store, const CompactionOptions& options,
                                                  PlanContext context, Lane lane, uint64_t bytes_max) {
  context.merge_bytes_max =
      std::min({context.merge_bytes_max, bytes_max, lane == Lane::small ? small_bytes_max() : UINT64_MAX});
  std::vector<PlanFile> files = plan_files(shard_, store);
  for (PlanFile& file : files) file.busy |= store.lock.is_in_major_compaction(file.id);
  std::vector<CompactionJob> jobs = is_change_log(store.table->id)
                                        ? plan_for_change_log(store, files, shard_.shard_count, context.now)
                                        : plan_compaction(files, options, context);
  keep_to_slices(shard_, store, files, options, context, jobs);
  const FlashAllowance allowance = shard_.budget->allowance();
  const auto is_over_budget = [&](const CompactionJob& job) {
    return writes(job) && !may_begin(cost_of(job), allowance);
  };
  store.compaction.over_budget = std::erase_if(jobs, is_over_budget) > 0;
  std::erase_if(jobs, [bytes_max](const CompactionJob& job) { return writes(job) && job.bytes > bytes_max; });
  if (lane == Lane::small) std::erase_if(jobs, [this](const auto& job) { return job.bytes > small_bytes_max(); });
  if (jobs.empty()) return std::nullopt;
  return std::move(jobs.front());
}

// A compaction that reads have paid for (compaction_reads.h). It yields to all other jobs, to the flash budget and to a full disk,
// and is planned again when reads have earned more credits.
Task<Result<bool>> Compactor::compact_for_reads(StoreRef store, const CompactionOptions& options,
                                                const PlanContext& context) {
  ReadCredits& credits = store->compaction.read_credits;
  const uint64_t cancelled_by_writes = store->active->bytes() / kWrittenBytesPerLook;
  const uint64_t looks = credits.looks - std::min(credits.looks, cancelled_by_writes);
  const ReadPlan plan = plan_for_reads(plan_files(shard_, *store), options, context, looks);
  const uint64_t missing = plan.looks_needed - std::min(looks, plan.looks_needed);
  credits.plan_at = credits.looks + std::clamp(missing, kLooksBetweenPlans, UINT64_MAX - credits.looks);
  if (!plan.job || store->compaction.over_budget || store->lock.has_jobs() || shard_.is_disk_full()) co_return false;
  if (!may_spare(cost_of(*plan.job), shard_.budget->allowance())) co_return false;
  const uint64_t free_bytes = (co_await shard_.measure_disk()).free_bytes;
  if (plan.job->bytes > input_bytes_max(free_bytes, Lane::any) ||
      plan.job->bytes > uncut_bytes_max(shard_, *store, options, free_bytes))
    co_return false;
  // The table may have changed while the disk was measured.
  if (!store->admits_jobs() || store->lock.has_jobs() ||
      !std::ranges::all_of(plan.job->inputs, [&](FileId id) { return store->has_file(id); }))
    co_return false;
  credits.spend(plan.job->bytes);
  const uint64_t left = credits.looks;
  JobOptions how;
  how.kind = "compaction for reads";
  how.bytes_written = &shard_.counts.merged_for_reads_bytes;
  const PlanContext current = plan_context(shard_, *store);
  const Status merged = co_await run(store, *plan.job, current, std::move(how));
  // Reads during the job still saw the files that it has now replaced, so they must not pay for another one.
  credits.looks = std::min(credits.looks, left);
  CO_TRY_STATUS(merged);
  co_return true;
}

// --- work that an operator asks for ---------------------------------------------------------------------------------

Task<Status> Compactor::run_exclusively(TableId table, ExclusiveWork work) {
  shard_.must_be_home();
  const StoreRef store = shard_.find(table);
  if (!store) co_return fail(Errc::not_found, "there is no such table");
  TableLock lock(shard_, store, TableLock::Mode::exclusive);
  shard_.budget->add_waiting(1);  // a compaction that someone waits for leaves the idle thread
  // The lock is taken only together with the turn. Otherwise TRUNCATE and DROP would wait for another table's compaction.
  for (;;) {
    while (!lock.is_available() && !shard_.stopping) co_await shard_.job_ended.wait();
    co_await take_turn(Lane::any);
    if (lock.is_available() || shard_.stopping) break;
    co_await end_turn(Lane::any);
  }
  shard_.budget->add_waiting(-1);
  Status done;
  if (shard_.stopping) {
    done = fail(Errc::cancelled, "the node is shutting down");
  } else if (!store->lock.is_closed() && !store->dropped) {
    lock.take();
    done = co_await work(lock);
  }
  co_await end_turn(Lane::any);
  co_return done;
}

Task<Status> Compactor::compact_major(TableId table) {
  co_return co_await run_exclusively(table, [this](TableLock& lock) { return compact_all(lock); });
}

// Merges the files that exist now and its own outputs, but no file that is flushed meanwhile. So it ends at any write rate.
Task<Status> Compactor::compact_all(TableLock& lock) {
  const StoreRef store = lock.store();
  CO_TRY(const CompactionOptions options, parse_compaction_options(store->table->options.compaction));
  std::set<FileId>& owned = lock.admit_small_compactions();
  for (bool more = true; more;) {
    more = false;
    const PlanContext context = plan_context(shard_, *store);
    std::vector<PlanFile> files = plan_files(shard_, *store);
    std::erase_if(files, [&owned](const PlanFile& file) { return !owned.contains(file.id); });
    const std::vector<CompactionJob> jobs = store->retention.limits.any()
                                                ? plan_major_of_slices(shard_, *store, files, context)
                                                : plan_major_compaction(files, options, context);
    for (const CompactionJob& job : jobs) {
      const size_t damaged_before = store->damaged.size();
      JobOptions how;
      how.waited_for = true;
      how.outputs = &owned;
      const Status ran = co_await run(store, job, context, std::move(how));
      if (!ran && store->damaged.size() == damaged_before) co_return ran;
      more |= job.more || !ran;
      if (!ran) break;  // plans again without the damaged file
    }
  }
  if (store->damaged.empty()) co_return Status{};
  co_return fail(Errc::corrupt, std::to_string(store->damaged.size()) + " corrupt files of " + store->name() +
                                    " were skipped and the others were compacted: "
                                    "`ringlet scrub` recovers their readable rows");
}

}  // namespace ringlet

// Measures each table's compaction backlog and makes writers wait for it.
#include "core/storage/compaction/write_throttle.h"

#include <algorithm>

#include "core/base/limits.h"
#include "core/storage/compaction/plan_inputs.h"
#include "core/storage/retention/slice_inputs.h"

namespace ringlet {
namespace {

// Some reasons to stop waiting (the disk fills up, a compaction stalls) raise no event, so writers check this often.
constexpr Duration kRecheckAfter = seconds(1);
constexpr Duration kRetentionDelayMax = millis(500);

Error compaction_behind(const TableStore& store) {
  return {Errc::overloaded, "compaction of " + store.name() +
                                " cannot keep up with writes: " + std::to_string(store.compaction.backlog.files()) +
                                " overlapping files are waiting; reduce the write rate, or try again later"};
}

size_t backlog_files(const ShardStore& shard, const TableStore& store) {
  const auto options = parse_compaction_options(store.table->options.compaction);
  if (!options || !shard.options.compaction) return 0;
  std::vector<PlanFile> files = plan_files(shard, store);
  for (PlanFile& file : files)
    if (store.lock.is_claimed(file.id)) file.busy = false;  // the inputs of running jobs are backlog too
  const PlanContext context = plan_context(shard, store);
  if (!store.retention.limits.any() && !is_cutting(store)) return backlog_of(files, *options, context);
  std::vector<CompactionJob> merge;
  keep_to_slices(shard, store, files, *options, context, merge);
  return merge.empty() ? 0 : merge.front().inputs.size();
}

}  // namespace

void WriteThrottle::files_changed(TableStore& store, FileChange change) {
  if (store.dropped) return;
  shard_.note_large_rows(store);
  const size_t files = backlog_files(shard_, store);
  MergeBacklog& backlog = store.compaction.backlog;
  count(backlog, -1);
  switch (change) {
    case FileChange::flushed:
      backlog.found(files, shard_.env.clock.now());
      break;
    case FileChange::compacted:
      backlog.merged(files, shard_.env.clock.now());
      break;
    case FileChange::imported:
      backlog.brought(files);
      break;
  }
  count(backlog, 1);
}

void WriteThrottle::table_dropped(TableStore& store) {
  count(store.compaction.backlog, -1);
  store.compaction.backlog = {};
  shard_.job_ended.notify_all();
}

void WriteThrottle::count(const MergeBacklog& backlog, int sign) {
  tables_behind_ += backlog.behind() ? sign : 0;
  MUST(tables_behind_ >= 0);
  shard_.budget->add_waiting(backlog.files() >= kBacklogHurries ? sign : 0);
}

// Writers wait only while compaction is able to reduce the backlog.
bool WriteThrottle::must_wait(const TableId& table) const {
  const StoreRef store = shard_.find(table);
  if (!store || !store->compaction.backlog.behind()) return false;
  return store->admits_jobs() && !store->compaction.over_budget && !store->compaction.lacks_space &&
         !store->compaction.error && !shard_.is_disk_full() && !shard_.stopping;
}

// Every queued slice may have to be flushed before the next cut can end, so the queue must stay short.
bool WriteThrottle::outruns_retention(const TableId& table) const {
  const StoreRef store = shard_.find(table);
  return store && store->retention.limits.max_bytes != 0 && store->frozen.size() >= 2 && !store->flush.error &&
         !shard_.stopping;
}

Task<Status> WriteThrottle::delay(TableId table, size_t bytes, const RequestContext& context, bool promised) {
  const Clock& clock = shard_.env.clock;
  const Duration longest = promised ? kRecheckAfter : seconds(kHeldBackSecondsMax);
  const Instant deadline = std::min(context.deadline, clock.now() + longest);
  const Instant patience = clock.now() + std::min(kRetentionDelayMax, Duration{(deadline - clock.now()).nanos / 2});
  while (!promised && outruns_retention(table) && clock.now() < patience)
    co_await shard_.flush_done.wait_until(patience);
  for (bool counted = false; must_wait(table); counted = true) {
    const StoreRef store = shard_.find(table);
    MergeBacklog& backlog = store->compaction.backlog;
    const Instant now = clock.now();
    const bool paced = backlog.pace(now) > 0;
    const Instant turn = paced ? backlog.turn(now) : now;
    if (now >= deadline || turn > deadline) {
      if (promised) break;
      ++shard_.counts.writes_refused_behind;
      co_return fail(compaction_behind(*store));
    }
    CO_TRY_STATUS(context.check());
    if (!counted && (!paced || turn > now)) ++shard_.counts.writes_slowed;
    if (paced) {
      backlog.take(bytes, now);
      if (turn > now) co_await Executor::current()->sleep_until(turn);
      break;
    }
    co_await shard_.job_ended.wait_until(std::min(deadline, now + kRecheckAfter));
  }
  co_return Status{};
}

}  // namespace ringlet

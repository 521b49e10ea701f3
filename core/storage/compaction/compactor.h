// Compactor: runs the compactions of one shard. It asks the pure planners what is due, runs the job off the shard's executor, commits it
// in the manifest and swaps the files.
//
// Two loops run. One takes the most urgent job of any size. The other takes only small jobs, so that newly flushed files wait neither for
// a deep level nor for a major compaction. Each loop plans only once it has its turn in the node's CompactionBudget.
//
// Always holds
//   - a job claims its inputs, so no file is in two jobs
//   - a background job starts only if its inputs would fit into the free space, and on a full disk no job writes beyond workspace_bytes()
//   - inputs are unlinked only after the manifest has committed the outputs
#pragma once

#include <functional>
#include <optional>
#include <set>

#include "core/storage/compaction/compaction_plan.h"
#include "core/storage/compaction/write_throttle.h"
#include "core/storage/file_store.h"
#include "core/storage/job_list.h"

namespace ringlet {

struct JobOptions {
  const char* kind = "compaction";             // StorageTask::kind
  bool waited_for = false;                     // an operator waits for the job
  std::optional<std::vector<TokenSpan>> keep;  // these three: see CompactionWork
  std::optional<Timestamp> timestamps_most;
  SalvageReport* salvage = nullptr;
  const Shadows* shadows = nullptr;  // the job filters its only input against these
  double* only_measure = nullptr;    // with `shadows`: the job changes nothing, and stores the share that it would keep
  uint64_t* bytes_written = nullptr;    // the job adds the size of its outputs
  std::set<FileId>* outputs = nullptr;  // the job inserts its outputs before they become visible
};

class Compactor {
 public:
  enum class Lane : uint8_t { any, small };
  using ExclusiveWork = std::function<Task<Status>(TableLock&)>;

  Compactor(ShardStore& shard, FileStore& files, JobList& jobs, WriteThrottle& throttle)
      : shard_(shard), files_(files), jobs_(jobs), throttle_(throttle) {}

  Task<void> loop(Lane lane);  // ends when the shard stops
  Task<Status> compact_major(TableId table);
  // Runs `work` with the table's exclusive lock and the node's turn for large jobs. If the table is truncated or dropped first, there
  // is nothing left to work on, and this succeeds without calling `work`.
  Task<Status> run_exclusively(TableId table, ExclusiveWork work);
  // `context` is the one that the job was planned with.
  Task<Status> run(StoreRef store, const CompactionJob& job, const PlanContext& context, JobOptions options);
  // Replaces files in the manifest and in the table. REQUIRES: the caller has claimed `removed`.
  // `loses_rows`: rows go that neither a later write nor the horizon has removed (table_removals.h).
  Task<Status> commit(StoreRef store, std::vector<FileId> removed, TableStore::Files added, bool loses_rows = false);

 private:
  Task<void> take_turn(Lane lane);
  Task<void> end_turn(Lane lane);
  Task<void> serve_in_turn(Lane lane, TableId& last_table);
  Task<bool> serve(StoreRef store, Lane lane);
  Task<Result<bool>> compact_once(StoreRef store, Lane lane);  // false: nothing was due
  uint64_t input_bytes_max(uint64_t free_bytes, Lane lane) const;
  std::optional<CompactionJob> plan_next(TableStore& store, const CompactionOptions& options, PlanContext context,
                                         Lane lane, uint64_t bytes_max);
  Task<Result<bool>> compact_for_reads(StoreRef store, const CompactionOptions& options, const PlanContext& context);
  Task<Status> compact_all(TableLock& lock);
  uint64_t small_bytes_max() const { return uint64_t{4} * shard_.options.memtable_bytes; }  // a few flushes

  Task<Result<CompactionWork>> prepare_work(const TableStore& store, const CompactionJob& job,
                                            const PlanContext& context);
  Task<Status> quarantine(TableId table, FileId damaged);

  ShardStore& shard_;
  FileStore& files_;
  JobList& jobs_;
  WriteThrottle& throttle_;
};

}  // namespace ringlet

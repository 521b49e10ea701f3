// JobList: the jobs on files that run in one shard, and the last ones that finished, for the progress reports.
#pragma once

#include <deque>
#include <optional>
#include <vector>

#include "core/storage/compaction/compaction_run.h"
#include "core/storage/compaction/storage_task.h"
#include "core/storage/shard_store.h"

namespace ringlet {

class RunningJob;

class JobList {
 public:
  explicit JobList(ShardStore& shard) : shard_(shard) {}
  JobList(const JobList&) = delete;
  ~JobList() { MUST(running_.empty()); }

  std::vector<StorageTask> running() const;
  const std::deque<FinishedTask>& finished() const { return finished_; }
  void show_repair(std::optional<StorageTask> task) { repair_ = task; }

 private:
  friend class RunningJob;
  ShardStore& shard_;
  std::vector<const RunningJob*> running_;
  std::deque<FinishedTask> finished_;  // oldest first, at most kFinishedTasksKept
  std::optional<StorageTask> repair_;
  uint64_t last_ticks_ = 0;  // of the newest job's timeuuid
};

// One job on some files of a table. It holds a shared lock on the table and claims the files.
class RunningJob {
 public:
  RunningJob(JobList& list, const StoreRef& store, const std::vector<FileId>& files);
  RunningJob(const RunningJob&) = delete;
  ~RunningJob();

  void show(const char* kind);  // adds the job to JobList::running()
  void record_success(uint64_t bytes_in, uint64_t bytes_out);

  CompactionProgress progress;  // any thread may update it

 private:
  friend class JobList;
  JobList& list_;
  TableLock lock_;
  StorageTask task_;
};

}  // namespace ringlet

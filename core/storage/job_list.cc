// Lists running jobs with their progress, and remembers finished ones.
#include "core/storage/job_list.h"

#include <algorithm>

namespace ringlet {

std::vector<StorageTask> JobList::running() const {
  shard_.must_be_home();
  std::vector<StorageTask> tasks;
  for (const RunningJob* job : running_) {
    StorageTask& task = tasks.emplace_back(job->task_);
    task.bytes_total = job->progress.bytes_total.load(std::memory_order_relaxed);
    task.bytes_done = job->progress.bytes_done.load(std::memory_order_relaxed);
    task.bytes_written = job->progress.bytes_written.load(std::memory_order_relaxed);
  }
  if (repair_) tasks.push_back(*repair_);
  return tasks;
}

RunningJob::RunningJob(JobList& list, const StoreRef& store, const std::vector<FileId>& files)
    : list_(list), lock_(list.shard_, store, TableLock::Mode::shared) {
  lock_.claim(files);
  task_.table = store->table->id;
  task_.sstables = files.size();
}

RunningJob::~RunningJob() { std::erase(list_.running_, this); }

void RunningJob::show(const char* kind) {
  MUST(*task_.kind == '\0');
  const ShardStore& shard = list_.shard_;
  list_.last_ticks_ = std::max(list_.last_ticks_ + 1, ticks_of(shard.env.clock.wall()));
  task_.id = time_uuid(list_.last_ticks_, shard.id.raw);
  task_.kind = kind;
  task_.began = shard.env.clock.now();
  list_.running_.push_back(this);
}

void RunningJob::record_success(uint64_t bytes_in, uint64_t bytes_out) {
  std::deque<FinishedTask>& finished = list_.finished_;
  finished.push_back({task_.id, task_.table, task_.kind, list_.shard_.env.clock.wall(), bytes_in, bytes_out});
  if (finished.size() > kFinishedTasksKept) finished.pop_front();
}

}  // namespace ringlet

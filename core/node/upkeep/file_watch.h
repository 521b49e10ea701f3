// FileWatch: notices within seconds that somebody deletes, moves or replaces files of the data directory while the node runs, and has what
// was in them written again: the commit log goes on in new files and flushes what the old ones held (core/storage/log/commit_log.h), sstables
// are put back from what is still open, and backups begin a new run. What is not saved yet is counted by the log and the engines.
// On shard 0's executor.
#pragma once

#include "core/env/periodic_task.h"
#include "core/snapshot/backups.h"
#include "core/storage/log/commit_log.h"
#include "core/storage/shard/shard.h"

namespace ringlet {

class FileWatch final : public PeriodicService {
 public:
  FileWatch(Env& env, CommitLog& log, Shards& shards, Backups& backups);

 private:
  Task<void> run() override;

  CommitLog& log_;
  Shards& shards_;
  Backups& backups_;
};

}  // namespace ringlet

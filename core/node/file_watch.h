// FileWatch: notices within seconds that somebody deletes, moves or replaces files of the data directory while the node runs, and has what
// was in them written again: the commit log goes on in new files and flushes what the old ones held (core/storage/log/commit_log.h), sstables
// are put back from what is still open, and backups begin a new run. What is not saved yet is counted by the log and the engines.
// On shard 0's executor.
#pragma once

#include <atomic>

#include "core/backup/backups.h"
#include "core/env/event.h"
#include "core/shard/shard.h"
#include "core/storage/log/commit_log.h"

namespace ringlet {

class FileWatch {
 public:
  FileWatch(Env& env, CommitLog& log, Shards& shards, Backups& backups)
      : env_(env), log_(log), shards_(shards), backups_(backups) {}
  Task<void> keep();  // until stop(); spawned by the node
  void stop();

 private:
  Task<void> look();

  Env& env_;
  CommitLog& log_;
  Shards& shards_;
  Backups& backups_;
  std::atomic<bool> stopping_{false};  // read by shards, too
  Event stopped_;
};

}  // namespace ringlet

// Opens the commit log at a start, and replays the writes that no sstable holds yet into the engines.
//
// Always holds
//   - replay stays within the memtables' budget: it flushes when they are full
//   - a logged batch whose end is not in the log is handed to an engine, and core/replication/left_batches.h applies it again
#pragma once

#include <memory>
#include <set>

#include "core/node/startup/clock_mark.h"
#include "core/storage/log/commit_log.h"
#include "core/storage/shard/shard.h"

namespace ringlet {

struct LogRecovery {
  Env& env;
  LocalStore& local;
  Shards& shards;  // their tables are open, and nothing runs on them yet
  ClockMark& clock_mark;
  const ManifestState& manifest;
  std::set<TableId> tables;  // writes to any other table are skipped, because it was dropped
  LogReplayReport& report;
  uint64_t& replayed_writes;
  std::function<Task<void>()> record_holes = {};  // see LogReplayRoom
};

Task<Result<std::unique_ptr<CommitLog>>> recover_commit_log(LogRecovery recovery, LogOptions options);

}  // namespace ringlet

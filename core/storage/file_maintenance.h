// FileMaintenance: the work on a table's files that an operator asks for (cleanup, scrub, upgrade, verify, correcting timestamps), and
// the rewriting of files that another process deleted (lost_files.cc).
//
// Always holds
//   - an operator's work holds the table's exclusive lock
//   - each rewritten file is a job of its own, so finished files stay done when the work is cancelled
#pragma once

#include "core/storage/compaction/compactor.h"

namespace ringlet {

class FileMaintenance {
 public:
  using Owned = std::optional<std::vector<TokenSpan>>;  // this node's tokens; nullopt: the whole ring

  FileMaintenance(ShardStore& shard, FileStore& files, JobList& jobs, WriteThrottle& throttle, Compactor& compactor)
      : shard_(shard), files_(files), jobs_(jobs), throttle_(throttle), compactor_(compactor) {}

  Task<Result<FileWorkReport>> run(TableId table, FileWork what, Owned owned);
  Task<void> restore_lost_files(const std::atomic<bool>& stopping);

 private:
  Task<Status> verify(StoreRef store, FileWorkReport& report);
  Task<Status> lower_timestamps(StoreRef store, FileWorkReport& report);
  Task<Status> rewrite(StoreRef store, FileWork what, const Owned& owned, FileWorkReport& report);
  Task<Status> reopen(StoreRef store, std::set<FileId> ids);
  Task<bool> restore(StoreRef store, FileStore::File file, const std::atomic<bool>& stopping);

  ShardStore& shard_;
  FileStore& files_;
  JobList& jobs_;
  WriteThrottle& throttle_;
  Compactor& compactor_;
};

}  // namespace ringlet

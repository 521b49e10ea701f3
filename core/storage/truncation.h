// Truncation: empties a table in one shard, for TRUNCATE or for a restore that replaces the table's rows. It works in steps, so that one
// manifest commit can cover all shards: prepare(), commit edit(), publish(), unlink_files().
//
// Always holds
//   - it holds the table's closing lock while it lives, and must be destroyed on the shard's executor
//   - nothing is removed before publish(), so a Truncation whose commit failed is simply destroyed
//   - writes that become visible after prepare() stay
#pragma once

#include <memory>
#include <vector>

#include "core/local/local_store.h"
#include "core/storage/log/commit_log.h"
#include "core/storage/table_lock.h"

namespace ringlet {

class FileStore;
class Flusher;
class SstableReader;
class WriteThrottle;

class Truncation {
 public:
  Truncation(ShardStore& shard, FileStore& files, WriteThrottle& throttle, Flusher& flusher)
      : shard_(&shard), files_(&files), throttle_(&throttle), flusher_(&flusher) {}

  Task<Status> prepare(TableId table);  // Errc::not_found: the table is gone
  const ManifestEdit& edit() const { return edit_; }
  // Shows `replacements` to reads in place of the old rows. REQUIRES: the manifest has committed edit() and the replacements.
  void publish(const std::vector<std::shared_ptr<SstableReader>>& replacements);
  Task<Status> unlink_files() const;  // also notifies the incremental backups

 private:
  ShardStore* shard_;
  FileStore* files_;
  WriteThrottle* throttle_;
  Flusher* flusher_;
  TableLock lock_;
  ManifestEdit edit_;
  size_t memtables_ = 0;  // how many of the oldest frozen memtables go
  LogPosition flushed_through_, log_end_;
};

}  // namespace ringlet

// Truncation: empties a table in one shard, for TRUNCATE or for a restore that replaces the table's rows. It works in steps, so that one
// manifest commit can cover all shards: prepare(), commit edit(), publish(), unlink_files().
//
// Always holds
//   - it holds the table's closing lock while it lives, and must be destroyed on the shard's executor
//   - nothing is removed before publish(), so a Truncation whose commit failed is simply destroyed
//   - writes that become visible after prepare() stay, and flushed_files() has all earlier ones
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "core/storage/log/commit_log.h"
#include "core/storage/metadata/local_store.h"
#include "core/storage/table_lock.h"

namespace ringlet {

class Engine;
class FileStore;
class Flusher;
class SstableReader;
class WriteThrottle;

class Truncation {
 public:
  Truncation(ShardStore& shard, FileStore& files, WriteThrottle& throttle, Flusher& flusher)
      : shard_(&shard), files_(&files), throttle_(&throttle), flusher_(&flusher) {}

  Task<Status> prepare(TableId table);  // Errc::not_found: the table is gone
  // Flushes the memtables that go, and returns all files that go. They keep their names until unlink_files().
  Task<Result<std::vector<ManifestFile>>> flushed_files();
  Task<Status> save_if_asked();  // see save_next_truncation()
  const ManifestEdit& edit() const { return edit_; }
  // Shows `replacements` to reads in place of the old rows. REQUIRES: the manifest has committed edit() and the replacements.
  void publish(const std::vector<std::shared_ptr<SstableReader>>& replacements);
  Task<Status> unlink_files() const;  // also notifies the incremental backups

 private:
  Task<Status> flush();

  ShardStore* shard_;
  FileStore* files_;
  WriteThrottle* throttle_;
  Flusher* flusher_;
  TableLock lock_;
  ManifestEdit edit_;
  size_t memtables_ = 0;  // how many of the oldest frozen memtables go
  LogPosition flushed_through_, log_end_;
};

// These run on the shard's executor, and do nothing if there is no such table.

// The table's next Engine::truncate() passes the files that go to `saver` before it commits, and fails if `saver` does. A truncation uses
// up the newest saver, so one that a failed statement has left behind does not displace a later one.
using TruncationSaver = std::function<Task<Status>(std::vector<ManifestFile>)>;
Task<void> save_next_truncation(Engine& engine, TableId table, TruncationSaver saver);
// Rejects all writes from now on, also those that are on their way to the commit log, so that a flush has every acknowledged one.
// REQUIRES: the catalog has removed the table.
Task<void> seal_table(Engine& engine, TableId table);
// Waits, for a few seconds at most, until the commit log has answered the table's writes that are on their way to it now.
Task<void> wait_for_logged_writes(Engine& engine, const Clock& clock, TableId table);

}  // namespace ringlet

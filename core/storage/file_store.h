// FileStore: the life of one shard's sstable files on disk. It allocates their ids, writes and opens them, and unlinks dead ones.
//
// Always holds
//   - a file that a manifest commit may have named is unlinked only after the manifest has recorded it as dead
//   - the manifest forgets a dead file only after the unlink is synced, because a rebuild would take the file for a live one
#pragma once

#include <memory>
#include <utility>
#include <vector>

#include "core/storage/shard_store.h"

namespace ringlet {

class FileStore {
 public:
  using File = std::shared_ptr<SstableReader>;

  explicit FileStore(ShardStore& shard) : shard_(shard) {}

  Task<Result<FileId>> next_id();
  SstableOptions output_options(const TableRef& table) const;  // everything but the id, the level and the inputs

  // These three block, and may be called from any thread.
  Result<File> open(const TableId& table, FileId id);
  // Opens uncommitted files. If one of them cannot be opened, all are removed.
  Result<std::vector<File>> open_written(const TableId& table, const std::vector<FileId>& ids);
  Result<File> write(const Memtable& memtable, const TableRef& table, FileId id, std::vector<FileId> made_of = {});

  // Both take files that the manifest records as dead. While unlinking is paused they only queue the files.
  void unlink_in_background(const TableId& table, const std::vector<FileId>& dead);
  Task<void> unlink(TableId table, std::vector<FileId> dead);
  void pause_unlinking();  // calls nest
  void resume_unlinking();

  // A failed commit may still have taken effect, so its files stay until remove_uncommitted() has recorded them as dead.
  void add_uncommitted(const TableId& table, FileId id) { uncommitted_.emplace_back(table, id); }
  Task<Status> remove_uncommitted();

 private:
  ShardStore& shard_;
  uint64_t next_id_ = 0, ids_end_ = 0;
  int pauses_ = 0;
  std::vector<std::pair<TableId, FileId>> queued_;  // dead files that wait for resume_unlinking()
  std::vector<std::pair<TableId, FileId>> uncommitted_;
};

}  // namespace ringlet

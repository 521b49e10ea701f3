// Foreign files: sstables that were written under another number of shards. Every shard reads them, each its own partitions, and
// no compaction touches them; so after a start they are split in the background, one after the other: one file for each shard,
// in one manifest transaction. Those that a restore brings, too. Data sets stay as they are: their files are every shard's for good.
//
// A crash leaves the foreign file or all of its parts. DROP and TRUNCATE wait for the file at hand, as for a compaction.
#pragma once

#include <atomic>

#include "core/storage/metadata/local_store.h"
#include "core/storage/shard/shard.h"
#include "core/storage/table_lock.h"

namespace ringlet {

class ForeignFiles {
 public:
  ForeignFiles(Env& env, LocalStore& local, Shards& shards, Uuid manifest)
      : env_(env), local_(local), shards_(shards), manifest_(manifest) {}

  // Always on the same shard's executor, where a second call waits for the first; ends early after stop().
  Task<void> split_all(std::vector<ManifestFile> live);
  // On that executor too. Splits what is left of a table's foreign files, and gives up the rows that cannot be read. A corrupt file moves
  // to quarantine/, and gets a line in `report`.
  Task<Status> scrub(TableId table, FileWorkReport& report);
  void stop();  // on that executor
  uint64_t written_bytes() const { return written_bytes_; }

 private:
  bool is_foreign(const ManifestFile& file) const;
  Task<Status> scrub_in_turn(TableId table, FileWorkReport& report);
  Task<Status> split(ManifestFile foreign, SalvageReport* salvage);  // null: the file must be intact
  Task<Status> hold(TableId table, FileId file);
  Task<void> release();
  Task<Status> split_held(ManifestFile foreign, SalvageReport* salvage);
  Task<Status> write_parts(const ManifestFile& foreign, SalvageReport* salvage,
                           std::vector<std::shared_ptr<SstableReader>>& parts);

  Env& env_;
  LocalStore& local_;
  Shards& shards_;
  const Uuid manifest_;
  std::vector<TableLock> held_;        // by shard: their compactions of the table wait for us
  std::atomic<bool> stopping_{false};  // read by the background executor
  uint64_t written_bytes_ = 0;
  Event stopped_;
  Semaphore one_at_a_time_{1};
};

}  // namespace ringlet

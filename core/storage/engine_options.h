// What the node tells a shard's engine when it creates it. The options do not change afterwards.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/storage/compaction/compaction_budget.h"
#include "core/storage/metadata/local_store.h"
#include "core/storage/sstable/block_cache.h"
#include "core/storage/sstable/sstable.h"
#include "core/time/time_service.h"

namespace ringlet {

class ByteSemaphore;
struct Gap;

// Gives the files that flushes make a second name, for incremental backups (core/snapshot/backups.h).
class FlushedFileKeeper {
 public:
  virtual ~FlushedFileKeeper() = default;
  // The file is on the medium, and not committed yet. What this returns is committed with it. On the background executor.
  virtual std::vector<std::pair<std::string, Bytes>> keep(const ManifestFile& file) = 0;
  // Called once the manifest has noted that the table was truncated in the shard that `note` names. No flush of the
  // table runs in that shard meanwhile.
  virtual Task<Status> truncated(FlushedThrough note) = 0;
};

struct EngineOptions {
  size_t memtable_bytes = 16u << 20;  // all of this shard's memtables, frozen ones included
  size_t cache_bytes = 16u << 20;
  size_t read_bytes = 16u << 20;         // memory for reads under way, beside the cache
  size_t row_bytes_max = SIZE_MAX;       // what clients' writes may make of one row; 4/3 of the largest write at least
  uint64_t file_bytes_max = UINT64_MAX;  // DiskPlan::file_bytes_max
  bool compaction = true;
  std::shared_ptr<CompactionBudget> budget;  // the node's; null: one of its own, without a bound
  ByteSemaphore* large_rows = nullptr;  // sstable/large_blocks.h; the node's, which outlives the engine; null: no bound
  FlushedFileKeeper* keeper = nullptr;  // outlives the engine; null: there is none
  const TimeService* time = nullptr;    // outlives the engine; null: the wall clock, whatever it does
  std::function<std::pair<std::string, Bytes>()> with_flush;  // a setting, committed with each flush; null: none
  std::function<PartitionWatch(const TableRef&)> watch;  // for each file of a user's table, on any thread; null: none
  std::function<Task<Status>(TableId, const Gap&)> before_loss;  // awaited before a scrub commits; null: none
  std::function<uint32_t()> format = [] { return 1u; };          // the active format version; called on any thread
};

}  // namespace ringlet

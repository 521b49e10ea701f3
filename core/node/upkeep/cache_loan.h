// CacheLoan: lends most of the block caches' memory to very large rows while those are read, written or compacted. Their copies need a
// multiple of the largest write, which a fixed share of --memory would keep from the caches at all other times. InfluxQL statements
// that hold more than the slack of the memory plan borrow it too.
//
// The loan begins with the first such row and ends a minute or two after the last one. Used only on shard 0's executor.
#pragma once

#include "core/env/periodic_task.h"
#include "core/storage/shard/shard.h"

namespace ringlet {

class CacheLoan final : public PeriodicService {
 public:
  // `large_rows` is the semaphore of core/storage/sstable/large_blocks.h. `trim_heap` may be null.
  CacheLoan(const Clock& clock, Shards& shards, ByteSemaphore& large_rows, size_t cache_bytes, void (*trim_heap)());
  void request();

 private:
  Task<void> run() override;

  const Clock& clock_;
  Shards& shards_;
  const size_t cache_bytes_;  // of each shard
  void (*const trim_heap_)();
  bool is_wanted_ = false, is_lent_ = false;
};

}  // namespace ringlet

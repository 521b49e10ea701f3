// How one --memory budget is divided. Every consumer has its share from here, and the shares add up.
#pragma once

#include <cstddef>
#include <cstdint>

#include "core/base/result.h"
#include "core/storage/engine.h"
#include "core/storage/metadata/disk_plan.h"

namespace ringlet {

inline constexpr size_t kMemoryBytesMin = 32u << 20;

struct MemoryPlan {
  size_t memtable_bytes = 0;  // of each shard
  size_t cache_bytes = 0;     // of each shard
  size_t log_bytes = 0;       // of the node: the log's size on the medium, which bounds what a start replays
  size_t plan_bytes = 0;      // of each shard: plans of prepared statements; the least recently used one is forgotten
  size_t prepared_text_bytes = 0;  // of the node: their texts; likewise, and its client then hears UNPREPARED
  size_t request_bytes = 0;        // of each shard: requests and answers in flight
  size_t large_request_bytes =
      0;                       // of the node: for one request at a time that is too large for request_bytes; 0: none is
  size_t read_bytes = 0;       // of each shard: the blocks that running reads hold outside the cache
  size_t large_row_bytes = 0;  // of the node: the copies of large rows in reads, writes and compactions
  size_t row_bytes = 0;  // of the largest row that writes may make: a read or a merge holds the row two to four times
  size_t background_bytes = 0;  // of the node: flush, compaction, SQLite
  size_t fixed_bytes = 0;       // program, threads, schema, connections
  DiskPlan disk;                // set by fit_to_disk()
};

// Errc::config when `memory_bytes` is too little for so many shards; says how much is needed.
Result<MemoryPlan> plan_memory(size_t memory_bytes, uint16_t shards);
// Limits the memtables and the log to what the disk can take. The cache gets the memory that the memtables give up.
void fit_to_disk(MemoryPlan& plan, uint16_t shards, uint64_t usable_bytes);
// The log's options under the plan. A segment size in `wanted` that is below the plan's stays, and shrinks the reserve with it.
LogOptions log_options(const MemoryPlan& plan, LogOptions wanted);
// `wanted` shards, or as many of them as `memory_bytes` is enough for; at least one.
uint16_t shards_within(size_t memory_bytes, uint16_t wanted);

}  // namespace ringlet

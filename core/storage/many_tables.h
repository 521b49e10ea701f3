// How a shard with many tables saves memory and CPU time. None of it affects a shard with few. Private to core/storage.
#pragma once

#include <algorithm>

#include "core/storage/shard_store.h"

namespace ringlet {

inline bool has_many_tables(const ShardStore& shard) { return shard.tables.size() >= 200; }

// Small memtables take more memory than they count, and are flushed in small rounds, so fewer may wait for their flush. The bound is above
// the half of the budget at which flushes begin.
inline bool has_room_for_writes(const ShardStore& shard) {
  constexpr size_t kBytesPerTable = 8u << 10;
  const size_t budget = shard.options.memtable_bytes;
  if (!has_many_tables(shard) || shard.tables.size() <= budget / kBytesPerTable) return shard.has_memtable_room();
  return shard.memtable_bytes() < budget / 8 * 5;
}

// An idle background loop visits all tables whenever another loop ends a job. That can cost more than the job, so wake-ups gather first.
inline Task<void> pause_before_scan(const ShardStore& shard) {
  constexpr int64_t kTablesPerMilli = 20, kMillisMax = 100;
  const auto tables = static_cast<int64_t>(shard.tables.size());
  if (!has_many_tables(shard) || shard.stopping) co_return;
  const Duration pause = millis(std::min(tables / kTablesPerMilli, kMillisMax));
  co_await Executor::current()->sleep_until(shard.env.clock.now() + pause);
}

}  // namespace ringlet

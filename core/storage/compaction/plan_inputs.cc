// Collects the planners' inputs from a table's files, memtables and options.
#include "core/storage/compaction/plan_inputs.h"

#include <algorithm>

#include "core/base/planted.h"
#include "core/storage/compaction/tombstone_gc.h"

namespace ringlet {
namespace {

constexpr uint64_t kFlushBytesLeast = 64u << 10;  // a smaller file costs as much as one of this size

// Tombstones made before the returned time may be purged.
Seconds purge_tombstones_before(const ShardStore& shard, const Table& table, Seconds now) {
  if (shard.budget->any_late_writes()) return Seconds{INT64_MIN};
  if (!shard.repaired || PLANTED(purged_before_repair)) return gc_before(table, now);
  const auto found = shard.repaired->find(table.id);
  return found == shard.repaired->end() ? gc_before(table, now) : gc_before_shared(table, now, found->second);
}

// The mean size of the flushes since start-up. Before the first one, the mean size of the flushed files on disk.
uint64_t usual_flush_bytes(const ShardStore& shard, const TableStore& store) {
  const uint64_t most = std::max<uint64_t>(shard.options.memtable_bytes / 2, kFlushBytesLeast);
  const bool has_flushed = store.counts.flushes > 0;
  uint64_t bytes = store.counts.bytes_flushed, flushes = store.counts.flushes, smallest = most;
  for (const auto& file : *store.files) {
    const SstableStatistics& s = file->statistics();
    smallest = std::min(smallest, s.file_bytes);
    if (has_flushed || s.level > 0) continue;
    bytes += s.file_bytes;
    ++flushes;
  }
  return std::clamp(flushes > 0 ? bytes / flushes : smallest, kFlushBytesLeast, most);
}

}  // namespace

std::vector<PlanFile> plan_files(const ShardStore& shard, const TableStore& store) {
  std::vector<PlanFile> files;
  const auto& purged_at = store.compaction.purged_at;
  for (const auto& file : *store.files) {
    PlanFile& entry = files.emplace_back(plan_file(file->id(), file->statistics()));
    // Other shards read a foreign file too, so no shard may compact it away.
    entry.busy = shard.is_foreign(*file) || store.lock.is_claimed(file->id());
    entry.damaged = store.damaged.contains(file->id());
    if (const auto at = purged_at.find(file->id()); at != purged_at.end()) entry.purged_at = at->second;
  }
  return files;
}

// A merge holds only one large row at a time (merge_stream.h). Index blocks have at least 16 keys, and the cursors have more copies.
uint64_t merge_input_bytes(const SstableStatistics& file, uint64_t row_bytes) {
  constexpr uint64_t kKeysHeld = 40;
  const uint64_t key_bytes = std::max(file.first_prefix.size(), file.last_prefix.size()) +
                             std::max(file.first_position.size(), file.last_position.size());
  return std::max(kKeysHeld * key_bytes,
                  std::min<uint64_t>(std::max(file.largest_block_bytes, row_bytes), kLargeRowBytes));
}

PlanContext plan_context(const ShardStore& shard, const TableStore& store) {
  PlanContext plan;
  const TimeService* time = shard.options.time;
  plan.now = time != nullptr ? time->purge_until() : to_seconds(shard.env.clock.wall());
  plan.gc_before = purge_tombstones_before(shard, *store.table, plan.now);
  plan.memtable_min_timestamp = store.oldest_unflushed();
  plan.file_bytes_max = shard.options.file_bytes_max;
  plan.is_counter = store.table->is_counter;
  plan.flush_bytes = usual_flush_bytes(shard, store);
  std::vector<uint64_t> block_bytes;
  for (const auto& file : *store.files) block_bytes.push_back(merge_input_bytes(file->statistics(), store.row_bytes));
  plan.merge_files_max = merge_files_within(shard.options.read_bytes, std::move(block_bytes));
  return plan;
}

}  // namespace ringlet

// The shares of --memory. Their sum is checked against the budget.
#include "core/node/memory_plan.h"

#include <algorithm>

#include "core/base/limits.h"
#include "core/base/must.h"
#include "core/base/numbers.h"

namespace ringlet {

static constexpr size_t kFixedBytes = 14u << 20, kBackgroundBytes = 8u << 20, kShardFixedBytes = 1u << 20;
static constexpr size_t kShardMemtableBytesMin = 4u << 20;

// One shard does with smaller memtables than are good for it; several are for machines that have more.
static size_t bytes_needed(uint16_t shards) {
  if (shards == 1) return kMemoryBytesMin;
  return kFixedBytes + kBackgroundBytes + shards * (kShardFixedBytes + 4 * kShardMemtableBytesMin);
}

uint16_t shards_within(size_t memory_bytes, uint16_t wanted) {
  while (wanted > 1 && memory_bytes < bytes_needed(wanted)) --wanted;
  return wanted;
}

Result<MemoryPlan> plan_memory(size_t memory_bytes, uint16_t shards) {
  MemoryPlan plan;
  plan.fixed_bytes = kFixedBytes + shards * kShardFixedBytes;
  plan.background_bytes = std::min(kBackgroundBytes, memory_bytes / 6);
  const size_t needed = bytes_needed(shards);
  if (memory_bytes < needed)
    return fail(Errc::config, "--memory is too small for " + counted(shards, "shard") + ": use at least " +
                                  std::to_string((needed + (1u << 20) - 1) >> 20) + "M instead of " +
                                  (memory_bytes % (1u << 20) == 0 ? std::to_string(memory_bytes >> 20) + "M"
                                                                  : counted(memory_bytes, "byte")) +
                                  (shards > 1 ? ", or fewer --shards" : ""));
  // What is left goes by quarters: memtables; cache and prepared statements; requests; of the last one half is for reads under way,
  // and half is slack for what the allocator cannot give back.
  const size_t quarter = (memory_bytes - plan.fixed_bytes - plan.background_bytes) / 4;
  plan.memtable_bytes = quarter / shards;
  plan.plan_bytes = quarter / 8 / shards;
  plan.prepared_text_bytes = quarter / 16;
  plan.cache_bytes = (quarter - quarter / 8 - quarter / 16) / shards;
  plan.request_bytes = quarter / shards;
  // A value is in memory twice on its way in or out. Such a request fills its shard's part, and has the rest from the slack.
  const size_t large_bytes = std::min(quarter, std::min(kMutationBytesMax, memory_bytes / 16) / 2 * 5);
  plan.large_request_bytes = large_bytes > plan.request_bytes ? large_bytes : 0;
  plan.read_bytes = quarter / 2 / shards;
  plan.large_row_bytes = quarter / 2;
  plan.row_bytes = memory_bytes / 12;
  plan.log_bytes = std::clamp<size_t>(quarter, 16u << 20, 256u << 20);
  const size_t of_each_shard =
      plan.memtable_bytes + plan.cache_bytes + plan.plan_bytes + plan.request_bytes + plan.read_bytes;
  MUST(plan.fixed_bytes + plan.background_bytes + plan.prepared_text_bytes + shards * of_each_shard <= memory_bytes);
  return plan;
}

void fit_to_disk(MemoryPlan& plan, uint16_t shards, uint64_t usable_bytes) {
  plan.disk = plan_disk(usable_bytes, uint64_t{plan.memtable_bytes} * shards, plan.log_bytes);
  const auto memtable_bytes = static_cast<size_t>(plan.disk.memtable_bytes / shards);
  MUST(memtable_bytes <= plan.memtable_bytes && plan.disk.log_bytes <= plan.log_bytes);
  plan.cache_bytes += plan.memtable_bytes - memtable_bytes;
  plan.memtable_bytes = memtable_bytes;
  plan.log_bytes = static_cast<size_t>(plan.disk.log_bytes);
}

LogOptions log_options(const MemoryPlan& plan, LogOptions wanted) {
  MUST(plan.disk.segment_bytes > 0);
  wanted.bytes_max = plan.log_bytes;
  wanted.segment_bytes = std::min(wanted.segment_bytes, plan.disk.segment_bytes);
  wanted.reserve_segments = (plan.disk.reserve_bytes + plan.disk.segment_bytes / 2) / plan.disk.segment_bytes;
  return wanted;
}

}  // namespace ringlet

// Describes a table's present state in the terms of the pure planners (compaction_plan.h).
#pragma once

#include <vector>

#include "core/storage/compaction/compaction_plan.h"
#include "core/storage/shard_store.h"

namespace ringlet {

// One entry for each of the table's files, in the same order.
std::vector<PlanFile> plan_files(const ShardStore& shard, const TableStore& store);
// The memory that a merge needs for one input, judged by its first and last keys. `row_bytes` is the size of an average row.
uint64_t merge_input_bytes(const SstableStatistics& file, uint64_t row_bytes);
// Also fixes what a job may purge, so a job runs with the context that it was planned with.
PlanContext plan_context(const ShardStore& shard, const TableStore& store);

}  // namespace ringlet

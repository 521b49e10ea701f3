// Describes a table's present state in the terms of the pure planners (compaction_plan.h).
#pragma once

#include <vector>

#include "core/storage/compaction/compaction_plan.h"
#include "core/storage/shard_store.h"

namespace ringlet {

// One entry for each of the table's files, in the same order.
std::vector<PlanFile> plan_files(const ShardStore& shard, const TableStore& store);
// Also fixes what a job may purge, so a job runs with the context that it was planned with.
PlanContext plan_context(const ShardStore& shard, const TableStore& store);

}  // namespace ringlet

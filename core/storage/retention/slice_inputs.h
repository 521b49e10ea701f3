// Describes a table with retention in the terms of slice_plan.h. Private to core/storage.
#pragma once

#include "core/storage/retention/slice_plan.h"
#include "core/storage/shard_store.h"

namespace ringlet {

SliceContext slice_context(const ShardStore& shard, const TableStore& store);
SliceFiles slice_files(const ShardStore& shard, const TableStore& store, Timestamp now);  // sorted

// Data below the horizon, or an eviction, waits for the Cutter. No compaction starts meanwhile: it would take away the cut's witnesses, or
// mix earlier and later files.
bool is_cutting(const TableStore& store);
// How many of the tables that share a keyspace's limits wait for their turn to be cut, or to have surplus files merged.
size_t shared_tables_behind(const ShardStore& shard);

// Replaces the merges among `jobs`, which the table's strategy has planned, by a merge of slices. `files` says which files are free.
void keep_to_slices(const ShardStore& shard, const TableStore& store, const std::vector<PlanFile>& files,
                    const CompactionOptions& options, const PlanContext& context, std::vector<CompactionJob>& jobs);
std::vector<CompactionJob> plan_major_of_slices(const ShardStore& shard, const TableStore& store,
                                                const std::vector<PlanFile>& files, const PlanContext& context);

}  // namespace ringlet

// Brings queued rows up to date with their table, for a target that keeps whichever value arrives last.
//
// Always holds
//   - a row gains what the table has of it and loses what the table has deleted. A row that retention, TRUNCATE or DROP has removed
//     stays as it was queued
#pragma once

#include <vector>

#include "core/features/uplink/target.h"
#include "core/storage/shard/shard.h"

namespace ringlet {

struct CurrentRow {
  const TargetRow* queued = nullptr;
  Bytes cells;                  // empty if it is deleted
  std::vector<size_t> batches;  // that have a write to it
  bool shares_time = false;     // with a row that has another timeuuid
};

struct CurrentPartition {
  const TargetRow* queued = nullptr;  // any of its rows
  Bytes statics;
  std::vector<CurrentRow> rows;  // by position
};

// Merges the batches' writes to each row. Deletions of ranges and partitions are left out. Pure.
std::vector<CurrentPartition> group_by_partition(const std::vector<RowBatch>& batches);
void merge_into(Bytes& row, BytesView other);  // either may be empty

// On the executor of the shard that owns the partition. Subtracts the size of the rows from `room`, and drops the remaining rows when
// none is left.
Task<Status> read_current_rows(Shard& shard, const Clock& clock, CurrentPartition& partition, size_t& room);

}  // namespace ringlet

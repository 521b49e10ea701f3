// Brings queued rows up to date with their table, for a target that keeps whichever value arrives last.
//
// Always holds
//   - a row gains what the table has of it and loses what the table has deleted. A row that retention, TRUNCATE or DROP has removed
//     stays as it was queued
//   - in a ring the table is read at quorum, because a node cannot know that it was paused or cut off while a row was overwritten
//   - without a quorum, a row may be stale unless all of it was written after the missing replicas went down
#pragma once

#include <map>
#include <span>
#include <vector>

#include "core/features/uplink/target.h"
#include "core/node/node.h"

namespace ringlet {

class Placement;

struct CurrentRow {
  const TargetRow* queued = nullptr;
  Bytes cells;                  // empty if it is deleted
  std::vector<size_t> batches;  // that have a write to it
  bool shares_time = false;     // with a row that has another timeuuid
  bool may_be_stale = false;
};

struct CurrentPartition {
  const TargetRow* queued = nullptr;  // any of its rows
  Bytes statics;
  std::vector<CurrentRow> rows;  // by position
  bool is_replicated = false;    // other nodes may send its rows too
};

// Merges the batches' writes to each row. Deletions of ranges and partitions are left out. Pure.
std::vector<CurrentPartition> group_by_partition(const std::vector<RowBatch>& batches);
void merge_into(Bytes& row, BytesView other);  // either may be empty

// It runs on the executor of `shard`.
class CurrentRowReader {
 public:
  CurrentRowReader(Node& node, ShardId shard) : node_(node), shard_(shard) {}

  void watch_peers();
  // Reads the first few partitions, and returns their number. Subtracts the size of their rows from `room`, and drops the rows of a
  // partition that exceed it. REQUIRES: there are partitions and room.
  Task<Result<size_t>> read(std::span<CurrentPartition> partitions, size_t& room);

 private:
  Task<void> read_partition(CurrentPartition& partition, size_t room, Status& first_error);
  void mark_stale_rows(CurrentPartition& partition, const Placement& placement);

  Node& node_;
  const ShardId shard_;
  std::map<NodeId, Instant> down_since_;
};

}  // namespace ringlet

// PartitionWork: what the statements of one request do to one partition. Pure: conditions are judged and the mutation is built from
// an ExistingPartition, which somebody else has read.
//
//   for (PartitionWork& work : by_partition(writes))     // in the order in which partitions are locked
//     work.conditions_hold(existing), then work.build(existing)
#pragma once

#include <map>

#include "core/cql/plan/modify_plan.h"

namespace ringlet::cql {

// Live rows of one partition as they were read, encoded, every deletion applied.
struct ExistingPartition {
  Bytes static_row;  // empty: there is none
  std::map<Bytes, Bytes, std::less<>> rows;
  Seconds now;
  Timestamp newest{0};  // of anything that was met while reading, deletions too
  bool has(BytesView position) const { return rows.contains(position); }
};

struct PartitionWork {
  struct Part {
    BoundModify* write = nullptr;
    size_t partition = 0;  // of write->where.partitions
  };
  TableRef table;
  Token token;
  Bytes key, prefix;
  std::vector<Part> parts;  // in the order of the statements

  bool conditional() const;
  bool reads_first() const;  // conditions, list elements, counters
  // Where the rows stand that must be read, sorted, each once. The static row is always needed.
  std::vector<Bytes> positions() const;
  // Of all that is written here: above what was read.
  void stamp(Timestamp timestamp);

  // Of a conditional request: conditions on one row that contradict each other.
  Status check_conditions() const;
  Result<bool> conditions_hold(const ExistingPartition& existing) const;
  // `existing` may be null where nothing reads first. In a conditional batch deletions of ranges and of the partition lie just below
  // the rows that it writes, as in Cassandra: a batch may replace what it deletes.
  Result<Mutation> build(const ExistingPartition* existing, const OperationWatch& watch = {}) const;
};

// Sorted by table and partition: whoever locks several of them locks them in this order. The writes must outlive it.
std::vector<PartitionWork> by_partition(std::vector<BoundModify>& writes);

// Where the row stands that a conditional write judges; "" is the static row.
// Do its conditions ask for statics alone? What is asked of those and what is asked of a row do not meet.
bool judges_statics(const ModifyPlan& plan);
BytesView condition_position(const BoundModify& write);

}  // namespace ringlet::cql

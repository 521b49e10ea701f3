// BatchMutations: encodes as mutations the partitions of a batch that no block has taken. Pure.
//
// Always holds: a partition's first mutation has its static cells, and each further one has a newer timestamp.
#pragma once

#include <optional>
#include <span>
#include <vector>

#include "core/data/mutation.h"
#include "core/features/ingest/overwrites.h"
#include "core/features/ingest/row_order.h"

namespace ringlet::ingest {

class BatchMutations : BatchParts {
 public:
  explicit BatchMutations(BatchRows& store) : store_(store), order_(store) {}

  void clear();
  // Overwrites `mutation`, reusing its buffers. False: there is none left.
  bool next(Timestamp at, Seconds now, Mutation& mutation, const std::optional<History>& history = {});
  // Of the last mutation, in the order of rows and columns.
  std::span<const ReplacedCell> replaced_cells() const { return replaced_cells_; }
  const Table& table_of_last() const { return *store_.partitions[next_partition_ - 1].table->layout.table; }
  void reject_last(const Error& error);

 private:
  void write_row(std::span<const uint32_t> rows, const Liveness& liveness, size_t index, Bytes& out);

  BatchRows& store_;
  RowOrder order_;
  size_t next_partition_ = 0, last_first_row_ = 0;
  int64_t part_ = 0;  // of the partition
  std::vector<std::pair<uint64_t, Slice>> sorted_cells_;
  std::vector<ReplacedCell> replaced_cells_;
};

}  // namespace ringlet::ingest

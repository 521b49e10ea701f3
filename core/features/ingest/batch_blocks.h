// BatchBlocks: turns the rows of a batch into reading blocks. Pure.
//
// Always holds
//   - a partition goes into blocks whole or not at all, and is at most one series of each block
//   - the blocks hold the same rows as the mutations that BatchMutations would have made
#pragma once

#include <optional>
#include <span>
#include <vector>

#include "core/data/reading_block.h"
#include "core/features/ingest/row_order.h"

namespace ringlet::ingest {

class BatchBlocks : BatchParts {
 public:
  explicit BatchBlocks(BatchRows& store) : store_(store), order_(store) {}

  void clear();
  // Takes the partitions that blocks can hold, except in the `excluded` tables. The blocks are valid until the batch begins again.
  // `now` is when TTLs start.
  std::span<ReadingBlock> take(Timestamp at, Seconds now, const std::optional<History>& history = {},
                               std::span<const TableId> excluded = {});

 private:
  struct BlockPlan {  // for one table
    bool is_wanted = false;
    std::vector<ColumnId> columns;  // ascending
    size_t rows = 0, cells = 0;
    uint32_t open = kNone;  // the block that is being filled
  };

  bool plan_blocks(const Partition& partition);
  ReadingBlock& block_with_room(TableUse& use, Timestamp at, Seconds now);
  void add_series(const Partition& partition, BytesView statics, const std::optional<History>& history,
                  ReadingBlock& block);

  BatchRows& store_;
  RowOrder order_;
  std::vector<BlockPlan> plans_;  // by TableUse::index
  std::vector<ReadingBlock> blocks_;
  uint32_t used_blocks_ = 0;
};

}  // namespace ringlet::ingest

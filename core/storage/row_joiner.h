// RowJoiner: turns the single-row inserts of a write group into reading blocks, just before the group goes to the log.
//
// Always holds
//   - the writes have their final timestamps, so their order within the group cannot change which one wins
//   - each write is still counted and answered by itself, and none waits for others to arrive
#pragma once

#include "core/data/reading_block.h"
#include "core/storage/shard_store.h"
#include "core/storage/write_group.h"

namespace ringlet {

// Whether the block may be one record in the log.
bool takes_whole(const ShardStore& shard, const ReadingBlock& block);

class RowJoiner {
 public:
  RowJoiner(ShardStore& shard, ReadingCodec& codec) : shard_(shard), codec_(codec) {}

  // Used instead of WriteGroup::records(). The group may borrow blocks from the joiner until clear().
  std::span<LogAppend> join(WriteGroup& group);
  void clear() { blocks_.clear(); }

 private:
  struct Row;
  struct Joined final : WriteWaiter {
    void written(const Status& status) override;

    ReadingBlock block;
    std::shared_ptr<TableStore> store;
    EngineCounts* counts = nullptr;
    std::vector<WriteWaiter*> waiters;
    size_t mutation_bytes = 0;
  };

  static std::vector<Row> rows_of(const WriteGroup& group);
  size_t fill_block(std::span<Row* const> rows);
  size_t take_run(std::span<Row* const> rows, size_t word_bytes);
  void rebuild(WriteGroup& group, std::span<const Row> rows);

  ShardStore& shard_;
  ReadingCodec& codec_;
  std::list<Joined> blocks_;
  Mutation run_;
};

}  // namespace ringlet

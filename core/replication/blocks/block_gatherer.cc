// A block has one series and one waiter for each mutation.
#include "core/replication/blocks/block_gatherer.h"

#include "core/data/reading_block.h"
#include "core/data/reading_table.h"

namespace ringlet {

struct BlockGatherer::OpenBlock {
  ReadingBlock block;
  std::vector<WriteWaiter*> waiters;
};

bool BlockGatherer::add(const Table& table, const Mutation& mutation, WriteWaiter& waiter) {
  const std::optional<uint8_t> tail_bytes = reading_tail_bytes(table);
  if (!tail_bytes || mutation.stamp.by != StampedBy::statement) return false;
  if (!open_.contains(table.id)) writing_.spawn(gather_and_write(table.id, *tail_bytes));
  OpenBlock& open = *open_.at(table.id);
  if (!add_mutation(open.block, mutation)) return false;
  open.waiters.push_back(&waiter);
  return true;
}

Task<void> BlockGatherer::gather_and_write(TableId table, uint8_t tail_bytes) {
  OpenBlock open{.block = {.tail_bytes = tail_bytes}};
  open_[table] = &open;
  co_await Executor::current()->yield();
  open_.erase(table);
  std::map<Token, Error> failed;
  std::ignore = co_await coordinator_.write_block(open.block, level_, context_, &failed);
  MUST(open.waiters.size() == open.block.series.size());
  for (size_t i = 0; i < open.waiters.size(); ++i) {
    const auto error = failed.find(open.block.series[i].token);
    open.waiters[i]->written(error == failed.end() ? Status{} : fail(error->second));
  }
}

}  // namespace ringlet

// A block has one series and one waiter for each mutation.
#include "core/replication/blocks/block_gatherer.h"

#include "core/data/reading_block.h"

namespace ringlet {
namespace {

// Readings are clustered by a time, which nanoseconds may follow. Returns nullopt for other tables.
std::optional<uint8_t> tail_bytes_of(const Table& table) {
  const auto is = [&table](size_t from_end, TypeKind kind) {
    return from_end <= table.clustering.size() &&
           table.clustering[table.clustering.size() - from_end].type->kind == kind;
  };
  if (is(1, TypeKind::timestamp) || is(1, TypeKind::bigint)) return 0;
  if (is(2, TypeKind::timestamp) && is(1, TypeKind::int_)) return 1 + sizeof(int32_t);
  return std::nullopt;
}

}  // namespace

struct BlockGatherer::OpenBlock {
  ReadingBlock block;
  std::vector<WriteWaiter*> waiters;
};

bool BlockGatherer::add(const Table& table, const Mutation& mutation, WriteWaiter& waiter) {
  const std::optional<uint8_t> tail_bytes = tail_bytes_of(table);
  if (!tail_bytes || table.is_counter || table.options.cdc || mutation.stamp.by != StampedBy::statement) return false;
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

// Batches keep their buffers between runs, so a request allocates nothing.
#include "core/replication/rpc/shard_batches.h"

namespace ringlet {

constexpr size_t kKeptBytesPerRequest = 512;

void ShardReadBatch::add(const TableId& table, const ReadRange& one_row, RowWaiter& waiter) {
  ++count;
  reads_.push_back({&waiter});
  add_row_question(table, one_row, questions_);
}

Task<void> ShardReadBatch::run() {
  Executor& home = *Executor::current();
  co_await destination->executor.hop();
  ByteReader in(questions_);
  for (Read& read : reads_) {
    MUST(question_.read(in));
    read.is_complete = read_row_at_once(destination->engine, question_.table, question_.range, fragments_);
    read.end = fragments_.bytes();
  }
  co_await home.hop();
  for (size_t begin = 0; const Read& read : reads_) {
    const BytesView row = fragments_.packed().substr(begin, read.end - begin);
    read.waiter->fetched(read.is_complete ? std::optional(row) : std::nullopt);
    begin = read.end;
  }
  if (questions_.size() + fragments_.bytes() > kTripRequestsMax * kKeptBytesPerRequest) {
    (void)std::exchange(questions_, {});
    (void)std::exchange(fragments_, {});
  }
  questions_.clear();
  fragments_.clear();
  reads_.clear();
  count = 0;
}

void ShardWriteBatch::Write::written(const Status& status) {
  outcome = status;
  entered->leave();
}

void ShardWriteBatch::add(Mutation& mutation, const RequestContext* context, WriteWaiter& waiter) {
  if (count == writes_.size()) writes_.emplace_back();
  Write& write = writes_[count++];
  if (is_small(mutation))
    write.mutation = mutation;
  else
    write.mutation = std::move(mutation);
  write.context = context;
  write.waiter = &waiter;
}

Task<void> ShardWriteBatch::run() {
  const auto writes = std::span(writes_).first(std::exchange(count, 0));
  Executor& home = *Executor::current();
  co_await destination->executor.hop();
  TaskGroup entered;
  for (Write& write : writes) {
    destination->timestamps.place(write.mutation);
    write.entered = &entered;
    entered.enter();
    if (!destination->engine.enter(write.mutation, write)) std::exchange(write.entered, nullptr)->leave();
  }
  co_await entered.join();
  co_await home.hop();
  for (Write& write : writes) {
    if (write.entered != nullptr)
      write.waiter->written(write.outcome);
    else
      replica.tasks_.spawn(replica.write_in_task(std::exchange(write.mutation, {}), {write.context}, *write.waiter));
    if (write.mutation.bytes() > kKeptBytesPerRequest) (void)std::exchange(write.mutation, {});
  }
}

void ShardPlaceBatch::add(Mutation& mutation, WriteWaiter& waiter) {
  ++count;
  writes_.emplace_back(&mutation, &waiter);
}

Task<void> ShardPlaceBatch::run() {
  Executor& home = *Executor::current();
  co_await destination->executor.hop();
  for (const auto& [mutation, waiter] : writes_) destination->timestamps.place(*mutation);
  co_await home.hop();
  for (const auto& [mutation, waiter] : writes_) waiter->written({});
  writes_.clear();
  count = 0;
}

}  // namespace ringlet

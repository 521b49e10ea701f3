// The batches in which Replica takes small requests to another shard. Most drivers know nothing of shards, so most requests need that hop.
// A batch is filled on its home shard, executed on the owner's, and notifies its waiters at home again, in order.
//
// A batch waits for nothing but the log: a read that needs the disk returns no row, and a write that would block continues in its own task.
#pragma once

#include <vector>

#include "core/replication/replica.h"
#include "core/replication/rpc/batcher.h"
#include "core/replication/rpc/row_questions.h"

namespace ringlet {

struct ShardBatch {
  using Owner = Replica;
  explicit ShardBatch(Replica& sender) : replica(sender) {}
  Replica& replica;
  Shard* destination = nullptr;
  size_t count = 0;
};

struct ShardReadBatch : ShardBatch {
  using ShardBatch::ShardBatch;
  void add(const TableId& table, const ReadRange& one_row, RowWaiter& waiter);
  Task<void> run();

 private:
  struct Read {
    RowWaiter* waiter = nullptr;
    size_t end = 0;  // in fragments_
    bool is_complete = false;
  };
  std::vector<Read> reads_;
  Bytes questions_;
  RowQuestion question_;
  FragmentPage fragments_;
};

struct ShardWriteBatch : ShardBatch {
  using ShardBatch::ShardBatch;
  void add(Mutation& mutation, const RequestContext* context, WriteWaiter& waiter);
  Task<void> run();

 private:
  struct Write final : WriteWaiter {
    void written(const Status& status) override;
    Mutation mutation;
    const RequestContext* context = nullptr;
    WriteWaiter* waiter = nullptr;
    TaskGroup* entered = nullptr;  // null: the engine did not accept the write
    Status outcome;
  };
  std::vector<Write> writes_;  // those after `count` keep their buffers for reuse
};

// Assigns timestamps to writes that then go to several replicas.
struct ShardPlaceBatch : ShardBatch {
  using ShardBatch::ShardBatch;
  void add(Mutation& mutation, WriteWaiter& waiter);
  Task<void> run();

 private:
  std::vector<std::pair<Mutation*, WriteWaiter*>> writes_;
};

struct ShardBatches {
  ShardBatches(TaskGroup& tasks, Replica& replica)
      : reads(tasks, replica), writes(tasks, replica), places(tasks, replica) {}
  Batcher<ShardReadBatch> reads;
  Batcher<ShardWriteBatch> writes;
  Batcher<ShardPlaceBatch> places;
};

template <class Batch>
Batch& batch_for(Batcher<Batch>& batcher, Shard& destination) {
  Batch* batch = batcher.find(destination.id.raw);
  if (batch == nullptr || batch->count == kTripRequestsMax) batch = &batcher.open(destination.id.raw);
  batch->destination = &destination;
  return *batch;
}

}  // namespace ringlet

// BlockGatherer: joins the mutations of one request into a reading block for each table. The caller has admitted each of them, and each gets
// the outcome of its own partition.
//
// It takes only final timestamps, so the delay until the end of the event loop's iteration cannot change which write wins.
#pragma once

#include "core/replication/coordinator.h"

namespace ringlet {

class BlockGatherer {
 public:
  BlockGatherer(Coordinator& coordinator, Consistency level, const RequestContext& context)
      : coordinator_(coordinator), level_(level), context_(context) {}

  // False if the mutation is not a run of plain readings that suits the others. Otherwise `waiter` is called later, and the gatherer must
  // live until join() has returned. REQUIRES: Coordinator::can_write().
  bool add(const Table& table, const Mutation& mutation, WriteWaiter& waiter);
  Task<void> join() { return writing_.join(); }

 private:
  struct OpenBlock;
  Task<void> gather_and_write(TableId table, uint8_t tail_bytes);

  Coordinator& coordinator_;
  const Consistency level_;
  const RequestContext& context_;
  std::map<TableId, OpenBlock*> open_;  // each belongs to its task
  TaskGroup writing_;
};

}  // namespace ringlet

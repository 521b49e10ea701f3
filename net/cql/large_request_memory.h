// LargeRequestMemory: with many shards, one shard's memory for requests is too little for the largest mutation, or for a row of that
// size in an answer. The node has room for one such request, which the sessions of all shards take in turns.
//
// Always holds
//   - one holder at a time, in the order of coming; only the holder uses budget(), on the holder's own executor
//   - the queue lives on the home executor: take() and give_back() go there and come back
// A caller whose deadline passes in the queue holds nothing.
#pragma once

#include <atomic>

#include "core/env/request_context.h"
#include "core/env/waiting_line.h"

namespace ringlet::wire {

class LargeRequestMemory {
 public:
  LargeRequestMemory(Executor& home, size_t bytes) : home_(home), budget_(bytes) {}  // MemoryPlan::large_request_bytes

  Task<bool> take(Instant deadline);  // false: the deadline passed first
  Task<void> give_back();
  MemoryBudget& budget() { return budget_; }
  size_t bytes() const { return budget_.bytes(); }
  bool has_waiters() const { return waiting_.load(std::memory_order_relaxed) != 0; }  // from any thread

 private:
  Executor& home_;
  MemoryBudget budget_;
  WaitingLine line_;
  std::atomic<size_t> waiting_{0};
  bool taken_ = false;
};

}  // namespace ringlet::wire

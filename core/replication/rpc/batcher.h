// Batcher: gathers the requests that one iteration of the event loop has for each destination, a shard or a peer, so that they share one hop
// or one message.
//
// A Batch is constructed from a `Batch::Owner&` and has `Task<void> run()`, which sends its requests, notifies their waiters and leaves it
// empty for reuse. run() must suspend before it notifies a waiter.
//
// Always holds
//   - a destination has at most one open batch, and its batches start in the order in which they were opened
//   - an open batch starts by the end of the iteration
// Used only on one executor. The callers limit how many requests are in flight.
#pragma once

#include <memory>
#include <utility>
#include <vector>

#include "core/env/task_group.h"

namespace ringlet {

template <class Batch>
class Batcher {
 public:
  // The batcher must outlive the tasks that it adds to `tasks`.
  Batcher(TaskGroup& tasks, Batch::Owner& owner) : tasks_(tasks), owner_(owner) {}

  // Destinations are small numbers. Returns null if no batch is open.
  Batch* find(size_t destination) const { return destination < open_.size() ? open_[destination].get() : nullptr; }

  // Starts the destination's open batch, if any, and opens an empty one.
  Batch& open(size_t destination) {
    flush(destination);
    if (destination >= open_.size()) open_.resize(destination + 1);
    MUST(!open_[destination]);
    if (spare_.empty()) spare_.push_back(std::make_unique<Batch>(owner_));
    open_[destination] = std::move(spare_.back());
    spare_.pop_back();
    if (!std::exchange(is_flush_scheduled_, true)) tasks_.spawn(flush_after_iteration());
    return *open_[destination];
  }

  // Starts the open batch now, so that an unbatched request cannot overtake it.
  void flush(size_t destination) {
    if (find(destination) != nullptr) tasks_.spawn(run(std::move(open_[destination])));
  }

 private:
  static constexpr size_t kSpareBatchesMax = 8;

  Task<void> flush_after_iteration() {
    co_await Executor::current()->yield();
    is_flush_scheduled_ = false;
    for (size_t destination = 0; destination < open_.size(); ++destination) flush(destination);
  }

  Task<void> run(std::unique_ptr<Batch> batch) {
    co_await batch->run();
    if (spare_.size() < kSpareBatchesMax) spare_.push_back(std::move(batch));
  }

  TaskGroup& tasks_;
  Batch::Owner& owner_;
  std::vector<std::unique_ptr<Batch>> open_, spare_;
  bool is_flush_scheduled_ = false;
};

}  // namespace ringlet

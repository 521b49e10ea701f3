// Batcher: gathers the requests that one iteration of the event loop has for each destination, a shard or a peer, so that they share one hop
// or one message.
//
// A message costs both nodes more than the requests in it, so batches for peers are paced as in a group commit: while one is in flight, the
// next stays open and fills. A request to an idle peer is never delayed.
//
// A Batch is constructed from a `Batch::Owner&` and has `Task<void> run()`, which sends its requests, notifies their waiters and leaves it
// empty for reuse. run() must suspend before it notifies a waiter.
//
// Always holds
//   - a destination has at most one open batch, and its batches start in the order in which they were opened
//   - an open batch starts by the end of the iteration; a paced one at the latest when it has been open for its `hold`
// Used only on one executor. The callers limit how many requests are in flight.
#pragma once

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "core/env/clock.h"
#include "core/env/task_group.h"

namespace ringlet {

// How long a batch waits for the one before it. It bounds what pacing adds to the latency on a slow link or disk.
inline constexpr Duration kPeerBatchHold = millis(1);

template <class Batch>
class Batcher {
 public:
  // The batcher must outlive the tasks that it adds to `tasks`.
  Batcher(TaskGroup& tasks, Batch::Owner& owner, const Clock& clock) : tasks_(tasks), owner_(owner), clock_(clock) {}

  // Destinations are small numbers. Returns null if no batch is open.
  Batch* find(size_t destination) const {
    return destination < destinations_.size() ? destinations_[destination].open.get() : nullptr;
  }

  // Starts the destination's open batch, if any, and opens an empty one. A `hold` of zero means no pacing.
  Batch& open(size_t destination, Duration hold = {}) {
    flush(destination);
    if (destination >= destinations_.size()) destinations_.resize(destination + 1);
    Destination& to = destinations_[destination];
    MUST(!to.open);
    if (spare_.empty()) spare_.push_back(std::make_unique<Batch>(owner_));
    to.open = std::move(spare_.back());
    spare_.pop_back();
    to.held_until = hold > Duration{} && to.in_flight > 0 ? clock_.now() + hold : Instant{};
    if (to.held_until == Instant{})
      flush_soon();
    else if (!std::exchange(is_timer_set_, true))
      tasks_.spawn(flush_when_due(to.held_until));
    return *to.open;
  }

  // Starts the open batch now, so that an unbatched request cannot overtake it.
  void flush(size_t destination) {
    if (find(destination) != nullptr) tasks_.spawn(run(destination, std::move(destinations_[destination].open)));
  }

 private:
  static constexpr size_t kSpareBatchesMax = 8;

  struct Destination {
    std::unique_ptr<Batch> open;
    size_t in_flight = 0;
    Instant held_until{};  // of the open batch; zero: it is not held
  };

  void flush_soon() {
    if (!std::exchange(is_flush_scheduled_, true)) tasks_.spawn(flush_after_iteration());
  }

  Task<void> flush_after_iteration() {
    co_await Executor::current()->yield();
    is_flush_scheduled_ = false;
    for (size_t destination = 0; destination < destinations_.size(); ++destination)
      if (destinations_[destination].held_until == Instant{}) flush(destination);
  }

  // One timer serves all destinations, and is not cancelled when their batches start earlier.
  Task<void> flush_when_due(Instant due) {
    while (due != kNever) {
      co_await Executor::current()->sleep_until(due);
      const Instant now = std::exchange(due, kNever);
      for (size_t destination = 0; destination < destinations_.size(); ++destination) {
        if (find(destination) == nullptr) continue;
        const Instant until = destinations_[destination].held_until;
        if (until <= now)
          flush(destination);
        else
          due = std::min(due, until);
      }
    }
    is_timer_set_ = false;
  }

  Task<void> run(size_t destination, std::unique_ptr<Batch> batch) {
    ++destinations_[destination].in_flight;
    co_await batch->run();
    Destination& to = destinations_[destination];
    MUST(to.in_flight > 0);
    if (--to.in_flight == 0 && to.open) {
      to.held_until = Instant{};
      flush_soon();
    }
    if (spare_.size() < kSpareBatchesMax) spare_.push_back(std::move(batch));
  }

  TaskGroup& tasks_;
  Batch::Owner& owner_;
  const Clock& clock_;
  std::vector<Destination> destinations_;
  std::vector<std::unique_ptr<Batch>> spare_;
  bool is_flush_scheduled_ = false, is_timer_set_ = false;
};

}  // namespace ringlet

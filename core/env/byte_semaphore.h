// ByteSemaphore: admits work by the memory that it needs, first come, first served.
//
// Always holds
//   - the permits add up to at most the capacity, except that a single permit may be larger, and except for those that skip the queue
//   - a small claim never passes a large one, and a waiter whose deadline passes holds nothing
//   - the counts live on the home executor; acquire() and a Permit work from any executor
//
// The order of acquisition. A request may wait for a semaphore only while it holds none that is further down:
//   1. a request or response too large for its shard   one per node    net/cql/session.h
//   2. large writes and pages that a node coordinates  one per node    core/replication/replication_load.h
//   3. large messages from peers, and their replies    one per node    core/env/large_message.h
//   4. open reads, by ascending shard                  two per shard   core/storage/read_admission.h
//   5. large rows in reads, writes and compactions     one per node    core/storage/sstable/large_blocks.h
// A holder of 3 or 5 never waits for another node, so the order also holds across the ring. There are two exceptions, which deadlines limit:
// a peer's read takes 3 only when it meets a large row, and so after 4; and a shard's MemoryBudget (request_context.h) is charged after 1,
// and again as a response grows. A request whose response holds such memory skips the queue of 5.
#pragma once

#include <atomic>
#include <functional>
#include <list>
#include <utility>
#include <vector>

#include "core/env/task_group.h"

namespace ringlet {

class ByteSemaphore {
 public:
  struct Claim {
    size_t bytes = 0;
    const void* owner =
        nullptr;  // only compared. An owner that holds a permit skips the queue, or it would wait for itself.
    bool skips_queue = false;  // for a caller that the holders may be waiting for
  };

  class [[nodiscard]] Permit {
   public:
    Permit() = default;
    Permit(Permit&& other) noexcept { *this = std::move(other); }
    Permit& operator=(Permit&& other) noexcept;
    ~Permit() { release(); }
    explicit operator bool() const { return semaphore_ != nullptr; }
    void release() {
      if (semaphore_ != nullptr) give_back();
    }

   private:
    friend class ByteSemaphore;
    void give_back();
    ByteSemaphore* semaphore_ = nullptr;
    Claim claim_;
    std::coroutine_handle<>
        proxy_;  // set if the holder is on another executor; releases the bytes when resumed at home
  };

  ByteSemaphore(Executor& home, size_t capacity) : home_(home), capacity_(capacity) {}

  Permit try_acquire(Claim claim);                      // on the home executor; empty if it would have to wait
  Task<Permit> acquire(Claim claim, Instant deadline);  // empty if the deadline passed
  // Waits for the permits of other executors. If there were any, await it on the home executor before destruction.
  Task<void> join() { return proxies_.join(); }

  // Calls `observer` on the home executor for each permit of at least `bytes`.
  void observe_permits(size_t bytes, std::function<void()> observer);

  size_t capacity() const { return capacity_; }
  bool has_waiters() const { return waiters_.load(std::memory_order_relaxed) != 0; }  // from any thread

 private:
  bool fits(size_t bytes) const { return permits_ == 0 || held_ + bytes <= capacity_; }
  Permit grant(Claim claim);
  void release(Claim claim);
  void wake_first();
  Task<void> release_when_resumed(Permit& permit);

  Executor& home_;
  const size_t capacity_;
  size_t held_ = 0, permits_ = 0;
  std::vector<const void*> owners_;  // one entry for each permit that has an owner
  std::list<Event> queue_;
  std::atomic<size_t> waiters_{0};
  TaskGroup proxies_;
  size_t observed_bytes_ = SIZE_MAX;
  std::function<void()> observer_;
};

}  // namespace ringlet

// LoopExecutor: the executor of a shard: one thread with its run queue, its timers, its pollers and its sockets.
//
// Always holds
//   - run() is called once, and everything this executor resumes runs inside it
//   - a turn runs what was ready when it began; what that posts runs in the next turn, so that sockets are looked at between
//   - long work runs one slice at a time, when neither the queue nor the sockets have short work, or when its share is due (time_share.h)
//   - another thread's post() makes a system call only when the loop may be asleep
// stop() lets run() return once nothing is ready. Sessions and listeners must have ended by then: what still waits for a socket
// or a timer never goes on.
#pragma once

#include <atomic>
#include <deque>
#include <vector>

#include "core/env/executor.h"
#include "core/env/poller.h"
#include "core/env/remote_queue.h"
#include "core/env/timer_heap.h"
#include "net/loop/epoll_set.h"
#include "net/loop/poll_backoff.h"
#include "net/loop/time_share.h"

namespace ringlet {

class LoopExecutor final : public Executor {
 public:
  struct Options {
    Duration poll_before_sleep;  // how long to look for work before sleeping: a wake-up costs more than a request
    Options();                   // 50 us where this process has two processors or more, else none
  };
  explicit LoopExecutor(const Clock& clock, Options options = {});

  void post(std::coroutine_handle<> next) override;
  TimerId start_timer(Instant when, std::coroutine_handle<> next) override { return timers_.start(when, next); }
  bool cancel_timer(TimerId id) override { return timers_.cancel(id); }  // timers are late by up to 1 ms after a sleep
  bool yield_due() const override;
  bool turn_is_over() const override;
  void post_long(std::coroutine_handle<> next) override;

  void add_poller(Poller& poller);  // before run(); an io_uring, say
  void run();                       // until stop(), on the calling thread
  void stop();                      // from any thread

  const Clock& clock() const { return clock_; }
  EpollSet& sockets() { return sockets_; }  // Readiness's

 private:
  bool turn();
  bool run_ready();
  void turn_beside_long_work();
  Duration run_slice();
  bool time_to_sleep();
  void sleep();
  int sleep_ms_max() const;

  const Clock& clock_;
  const Options options_;
  RemoteQueue posted_;  // by other threads
  std::atomic<bool> may_be_asleep_{false};
  std::atomic<bool> stopping_{false};
  std::vector<std::coroutine_handle<>> ready_;  // the rest is the loop thread's own
  std::vector<std::coroutine_handle<>> running_;
  std::deque<std::coroutine_handle<>> long_;  // has one entry at most for each task
  TimeShare share_;
  mutable Instant slice_ends_ =
      kNever;  // of the running task; kNever until it first asks, which spares short work the clock
  TimerHeap timers_;
  std::vector<Poller*> pollers_;
  Instant turn_started_;
  Instant polls_since_ = kNever;  // kNever: the loop works or sleeps
  PollBackoff backoff_;
  unsigned turns_without_sockets_ = 0;
  EpollSet sockets_;
};

}  // namespace ringlet

// One real thread, one virtual clock, one seed: SimScheduler runs the handles of all SimExecutors in an order that is a pure
// function of the seed and of what they do.
//
// Always holds
//   - handles of one executor run in the order they were posted; which executor goes next is drawn from the seed
//   - timers fire in order of virtual time; nobody waits for real time
//   - a step costs kStep of virtual time, so that a loop which only yields still reaches its deadline
#pragma once

#include <algorithm>
#include <deque>
#include <string>
#include <vector>

#include "core/env/executor.h"
#include "core/env/seeded_rng.h"
#include "core/env/timer_heap.h"

namespace ringlet::sim {

class SimExecutor;

class SimScheduler {
 public:
  explicit SimScheduler(uint64_t seed) : rng_(seed) {}
  SimScheduler(const SimScheduler&) = delete;

  Instant now() const { return now_; }
  bool step();  // runs one handle; false: nothing is ready and no timer is pending
  // As if all machines were suspended until then: each timer in between fires once, late. Does nothing and returns false while a handle
  // is ready or a timer is due within `quiet`, because a disk operation or a message may be under way.
  bool skip_idle_time(Instant until, Duration quiet);
  uint64_t steps() const { return steps_; }
  uint64_t trace() const { return trace_; }  // a hash of who ran when: equal for equal runs

 private:
  friend class SimExecutor;
  static constexpr Duration kStep = {100};
  void fire_due();
  void make_ready(SimExecutor& executor, std::coroutine_handle<> next);

  // A fleet has thousands of executors, and fire_due() skips the groups in which no timer is due.
  static constexpr size_t kGroupSize = 64;
  struct Group {
    std::vector<SimExecutor*> executors;
    Instant no_timer_before = kNever;
  };
  std::vector<Group> groups_;        // in order of construction
  std::vector<SimExecutor*> ready_;  // those with a handle to run, in the same order
  uint64_t constructed_ = 0;
  Instant no_timer_before_ = kNever;
  Instant now_{1000000000};
  SeededRng rng_;
  uint64_t steps_ = 0, trace_ = 0;
};

class SimExecutor final : public Executor {
 public:
  SimExecutor(SimScheduler& scheduler, std::string name);
  ~SimExecutor() override;

  void post(std::coroutine_handle<> next) override {
    if (starved_.nanos == 0)
      scheduler_.make_ready(*this, next);
    else
      start_timer(scheduler_.now() + starved_, next);
  }
  void post_long(std::coroutine_handle<> next) override;
  // As on a host whose processors others keep busy: whatever is posted waits so long.
  void starve(Duration each) { starved_ = each; }
  // As a stopped process: nothing that is posted or falls due runs before that time.
  void pause_until(Instant end) { paused_until_ = end; }
  TimerId start_timer(Instant when, std::coroutine_handle<> next) override {
    scheduler_.no_timer_before_ = std::min(scheduler_.no_timer_before_, when);
    group().no_timer_before = std::min(group().no_timer_before, when);
    return timers_.start(when, next);
  }
  bool cancel_timer(TimerId id) override { return timers_.cancel(id); }
  bool yield_due() const override { return scheduler_.rng_.below(8) == 0; }
  const std::string& name() const { return name_; }

  // Runs `what` as this executor's work, for starting a task from outside.
  template <class What>
  void enter(What what) {
    const Running running(this);
    what();
  }

 private:
  friend class SimScheduler;
  SimScheduler::Group& group() { return scheduler_.groups_[number_ / SimScheduler::kGroupSize]; }

  SimScheduler& scheduler_;
  const std::string name_;
  const uint64_t number_ = scheduler_.constructed_++;
  struct Ready {
    std::coroutine_handle<> next;
    int gives_way = 0;  // how often it still goes to the back of the queue
  };
  std::deque<Ready> ready_;
  TimerHeap timers_;
  Duration starved_{};
  Instant paused_until_{};
};

}  // namespace ringlet::sim

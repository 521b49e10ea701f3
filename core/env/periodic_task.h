// PeriodicTask: runs a step again and again, with a pause after each run, until it is stopped.
//
// Always holds
//   - two runs never overlap, and none begins after stop()
//   - wake() and run_by() are never lost: a call during a run applies to the next run
//   - all calls are made on one executor, except is_stopping() and stop_flag(), which any thread may read
#pragma once

#include <atomic>
#include <functional>

#include "core/env/clock.h"
#include "core/env/event.h"
#include "core/env/service.h"
#include "core/env/task_group.h"

namespace ringlet {

class PeriodicTask {
 public:
  using Step = std::function<Task<void>()>;
  enum class FirstRun : uint8_t { now, after_pause };
  static constexpr Duration kOnDemand{INT64_MAX};  // a pause that only wake() and run_by() end

  PeriodicTask(const Clock& clock, Duration pause, Step step);

  void start(FirstRun first);  // at most once; with FirstRun::now, the step begins inside this call
  void stop();                 // may be called before start(), and more than once
  Task<void> join();           // waits for the current run. REQUIRES: stop() was called

  void wake();                // runs the step as soon as possible
  void run_by(Instant when);  // shortens the current pause, or the one after the current run, so that it ends by `when`

  // For long steps, which check these between their parts and then return early.
  bool is_stopping() const { return stopping_.load(std::memory_order_relaxed); }
  const std::atomic<bool>& stop_flag() const { return stopping_; }
  // Sleeps inside a step. Returns false as soon as the task is stopping; wake() does not end this sleep.
  Task<bool> sleep_until(Instant when);

 private:
  Task<void> loop(FirstRun first);
  Task<void> pause();

  const Clock& clock_;
  const Duration pause_;
  const Step step_;
  Instant next_run_ = kNever;
  bool is_started_ = false;
  std::atomic<bool> stopping_{false};
  Event changed_;  // next_run_ or stopping_
  TaskGroup running_;
};

// A service whose background work is one periodic task.
class PeriodicService : public Service {
 public:
  Task<Status> start() override;
  Task<void> stop() override;
  Task<Status> join() override;

 protected:
  PeriodicService(const Clock& clock, Duration pause, PeriodicTask::FirstRun first);
  virtual Task<void> run() = 0;
  PeriodicTask& task() { return task_; }
  const PeriodicTask& task() const { return task_; }

 private:
  PeriodicTask task_;
  const PeriodicTask::FirstRun first_;
};

}  // namespace ringlet

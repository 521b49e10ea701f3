// next_run_ is cleared just before each run, so a request that arrives during the run is still there when the pause begins.
#include "core/env/periodic_task.h"

#include <algorithm>

#include "core/base/must.h"

namespace ringlet {

PeriodicTask::PeriodicTask(const Clock& clock, Duration pause, Step step)
    : clock_(clock), pause_(pause), step_(std::move(step)) {
  MUST(pause_ > Duration{} && step_ != nullptr);
}

void PeriodicTask::start(FirstRun first) {
  MUST(!is_started_);
  is_started_ = true;
  running_.spawn(loop(first));
}

void PeriodicTask::stop() {
  stopping_.store(true, std::memory_order_relaxed);
  changed_.notify_all();
}

Task<void> PeriodicTask::join() {
  MUST(is_stopping());
  return running_.join();
}

void PeriodicTask::wake() { run_by(clock_.now()); }

void PeriodicTask::run_by(Instant when) {
  if (when >= next_run_) return;
  next_run_ = when;
  changed_.notify_all();
}

Task<bool> PeriodicTask::sleep_until(Instant when) {
  while (!is_stopping() && co_await changed_.wait_until(when)) {
  }
  co_return !is_stopping();
}

Task<void> PeriodicTask::loop(FirstRun first) {
  if (first == FirstRun::after_pause) co_await pause();
  while (!is_stopping()) {
    next_run_ = kNever;
    co_await step_();
    co_await pause();
  }
}

// Suspends even if the next run is already due, so that a step that wakes its own task cannot starve the executor.
Task<void> PeriodicTask::pause() {
  if (pause_ != kOnDemand) next_run_ = std::min(next_run_, clock_.now() + pause_);
  while (!is_stopping() && co_await changed_.wait_until(next_run_) && clock_.now() < next_run_) {
  }
}

PeriodicService::PeriodicService(const Clock& clock, Duration pause, PeriodicTask::FirstRun first)
    : task_(clock, pause, [this] { return run(); }), first_(first) {}

Task<Status> PeriodicService::start() {
  task_.start(first_);
  co_return Status{};
}

Task<void> PeriodicService::stop() {
  task_.stop();
  co_return;
}

Task<Status> PeriodicService::join() {
  co_await task_.join();
  co_return Status{};
}

}  // namespace ringlet

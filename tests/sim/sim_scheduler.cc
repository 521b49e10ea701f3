#include "tests/sim/sim_scheduler.h"

#include <algorithm>

namespace ringlet::sim {

void SimScheduler::make_ready(SimExecutor& executor, std::coroutine_handle<> next) {
  if (now_ < executor.paused_until_) return void(executor.start_timer(executor.paused_until_, next));
  if (executor.ready_.empty())
    ready_.insert(std::ranges::lower_bound(ready_, executor.number_, {}, &SimExecutor::number_), &executor);
  executor.ready_.push_back({next});
}

// As on a shard, long work is overtaken by tasks that are posted later, but only for a while.
void SimExecutor::post_long(std::coroutine_handle<> next) {
  constexpr int kTurnsGivenWay = 3;
  post(next);
  if (!ready_.empty() && ready_.back().next == next) ready_.back().gives_way = kTurnsGivenWay;
}

void SimScheduler::fire_due() {
  if (now_ < no_timer_before_) return;
  no_timer_before_ = kNever;
  for (Group& group : groups_) {
    if (group.no_timer_before <= now_) {
      group.no_timer_before = kNever;
      for (SimExecutor* executor : group.executors) {
        while (executor->timers_.next() <= now_) make_ready(*executor, executor->timers_.pop_due(now_));
        group.no_timer_before = std::min(group.no_timer_before, executor->timers_.next());
      }
    }
    no_timer_before_ = std::min(no_timer_before_, group.no_timer_before);
  }
}

bool SimScheduler::step() {
  for (fire_due(); ready_.empty(); fire_due()) {
    if (no_timer_before_ == kNever) return false;
    now_ = no_timer_before_;
  }
  const auto chosen = ready_.begin() + static_cast<std::ptrdiff_t>(rng_.below(ready_.size()));
  SimExecutor& executor = **chosen;
  for (auto& queue = executor.ready_; queue.front().gives_way > 0; queue.pop_front())
    queue.push_back({queue.front().next, queue.front().gives_way - 1});
  const std::coroutine_handle<> next = executor.ready_.front().next;
  executor.ready_.pop_front();
  if (executor.ready_.empty()) ready_.erase(chosen);
  ++steps_;
  trace_ = (trace_ ^ (static_cast<uint64_t>(now_.nanos) * 31 + executor.number_)) * 0x9e3779b97f4a7c15u;
  const SimExecutor::Running running(&executor);
  next.resume();
  now_ = now_ + kStep;
  return true;
}

bool SimScheduler::skip_idle_time(Instant until, Duration quiet) {
  const auto is_due = [&](const SimExecutor* executor) { return executor->timers_.next() <= now_ + quiet; };
  if (!ready_.empty()) return false;
  for (const Group& group : groups_)
    if (std::ranges::any_of(group.executors, is_due)) return false;
  now_ = std::max(now_, until);
  return true;
}

SimExecutor::SimExecutor(SimScheduler& scheduler, std::string name) : scheduler_(scheduler), name_(std::move(name)) {
  if (number_ % SimScheduler::kGroupSize == 0) scheduler_.groups_.emplace_back();
  group().executors.push_back(this);
}

SimExecutor::~SimExecutor() {
  std::erase(group().executors, this);
  std::erase(scheduler_.ready_, this);
}

}  // namespace ringlet::sim

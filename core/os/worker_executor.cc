// A queue that any thread may push to, timers, and a condition variable to sleep on.
#include "core/os/worker_executor.h"

#include <pthread.h>
#include <sched.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <chrono>

#include "core/base/must.h"
#include "core/os/crash_report.h"

namespace ringlet {
namespace {

constexpr Duration kTurn = millis(2);

// Whatever its nice value, a thread may finish its time slice before one that wakes up gets the processor, unless that one has a shorter
// slice. The default is at most 3 ms. Linux before 6.12 ignores the request.
void let_requests_preempt() {
  struct {  // sched_attr, which this glibc does not declare
    uint32_t size, policy;
    uint64_t flags;
    int32_t nice;
    uint32_t priority;
    uint64_t slice_ns, deadline_ns, period_ns;
  } attributes{};
  if (syscall(SYS_sched_getattr, 0, &attributes, sizeof attributes, 0) != 0 || attributes.policy != SCHED_OTHER) return;
  attributes.slice_ns = 4'000'000;
  syscall(SYS_sched_setattr, 0, &attributes, 0);
}

// All of it is best effort: a container may forbid it, and the work is then merely less polite.
void become(ThreadPriority priority) {
  if (priority == ThreadPriority::normal) return;
  constexpr int kIoprioWhoProcess = 1, kIoprioClassShift = 13, kIoprioClassBestEffort = 2, kIoprioLowest = 7;
  const auto thread_id = static_cast<id_t>(syscall(SYS_gettid));
  // Requests go first; at 5 beside one other busy thread it is still a quarter of a processor, which writers will wait for.
  setpriority(PRIO_PROCESS, thread_id, priority == ThreadPriority::idle ? 19 : 5);
  let_requests_preempt();
  syscall(SYS_ioprio_set, kIoprioWhoProcess, 0, kIoprioClassBestEffort << kIoprioClassShift | kIoprioLowest);
}

}  // namespace

WorkerExecutor::WorkerExecutor(const Clock& clock, std::string name, ThreadPriority priority)
    : clock_(clock), name_(std::move(name)), priority_(priority), turn_started_(clock.now()) {
  thread_ = std::thread([this] { run(); });
}

WorkerExecutor::~WorkerExecutor() {
  stop();
  thread_.join();
}

void WorkerExecutor::post(std::coroutine_handle<> next) {
  if (is_current()) {
    ready_.push_back(next);
    return;
  }
  if (!posted_.push(next)) return;  // whoever made it non-empty wakes the worker
  const std::lock_guard lock(mutex_);
  wake_.notify_one();
}

bool WorkerExecutor::yield_due() const { return clock_.now() - turn_started_ > kTurn; }

void WorkerExecutor::stop() {
  const std::lock_guard lock(mutex_);
  stopping_ = true;
  wake_.notify_one();
}

void WorkerExecutor::run() {
  pthread_setname_np(pthread_self(), name_.substr(0, 15).c_str());
  become(priority_);
  const SignalStack signal_stack;
  const Running running(this);
  while (true) {
    take_ready();
    if (ready_.empty()) {
      if (stopping_ && posted_.empty()) return;
      wait_for_work();
      continue;
    }
    const std::coroutine_handle<> next = ready_.front();
    ready_.pop_front();
    turn_started_ = clock_.now();
    next.resume();
  }
}

void WorkerExecutor::take_ready() {
  posted_.take_all([this](std::coroutine_handle<> handle) { ready_.push_back(handle); });
  const Instant now = clock_.now();
  while (const auto due = timers_.pop_due(now)) ready_.push_back(due);
}

void WorkerExecutor::wait_for_work() {
  std::unique_lock lock(mutex_);
  const auto has_work = [this] { return stopping_ || !posted_.empty(); };
  if (timers_.next() == kNever) {
    wake_.wait(lock, has_work);
  } else {
    wake_.wait_for(lock, std::chrono::nanoseconds((timers_.next() - clock_.now()).nanos), has_work);
  }
}

}  // namespace ringlet

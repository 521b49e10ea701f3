// Keeps requests for the node's state from waiting forever behind a disk that hangs. The health monitor asks the disk once a second, so
// a monitor that has fallen behind shows that such a request would wait too. On shard 0's executor.
#pragma once

#include <memory>
#include <optional>

#include "core/env/task_group.h"
#include "core/features/health/health_monitor.h"

namespace ringlet::http {

bool is_disk_late(const Clock& clock, const HealthMonitor& monitor);  // a request should do without it if it can
bool is_disk_hung(const Clock& clock, const HealthMonitor& monitor);

class HungDiskGuard {
 public:
  HungDiskGuard(const Clock& clock, const HealthMonitor& monitor) : clock_(clock), monitor_(monitor) {}

  // The result of `work`, or Errc::unavailable once the disk counts as hung. Work that has started then continues until join(), so it
  // must not refer to the request. None starts while the disk is late, which limits how much can be left waiting.
  template <class T>
  Task<Result<T>> run(Task<Result<T>> work) {
    const Instant begun = clock_.now();
    while (is_disk_late(clock_, monitor_)) CO_TRY_STATUS(co_await wait_briefly(begun));
    const auto outcome = std::make_shared<std::optional<Result<T>>>();
    running_.spawn(finish(std::move(work), outcome));
    while (!*outcome) CO_TRY_STATUS(co_await wait_briefly(begun));
    co_return std::move(**outcome);
  }
  Task<void> join() { return running_.join(); }

 private:
  template <class T>
  Task<void> finish(Task<T> work, std::shared_ptr<std::optional<T>> outcome) {
    outcome->emplace(co_await std::move(work));
    finished_.notify_all();
  }
  Task<Status> wait_briefly(Instant begun);

  const Clock& clock_;
  const HealthMonitor& monitor_;
  Event finished_;
  TaskGroup running_;
};

}  // namespace ringlet::http

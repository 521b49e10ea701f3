// Visits run on the shards themselves, behind the requests that wait there.
#include "cli/serve/watchdog.h"

#include "core/os/run_and_wait.h"

namespace ringlet::cli {
namespace {

Task<void> visit(const std::vector<Executor*>& shards) {
  Executor& home = *Executor::current();
  for (Executor* shard : shards) co_await shard->hop();
  co_await home.hop();
}

}  // namespace

Watchdog::Watchdog(const ServiceManager& manager, std::vector<Executor*> shards)
    : manager_(manager), shards_(std::move(shards)) {
  if (const auto period = manager.watchdog_period()) thread_ = std::thread([this, period] { watch(*period); });
}

Watchdog::~Watchdog() {
  {
    const std::lock_guard lock(mutex_);
    ending_ = true;
  }
  ended_.notify_one();
  if (thread_.joinable()) thread_.join();
}

void Watchdog::watch(std::chrono::microseconds period) {
  std::unique_lock lock(mutex_);
  while (!ending_) {
    lock.unlock();
    run_and_wait(*shards_.front(), visit(shards_));
    manager_.tell("WATCHDOG=1");
    lock.lock();
    ended_.wait_for(lock, period, [this] { return ending_; });
  }
}

}  // namespace ringlet::cli

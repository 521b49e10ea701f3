// Watchdog: a thread that visits every shard in turn and tells the service manager that the node is alive once all have answered. Where
// a shard hangs, nothing is told, and the manager restarts the node. There is no thread where the manager does not ask.
#pragma once

#include <condition_variable>
#include <mutex>
#include <thread>
#include <vector>

#include "cli/serve/service_manager.h"
#include "core/env/executor.h"

namespace ringlet::cli {

class Watchdog {
 public:
  Watchdog(const ServiceManager& manager, std::vector<Executor*> shards);  // both outlive this
  ~Watchdog();  // the shards still run: a visit under way is waited for

 private:
  void watch(std::chrono::microseconds period);

  const ServiceManager& manager_;
  const std::vector<Executor*> shards_;
  std::mutex mutex_;
  std::condition_variable ended_;
  bool ending_ = false;
  std::thread thread_;
};

}  // namespace ringlet::cli

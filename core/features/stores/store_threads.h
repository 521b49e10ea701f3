// StoreThreads: the threads on which calls to stores block, so that a slow server delays neither another store nor the node's other work.
//
// Always holds
//   - uses with the same name that overlap share one thread, and uses with different names do not, up to kStoreThreadsMax names at once
//   - a thread starts when it is first needed, so a node without stores has none
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "core/env/executor.h"

namespace ringlet {

inline constexpr size_t kStoreThreadsMax = 8;

class StoreThreads {
 public:
  using Start = std::function<std::unique_ptr<Executor>()>;
  using Lease = std::shared_ptr<Executor>;  // the use lasts as long as this, which must not outlive the threads

  explicit StoreThreads(Start start) : start_(std::move(start)) {}
  Lease lease(const std::string& name);  // on shard 0

 private:
  struct Thread {
    std::unique_ptr<Executor> executor;
    std::string name;
    std::weak_ptr<Executor> use;
  };

  const Start start_;
  std::vector<Thread> threads_;
};

// Without `threads`, as in the simulator, every use gets `otherwise`.
StoreThreads::Lease lease_store_thread(StoreThreads* threads, const std::string& name, Executor& otherwise);

}  // namespace ringlet

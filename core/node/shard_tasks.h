// ShardTasks: owns a node's short background tasks, each in a group of the shard that it was spawned on.
#pragma once

#include <vector>

#include "core/env/env.h"
#include "core/env/task_group.h"

namespace ringlet {

class ShardTasks {
 public:
  explicit ShardTasks(const Env& env) : executors_(env.shards), groups_(env.shards.size()) {}

  void spawn(Task<void> task);  // from any shard's executor
  Task<void> join();            // waits for the tasks of one shard after the other

 private:
  const std::vector<Executor*> executors_;
  std::vector<TaskGroup> groups_;
};

}  // namespace ringlet

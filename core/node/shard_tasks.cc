// A TaskGroup belongs to one executor, so each group is used only on its own shard.
#include "core/node/shard_tasks.h"

#include <algorithm>

#include "core/env/run_on.h"

namespace ringlet {

void ShardTasks::spawn(Task<void> task) {
  const auto here = std::ranges::find(executors_, Executor::current());
  MUST(here != executors_.end());
  groups_[static_cast<size_t>(here - executors_.begin())].spawn(std::move(task));
}

Task<void> ShardTasks::join() {
  for (size_t shard = 0; shard < groups_.size(); ++shard) {
    const auto wait = [&] { return groups_[shard].join(); };
    co_await run_on(*executors_[shard], wait);
  }
}

}  // namespace ringlet

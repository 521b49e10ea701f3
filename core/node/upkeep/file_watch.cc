// Asks those who have files to look after them, one after the other.
#include "core/node/upkeep/file_watch.h"

namespace ringlet {

constexpr Duration kLookEvery = seconds(5);

FileWatch::FileWatch(Env& env, CommitLog& log, Shards& shards, Backups& backups)
    : PeriodicService(env.clock, kLookEvery, PeriodicTask::FirstRun::after_pause),
      log_(log),
      shards_(shards),
      backups_(backups) {}

Task<void> FileWatch::run() {
  (void)co_await log_.look_after_files();
  co_await backups_.look_after_files();
  auto ask = [this](Shard& shard) -> Task<Status> {
    co_await shard.engine.look_after_files(task().stop_flag());
    co_return Status{};
  };
  (void)co_await shards_.run_on_all(ask);
}

}  // namespace ringlet

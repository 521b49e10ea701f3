// Shard: one core's share of the node: its executor, its engine, its clock and locks. Nothing in it is touched by another
// thread; who needs it hops over with Shards::run_on.
#pragma once

#include <atomic>
#include <memory>
#include <type_traits>
#include <vector>

#include "core/base/limits.h"
#include "core/data/shard_of.h"
#include "core/storage/engine.h"
#include "core/storage/shard/key_locks.h"
#include "core/storage/shard/request_counts.h"
#include "core/storage/shard/shard_horizons.h"
#include "core/time/future_data_hint.h"
#include "core/time/timestamp_policy.h"

namespace ringlet {

struct Shard {
  Shard(Env& env, ShardId shard, uint16_t shard_count, LocalStore& local, EngineOptions options)
      : id(shard),
        executor(*env.shards[shard.raw]),
        engine(env, shard, shard_count, local, options),
        stamps(env.clock, shard, shard_count, &executor),
        timestamps(env.clock, stamps) {}

  const ShardId id;
  Executor& executor;
  Engine engine;
  KeyLocks locks;
  Stamps stamps;
  TimestampPolicy timestamps;
  RequestCounts requests;             // that arrived here
  ShardHorizons horizons;             // of tables with retention
  SchemaRef schema;                   // the newest snapshot; requests keep the one they began with
  std::atomic<uint32_t> visitors{0};  // requests of other shards that are here or on their way: bounded
};

class TableWatch;
class TableReplacement;

// Only for core/replication/series/table_watch.h.
struct TableWatches {
  std::atomic_flag busy;  // guards both lists
  std::vector<TableWatch*> watches;
  std::vector<const TableReplacement*> replacements;
};

// All shards of the node. A request that arrives on one shard for another hops once, works there, and hops back.
class Shards {
 public:
  explicit Shards(std::vector<std::unique_ptr<Shard>> shards) : shards_(std::move(shards)) {}

  uint16_t count() const { return static_cast<uint16_t>(shards_.size()); }
  Shard& operator[](ShardId id) { return *shards_[id.raw]; }
  ShardId owner_of(Token token) const { return shard_of(token, count()); }

  // Runs `work(Shard&)`, which returns a Task<Result<...>>, on that shard and resumes here. `work` outlives the call.
  // Errc::overloaded when too many others are on their way there.
  template <class Work>
  auto run_on(ShardId id, Work& work) -> std::invoke_result_t<Work&, Shard&> {
    Shard& shard = *shards_[id.raw];
    if (shard.executor.is_current()) co_return co_await work(shard);
    Executor& home = *Executor::current();
    if (shard.visitors.fetch_add(1, std::memory_order_relaxed) >= kShardRequestsMax) {
      shard.visitors.fetch_sub(1, std::memory_order_relaxed);
      co_return fail(Errc::overloaded,
                     "shard " + std::to_string(id.raw) + "  has too many queued requests; try again later");
    }
    co_await shard.executor.hop();
    auto result = co_await work(shard);
    shard.visitors.fetch_sub(1, std::memory_order_relaxed);
    co_await home.hop();
    co_return result;
  }

  // What must happen on every shard: no bound on visitors keeps it away, and nothing ends it half way.
  template <class Work>
  Task<void> visit_all(Work& work) {
    Executor& home = *Executor::current();
    for (const auto& shard : shards_) {
      co_await shard->executor.hop();
      co_await work(*shard);
    }
    co_await home.hop();
  }

  // On every shard, one after the other; the first error ends it.
  template <class Work>
  Task<Status> run_on_all(Work& work) {
    for (const auto& shard : shards_) CO_TRY_STATUS(co_await run_on(shard->id, work));
    co_return Status{};
  }

  TableWatches table_watches;
  FutureDataHint future_data;

 private:
  std::vector<std::unique_ptr<Shard>> shards_;
};

}  // namespace ringlet

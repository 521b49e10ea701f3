// Cleanups: a node drops the rows of ranges that have gone to others. Deletions do not reach such rows any more, and are forgotten in time: were
// the range to come back to this node, the rows would be back, too.
//
//   by itself   each table of which a change of the ring has taken a range, once the ring has been the same for kCleanupAfter
//   asked       `ringlet cleanup`
// Always holds
//   - what a node holds or is getting stays, and so does what a restore or a change of replication has yet to hand to its owners
//   - a cleanup that is owed stays so over restarts and errors, until it has come to its end
// On shard 0's executor.
#pragma once

#include <set>

#include "core/catalog/catalog.h"
#include "core/env/periodic_task.h"
#include "core/replication/ring_member.h"
#include "core/storage/metadata/local_store.h"
#include "core/storage/shard/shard.h"

namespace ringlet {

class Repairs;

inline constexpr Duration kCleanupAfter = seconds(30);  // far longer than a write by the older ring can be under way

struct CleanupParts {
  Catalog& catalog;
  Shards& shards;
  std::function<bool()> is_restoring;
  NodeId self;
  const std::atomic<bool>& stopping;
  const Repairs* repairs = nullptr;  // null: the node is alone
  bool is_handed_over = false;       // by the restore that is running
};
// Errc::busy: rows have yet to be handed to their owners.
Task<Result<FileWorkReport>> clean_up(CleanupParts parts, TableRef table);

class Cleanups {
 public:
  Cleanups(Env& env, LocalStore& local, Catalog& catalog, Shards& shards, std::function<bool()> is_restoring,
           RingMember& member)
      : env_(env),
        local_(local),
        member_(member),
        task_(env.clock, PeriodicTask::kOnDemand, [this] { return run(); }),
        parts_{catalog, shards, std::move(is_restoring), member.info.host_id, task_.stop_flag()} {}

  Task<Status> open();
  void ring_changed(RingRef ring);
  void begin(Repairs& repairs);
  void stop() { task_.stop(); }
  Task<void> join() { return task_.join(); }  // once the engines have stopped, which ends their part of a cleanup

 private:
  Task<void> run();
  Task<Status> clean_up_owed();
  Task<void> store();
  void report_old_rows();

  Env& env_;
  LocalStore& local_;
  RingMember& member_;
  PeriodicTask task_;
  bool is_stored_ = true;
  CleanupParts parts_;
  RingRef ring_;  // by which owed_ was worked out; null: this node has not been in one
  std::set<TableId> owed_;
  RingVersion clean_ring_{0};       // the newest under which no cleanup was owed
  Duration delay_ = kCleanupAfter;  // doubles after each failure
  Instant due_ = kNever;            // of the next attempt; kNever: the delay has not begun
};

}  // namespace ringlet

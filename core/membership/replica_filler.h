// ReplicaFiller: copies rows and Paxos state to the replicas that a change of replication has added, and then lets them serve reads
// (core/replication/rules/replication_change.h).
//
// Always holds
//   - only the node that leads the catalog does this, and the next leader starts again
//   - the second command is proposed against the catalog that the copy was made under, so it is void after any change of the ring
//   - a join, a replacement, a token move or the removal of a dead node goes first. A node that leaves waits for the copy
// On shard 0's executor.
#pragma once

#include <functional>

#include "core/catalog/catalog.h"
#include "core/env/periodic_task.h"
#include "core/replication/range_transfer.h"

namespace ringlet {

class ReplicaFiller {
 public:
  ReplicaFiller(Env& env, LocalStore& local, Catalog& catalog, Replicas& replicas, std::function<bool()> is_restoring);

  void start() { task_.start(PeriodicTask::FirstRun::after_pause); }
  void look();  // call when the ring has changed, and every second
  void stop();
  Task<void> join() { return task_.join(); }

 private:
  bool leads() const;
  Task<void> run();

  Env& env_;
  LocalStore& local_;
  Catalog& catalog_;
  Replicas& replicas_;
  const std::function<bool()> is_restoring_;
  RangeTransfer transfer_;
  bool has_warned_ = false;
  PeriodicTask task_;
};

}  // namespace ringlet

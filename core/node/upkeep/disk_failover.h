// DiskFailover: in a ring of two data nodes and a witness, makes this node step aside while its commit log fails or hangs. Such a node still
// replies to heartbeats, so every quorum would wait for it. Its partner sees that it serves no clients, and marks it stale.
//
// Always holds
//   - the node steps aside only for a current partner that serves clients. Otherwise it keeps serving what it can
//   - a Raft leader hands over before its disk counts as hung, so that the takeover need not wait for an election
//   - watching a healthy log writes nothing to the disk
// On shard 0's executor.
#pragma once

#include "core/catalog/catalog.h"
#include "core/env/periodic_task.h"
#include "core/membership/ring_keeper.h"
#include "core/replication/coordinator.h"
#include "core/storage/log/commit_log.h"

namespace ringlet {

class DiskFailover final : public PeriodicService {
 public:
  DiskFailover(Env& env, CommitLog& log, Catalog& catalog, Coordinator& coordinator, RingKeeper& keeper);
  Task<Status> join() override;

 private:
  Task<void> run() override;
  Task<void> probe();
  std::string fault() const;  // empty if the log works

  Env& env_;
  CommitLog& log_;
  Catalog& catalog_;
  Coordinator& coordinator_;
  RingKeeper& keeper_;
  int probe_age_ = 0;  // in runs, so that a pause of the whole process does not count
  TaskGroup probing_, handing_over_, announcing_;
};

}  // namespace ringlet

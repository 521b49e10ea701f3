// Snapshots, restores and backups. Errors are the node's. In a ring, snapshots and restores are of all its nodes; backups are this node's.
#pragma once

#include <string>

#include "core/env/task_group.h"
#include "core/node/node.h"
#include "net/admin/routes.h"

namespace ringlet::http {

class SnapshotRequests {
 public:
  explicit SnapshotRequests(Node& node) : node_(node) {}  // it outlives this
  void add_to(Routes& routes);
  Task<void> join() { return behind_.join(); }  // after the node has stopped, which ends what runs

 private:
  Task<Response> restore(const Call& call);
  Task<void> restore_behind(JsonBody body);
  Task<Response> show_restore() const;

  Node& node_;
  TaskGroup behind_;           // restores that nobody waits for
  std::string last_ = "null";  // JSON: what came of the last of them
};

}  // namespace ringlet::http

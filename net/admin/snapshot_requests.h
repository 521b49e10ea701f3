// Snapshots, restores and backups. Errors are the node's. In a ring, snapshots and restores are of all its nodes; backups are this node's.
//
//   GET    /api/v1/snapshots   what there is, on which nodes it is whole, and what runs
//   POST   /api/v1/snapshots   {"name": N (or none), "keyspace": K, "table": T} takes one
//                              {"auto_hours": N} changes how long those are kept that DROP and TRUNCATE take
//   DELETE /api/v1/snapshots   {"name": N}; "left_on": nodes that did not answer, and still have it
//   GET    /api/v1/restore     {"running": null or what runs, and how far it is, "last": null or what came of the last one that nobody
//                              waited for}
//   POST   /api/v1/restore     {"name": N, "keyspace": K, "table": T, "as": {"keyspace": K, "table": T}}
//                              "backups": true: with the backups since; "incomplete": true: though some are missing;
//                              "undo_losses": true: with what TRUNCATE and DROP took away since
//                              "waits_for" in the answer: nodes that were away, and do their part by themselves when they are back
//                              "wait": false: answers at once, and GET tells the rest
//   GET    /api/v1/backups     incremental backups: on or off, what there is, gaps
//   POST   /api/v1/backups     {"on": B} switches them
//   DELETE /api/v1/backups     {"before": NAME of a snapshot}, or {} for all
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
  Task<Response> restore(const Request& request);
  Task<void> restore_behind(std::string body);
  Task<Response> show_restore() const;

  Node& node_;
  TaskGroup behind_;           // restores that nobody waits for
  std::string last_ = "null";  // JSON: what came of the last of them
};

}  // namespace ringlet::http

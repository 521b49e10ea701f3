// HintSender: brings nodes that were away what they have missed, file by file, each until all of it has arrived.
//
// A hint whose deletion may have been forgotten since, or that is older than kHintSecondsMax, is not sent: it could bring data back. What
// a node missed that has left the ring goes to whoever holds it now.
#pragma once

#include "core/replication/repair/hints.h"
#include "core/replication/replicas.h"

namespace ringlet {

class HintSender {
 public:
  HintSender(Hints& hints, Replicas& replicas) : hints_(hints), replicas_(replicas) {}

  Task<void> keep();  // looks every second until stop(), on the executor of `replicas`
  void stop();

 private:
  Task<void> send_to(NodeId node);
  Task<void> tell_owing(NodeId node);
  Task<bool> send(NodeId node, std::vector<Hint> hints);  // false: the node is away again
  Task<void> send_one(NodeId node, Mutation mutation, bool& all);
  bool is_too_old(const Hint& hint);

  Hints& hints_;
  Replicas& replicas_;
  bool stopping_ = false;
  Event stopped_;
};

}  // namespace ringlet

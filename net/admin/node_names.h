// NodeNames: the --name of the other nodes, which the catalog does not store. On shard 0's executor.
//
// Always holds
//   - a node is asked only while it responds, and again after it has been down or after a minute
//   - a node that is down keeps the name that it last gave to this process
#pragma once

#include <map>
#include <string>

#include "core/catalog/ring.h"
#include "core/node/node.h"
#include "net/admin/routes.h"

namespace ringlet::http {

class NodeNames {
 public:
  explicit NodeNames(Node& node) : node_(node) {}
  void add_to(Routes& for_peers);

  Task<void> refresh(RingRef ring);        // waits for at most a second
  std::string of(const NodeId& id) const;  // empty: it has no --name, or has not said it

 private:
  struct Known {
    std::string name;
    Timestamp up_since{0};
    Instant due{};
  };
  Task<void> ask(NodeId peer);

  Node& node_;
  std::map<NodeId, Known> known_;
};

}  // namespace ringlet::http

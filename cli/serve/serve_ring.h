// What `ringlet serve` does for the ring: the port for peers, and the way into a ring that the node shall join.
#pragma once

#include "cli/serve/machine.h"
#include "cli/serve/serve_config.h"

namespace ringlet::cli {

// Of a node that belongs to a ring, or shall: returns when its peers can reach it and it has their schema. Before its certificates are
// read: a node that joins gets the authority for them. Of a node that is alone: nothing.
Task<Status> meet_ring(Machine& machine, const ServeConfig& config, Node& node);

// Peers see another key and certificate from now on. Blocks: for a worker.
Status renew_peer_certificate(Machine& machine, const Node& node);

// Lets others join a node that is alone. What hinders that is told in the log, and no reason not to serve.
Task<void> open_to_others(Machine& machine, const ServeConfig& config, Node& node);

}  // namespace ringlet::cli

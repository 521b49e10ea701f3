// The receiving end of uplinks from other Ringlets: it serves the calls `blocks` and `columns`.
//
// Always holds
//   - a block's batches go to the query processor under the caller's role, like BATCH messages. There is no other way into a table
//   - a block is decoded only once its shard's request memory has room for it
//   - only a site may send a list of columns, and only for its keyspaces
#pragma once

#include <functional>
#include <string>

namespace ringlet {

class Node;

// Called on shard 0 for a block with rows below a retention horizon.
using OnDiscard = std::function<void(const std::string& site, const std::string& warning)>;
void serve_intake(Node& node, OnDiscard on_discard = {});  // before the node accepts clients

}  // namespace ringlet

// The receiving end of uplinks from other Ringlets: it serves the calls `blocks` and `columns`.
//
// Always holds
//   - a block's batches go to the query processor under the caller's role, like BATCH messages. There is no other way into a table
//   - a block is decoded only once its shard's request memory has room for it
//   - only a site may send a list of columns, and only for its keyspaces
#pragma once

namespace ringlet {

class Node;

void serve_intake(Node& node);  // before the node accepts clients

}  // namespace ringlet

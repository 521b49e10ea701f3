// Which nodes of the ring have a disk that would keep a request waiting. This node knows that of itself. Of a peer it learns it from
// heartbeats, or from a request that the peer left unanswered, and all shards share what one has learned.
//
// Always holds
//   - it decides only the order in which replicas are asked. A stalled node still gets every write, and serves if no other can
//   - a mark expires by itself, so one that a change of the ring has shifted to another node does no harm
#pragma once

#include "core/replication/shard_context.h"

namespace ringlet {

void note_stalled(const ShardContext& context, NodeIndex peer);
bool is_stalled(const ShardContext& context, const Ring& ring, NodeIndex node);
bool is_own_disk_stalled(const ShardContext& context);

}  // namespace ringlet

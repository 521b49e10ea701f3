// Stamp gossip: heartbeats and pages carry the newest timestamp that a node's clock has assigned, so that each node can tell timestamps
// from the ring's clocks apart from those that clients chose. RingMember::newest_stamp holds the result and only rises.
#pragma once

#include "core/replication/shard_context.h"

namespace ringlet {

Timestamp newest_local_stamp(const ShardContext& context);  // of all shards of this node

// Believes a peer only up to kClocksApartMicros ahead of this node's clock.
void record_peer_stamp(ShardContext& context, Timestamp newest);

// Records a peer's clock or timestamp. One that is in this node's future shows for a few heartbeats that a peer is ahead.
void record_peer_time(const ShardContext& context, Timestamp time);
// Whether a peer is ahead, and the timestamp that a replica asks for is believable.
bool follows_peer_to(const ShardContext& context, Timestamp needed);

// Rows from a read do not say who assigned their timestamps. Marks those that a clock may have assigned, so that later writes to the
// replica that receives `copy` get higher ones.
void mark_clock_stamps(const ShardContext& context, Mutation& copy);

}  // namespace ringlet

// What a heartbeat carries. The sender builds a Greeting, the receiver answers with a Welcome, and the sender applies that.
// failure_detector.h decides when heartbeats are sent and what a missing reply means.
#pragma once

#include "core/replication/rules/peer_health.h"
#include "core/replication/shard_view.h"

namespace ringlet {

Greeting make_greeting(const ShardContext& context, const Ring& ring);

// On the receiver. Records the sender's address and generations, and returns the encoded Welcome.
Task<Bytes> answer_greeting(ShardContext& context, const ShardView& view, NodeId sender, Greeting greeting,
                            RingVersion sender_ring, CacheHeat heat);

// On the sender. Applies what concerns this node, and returns what the peer reports about itself.
PeerReport apply_welcome(ShardContext& context, const Welcome& welcome);

// On shard 0: this directory is a copy from before the generation `lacking`, or from within it if its age is not known. The node then
// fetches what it lacks, unless the copy is so old that it could bring deleted rows back.
void declare_older_copy(const ShardContext& context, Timestamp lacking, bool is_age_known);

}  // namespace ringlet

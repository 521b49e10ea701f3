// What a heartbeat carries. The sender builds a Greeting, the receiver answers with a Welcome, and the sender applies that.
// failure_detector.h decides when heartbeats are sent and what a missing reply means.
#pragma once

#include "core/cluster/shard_view.h"
#include "core/ring/peer_health.h"

namespace ringlet {

Greeting make_greeting(const ShardContext& context, const Ring& ring);

// On the receiver. Records the sender's address and generations, and returns the encoded Welcome.
Task<Bytes> answer_greeting(ShardContext& context, const ShardView& view, NodeId sender, Greeting greeting,
                            RingVersion sender_ring);

// On the sender. Applies what concerns this node, and returns what the peer reports about itself.
PeerReport apply_welcome(ShardContext& context, const Welcome& welcome);

}  // namespace ringlet

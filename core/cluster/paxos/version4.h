// The adapter for rings that are not yet finalized to format version 2, and may hold nodes of release 0.1.0. There a Paxos step is a
// message of its own (kinds 11 and 12 of rpc/messages.h), which can neither read rows nor keep a promise.
//
// Both forms run the same protocol on the same stored state, so a ring may be finalized between any two steps.
#pragma once

#include "core/cluster/paxos/step_batcher.h"

namespace ringlet {

class ReplicaService;

Task<Result<paxos::Answer>> send_version4_step(PeerClient& peers, const RingNode& peer, EncodedStep step,
                                               Instant deadline);

// Returns the encoded reply.
Task<Result<Bytes>> serve_version4_step(ReplicaService& service, const ShardView& view, const paxos::Request& step,
                                        const RequestContext& request);

}  // namespace ringlet

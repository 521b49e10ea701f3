// The adapter for rings that are not yet finalized to format version 2, and may hold nodes of release 0.1.0. It is the only code that sends
// or serves kinds 1, 10, 11 and 12 of messages.h. There, a write that may wait is a message of its own. So is a Paxos step, which can neither
// read rows nor keep a promise.
//
// Both forms run the same protocols on the same stored state, so a ring may be finalized between any two messages.
#pragma once

#include "core/replication/rpc/peer_client.h"

namespace ringlet {

bool speaks_version4(const ShardContext& context);

// Returns what a batch of this one write would.
Task<Result<WritesTaken>> send_version4_write(PeerClient& peers, const RingNode& peer, SharedBytes message,
                                              Instant deadline, Traffic traffic);
Task<Result<paxos::Answer>> send_version4_step(PeerClient& peers, const RingNode& peer, KnownVersions known,
                                               const paxos::Request& step, Instant deadline);

// These return the encoded reply.
Bytes version4_reply(const KnownVersions& known, Timestamp above);
Bytes version4_reply(const KnownVersions& known, const paxos::Request& step, const paxos::Answer& answer);

}  // namespace ringlet

// The adapter for rings that are not finalized yet, and may hold nodes of earlier releases. Other code does not know what those send.
//
//   release 0.1.0   knows neither check-ins nor version messages. A write that may wait is a message of its own, and so is a Paxos step,
//                   which can neither read rows nor keep a promise: kinds 1, 10, 11 and 12 of messages.h
//   release 0.2.0   has no status in its check-ins, so generations travel in heartbeats, and its version must be polled
//
// Both forms run the same protocols on the same stored state, so a ring may be finalized between any two messages.
#pragma once

#include "core/catalog/format_version.h"
#include "core/replication/rpc/peer_client.h"

namespace ringlet {

// --- release 0.1.0 ---------------------------------------------------------------------------------------------------

// Whether this is how it replies to a message with a tag that it does not know.
bool is_first_release_rejection(BytesView reply);
// Whether a member may be a node of it. If not, that reply means that the request was corrupt.
bool may_have_first_release(FormatVersion active);
Bytes first_release_removal();  // the reply from which it learns that the ring was recovered without it

bool speaks_version4(const ShardContext& context);

// Returns what a batch of this one write would.
Task<Result<WritesTaken>> send_version4_write(PeerClient& peers, const RingNode& peer, SharedBytes message,
                                              Instant deadline, Traffic traffic);
Task<Result<paxos::Answer>> send_version4_step(PeerClient& peers, const RingNode& peer, KnownVersions known,
                                               const paxos::Request& step, Instant deadline);

// These return the encoded reply.
Bytes version4_reply(const KnownVersions& known, Timestamp above);
Bytes version4_reply(const KnownVersions& known, const paxos::Request& step, const paxos::Answer& answer);

// --- release 0.2.0 and earlier ---------------------------------------------------------------------------------------

bool all_send_status(FormatVersion active);         // in their check-ins, with their generation and their version
bool all_fold_series(const ShardContext& context);  // otherwise peers are asked for rows
bool all_test_fields(const ShardContext& context);  // in such a fold; likewise
bool all_report_heat(const ShardContext& context);  // of their caches; otherwise a cold node spares only itself
bool all_take_blocks(const ShardContext& context);  // otherwise readings travel as mutations

GenerationList generations_for_greeting(const ShardContext& context);  // empty if no member needs them
// On the receiver of a greeting: the generation that the sender has lost, or 0.
Task<Timestamp> compare_greeted_generations(ShardContext& context, NodeId sender, GenerationList generations);

}  // namespace ringlet

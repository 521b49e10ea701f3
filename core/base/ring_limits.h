// Bounds of what the nodes of a ring share and say to each other; the rest is in limits.h.
#pragma once

#include <cstddef>
#include <cstdint>

#include "core/base/limits.h"

namespace ringlet {

inline constexpr size_t kRingNodesMax = 256;        // of all data centres: no further node may join
inline constexpr size_t kRingTokensMax = 1u << 16;  // of all nodes: the same

// --- Raft (core/catalog/raft/raft.h) ---------------------------------------------------------------------------------------------
inline constexpr size_t kRaftEntriesAtOnceMax = 1024;          // in one message
inline constexpr size_t kRaftBytesAtOnceMax = 1u << 20;        // the same, but for a single larger entry
inline constexpr size_t kRaftUncommittedBytesMax = 16u << 20;  // of a leader without a majority: no further proposals
inline constexpr size_t kRaftTailEntries = 64;   // kept in memory for members a little behind; others get snapshots
inline constexpr int64_t kRaftTickMillis = 100;  // raft.h says how many make a heartbeat, and an election
inline constexpr int64_t kRaftMessageMillisMax = 1000;  // on its way: then it is lost
inline constexpr size_t kRaftHeardMax = 64;             // messages that wait while others are stored: more are lost

// --- changes of schema and roles (core/catalog/catalog.h) --------------------------------------------------------------------
inline constexpr int64_t kCatalogSecondsMax = 8;      // that a majority is waited for: drivers give up after ten
inline constexpr int64_t kCatalogRetryMillis = 2000;  // without news a change is proposed again
// --- messages --------------------------------------------------------------------------------------------------------
inline constexpr size_t kPeerMessageBytesMax = 17u << 20;  // the largest mutation and its header: more is Invalid
inline constexpr size_t kPeerBytesMax = 34u << 20;         // of requests under way to one peer: Overloaded
inline constexpr size_t kPeerRequestsMax = 2048;           // of one shard under way to one peer: the same
inline constexpr size_t kCopyWritesAtOnce = kPeerRequestsMax / 4;  // of one repair or transfer: further ones wait
inline constexpr size_t kTripBytes =
    32u << 10;  // of small writes in one message: it ends after the one that reaches this
inline constexpr int64_t kTripDeadlinesApartMillis = 100;  // of the writes in one message
// Of memory, for writes that their clients have an answer to and one peer has not taken yet: further ones become hints.
inline constexpr size_t kPeerLagBytesMax = 4u << 20;
// Of one shard's read repairs that go on behind their reads: further reads wait for theirs.
inline constexpr size_t kRepairBehindBytesMax = 2u << 20;
inline constexpr size_t kPeerPageBytes = 128u << 10;  // a page of a replica ends after the row that reaches this
inline constexpr int64_t kPeerSecondsMax = 10;        // that a replica is waited for, where the request has more time
inline constexpr int64_t kPeerGreetingMillis =
    1000;                                      // so often who does not answer is greeted; two in vain: it is down
inline constexpr int64_t kPeerNewsMillis = 5;  // so often a node looks whether a change of ring or schema has arrived
inline constexpr int64_t kBatchHeldSeconds = 15;  // a logged batch of another node, without its end: finished here then
inline constexpr int64_t kBatchHolderMillis = 50;  // that the second holder of a logged batch is waited for
static_assert(kPeerSecondsMax < kBatchHeldSeconds);
inline constexpr size_t kPeerConnectionsMax = 1024;  // of each shard: further ones are closed
inline constexpr int64_t kPeerSilenceSeconds = 5;  // a connection whose peer leaves what was sent unanswered is broken
inline constexpr int kPeerReadRoundsMax = 3;  // of asking, while replicas differ and cannot be written to: a timeout

// --- hints: writes that a node has missed ----------------------------------------------------------------------------
inline constexpr uint64_t kHintBytesMax = 128u
                                          << 20;  // on the disk, for all nodes: later ones are forgotten, and counted
inline constexpr uint64_t kHintFileBytes = 1u << 20;  // about: read whole when its node is back
inline constexpr size_t kHintBytesAtOnce =
    3u << 20;                                     // in memory, and one hint more: later ones are forgotten, and counted
inline constexpr int64_t kHintSyncMillis = 1000;  // so long hints are gathered for one sync, unless they fill a file
inline constexpr int64_t kHintSecondsMax = 3 * 3600;          // older ones are not sent: their node needs a repair
inline constexpr size_t kHintsSentAtOnce = 32;                // to a node that is back
inline constexpr uint64_t kHintBytesPerSecondMax = 8u << 20;  // the same
static_assert(kHintFileBytes < kHintBytesAtOnce);

static_assert(kMutationBytesMax < kPeerMessageBytesMax && kPeerMessageBytesMax <= kPeerBytesMax);

}  // namespace ringlet

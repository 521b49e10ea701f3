// RingMember: this node in a ring of several, as all of its shards know it.
#pragma once

#include <array>
#include <atomic>
#include <functional>
#include <memory>
#include <vector>

#include "core/base/ring_limits.h"
#include "core/env/byte_semaphore.h"
#include "core/replication/generations.h"
#include "core/replication/paxos/paxos_acceptor.h"
#include "core/replication/repair/hints.h"
#include "core/replication/rpc/peer_places.h"
#include "core/replication/rpc/peer_work.h"
#include "core/replication/rules/disk_level.h"
#include "core/replication/rules/node_info.h"
#include "core/storage/metadata/disk_reserve.h"

namespace ringlet {

// Is awaited before streaming or repair writes these to a node, on the executor of the caller. They outlive the call.
using CopyObserver = std::function<Task<void>(NodeId to, const std::vector<Mutation>& mutations)>;

class Catalog;
class DiskTimer;
class TraceSession;
class PeerFence;

struct RingMember {
  RingMember(Env& env, const NodeInfo& own, PaxosMedium medium, const DiskReserve& reserve, const DiskTimer& timer,
             const Catalog& shared)
      : info(own),
        space(reserve),
        disk_timer(timer),
        catalog(shared),
        paxos(medium),
        places(env),
        hints(env, &reserve),
        generations(env, own.counter_epoch),
        work(env.shards.size()),
        large_requests(*env.shards.front(), own.mutation_bytes_max()),
        large_messages(*env.shards.front(), own.mutation_bytes_max()) {}
  const NodeInfo& info;
  const DiskReserve& space;
  const DiskTimer& disk_timer;
  const Catalog& catalog;  // for its format(), which gates new messages
  const PaxosMedium paxos;
  PeerPlaces places;
  Hints hints;
  Generations generations;
  PeerFence* fence = nullptr;  // set before the node takes part
  CopyObserver before_copy;    // set before the node takes part; may be empty
  std::function<std::unique_ptr<TraceSession>(const Uuid& session)> join_trace;  // set before the node takes part
  // The newest ring that any shard has heard of. Who takes over a range reads it under that one: what a shard has done under an older one
  // counts only where it was done before this rose.
  std::atomic<uint64_t> newest_ring{0};
  std::atomic<int64_t> newest_stamp{0};              // that a clock has made, as peers have told
  std::atomic<int64_t> peer_ahead_until{INT64_MIN};  // an Instant, see stamp_gossip.h
  std::atomic<bool> owes_repair{false};              // a peer has said so, and waits until that is on the medium
  std::atomic<bool> has_unhinted_write{false};       // a replica may have missed a write for which there is no hint
  std::atomic<uint16_t> thousandths{0};              // of what this node has to bring
  std::atomic<bool> has_failing_log{false};          // see core/node/upkeep/disk_failover.h
  std::atomic<bool> serves_clients{false};           // its port for CQL takes connections
  std::atomic<bool> is_too_old{false};               // its data directory, a copy: the node counts as let go
  std::atomic<bool> was_let_go{false};               // while it did not answer: a peer with a newer ring has said so
  std::atomic<bool> is_cut_off{false};               // from peers that may still be serving
  std::atomic<bool> has_diverged{false};             // two members' catalogs contradict each other
  std::atomic<bool> wants_progress{false};           // the next durable write calls PeerFence::announce_progress()
  bool counts_for_quorums() const {
    return !has_diverged.load(std::memory_order_relaxed) && !generations.has_to_fetch();
  }
  // Rows of ranges that have gone to others, and logged batches that are half done: no repair brings deletions to either.
  bool holds_old_writes(RingVersion ring) const { return has_left_batches || cleaned_up_ring < ring.raw; }
  std::atomic<bool> has_left_batches{true};
  std::atomic<uint64_t> cleaned_up_ring{0};  // the newest under which no cleanup was owed
  std::atomic<uint32_t> cleanups_running{0};
  std::atomic<DiskLevel> own_disk{};
  std::array<std::atomic<DiskLevel>, kRingNodesMax>
      disks{};  // by NodeIndex of the newest ring, as of the last greetings
  std::array<std::atomic<int64_t>, kRingNodesMax> stalled_until{};  // likewise; see stalled_nodes.h
  std::vector<PeerWork> work;                                       // by shard, each on its shard's executor
  ByteSemaphore large_requests;                                     // that this node coordinates (replication_load.h)
  ByteSemaphore large_messages;                                     // that it serves (core/env/large_message.h)
};

}  // namespace ringlet

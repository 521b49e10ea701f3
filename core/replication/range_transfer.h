// RangeTransfer: brings data to those who will own it, where a node joins or leaves, while everybody goes on writing. New writes reach them
// already; what was written before is read from those who own it, a page at a time, as a majority of them holds it, deletions included. So is
// what a majority knows of conditional writes, or the next one could miss them.
//
// A transfer that was interrupted goes on where it was, after a restart from some seconds before: written twice a row does no harm. Under
// another version of the ring the receiver may have missed writes, as a joining node does that was paused. It then compares digests of
// what it had fetched, and fetches only the pages that differ.
// On shard 0's executor.
#pragma once

#include <map>
#include <optional>

#include "core/replication/repair/transfer_marks.h"
#include "core/replication/replicas.h"
#include "core/storage/metadata/local_store.h"

namespace ringlet {

class RangeTransfer {
 public:
  // All tables of the schema, as far as earlier calls for this version of the ring have not brought them. Nobody waits for owners that are
  // said to be dead; what those alone had is lost. Errc::stale_ring: there is a newer ring.
  Task<Status> bring_all(Replicas& replicas, LocalStore& local, RingRef ring, SchemaRef schema);
  // What this node holds of the table, and others own, goes to those: a restore has brought it. With `former`, only what this node owns
  // under that replication.
  Task<Status> give_away(Replicas& replicas, TableId table, const std::map<std::string, std::string>* former = nullptr);
  // Sends what this node holds of the table to every other owner, also where this node is one: a restore from another ring has brought it.
  Task<Status> give_to_all_owners(Replicas& replicas, TableId table);
  // Sends this node's Paxos state of every keyspace with several replicas to the other of two data nodes.
  Task<Status> send_paxos_state(Replicas& replicas, RingRef ring, NodeIndex to, Token first, Token last);
  // Learns what the acceptors of `from` know of the keyspaces with this placement. `command` reads paxos_table().
  Task<Status> fetch_paxos_state(Replicas& replicas, const Placement& placement, NodeIndex from, PageCommand command);
  void stop() { stopping_ = true; }
  double done() const {
    return wanted_ == 0 ? 0 : (static_cast<double>(brought_) + of_next_) / static_cast<double>(wanted_);
  }
  void forget_progress() {  // of a transfer that has ended
    wanted_ = brought_ = 0;
    of_next_ = 0;
  }
  bool has_lost() const { return has_lost_; }

 private:
  struct Range {
    PlacementRef placement;
    ReplicaNodes nodes;
    Consistency level;
    bool compares_first = false;  // this node is the only receiver, and has fetched some of the range before
  };
  Task<Status> bring_table(Replicas& replicas, PlacementRef placement, TableId table, TransferMark& mark,
                           TransferMark earlier);
  void restart_marks(RingVersion ring);
  Task<Status> bring_agreements(Replicas& replicas, PlacementRef placement, SchemaRef schema);
  Task<Status> teach_from(Replicas& replicas, const Placement& placement, NodeIndex from,
                          std::span<const NodeIndex> pupils, const Schema& schema, PageCommand command);
  Task<Status> bring_range(Replicas& replicas, const Range& range, PageCommand command, TransferMark* mark = nullptr);
  Task<void> keep_rate(Replicas& replicas, const Placement& placement, Instant began, uint64_t bytes);
  Task<void> store_marks(Replicas& replicas);

  LocalStore* local_ = nullptr;  // null: the marks have not been read yet
  TransferMarks marks_;
  std::map<uint64_t, TransferMark> earlier_;  // the furthest marks under earlier versions of the ring
  Instant store_at_{};
  size_t brought_ = 0, wanted_ = 0;  // tables
  double of_next_ = 0;               // the share of a further table
  bool has_lost_ = false, stopping_ = false;
};

}  // namespace ringlet

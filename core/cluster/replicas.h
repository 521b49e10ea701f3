// Replicas: every copy of the ring's data, as one shard reaches them: this node's without encoding anything, the others' through
// messages. Also what this node answers to its peers.
//
// Always holds
//   - nobody answers under another version of the ring than the one that was asked under: who is behind catches up first, and who asked
//     under an older one asks anew (Errc::stale_ring), by what the newer one says, also where it was heard of meanwhile. So nothing is written or
//     read by two views of who owns what, and who takes over a range finds there all that was acknowledged
//   - what still runs when a client has its answer belongs to behind(), and has a deadline of its own
// The shard's executor only.
#pragma once

#include <string>

#include "core/cluster/driver_order.h"
#include "core/cluster/large_turns.h"
#include "core/cluster/replica.h"
#include "core/cluster/ring_member.h"
#include "core/cluster/rpc/messages.h"
#include "core/cluster/rpc/row_trips.h"
#include "core/cluster/rpc/write_trips.h"
#include "core/env/env.h"
#include "core/env/task_group.h"
#include "core/ring/peer_health.h"
#include "core/ring/placement.h"
#include "core/ring/speculation.h"

namespace ringlet {

// What one copy answers to a read: its page, or the digest where that was asked for.
using ReplicaAnswer = std::variant<ReplicaPage, PageDigest>;

// A write on its way to several replicas: encoded once.
struct ReplicatedMutation {
  Mutation mutation;
  Bytes message;
  RingVersion under{};                         // of the ring
  std::optional<paxos::ProposalId> decided{};  // it was, by Paxos
};

// A request of Paxos on its way to several acceptors, under one version of the ring.
struct ReplicatedRequest {
  paxos::Request request;
  KnownVersions known;
  Bytes message;
};

class Replicas {
 public:
  Replicas(Env& env, Shards& shards, ShardId home, RingMember& member)
      : env_(env),
        shards_(shards),
        home_(home),
        member_(member),
        dice_(env.rng.stream("replicas-" + std::to_string(home.raw))) {}
  void set_ring(RingRef ring);
  Task<void> stop();  // until nothing runs on behind answered requests. REQUIRES: the Net has stopped

  // Whose data is where. Null for tables that each node has for itself. Hold it while the request lasts.
  PlacementRef placement_of(const TableId& table);
  TableRef table(const TableId& id) { return home().schema->table(id); }
  const RingRef& ring() const { return ring_.ring(); }
  Status is_member(
      Consistency level) const;  // Errc::unavailable once this node has left its ring: its peers hear it no more
  // Asks all peers once, before the first client does. True: this node was let go while it was away.
  Task<bool> ask_whether_let_go();
  bool has_caught_up() const { return !is_behind(newest_told_); }  // with what its peers have told of ring and schema
  // Before anything is written that peers have answered: this node has the schema that they had. Errc::timeout.
  Task<Status> wait_for_told_schema(Instant deadline);
  bool was_let_go() const { return member_.was_let_go.load(std::memory_order_relaxed); }
  bool is_current(const Placement& placement) const { return placement.ring().version() == ring()->version(); }
  // What takes the place of `old`, for which a peer knew a newer ring. Null: the table is gone, or this node hears nothing of that ring.
  Task<PlacementRef> placement_after(PlacementRef old, TableId table, Instant deadline);
  // Returns once every node that is alive knows what this one knows of ring and schema, or at the deadline.
  Task<void> spread_news(Instant deadline);
  // What the node knows of them; nullopt: it does not answer. health() knows it then.
  Task<std::optional<KnownVersions>> greet(NodeId node);
  const std::string& data_center() const { return member_.info.data_center; }
  const std::string& rack() const { return member_.info.rack; }
  bool is_self(const RingNode& node) const { return node.id == member_.info.host_id; }
  bool is_owner(const Placement& placement, Token token) const;  // this node is among those that are read
  // Whom to ask first: own copy, then this data centre's; who cannot write comes after those, and who is silent last.
  std::vector<NodeIndex> in_order(const Ring& ring, std::span<const NodeIndex> nodes) const;

  ReplicatedMutation prepare(Mutation mutation, std::optional<paxos::ProposalId> decided = {}) const;
  // Rows that were read do not say who stamped them. Those that a clock may have are marked, so that later writes to the copy lie above.
  void mark_stamps(Mutation& copy) const;
  // What Replica::write_copy() answers there; of this node's copy nothing, since writes get their places here.
  Task<Result<Timestamp>> write(const RingNode& to, const ReplicatedMutation& what, Instant deadline,
                                Traffic traffic = Traffic::data);
  Task<Result<WritesTaken>> write_all(const RingNode& peer, BytesView sized_mutations, Instant deadline,
                                      Traffic traffic);
  DriverOrder& driver_order() { return driver_order_; }
  WriteTrips& write_trips() { return write_trips_; }
  // To this shard's copy. False: another shard owns the partition, or the write would have to wait; `waiter` is not told.
  bool enter_own(Mutation& placed, WriteWaiter& waiter);
  Status check_still(RingVersion under, Errc otherwise) const;  // after something was done: is that the newest ring?
  // Keeps a write for a replica that has missed it. This node misses none of its own.
  Task<Status> keep_for(const RingNode& node, const Mutation& mutation, Hints::Until until);
  Task<Status> count(const RingNode& by, const CountCommand& command, Instant deadline);
  // On this node's copy; what all replicas have to know then. Errc::timeout where the command has come before: nobody knows yet what
  // became of it.
  Task<Result<Mutation>> count_own(CountCommand command, const RequestContext& context);
  Task<Status> tell_owing(const RingNode& node,
                          Instant deadline);  // that it has missed writes which nobody keeps for it
  Task<Status> tell_of_batch(const RingNode& node, const Bytes& record, Instant deadline);
  uint64_t new_id();  // of a request, in the whole ring

  // --- Paxos (paxos_turns.h) ---
  paxos::Ballot new_ballot(const paxos::Ballot& above);
  Duration pause(Duration at_most) { return Duration{static_cast<int64_t>(dice_->next() % at_most.nanos)}; }
  Task<Status> place(Mutation& mutation) { return own_.place(mutation); }
  ReplicatedRequest prepare(paxos::Request request, const Ring& ring) const;
  Task<Result<paxos::Answer>> ask(const RingNode& acceptor, const ReplicatedRequest& what, Instant deadline);

  Task<Result<ReplicaAnswer>> read(const RingNode& from, const PageCommand& command, Instant deadline);
  Task<Result<RowsTold>> read_rows(const RingNode& peer, const RowsAsked& asked, Instant deadline);
  RowTrips& row_trips() { return row_trips_; }
  const PeerHealth& health() const { return health_; }
  std::map<NodeId, size_t>& lag_bytes() { return lag_bytes_; }  // kPeerLagBytesMax; replicated_write.cc counts them
  size_t& repair_bytes() { return repair_bytes_; }              // kRepairBehindBytesMax; quorum_page.cc counts them
  LargeTurns& large_writes() { return large_writes_; }
  LargeTurns& large_pages() { return large_pages_; }
  // What such reads' pages have had of late. Tables may share an entry.
  size_t& page_bytes(const TableId& table, bool one_partition) {
    return page_bytes_[table.raw[3] ^ table.raw[15]][one_partition];
  }
  void note_page_bytes(const TableId& table, bool one_partition, size_t bytes) {
    size_t& of_late = page_bytes(table, one_partition);
    of_late = std::max(bytes + 1, of_late - of_late / 8);
  }
  RingMember& member() { return member_; }
  PeerPlaces& places() { return member_.places; }
  const Speculation& speculation() const { return speculation_; }

  Task<Bytes> answer(PeerRequest request);

  Instant now() const { return env_.clock.now(); }
  RequestContext context_until(Instant deadline) const {
    RequestContext context{env_.clock};
    context.deadline = deadline;
    return context;
  }
  Seconds seconds_now() const { return to_seconds(env_.clock.wall()); }
  Seconds paxos_now() const { return member_.paxos.now(env_.clock); }
  TaskGroup& behind() { return behind_; }

 private:
  Shard& home() { return shards_[home_]; }
  KnownVersions newest_told_{};
  KnownVersions known() const { return {ring_.ring()->version(), shards_[home_].schema->version}; }
  Status check_known(const KnownVersions& theirs, bool is_of_batch = false) const;
  bool is_behind(const KnownVersions& theirs) const {
    return known().ring < theirs.ring || known().schema < theirs.schema;
  }
  Task<void> catch_up(KnownVersions theirs, Instant deadline);
  Task<void> bring_news(NodeId node, KnownVersions news, Instant deadline);
  Task<Result<PeerMessage>> ask(const RingNode& node, Bytes message, Instant deadline, Traffic traffic = Traffic::data);
  Task<Result<paxos::Answer>> ask_own(paxos::Request request, const RequestContext& context);
  Task<Result<ReplicaAnswer>> digest_own_range(const PageCommand& command, const RequestContext& context);
  Task<Result<ReplicaAnswer>> read_own(const PageCommand& command, Instant deadline);
  Task<Result<Bytes>> carry_out(PeerMessage message, Instant deadline);
  Task<Status> hold(BatchBegun batch, const RequestContext& context);
  Task<Status> end_held(Uuid id);
  ShardId holder_of(const Uuid& batch) const { return ShardId{static_cast<uint16_t>(batch.raw[3] % shards_.count())}; }
  Greeting own_greeting() const;
  Timestamp newest_own_stamp() const;
  void hear_time(const NodeId& node, const Welcome& welcome);
  void hear_stamp(Timestamp newest);
  void hear_of_lack(Timestamp known);
  Task<Bytes> welcome(NodeId node, Greeting greeting, KnownVersions theirs);
  Task<Status> owe_repair(Instant deadline);
  void note_silence(const NodeId& node);
  Task<void> greet_silent();
  Task<void> greet_again(NodeId node);
  Task<void> greet_until(NodeId node, Instant deadline);
  void hear_refusal(const Error& error, const KnownVersions& theirs);

  Env& env_;
  Shards& shards_;
  const ShardId home_;
  RingMember& member_;
  Replica own_{shards_};
  RowTrips row_trips_{*this, shards_, home_};
  WriteTrips write_trips_{*this};
  DriverOrder driver_order_;
  RingView ring_{nullptr};
  std::map<NodeId, size_t> asked_;  // requests under way
  std::map<NodeId, size_t> lag_bytes_;
  size_t repair_bytes_ = 0;
  LargeTurns large_writes_, large_pages_;
  size_t page_bytes_[256][2] = {};
  PeerHealth health_;
  Speculation speculation_;
  const std::unique_ptr<Rng> dice_;
  bool greeting_ = false, stopping_ = false;
  Event stopped_, ring_changed_;
  TaskGroup behind_;
};

}  // namespace ringlet

// ShardView: the ring and the schema as one shard knows them, compared with the versions that its peers have reported.
//
// Always holds
//   - a request is served only under the ring version that it was sent under. A replica that is behind catches up first, and a sender that
//     is behind gets Errc::stale_ring and retries with the new placement. No row is therefore read or written under two views of who owns
//     it, and a node that takes over a range finds every acknowledged write
// Used only on the shard's executor.
#pragma once

#include "core/replication/rpc/messages.h"
#include "core/replication/rules/placement.h"
#include "core/replication/shard_context.h"

namespace ringlet {

class ShardView {
 public:
  explicit ShardView(ShardContext& context) : context_(context) {}

  void set_ring(RingRef ring);
  void notify_changed() { changed_.notify_all(); }  // call when the shard has a new schema, and when it stops
  const RingRef& ring() const { return ring_.ring(); }
  TableRef table(const TableId& id) const { return context_.shard().schema->table(id); }
  KnownVersions known() const { return {ring()->version(), context_.shard().schema->version}; }

  // Null for a dropped table and for tables that are local to each node. Hold the reference while the request lasts.
  PlacementRef placement_of(const TableId& table);
  bool is_current(const Placement& placement) const { return placement.ring().version() == ring()->version(); }
  // Waits for the placement that replaces `old`. Null if the table is gone or no newer ring arrives by the deadline.
  Task<PlacementRef> placement_after(PlacementRef old, TableId table, Instant deadline);
  bool is_owner(const Placement& placement, Token token) const;  // whether reads of the token go to this node

  // Errc::unavailable once this node has left its ring, and for levels above ONE unless check_counts() succeeds.
  Status check_member(Consistency level) const;
  Status check_counts(Consistency level) const;  // fails for an older copy, and while the ring's catalogs have diverged
  void note_durable_write() const;               // peers soon learn how far this node's log is
  // After a pause, waits until the peers have said whether this node is still a member. Errc::unavailable if it is not.
  Task<Status> confirm_member(Consistency level, Instant deadline) const;
  // Before a request is served. Errc::stale_ring unless this shard has the sender's ring and at least its schema.
  Status check_versions(const KnownVersions& sender) const;
  // After a write is applied. Fails with `code` if any shard of this node has a ring newer than `under`.
  Status check_ring_unchanged(RingVersion under, Errc code) const;

  void record_peer_versions(const KnownVersions& peer);
  void record_peer_schema(SchemaVersion peer) { newest_of_peers_.schema = std::max(newest_of_peers_.schema, peer); }
  bool is_behind(const KnownVersions& other) const {
    return known().ring < other.ring || known().schema < other.schema;
  }
  bool has_caught_up() const { return !is_behind(newest_of_peers_); }
  // Waits until Raft has delivered `target`, the deadline passes or the shard stops.
  Task<void> catch_up(KnownVersions target, Instant deadline);
  // Call before writing rows that came from peers, which may use a newer schema. Errc::timeout.
  Task<Status> wait_for_peer_schema(Instant deadline);

 private:
  bool is_declared_dead() const;

  ShardContext& context_;
  RingView ring_{nullptr};
  KnownVersions newest_of_peers_{};
  Event changed_;
};

}  // namespace ringlet

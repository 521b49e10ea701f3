// Version checks, and the waits for a ring or a schema that a peer already has.
#include "core/replication/shard_view.h"

#include <algorithm>

#include "core/base/planted.h"
#include "core/data/change_log.h"
#include "core/replication/peer_fence.h"

namespace ringlet {

void ShardView::set_ring(RingRef ring) {
  MUST(ring != nullptr);
  ring_.set(std::move(ring));
  changed_.notify_all();
}

PlacementRef ShardView::placement_of(const TableId& table) {
  const Schema& schema = *context_.shard().schema;
  const TableRef found = schema.table(table);
  if (!found || is_change_log(table)) return nullptr;  // each node has its own change log
  return ring_.placement(schema.keyspace(found->keyspace)->replication);
}

Task<PlacementRef> ShardView::placement_after(PlacementRef old, TableId table, Instant deadline) {
  while (is_current(*old))
    if (!co_await changed_.wait_until(deadline)) co_return nullptr;
  co_return placement_of(table);
}

bool ShardView::is_owner(const Placement& placement, Token token) const {
  return std::ranges::any_of(placement.replicas_of(token).owners,
                             [&](NodeIndex node) { return context_.is_self(placement.ring().node(node)); });
}

// A node that was declared dead may run again while the others take over its data. Its copy may be incomplete, so it must not serve.
bool ShardView::is_declared_dead() const {
  const auto index = ring()->find(context_.member.info.host_id);
  return index && ring()->node(*index).state == RingNode::State::dead;
}

Status ShardView::check_member(Consistency level) const {
  const RingMember& member = context_.member;
  if (!member.info.is_witness && !ring()->has_left(member.info.host_id) && !is_declared_dead() &&
      !member.was_let_go.load(std::memory_order_relaxed))
    return level == Consistency::any || level == Consistency::one || level == Consistency::local_one
               ? Status{}
               : check_counts(level);
  auto left = unavailable(level, 1, 0);
  left.error().detail = member.info.is_witness ? "this node is a witness and stores no rows: connect to a data node"
                                               : "this node has left its ring: connect to another node";
  return left;
}

Status ShardView::check_counts(Consistency level) const {
  const RingMember& member = context_.member;
  if (member.counts_for_quorums() || PLANTED(older_copy_counts)) return {};
  auto stopped = unavailable(level, 1, 0);
  stopped.error().detail =
      member.has_diverged
          ? "the ring's catalogs have diverged, so it serves only at ONE: `ringlet status` names the way out"
          : "node " + member.info.address +
                " was started from an older copy of its data directory and has not caught up: use another node";
  return stopped;
}

void ShardView::note_durable_write() const {
  RingMember& member = context_.member;
  if (member.wants_progress.load(std::memory_order_relaxed) && member.wants_progress.exchange(false))
    context_.background.spawn(member.fence->announce_progress());
}

Task<Status> ShardView::confirm_member(Consistency level, Instant deadline) const {
  PeerFence& fence = *context_.member.fence;
  if (fence.was_paused()) co_await fence.await_check(deadline);
  if (!fence.was_paused()) co_return check_member(level);
  co_return timed_out(0, 1, "this node was paused and has not reached its peers yet: try again");
}

Status ShardView::check_versions(const KnownVersions& sender) const {
  const KnownVersions own = known();
  if (sender.ring != own.ring && !PLANTED(older_ring_is_good_enough))
    return fail(Errc::stale_ring, "the request is for version " + std::to_string(sender.ring.raw) +
                                      " of the ring, but this node has version " + std::to_string(own.ring.raw));
  if (sender.schema > own.schema) return fail(Errc::stale_ring, "this node does not have the latest schema yet");
  if (is_declared_dead()) return fail(Errc::timeout, "this node was declared dead and is being removed");
  return {};
}

Status ShardView::check_ring_unchanged(RingVersion under, Errc code) const {
  if (context_.member.newest_ring.load() <= under.raw) return {};
  return fail(code, "the ring changed during the request");
}

void ShardView::record_peer_versions(const KnownVersions& peer) {
  newest_of_peers_.ring = std::max(newest_of_peers_.ring, peer.ring);
  record_peer_schema(peer.schema);
}

Task<void> ShardView::catch_up(KnownVersions target, Instant deadline) {
  while (!context_.stopping && context_.now() < deadline && is_behind(target))
    (void)co_await changed_.wait_until(deadline);
}

Task<Status> ShardView::wait_for_peer_schema(Instant deadline) {
  const KnownVersions target{known().ring, newest_of_peers_.schema};
  co_await catch_up(target, deadline);
  if (!is_behind(target)) co_return Status{};
  co_return fail(Errc::timeout, "this node does not have the latest schema yet");
}

}  // namespace ringlet

// One task for each replica, which keeps a hint where the replica has missed the write; the request waits for their count. The round
// belongs to all of them, since the slowest may outlive the request by far.
#include "core/cluster/replicated_write.h"

#include <algorithm>
#include <memory>

#include "core/base/ring_limits.h"
#include "core/data/timestamps.h"

namespace ringlet {
namespace {

Status check_alive(const Replicas& replicas, const Placement& placement, const ReplicaNodes& nodes, Consistency level) {
  return Quorum::of_write(level, placement, nodes, replicas.data_center())
      .check_alive(replicas.health().alive(placement.ring()));
}

struct WriteRound {
  PlacementRef placement;
  Quorum quorum;
  ReplicatedMutation what;
  Instant deadline;
  bool hints_count = false;  // a write at ANY waits for its hints, if for nothing better
  WriteManner manner{};
  Timestamp above = kNoTimestamp;  // where a replica would put it that has seen later ones
  bool outdated = false;           // a replica knows a newer ring
  bool own_is_open = false;        // this node's copy is being written
  std::string problem{};           // the first
  NodeSet open{};                  // peers that are being written to
  size_t lag_bytes = 0;            // what the round costs each of those once its request has gone on
  Event told{};
};

// Peers that lag too far and get a hint instead: none where the level cannot be met without them.
NodeSet lagging(Replicas& replicas, const WriteRound& round) {
  const Ring& ring = round.placement->ring();
  NodeSet slow;
  for (const auto& [node, bytes] : replicas.lag_bytes())
    if (const auto index = bytes > kPeerLagBytesMax ? ring.find(node) : std::nullopt) slow.set(index->raw);
  return slow.any() && round.quorum.check_alive(replicas.health().alive(ring) & ~slow) ? slow : NodeSet{};
}

void leave_behind(Replicas& replicas, WriteRound& round) {
  round.lag_bytes = 3 * round.what.message.size() + 2048;  // mutation, message, a socket's buffer; frames of coroutines
  const auto nodes = round.placement->ring().nodes();
  for (size_t node = 0; node < nodes.size(); ++node)
    if (round.open[node]) replicas.lag_bytes()[nodes[node].id] += round.lag_bytes;
}

Task<void> write_one(Replicas& replicas, std::shared_ptr<WriteRound> round, NodeIndex to, bool lags) {
  const RingNode& node = round->placement->ring().node(to);
  const bool is_own = replicas.is_self(node);
  round->quorum.asked(to);
  if (is_own) round->own_is_open = true;
  round->open[to.raw] = !is_own;
  Result<Timestamp> written = kNoTimestamp;
  if (lags)
    written = fail(Errc::overloaded, node.address + " is too far behind");
  else
    written = co_await replicas.write(node, round->what, round->deadline);
  round->open.reset(to.raw);
  if (!is_own && round->lag_bytes > 0) replicas.lag_bytes()[node.id] -= round->lag_bytes;
  if (is_own) round->own_is_open = false;
  if (written) {
    round->above = std::max(round->above, *written);
    round->quorum.answered(to);
    round->told.notify_all();
    co_return;
  }
  if (round->problem.empty()) round->problem = written.error().detail;
  if (written.error().code == Errc::busy || node.state == RingNode::State::joining) round->outdated = true;
  if (!round->hints_count) round->quorum.failed(to, written.error().code);
  round->told.notify_all();
  const Hints::Until until = round->hints_count ? Hints::Until::on_medium : Hints::Until::taken;
  const Status kept = co_await replicas.keep_for(node, round->what.mutation, until);
  if (!round->hints_count) co_return;
  kept ? round->quorum.hinted(to) : round->quorum.failed(to, written.error().code);
  round->told.notify_all();
}

// The write with a timestamp above all that its replicas have seen, where this node has stamped it. A client's goes over to the nodes' time
// where replicas do, which keeps the order in which that client wrote. Else nothing. Whatever was acknowledged before this write began is on
// one of them.
Mutation moved_above(const WriteRound& round) {
  const Timestamp stamp = round.what.mutation.stamp, in_nodes_time{stamp.raw + round.manner.client_behind_us};
  const Timestamp above = round.manner.stamped_here ? round.above : in_nodes_time;
  if (round.above == kNoTimestamp || above == stamp) return {};
  Mutation later = round.what.mutation;
  move_timestamps(later, stamp, above);
  later.stamp = above;
  later.given = true;
  return later;
}

// Until the level is met or cannot be, or the ring has changed: the newer one may have let go whoever is waited for.
Task<void> wait_for_answers(Replicas& replicas, WriteRound& round, bool may_change) {
  constexpr Duration kBetweenLooks = millis(100);
  while (round.quorum.verdict() == Quorum::Verdict::wait) {
    const Instant look = replicas.now() + kBetweenLooks;
    if (co_await round.told.wait_until(may_change ? std::min(round.deadline, look) : round.deadline)) continue;
    if (replicas.now() >= round.deadline) co_return;
    if (replicas.is_current(*round.placement)) continue;
    round.outdated = true;
    co_return;
  }
}

// Errc::busy: the ring is a newer one or will soon be, and `mutation` is as it was.
Task<Result<Mutation>> write_once(Replicas& replicas, const PlacementRef& placement, Mutation& mutation,
                                  Consistency level, const RequestContext& context, WriteManner manner) {
  const ReplicaNodes nodes = placement->replicas_of(mutation.token);
  Quorum quorum = Quorum::of_write(level, *placement, nodes, replicas.data_center());
  const Instant deadline = std::min(context.deadline, replicas.now() + seconds(kPeerSecondsMax));
  const auto round =
      std::make_shared<WriteRound>(placement, std::move(quorum), replicas.prepare(std::move(mutation), manner.decided),
                                   deadline, level == Consistency::any, manner);
  const NodeSet slow = lagging(replicas, *round);
  for (const std::span<const NodeIndex> group : {nodes.owners, nodes.joining}) {
    for (const NodeIndex node : group) {
      if (manner.own_copy_has_it && replicas.is_self(placement->ring().node(node)))
        round->quorum.answered(node);
      else
        replicas.behind().spawn(write_one(replicas, round, node, slow[node.raw]));
    }
  }
  co_await wait_for_answers(replicas, *round, !nodes.joining.empty());
  leave_behind(replicas, *round);
  if (round->quorum.verdict() == Quorum::Verdict::done) co_return moved_above(*round);
  // Clients go by the number of copies that an error names: the own one is soon there.
  while (round->own_is_open && co_await round->told.wait_until(deadline)) {
  }
  const uint32_t received = round->quorum.received(), required = round->quorum.required();
  auto late = round->quorum.timed_out(
      placement->ring(),
      "the write is known to be on " + std::to_string(received) + " of " + std::to_string(required) + " replicas",
      round->problem);
  if (round->outdated) {
    mutation = round->what.mutation;
    late.error().code = Errc::busy;
  }
  co_return late;
}

// Written a second time it does no harm: its timestamps are given.
Task<Result<Mutation>> write_by_newest_ring(Replicas& replicas, PlacementRef placement, Mutation mutation,
                                            Consistency level, const RequestContext& context, WriteManner manner) {
  const TableId table = mutation.table;
  Error last = timed_out(0, 1, "the nodes of the ring disagree on who holds the data, or its table is gone").error();
  bool has_begun = false;
  while (placement) {
    if (replicas.is_current(*placement)) {
      const ReplicaNodes nodes = placement->replicas_of(mutation.token);
      Status alive = check_alive(replicas, *placement, nodes, level);
      if (!alive && !waits_for_newcomer(replicas, *placement, nodes, level))
        co_return has_begun ? fail(begun_before(std::move(alive)).error()) : fail(std::move(alive).error());
      if (alive) {
        auto written = co_await write_once(replicas, placement, mutation, level, context, manner);
        if (written || written.error().code != Errc::busy) co_return written;
        last = std::move(written).error();
        last.code = Errc::timeout;
        has_begun = true;
      } else if (!has_begun) {
        last = std::move(alive).error();
      }
    }
    placement = co_await replicas.placement_after(std::move(placement), table, context.deadline);
  }
  co_return fail(std::move(last));
}

}  // namespace

Status can_be_written(const Replicas& replicas, const Placement& placement, Token token, Consistency level) {
  const ReplicaNodes nodes = placement.replicas_of(token);
  Status all = check_alive(replicas, placement, nodes, level);
  return all || !waits_for_newcomer(replicas, placement, nodes, level) ? all : Status{};
}

bool waits_for_newcomer(const Replicas& replicas, const Placement& placement, const ReplicaNodes& nodes,
                        Consistency level) {
  return !nodes.joining.empty() && placement.ring().node(nodes.joining.front()).state == RingNode::State::joining &&
         check_alive(replicas, placement, {nodes.owners, {}}, level).has_value();
}

Status begun_before(Status written) {
  if (written || written.error().code != Errc::unavailable) return written;
  return timed_out(0, 1, "the write has begun and goes on: " + written.error().detail);
}

Task<Status> write_to_replicas(Replicas& replicas, PlacementRef placement, Mutation mutation, Consistency level,
                               const RequestContext& context, WriteManner manner) {
  CO_TRY_STATUS(check_write(level, 0, UINT32_MAX));
  LargeTurns::Turn turn(replicas.large_writes());
  if (const size_t bytes = mutation.bytes(); LargeTurns::is_large(bytes, context)) {
    size_t& page_bytes = replicas.page_bytes(mutation.table, true);
    page_bytes = std::max(page_bytes, bytes);
    CO_TRY_STATUS(co_await turn.begin(manner.decided ? 2 * bytes : bytes, context));
  }
  context.note("Sending the write to its replicas");
  CO_TRY(Mutation again,
         co_await write_by_newest_ring(replicas, placement, std::move(mutation), level, context, manner));
  if (again.empty()) co_return Status{};
  context.note("A replica has seen a later timestamp: sending the write above that");
  CO_TRY(again, co_await write_by_newest_ring(replicas, std::move(placement), std::move(again), level, context, {}));
  co_return Status{};
}

}  // namespace ringlet

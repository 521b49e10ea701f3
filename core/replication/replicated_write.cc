// A round counts the replicas' answers, and keeps a hint for each replica that has missed the write. The round belongs to whatever is under way
// for it, since the slowest replica may outlive the request by far.
#include "core/replication/replicated_write.h"

#include <algorithm>
#include <memory>

#include "core/base/ring_limits.h"
#include "core/replication/peer_fence.h"
#include "core/replication/replica_trace.h"
#include "core/replication/round_payload.h"
#include "core/replication/stamp_gossip.h"

namespace ringlet {
namespace {

Status check_alive(const Replicas& replicas, const Placement& placement, const ReplicaNodes& nodes, Consistency level) {
  return Quorum::of_write(level, placement, nodes, replicas.data_center())
      .check_alive(replicas.health().alive(placement.ring()));
}

struct WriteRound final : CopyWaiter, WriteWaiter, std::enable_shared_from_this<WriteRound> {
  WriteRound(Replicas& all, PlacementRef where, Quorum enough, Consistency asked, WriteManner how)
      : replicas(all), placement(std::move(where)), quorum(std::move(enough)), level(asked), manner(std::move(how)) {}
  void copied(NodeIndex replica, const Result<Timestamp>& outcome) override;
  void written(const Status& status) override;  // by this node's copy
  Mutation& mutation() { return commit ? commit->request.proposal.update : plain; }
  size_t bytes() { return payload ? payload->bytes() : mutation().bytes(); }
  bool hints_count() const { return level == Consistency::any; }

  Replicas& replicas;
  const PlacementRef placement;
  Quorum quorum;
  const Consistency level;
  WriteManner manner;
  Mutation plain;
  SharedMessage message;
  std::unique_ptr<ReplicatedRequest> commit;  // holds the mutation instead, if that is a Paxos proposal
  std::shared_ptr<RoundPayload> payload;      // replaces the mutation, which is then empty
  Instant deadline;
  bool range_moves = false;      // a further node is getting the partition
  bool outdated = false;         // a replica knows a newer ring
  std::optional<NodeIndex> own;  // this node's copy, while that is being written
  std::shared_ptr<WriteRound> held_for_engine;
  std::string problem;   // the first
  NodeSet open;          // peers that are being written to
  size_t lag_bytes = 0;  // what the round costs each of those once its request has gone on
  // Who waits without a task, as long as a peer is open whose call ends by the deadline.
  WriteWaiter* client = nullptr;
  const RequestContext* context = nullptr;  // the client's, if it has one
  Event told;
};
using RoundRef = std::shared_ptr<WriteRound>;

Task<void> finish_for(WriteWaiter& client, RoundRef round);

// Peers that lag too far and get a hint instead. Where the level cannot be met without them, they may lag twice as far, and by the largest write.
NodeSet lagging(Replicas& replicas, WriteRound& round) {
  const Ring& ring = round.placement->ring();
  NodeSet slow, hopeless;
  for (const auto& [node, bytes] : replicas.load().lag_bytes())
    if (const auto index = bytes > kPeerLagBytesMax ? ring.find(node) : std::nullopt) {
      slow.set(index->raw);
      hopeless[index->raw] =
          bytes > 2 * kPeerLagBytesMax + 3 * replicas.member().info.mutation_bytes_max() && is_small(round.mutation());
    }
  return slow.any() && round.quorum.check_alive(replicas.health().alive(ring) & ~slow) ? slow : hopeless;
}

void leave_behind(WriteRound& round) {
  if (round.open.none()) return;
  MUST(round.lag_bytes == 0);                  // a round is charged once
  round.lag_bytes = 3 * round.bytes() + 2048;  // mutation, message, a socket's buffer; the round
  const auto nodes = round.placement->ring().nodes();
  for (size_t node = 0; node < nodes.size(); ++node)
    if (round.open[node]) round.replicas.load().add_lag(nodes[node].id, round.lag_bytes);
}

bool may_acknowledge(const RingMember& member) { return !member.fence->was_paused() && !member.was_let_go; }

// A level that is met at the first attempt needs no task. Whatever else comes of the round does.
void tell(WriteRound& round) {
  if (round.client == nullptr) return round.told.notify_all();
  const Quorum::Verdict verdict = round.quorum.verdict();
  if (verdict == Quorum::Verdict::done && !round.manner.resend.is_due() && may_acknowledge(round.replicas.member())) {
    leave_behind(round);
    std::exchange(round.client, nullptr)->written({});
  } else if (verdict != Quorum::Verdict::wait || round.open.none() || round.range_moves) {
    round.replicas.behind().spawn(finish_for(*std::exchange(round.client, nullptr), round.shared_from_this()));
  }
}

Task<void> keep_hint(RoundRef round, NodeIndex to, Errc why) {
  const Hints::Until until = round->hints_count() ? Hints::Until::on_medium : Hints::Until::taken;
  const RingNode& node = round->placement->ring().node(to);
  const Status kept = co_await (round->payload && !round->replicas.is_self(node)
                                    ? round->payload->store_hint(node.id, until)
                                    : round->replicas.store_hint(node, round->mutation(), until));
  if (!round->hints_count()) co_return;
  kept ? round->quorum.hinted(to) : round->quorum.failed(to, why);
  tell(*round);
}

void WriteRound::copied(NodeIndex replica, const Result<Timestamp>& outcome) {
  const RingNode& node = placement->ring().node(replica);
  if (client != nullptr && context != nullptr && context->trace != nullptr) [[unlikely]]
    context->trace->event("Replica " + node.address + (outcome ? " acknowledged the write" : " missed the write"));
  if (own == replica) {
    own.reset();
    replicas.view().note_durable_write();
  }
  if (open[replica.raw] && lag_bytes > 0) replicas.load().remove_lag(node.id, lag_bytes);
  open.reset(replica.raw);
  if (outcome) {
    if (*outcome != kNoTimestamp) manner.resend.on_late(*outcome, follows_peer_to(replicas.context(), *outcome));
    quorum.answered(replica);
  } else {
    const Errc why = outcome.error().code;
    if (problem.empty()) problem = outcome.error().detail;
    if (why == Errc::stale_ring || node.state == RingNode::State::joining) outdated = true;
    if (range_moves && placement->ring().token_mover() != nullptr) outdated = true;  // the move may be cancelled
    if (replicas.is_self(node) && why != Errc::stale_ring && why != Errc::invalid)
      replicas.member().has_unhinted_write = true;
    if (!hints_count()) quorum.failed(replica, why);
    replicas.behind().spawn(keep_hint(shared_from_this(), replica, why));
  }
  tell(*this);
}

void WriteRound::written(const Status& status) {
  const RoundRef held = std::move(held_for_engine);
  const Status outcome =
      status ? replicas.view().check_ring_unchanged(placement->ring().version(), Errc::stale_ring) : status;
  copied(*own, outcome ? Result<Timestamp>(kNoTimestamp) : fail(outcome.error()));
  replicas.behind().leave();
}

Task<void> send_commit(RoundRef round, NodeIndex to) {
  const auto answer = co_await round->replicas.ask(round->placement->ring().node(to), *round->commit, round->deadline);
  round->copied(to, answer ? Result<Timestamp>(kNoTimestamp) : fail(answer.error()));
}

Task<void> send_payload(RoundRef round, NodeIndex to) {
  const Ring& ring = round->placement->ring();
  Status written = co_await round->payload->write_to(ring.node(to), to, round->deadline);
  if (written && round->own == to)
    written = round->replicas.view().check_ring_unchanged(ring.version(), Errc::stale_ring);
  round->copied(to, written ? Result<Timestamp>(kNoTimestamp) : fail(written.error()));
}

// The round still needs the mutation for hints and retries, so it lends a large one.
Task<void> lend_to_own_copy(WriteRound& round) {
  const RequestContext context = round.replicas.context().request_until(round.deadline);
  round.written(co_await round.replicas.context().replica.write(round.mutation(), context, false));
}

void write_own(const RoundRef& round, NodeIndex own) {
  Replicas& replicas = round->replicas;
  round->own = own;
  if (round->commit) return replicas.behind().spawn(send_commit(round, own));
  if (round->payload) return replicas.behind().spawn(send_payload(round, own));
  MUST(round->mutation().stamp.by == StampedBy::statement);  // or the copies could get different timestamps
  round->held_for_engine = round;
  replicas.behind().enter();
  if (is_small(round->mutation()))
    replicas.context().replica.start_write(round->mutation(), {}, *round);
  else
    replicas.behind().spawn(lend_to_own_copy(*round));
}

void write_to_peer(const RoundRef& round, NodeIndex peer, bool lags) {
  Replicas& replicas = round->replicas;
  const RingNode& node = round->placement->ring().node(peer);
  if (lags) return round->copied(peer, fail(Errc::overloaded, node.address + " is lagging too far behind"));
  MUST(!round->open[peer.raw]);
  round->open.set(peer.raw);
  if (round->commit) return replicas.behind().spawn(send_commit(round, peer));
  if (round->payload) return replicas.behind().spawn(send_payload(round, peer));
  replicas.peer_writes().send(peer, round->mutation(), round->deadline, Traffic::data, round, &round->message,
                              round->manner.trace);
}

// REQUIRES: the placement is current.
RoundRef begin_round(Replicas& replicas, const PlacementRef& placement, const ReplicaNodes& nodes, Quorum quorum,
                     Mutation mutation, Consistency level, Instant deadline, WriteManner manner,
                     std::shared_ptr<RoundPayload> payload = nullptr) {
  const auto round = std::make_shared<WriteRound>(replicas, placement, std::move(quorum), level, manner);
  round->deadline = deadline;
  round->payload = std::move(payload);
  round->range_moves = !nodes.joining.empty();
  if (manner.decided)
    round->commit = std::make_unique<ReplicatedRequest>(replicas.prepare(
        {paxos::Request::Kind::commit, {*manner.decided, std::move(mutation)}, {}}, placement->ring()));
  else
    round->plain = std::move(mutation);
  if (round->commit) round->commit->trace = manner.trace;
  const NodeSet slow = lagging(replicas, *round);
  for (const std::span<const NodeIndex> group : {nodes.owners, nodes.joining}) {
    for (const NodeIndex node : group) {
      round->quorum.asked(node);
      if (!replicas.is_self(placement->ring().node(node)))
        write_to_peer(round, node, slow[node.raw]);
      else if (manner.own_copy_has_it)
        round->quorum.answered(node);
      else
        write_own(round, node);
    }
  }
  return round;
}

// The write to resend; empty if there is none.
Mutation moved_above(WriteRound& round) {
  if (!round.manner.resend.is_due()) return {};
  Mutation later = round.mutation();
  round.manner.resend.restamp(later);
  return later;
}

// Until the level is met or cannot be, or the ring has changed: the newer one may have let go whoever is waited for.
Task<void> wait_for_answers(Replicas& replicas, WriteRound& round) {
  constexpr Duration kBetweenLooks = millis(100);
  while (round.quorum.verdict() == Quorum::Verdict::wait) {
    const Instant look = replicas.now() + kBetweenLooks;
    if (co_await round.told.wait_until(round.range_moves ? std::min(round.deadline, look) : round.deadline)) continue;
    if (replicas.now() >= round.deadline) co_return;
    if (replicas.view().is_current(*round.placement)) continue;
    round.outdated = true;
    co_return;
  }
}

// The write that has to follow, if any. Errc::stale_ring: the ring is a newer one or will soon be.
Task<Result<Mutation>> outcome_of(WriteRound& round) {
  co_await wait_for_answers(round.replicas, round);
  leave_behind(round);
  if (round.quorum.verdict() == Quorum::Verdict::done) {
    if (!may_acknowledge(round.replicas.member()))
      CO_TRY_STATUS(begun_before(co_await round.replicas.view().confirm_member(round.level, round.deadline)));
    co_return moved_above(round);
  }
  MUST(round.quorum.received() < round.quorum.required());
  // Clients go by the number of copies that an error names: the own one is soon there.
  while (round.own && co_await round.told.wait_until(round.deadline)) {
  }
  const uint32_t received = round.quorum.received(), required = round.quorum.required();
  auto late = round.quorum.timed_out(
      round.placement->ring(),
      "the write was acknowledged by " + std::to_string(received) + " of " + std::to_string(required) + " replicas",
      round.problem);
  if (round.outdated || !round.replicas.view().is_current(*round.placement)) late.error().code = Errc::stale_ring;
  co_return late;
}

// Written a second time it does no harm: its timestamps are given. `round`: has begun with the mutation, or is null.
Task<Result<Mutation>> write_by_newest_ring(Replicas& replicas, PlacementRef placement, Mutation mutation,
                                            Consistency level, const RequestContext& context, WriteManner manner,
                                            RoundRef round = nullptr) {
  std::optional<Error> last;
  bool has_begun = false;
  while (placement) {
    if (!round && replicas.view().is_current(*placement)) {
      const ReplicaNodes nodes = placement->replicas_of(mutation.token);
      Quorum quorum = Quorum::of_write(level, *placement, nodes, replicas.data_center());
      Status alive = quorum.check_alive(replicas.health().alive(placement->ring()));
      if (!alive && !waits_for_newcomer(replicas, *placement, nodes, level))
        co_return has_begun ? fail(begun_before(std::move(alive)).error()) : fail(std::move(alive).error());
      if (alive)
        round = begin_round(replicas, placement, nodes, std::move(quorum), std::move(mutation), level,
                            std::min(context.deadline, replicas.now() + seconds(kPeerSecondsMax)), manner);
      else if (!has_begun)
        last = std::move(alive).error();
    }
    if (round) {
      auto written = co_await outcome_of(*round);
      if (written || written.error().code != Errc::stale_ring) co_return written;
      last = std::move(written).error();
      last->code = Errc::timeout;
      has_begun = true;
      mutation = std::exchange(round, nullptr)->mutation();
    }
    placement = co_await replicas.view().placement_after(std::move(placement), mutation.table, context.deadline);
  }
  if (last) co_return fail(*std::move(last));
  co_return timed_out(0, 1,
                      "the nodes disagree on the replicas of this partition, or the table was dropped or truncated");
}

Task<Status> write_above_all(Replicas& replicas, PlacementRef placement, Mutation mutation, Consistency level,
                             const RequestContext& context, WriteManner manner, RoundRef round = nullptr) {
  CO_TRY(Mutation again, co_await write_by_newest_ring(replicas, placement, std::move(mutation), level, context, manner,
                                                       std::move(round)));
  if (again.empty()) co_return Status{};
  context.note("A replica has seen a later timestamp; resending the write with a higher one");
  const auto written =
      co_await write_by_newest_ring(replicas, std::move(placement), std::move(again), level, context, {});
  co_return written ? Status{} : begun_before(fail(written.error()));
}

Task<void> finish_for(WriteWaiter& client, RoundRef round) {
  const RequestContext context =
      round->context != nullptr ? *round->context : round->replicas.context().request_until(round->deadline);
  client.written(
      co_await write_above_all(round->replicas, round->placement, {}, round->level, context, round->manner, round));
}

// Null if the placement is outdated or too few replicas are alive. Otherwise it has retained the mutation.
RoundRef try_first_round(Replicas& replicas, const PlacementRef& placement, Mutation& mutation, Consistency level,
                         Instant deadline, const WriteManner& manner) {
  if (!replicas.view().is_current(*placement)) return nullptr;
  const ReplicaNodes nodes = placement->replicas_of(mutation.token);
  Quorum quorum = Quorum::of_write(level, *placement, nodes, replicas.data_center());
  if (!quorum.check_alive(replicas.health().alive(placement->ring()))) return nullptr;
  return begin_round(replicas, placement, nodes, std::move(quorum), retain(mutation), level,
                     std::min(deadline, replicas.now() + seconds(kPeerSecondsMax)), manner);
}

// For a write that may have to wait before its first round: for a permit, or for a newer ring.
Task<void> admit_and_write(Replicas& replicas, PlacementRef placement, Mutation mutation, Consistency level,
                           RequestContext context, WriteManner manner, WriteWaiter& client) {
  const size_t bytes = mutation.bytes();
  Result<ByteSemaphore::Permit> permit;
  if (!is_small(mutation)) {
    replicas.load().record_large_write(mutation.table, bytes);
    const ByteSemaphore::Claim claim{.bytes = ReplicationLoad::kCopiesOfWrite * bytes,
                                     .skips_queue = manner.is_admitted};
    permit = co_await replicas.load().admit(claim, context.deadline);
  }
  if (!permit) co_return client.written(fail(permit.error()));
  const RoundRef round = try_first_round(replicas, placement, mutation, level, context.deadline, manner);
  client.written(
      co_await write_above_all(replicas, std::move(placement), std::move(mutation), level, context, manner, round));
  if (!round || bytes <= kLargeRequestBytes) co_return;
  const Instant until = replicas.now() + ReplicationLoad::kStragglerWait;
  while ((round->own || round->open.any()) && co_await round->told.wait_until(round->own ? round->deadline : until)) {
  }
}

}  // namespace

Status can_be_written(const Replicas& replicas, const Placement& placement, Token token, Consistency level) {
  const ReplicaNodes nodes = placement.replicas_of(token);
  Status all = check_alive(replicas, placement, nodes, level);
  return all || !waits_for_newcomer(replicas, placement, nodes, level) ? all : Status{};
}

bool waits_for_newcomer(const Replicas& replicas, const Placement& placement, const ReplicaNodes& nodes,
                        Consistency level) {
  const Ring& ring = placement.ring();
  return !nodes.joining.empty() &&
         (ring.node(nodes.joining.front()).state == RingNode::State::joining || ring.token_mover() != nullptr) &&
         check_alive(replicas, placement, {nodes.owners, {}}, level).has_value();
}

Status begun_before(Status written) {
  if (written || written.error().code != Errc::unavailable) return written;
  return timed_out(0, 1, "the write has started and may still be applied: " + written.error().detail);
}

Task<Status> write_to_replicas(Replicas& replicas, PlacementRef placement, Mutation mutation, Consistency level,
                               const RequestContext& context, WriteManner manner) {
  CO_TRY_STATUS(check_write(level, 0, UINT32_MAX));
  AwaitedWrite written;
  start_replicated_write(replicas, std::move(placement), mutation, level, &context, std::move(manner), written);
  co_return co_await written;
}

Task<Status> write_in_one_round(Replicas& replicas, PlacementRef placement, Token token,
                                std::shared_ptr<RoundPayload> payload, Consistency level, Instant deadline) {
  if (!replicas.view().is_current(*placement)) co_return fail(Errc::stale_ring, "the ring has changed");
  const ReplicaNodes nodes = placement->replicas_of(token);
  Quorum quorum = Quorum::of_write(level, *placement, nodes, replicas.data_center());
  if (Status alive = quorum.check_alive(replicas.health().alive(placement->ring())); !alive)
    co_return waits_for_newcomer(replicas, *placement, nodes, level) ? fail(Errc::stale_ring, alive.error().detail)
                                                                     : alive;
  const RoundRef round =
      begin_round(replicas, placement, nodes, std::move(quorum), {}, level,
                  std::min(deadline, replicas.now() + seconds(kPeerSecondsMax)), {}, std::move(payload));
  CO_TRY_STATUS(co_await outcome_of(*round));
  co_return Status{};
}

void start_replicated_write(Replicas& replicas, PlacementRef placement, Mutation& mutation, Consistency level,
                            const RequestContext* context, WriteManner manner, WriteWaiter& client) {
  if (context != nullptr) context->note("Sending the write to its replicas");
  manner.trace = traced_session(replicas, context);
  const Instant deadline = context != nullptr ? context->deadline : kNever;
  const RoundRef round =
      is_small(mutation) ? try_first_round(replicas, placement, mutation, level, deadline, manner) : nullptr;
  if (!round) {
    const RequestContext own = replicas.context().request_until(replicas.now() + seconds(kPeerSecondsMax));
    return replicas.behind().spawn(admit_and_write(replicas, std::move(placement), retain(mutation), level,
                                                   context != nullptr ? *context : own, std::move(manner), client));
  }
  round->client = &client;
  round->context = context;
  tell(*round);
}

}  // namespace ringlet

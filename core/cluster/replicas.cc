// This node's replica gets the same version checks as ReplicaService::respond() makes for a peer's request.
#include "core/cluster/replicas.h"

#include <algorithm>

#include "core/base/checksum.h"
#include "core/base/planted.h"
#include "core/cluster/stamp_gossip.h"

namespace ringlet {

Task<void> Replicas::stop() {
  context_.stopping = true;
  context_.stopped.notify_all();
  view_.notify_changed();
  co_await context_.background.join();
}

std::vector<NodeIndex> Replicas::in_order(const Ring& ring, std::span<const NodeIndex> nodes) const {
  std::vector<NodeIndex> order(nodes.begin(), nodes.end());
  const auto rank = [&](NodeIndex index) {
    const RingNode& node = ring.node(index);
    const bool is_full = is_self(node) ? member().space.full() : health().is_full(node.id);
    const int distance = (health().is_silent(node.id) ? 8 : 0) + (is_full ? 4 : 0) +
                         (node.data_center == data_center() ? 0 : 2) + (is_self(node) ? 0 : 1);
    return std::pair(distance, index);
  };
  std::ranges::sort(order, {}, rank);
  return order;
}

ReplicatedMutation Replicas::prepare(Mutation mutation, std::optional<paxos::ProposalId> decided) const {
  const KnownVersions known = view_.known();
  if (!decided) {
    Bytes message = encode_write(known, mutation);
    return {std::move(mutation), std::move(message), known.ring};
  }
  paxos::Request commit{paxos::Request::Kind::commit, {*decided, std::move(mutation)}, {}};
  Bytes message = encode_paxos_step(commit);
  return {std::move(commit.proposal.update), std::move(message), known.ring, decided};
}

ReplicatedRequest Replicas::prepare(paxos::Request request, const Ring& ring) const {
  return {std::move(request), {ring.version(), view_.known().schema}};
}

Task<Result<Timestamp>> Replicas::write(const RingNode& to, const ReplicatedMutation& what, Instant deadline,
                                        Traffic traffic) {
  if (!is_self(to) && what.decided) {
    const EncodedStep commit{paxos::Request::Kind::commit, {what.under, view_.known().schema}, what.message};
    CO_TRY_STATUS(co_await steps_.send(to, commit, deadline));
    co_return kNoTimestamp;
  }
  if (!is_self(to)) {
    CO_TRY(const auto reply, co_await peers_.call<Done, Late>(to, what.message, deadline, traffic));
    const Late* late = std::get_if<Late>(&reply);
    co_return late != nullptr ? late->above : kNoTimestamp;
  }
  const RequestContext request = context_.request_until(deadline);
  Mutation copy = what.mutation;
  if (what.decided) {
    paxos::Request commit{paxos::Request::Kind::commit, {*what.decided, std::move(copy)}, {}};
    CO_TRY_STATUS(co_await service_.run_paxos(commit, request));
  } else {
    CO_TRY_STATUS(co_await service_.replica().write(copy, request, false));
  }
  CO_TRY_STATUS(view_.check_ring_unchanged(what.under, Errc::stale_ring));
  co_return kNoTimestamp;
}

Task<Result<ReplicaAnswer>> Replicas::read(const RingNode& from, const PageCommand& command, Instant deadline) {
  if (is_self(from)) {
    CO_TRY_STATUS(view_.check_versions(view_.known()));
    co_return co_await service_.read(command, deadline);
  }
  const Instant sent = now();
  CO_TRY(ReplicaAnswer answer, co_await peers_.call<ReplicaPage, PageDigest>(from, encode_read(view_.known(), command),
                                                                             deadline, command.traffic));
  if (command.traffic == Traffic::data) peers_.record_read_latency(now() - sent);
  const auto* page = std::get_if<ReplicaPage>(&answer);
  if (command.digest != (page == nullptr)) co_return unexpected_reply();
  if (page != nullptr && !PLANTED(copy_of_unknown_clock)) record_peer_stamp(context_, page->newest_stamp);
  co_return answer;
}

Task<Result<paxos::Answer>> Replicas::ask(const RingNode& acceptor, const ReplicatedRequest& what, Instant deadline) {
  if (is_self(acceptor)) return ask_self(what, deadline);
  if (what.step.empty()) what.step = encode_paxos_step(what.request);
  return steps_.send(acceptor, {what.request.kind, what.known, what.step}, deadline);
}

Task<Result<paxos::Answer>> Replicas::ask_self(const ReplicatedRequest& what, Instant deadline) {
  CO_TRY_STATUS(view_.check_versions(what.known));
  const RequestContext request = context_.request_until(deadline);
  CO_TRY(paxos::Answer answer, co_await service_.run_paxos(what.request, request));
  CO_TRY_STATUS(view_.check_ring_unchanged(what.known.ring, Errc::cancelled));
  co_return answer;
}

Task<Status> Replicas::store_hint(const RingNode& node, const Mutation& mutation, Hints::Until until) {
  if (is_self(node)) co_return fail(Errc::invalid, "a node does not store hints for itself");
  co_return co_await member().hints.keep(node.id, mutation, until);
}

uint64_t Replicas::new_id() {
  return hash64(member().info.host_id.bytes(), static_cast<uint64_t>(context_.shard().stamps.next().raw));
}

}  // namespace ringlet

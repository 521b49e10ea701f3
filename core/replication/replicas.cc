// This node's replica gets the same version checks as ReplicaService::respond() makes for a peer's request.
#include "core/replication/replicas.h"

#include <algorithm>

#include "core/base/checksum.h"
#include "core/base/planted.h"
#include "core/replication/stalled_nodes.h"
#include "core/replication/stamp_gossip.h"

namespace ringlet {

Task<void> Replicas::stop() {
  context_.stopping = true;
  context_.stopped.notify_all();
  view_.notify_changed();
  co_await context_.background.join();
}

std::vector<NodeIndex> Replicas::in_order(const Ring& ring, std::span<const NodeIndex> nodes,
                                          const NodeSet& cold) const {
  std::vector<NodeIndex> order(nodes.begin(), nodes.end());
  NodeSet stalled;
  for (const NodeIndex index : nodes) stalled[index.raw] = is_stalled(context_, ring, index);
  const auto rank = [&](NodeIndex index) {
    const RingNode& node = ring.node(index);
    const bool is_full = is_self(node) ? member().space.full() : health().is_full(node.id);
    const int distance = (health().is_silent(node.id) ? 32 : 0) + (is_full ? 16 : 0) + (stalled[index.raw] ? 8 : 0) +
                         (node.data_center == data_center() ? 0 : 4) + (cold[index.raw] ? 2 : 0) +
                         (is_self(node) ? 0 : 1);
    return std::pair(distance, index);
  };
  std::ranges::sort(order, {}, rank);
  return order;
}

ReplicatedRequest Replicas::prepare(paxos::Request request, const Ring& ring) const {
  return {std::move(request), {ring.version(), view_.known().schema}};
}

Task<Status> Replicas::write(const RingNode& to, Mutation& mutation, Instant deadline, Traffic traffic) {
  if (is_self(to)) {
    const RingVersion under = view_.known().ring;
    const RequestContext request = context_.request_until(deadline);
    CO_TRY_STATUS(co_await context_.replica.write(mutation, request, false));
    co_return view_.check_ring_unchanged(under, Errc::stale_ring);
  }
  struct AwaitedCopy final : CopyWaiter {
    void copied(NodeIndex /*replica*/, const Result<Timestamp>& above) override {
      write.written(above ? Status{} : fail(above.error()));
    }
    AwaitedWrite write;
  };
  const std::optional<NodeIndex> peer = ring()->find(to.id);
  if (!peer) co_return fail(Errc::stale_ring, "the ring has changed");
  const auto copy = std::make_shared<AwaitedCopy>();
  peer_writes_.send(*peer, mutation, deadline, traffic, copy);
  co_return co_await copy->write;
}

Task<Result<ReplicaAnswer>> Replicas::read(const RingNode& from, const PageCommand& command, Instant deadline) {
  const Instant sent = now();
  Result<ReplicaAnswer> answer;
  if (is_self(from)) {
    CO_TRY_STATUS(view_.check_versions(view_.known()));
    const RequestContext request = context_.request_until(deadline);
    answer = co_await service_.read(command, request);
  } else {
    answer = co_await peers_.call<ReplicaPage, PageDigest>(
        from, with_trace(encode_read(view_.known(), command), command.trace), deadline, command.traffic);
    if (answer && command.traffic == Traffic::data) peers_.record_read_latency(now() - sent);
    if (answer && command.range.one_partition) warm_up_.note_read(from.id);
  }
  if (!answer) co_return answer;
  const auto* page = std::get_if<ReplicaPage>(&*answer);
  if (command.digest != (page == nullptr)) co_return unexpected_reply();
  if (page == nullptr) co_return answer;
  if (!is_self(from) && !PLANTED(copy_of_unknown_clock)) record_peer_stamp(context_, page->newest_stamp);
  if (page->fragments.bytes() <= command.bytes_max) co_return answer;
  load_.record_page(command.table, command.range.one_partition, page->fragments.bytes());
  co_return fail(Errc::would_block, "the page is larger than expected");
}

Task<Result<paxos::Answer>> Replicas::ask(const RingNode& acceptor, const ReplicatedRequest& what, Instant deadline) {
  return is_self(acceptor) ? ask_self(what, deadline) : steps_.send(acceptor, what, deadline);
}

Task<Result<paxos::Answer>> Replicas::ask_self(const ReplicatedRequest& what, Instant deadline) {
  const bool commits = what.request.kind == paxos::Request::Kind::commit;  // which can be repeated under a new ring
  if (!commits) CO_TRY_STATUS(view_.check_versions(what.known));
  const RequestContext request = context_.request_until(deadline);
  CO_TRY(paxos::Answer answer, co_await service_.run_paxos(what.request, request));
  CO_TRY_STATUS(view_.check_ring_unchanged(what.known.ring, commits ? Errc::stale_ring : Errc::cancelled));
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

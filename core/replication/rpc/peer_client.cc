// The untyped half of a call: admission, the network, and refusals.
#include "core/replication/rpc/peer_client.h"

#include "core/base/ring_limits.h"
#include "core/replication/peer_fence.h"

namespace ringlet {

std::unexpected<Error> unexpected_reply() { return fail(Errc::corrupt, "unexpected response from a peer"); }

namespace {

struct DetachedCall {
  std::optional<Result<Bytes>> reply;
  Event replied;
};

Task<void> run_detached(std::shared_ptr<DetachedCall> call, Task<Result<Bytes>> sending) {
  call->reply = co_await std::move(sending);
  call->replied.notify_all();
}

// In a ring with a witness, a request must not wait out its deadline for a hung peer that quorums have stopped counting.
Task<Result<Bytes>> call_until_stale(ShardContext& context, const ShardView& view, NodeId peer,
                                     Task<Result<Bytes>> sending) {
  constexpr Duration kCheckEvery = millis(200);
  const auto call = std::make_shared<DetachedCall>();
  context.background.spawn(run_detached(call, std::move(sending)));
  while (!call->reply) {  // the call ends by its deadline
    (void)co_await call->replied.wait_until(context.now() + kCheckEvery);
    const auto stale = view.ring()->stale_node();
    if (!call->reply && stale && view.ring()->node(*stale).id == peer)
      co_return fail(Errc::timeout, "the replica was marked stale during the request");
  }
  co_return *std::move(call->reply);
}

}  // namespace

Task<Result<PeerMessage>> PeerClient::exchange(const RingNode& node, Bytes request, SharedBytes shared,
                                               Instant deadline, Traffic traffic) {
  const NodeId id = node.id;  // the ring that holds `node` may be gone when the reply arrives
  if (detector_.health().is_down(id)) co_return fail(Errc::unavailable, node.address + " is unreachable");
  size_t& in_flight = in_flight_[id];
  if (in_flight >= kPeerRequestsMax) co_return fail(Errc::overloaded, "too many requests in flight to " + node.address);
  const RingVersion sent_under = view_.ring()->version();
  const bool may_become_stale = view_.ring()->witness() && !view_.ring()->stale_node();
  request = horizons_.add_to_request(id, std::move(request));
  Net& net = context_.env.net;
  ++in_flight;
  PeerFence& fence = *context_.member.fence;
  Result<Bytes> bytes;
  if (!fence.is_open(context_.home, id))
    if (Status opened = co_await fence.check_in(id); !opened)
      bytes = fail(Errc::unavailable, std::move(opened.error().detail));
  if (bytes) {
    auto sending = shared ? net.call_with_body(id, traffic, std::move(request), std::move(shared), deadline)
                          : net.call(id, traffic, std::move(request), deadline);
    if (may_become_stale)
      bytes = co_await call_until_stale(context_, view_, id, std::move(sending));
    else
      bytes = co_await std::move(sending);
  }
  MUST(in_flight > 0);
  --in_flight;
  if (!bytes) {
    Errc& code = bytes.error().code;
    if (code == Errc::unauthorized) code = Errc::unavailable;  // another node listens at the peer's address
    if (code == Errc::timeout || code == Errc::unavailable) detector_.record_timeout(id);
    co_return fail(std::move(bytes).error());
  }
  detector_.record_reply(id);
  CO_TRY(PeerMessage reply, decode_message(*bytes));
  if (auto* refusal = std::get_if<Error>(&reply.body)) {
    detector_.record_refusal(*refusal, reply.known.ring);
    if (refusal->code == Errc::stale_ring && reply.known.ring <= sent_under) refusal->code = Errc::timeout;
    co_return fail(std::move(*refusal));
  }
  view_.record_peer_schema(reply.known.schema);
  horizons_.record_reply(id, reply.retention);
  if (horizons_.has_higher(reply.retention)) co_await horizons_.adopt(reply.retention);
  co_return reply;
}

}  // namespace ringlet

// The untyped half of a call: admission, the network, and refusals.
#include "core/cluster/rpc/peer_client.h"

#include "core/base/ring_limits.h"

namespace ringlet {

std::unexpected<Error> unexpected_reply() { return fail(Errc::corrupt, "unexpected response from a peer"); }

Task<Result<PeerMessage>> PeerClient::exchange(const RingNode& node, Bytes request, SharedBytes shared,
                                               Instant deadline, Traffic traffic) {
  const NodeId id = node.id;  // the ring that holds `node` may be gone when the reply arrives
  if (detector_.health().is_down(id)) co_return fail(Errc::unavailable, node.address + " is unreachable");
  size_t& in_flight = in_flight_[id];
  if (in_flight >= kPeerRequestsMax) co_return fail(Errc::overloaded, "too many requests in flight to " + node.address);
  const RingVersion sent_under = view_.ring()->version();
  request = horizons_.add_to_request(id, std::move(request));
  Net& net = context_.env.net;
  ++in_flight;
  auto bytes = co_await (shared ? net.call_with_body(id, traffic, std::move(request), std::move(shared), deadline)
                                : net.call(id, traffic, std::move(request), deadline));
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

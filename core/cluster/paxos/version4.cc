// A commit is answered like a plain write, and every other step with the acceptor's state.
#include "core/cluster/paxos/version4.h"

#include "core/cluster/rpc/replica_service.h"

namespace ringlet {
namespace {

Bytes version4_message(const EncodedStep& step) {
  const auto request = decode_paxos_step(step.bytes);
  MUST(request.has_value());
  return encode_paxos(step.known, *request);
}

}  // namespace

Task<Result<paxos::Answer>> send_version4_step(PeerClient& peers, const RingNode& peer, EncodedStep step,
                                               Instant deadline) {
  if (step.kind != paxos::Request::Kind::commit)
    co_return co_await peers.call<paxos::Answer>(peer, version4_message(step), deadline);
  CO_TRY_STATUS(co_await peers.call<Done>(peer, version4_message(step), deadline));
  co_return paxos::Answer{.agrees = true};
}

Task<Result<Bytes>> serve_version4_step(ReplicaService& service, const ShardView& view, const paxos::Request& step,
                                        const RequestContext& request) {
  CO_TRY(const paxos::Answer answer, co_await service.run_paxos(step, request));
  co_return step.kind == paxos::Request::Kind::commit ? encode_done(view.known()) : encode_agreed(view.known(), answer);
}

}  // namespace ringlet

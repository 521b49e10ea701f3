// A commit is answered like a plain write, and every other step with the acceptor's state.
#include "core/replication/rpc/version4.h"

#include "core/catalog/catalog.h"

namespace ringlet {

bool speaks_version4(const ShardContext& context) { return context.member.catalog.format() < FormatVersion{2}; }

Task<Result<WritesTaken>> send_version4_write(PeerClient& peers, const RingNode& peer, SharedBytes message,
                                              Instant deadline, Traffic traffic) {
  CO_TRY(const auto reply, co_await peers.call<Done, Late>(peer, std::move(message), deadline, traffic));
  WritesTaken taken;
  if (const Late* late = std::get_if<Late>(&reply)) taken.remarks.push_back({.above = late->above});
  co_return taken;
}

Task<Result<paxos::Answer>> send_version4_step(PeerClient& peers, const RingNode& peer, KnownVersions known,
                                               const paxos::Request& step, Instant deadline) {
  if (step.kind != paxos::Request::Kind::commit)
    co_return co_await peers.call<paxos::Answer>(peer, encode_paxos(known, step), deadline);
  CO_TRY_STATUS(co_await peers.call<Done>(peer, encode_paxos(known, step), deadline));
  co_return paxos::Answer{.agrees = true};
}

Bytes version4_reply(const KnownVersions& known, Timestamp above) {
  return above == kNoTimestamp ? encode_done(known) : encode_late(known, {above});
}

Bytes version4_reply(const KnownVersions& known, const paxos::Request& step, const paxos::Answer& answer) {
  return step.kind == paxos::Request::Kind::commit ? encode_done(known) : encode_agreed(known, answer);
}

}  // namespace ringlet

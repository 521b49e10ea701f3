// A commit is answered like a plain write, and every other step with the acceptor's state.
#include "core/replication/rpc/earlier_releases.h"

#include "core/catalog/catalog.h"

namespace ringlet {

bool is_first_release_rejection(BytesView reply) {
  const auto message = decode_message(reply);
  const Error* const error = message ? std::get_if<Error>(&message->body) : nullptr;
  return error != nullptr && error->code == Errc::corrupt;
}

bool may_have_first_release(FormatVersion active) { return active == kFirstFormat; }

// That release believes in its removal only if the peer has a newer ring.
Bytes first_release_removal() {
  constexpr RingVersion kNewerThanAnyRing{uint64_t{1} << 62};
  return encode_refusal({kNewerThanAnyRing, {}},
                        {Errc::unauthorized, "the ring was recovered without the requesting node", {}});
}

bool speaks_version4(const ShardContext& context) { return may_have_first_release(context.member.catalog.format()); }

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

bool all_fold_series(const ShardContext& context) { return context.member.catalog.format() >= FormatVersion{3}; }

bool all_test_fields(const ShardContext& context) { return context.member.catalog.format() >= FormatVersion{5}; }

bool all_report_heat(const ShardContext& context) { return context.member.catalog.format() >= FormatVersion{5}; }

bool all_take_blocks(const ShardContext& context) { return context.member.catalog.format() >= FormatVersion{3}; }

bool all_send_status(FormatVersion active) { return active >= FormatVersion{3}; }

// Generations belong to shard 0, so only its heartbeats carry them.
GenerationList generations_for_greeting(const ShardContext& context) {
  if (context.home.raw != 0 || all_send_status(context.member.catalog.format())) return {};
  return context.member.generations.own();
}

// If shard 0's mailbox is full, the next heartbeat compares them.
Task<Timestamp> compare_greeted_generations(ShardContext& context, NodeId sender, GenerationList generations) {
  if (generations.empty()) co_return Timestamp{0};
  auto compare = [&](Shard&) -> Task<Result<Timestamp>> {
    co_return context.member.generations.hear(sender, generations);
  };
  const Result<Timestamp> lacking = co_await context.shards.run_on(ShardId{0}, compare);
  co_return lacking.value_or(Timestamp{0});
}

}  // namespace ringlet

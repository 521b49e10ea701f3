// A random number breaks the tie between ballots of the same microsecond.
#include "core/replication/paxos/ballot_source.h"

#include <algorithm>
#include <string>

#include "core/base/checksum.h"
#include "core/base/planted.h"

namespace ringlet {

BallotSource::BallotSource(ShardContext& context)
    : context_(context), random_(context.env.rng.stream("replicas-" + std::to_string(context.home.raw))) {}

paxos::Ballot BallotSource::next_above(const paxos::Ballot& highest) {
  if (PLANTED(ballots_begin_anew)) return {highest.at + 1, hash64(context_.member.info.host_id.bytes(), 0)};
  return {std::max(context_.shard().stamps.next().raw, highest.at + 1), random_->next()};
}

// Acceptors discard their state after some hours, and rely on later ballots being higher. An old ballot is therefore not used.
std::optional<paxos::Ballot> BallotSource::take_kept(Token token) {
  constexpr int64_t kAgeMicrosMax = 60'000'000;
  const Kept kept = slot_of(token);
  if (kept.token != token || !kept.ballot) return std::nullopt;
  if (!PLANTED(kept_ballot_used_twice)) forget_kept(token);
  return kept.ballot->at >= context_.shard().stamps.next().raw - kAgeMicrosMax ? kept.ballot : std::nullopt;
}

Duration BallotSource::back_off(Duration limit) {
  MUST(limit.nanos > 0);
  return Duration{static_cast<int64_t>(random_->next() % static_cast<uint64_t>(limit.nanos))};
}

}  // namespace ringlet

// BallotSource: the ballots and the random back-off of one shard's Paxos proposers. Ballots come from the shard's timestamps, so they
// keep rising across restarts. Used only on the shard's executor.
#pragma once

#include <array>
#include <memory>

#include "core/replication/paxos/paxos.h"
#include "core/replication/shard_context.h"

namespace ringlet {

class BallotSource {
 public:
  explicit BallotSource(ShardContext& context);

  paxos::Ballot next_above(const paxos::Ballot& highest);
  Duration back_off(Duration limit);  // less than `limit`, which MUST be positive

  // A ballot that the partition's acceptors promised with this shard's last proposal, so that preparing it needs no disk write. It is
  // only a guess, which the prepare verifies. take_kept() returns each ballot at most once.
  void keep(Token token, const paxos::Ballot& ballot) { slot_of(token) = {token, ballot}; }
  std::optional<paxos::Ballot> take_kept(Token token);
  void forget_kept(Token token) {
    if (Kept& kept = slot_of(token); kept.token == token) kept.ballot.reset();
  }

  // A round asks only a quorum of the acceptors, unless one was slow a moment ago.
  void record_slow_round() { asks_all_until_ = context_.now() + seconds(1); }
  bool asks_all() const { return context_.now() < asks_all_until_; }

 private:
  struct Kept {
    Token token;
    std::optional<paxos::Ballot> ballot;
  };
  Kept& slot_of(Token token) { return kept_[static_cast<size_t>(token.raw) % kept_.size()]; }

  ShardContext& context_;
  const std::unique_ptr<Rng> random_;
  std::array<Kept, 256> kept_{};
  Instant asks_all_until_{};
};

}  // namespace ringlet

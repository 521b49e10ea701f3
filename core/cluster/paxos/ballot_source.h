// BallotSource: the ballots and the random back-off of one shard's Paxos proposers. Ballots come from the shard's timestamps, so they
// keep rising across restarts. Used only on the shard's executor.
#pragma once

#include <memory>

#include "core/cluster/paxos/paxos.h"
#include "core/cluster/shard_context.h"

namespace ringlet {

class BallotSource {
 public:
  explicit BallotSource(ShardContext& context);

  paxos::Ballot next_above(const paxos::Ballot& highest);
  Duration back_off(Duration limit);  // less than `limit`, which MUST be positive

 private:
  ShardContext& context_;
  const std::unique_ptr<Rng> random_;
};

}  // namespace ringlet

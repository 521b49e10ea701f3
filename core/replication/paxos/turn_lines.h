// TurnLines: who waits for a turn at a partition, in the order in which they came. All who want one partition wait at the same replica, so that
// no ballot of Paxos is overtaken by another (paxos_turns.h).
//
// Always holds
//   - it saves time, and nothing is right because of it: lines are in memory alone, and two of one partition do no harm
//   - a turn ends after kTurnMillisMax, for whoever has died with it. Who is called and does not wait any more is passed over
// On the executor of the shard that owns the partitions.
#pragma once

#include <list>
#include <map>
#include <memory>

#include "core/env/event.h"
#include "core/env/request_context.h"
#include "core/env/task.h"
#include "core/replication/paxos/paxos.h"

namespace ringlet {

inline constexpr int64_t kTurnMillisMax = 1000;

class TurnLines {
 public:
  // Of Request::Kind wait and leave; ballots tell who is who. Who waits is answered after half of the time that the request has: it agrees where
  // that one's turn has come. Else its place is kept, and it asks again.
  Task<Result<paxos::Answer>> answer(const paxos::Request& request, const RequestContext& context);
  void forget_overdue(Instant now);
  size_t size() const { return lines_.size(); }

 private:
  struct Place {
    paxos::Ballot who;
    bool waits = false, called = false;
    Event news{};
  };
  struct Line {
    std::list<std::shared_ptr<Place>> places;  // the first has its turn
    Instant turn_ends;
  };
  using Lines = std::map<std::pair<Token, TableId>, Line>;  // partitions with the same token share a line
  Task<bool> wait(Lines::iterator line, paxos::Ballot who, const RequestContext& context);
  void leave(Lines::iterator line, paxos::Ballot who, Instant now);
  void call_next(Lines::iterator line, Instant now);
  Lines lines_;
};

}  // namespace ringlet

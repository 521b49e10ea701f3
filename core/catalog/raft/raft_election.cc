// Who leads. An election begins with a trial: only who would win it raises the term, so that a node which was cut off, or cannot
// hear its leader, disturbs nobody. Members that hear from a leader do not even answer.
#include <algorithm>

#include "core/base/must.h"
#include "core/catalog/raft/raft.h"

namespace ringlet::raft {

void Raft::follow(Term term, std::optional<NodeId> leader) {
  MUST(term >= ballot_.term);
  if (term > ballot_.term) ballot_ = {term, std::nullopt};
  role_ = Following{leader};
  ticks_ = 0;
  patience_ = kElectionTicks + static_cast<int>(dice_.below(kElectionTicks));
}

void Raft::campaign(bool trial, bool handed_over) {
  follow(ballot_.term, std::nullopt);
  if (!trial) ballot_ = {Term{ballot_.term.raw + 1}, self_};
  role_ = Canvassing{trial, {self_}, {}};
  const Term wanted{ballot_.term.raw + (trial ? 1 : 0)};
  for (const NodeId& voter : members().voters)
    if (voter != self_) send(voter, {wanted, AskVote{trial, handed_over, log_.last()}});
  count_votes();
}

void Raft::count_votes() {
  const Canvassing& canvassing = std::get<Canvassing>(role_);
  if (is_majority(canvassing.granted)) return canvassing.trial ? campaign(false) : lead();
  if (is_majority(canvassing.refused)) follow(ballot_.term, std::nullopt);
}

bool Raft::is_majority(const std::set<NodeId>& nodes) const {
  size_t voters = 0;
  for (const NodeId& voter : members().voters) voters += nodes.contains(voter);
  return voters * 2 > members().voters.size();
}

bool Raft::hears_leader() const { return leads() || (leader() && ticks_ < kElectionTicks); }

void Raft::judge(const NodeId& from, Term term, const AskVote& ask) {
  if (term > ballot_.term && !ask.handed_over && hears_leader()) return;
  if (term > ballot_.term && !ask.trial) follow(term, std::nullopt);
  const bool is_free = (ask.trial && term > ballot_.term) || ballot_.vote == from || (!ballot_.vote && !leader());
  const Position last = log_.last();
  const bool knows_enough = reaches(ask.last, last) && reaches(ask.last, vote_floor_);
  const bool granted = is_free && knows_enough;
  if (granted && !ask.trial) {
    ballot_.vote = from;
    ticks_ = 0;
  }
  // Over a slow link two trials would both succeed and then split the vote. So the node that was supported gets a head start, and of two
  // trials at once only one goes on.
  const Canvassing* own = std::get_if<Canvassing>(&role_);
  const bool gives_way = own == nullptr || (own->trial && (ask.last != last || from < self_));
  if (granted && ask.trial && gives_way && !leads()) {
    if (own != nullptr) role_ = Following{};
    patience_ = std::max(patience_, ticks_ + kElectionTicks / 2);
  }
  send(from, {granted ? term : ballot_.term, Vote{ask.trial, granted}});
}

void Raft::take_vote(const NodeId& from, Term term, const Vote& vote) {
  // A trial that was won carries the term that was asked for, which nobody has yet.
  const bool won_trial = vote.trial && vote.granted;
  if (!won_trial && term > ballot_.term) return follow(term, std::nullopt);
  if (won_trial && term.raw != ballot_.term.raw + 1) return;
  Canvassing* canvassing = std::get_if<Canvassing>(&role_);
  if (canvassing == nullptr || canvassing->trial != vote.trial) return;
  (vote.granted ? canvassing->granted : canvassing->refused).insert(from);
  count_votes();
}

// Whoever speaks of an older term is told of the newer one: a leader that was replaced steps down by it.
void Raft::answer_late(const NodeId& from, const Message& message) {
  if (std::holds_alternative<Append>(message.body) || std::holds_alternative<Snapshot>(message.body))
    send(from, {ballot_.term, Appended{}});
  if (const AskVote* ask = std::get_if<AskVote>(&message.body)) send(from, {ballot_.term, Vote{ask->trial, false}});
}

}  // namespace ringlet::raft

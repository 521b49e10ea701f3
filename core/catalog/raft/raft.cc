// One step: an input is taken, and what follows from it is put together.
#include "core/catalog/raft/raft.h"

#include <algorithm>

#include "core/base/must.h"
#include "core/base/ring_limits.h"

namespace ringlet::raft {

Raft::Raft(NodeId self, Stored stored, uint64_t seed)
    : self_(self),
      dice_(seed),
      ballot_(stored.ballot),
      stored_ballot_(stored.ballot),
      log_(stored.applied, std::move(stored.entries)),
      committed_(stored.applied.at.index),
      applied_(committed_) {
  follow(ballot_.term, std::nullopt);
}

Output Raft::step(const Input& input) {
  std::visit([this](const auto& what) { take(what); }, input);
  finish();
  return std::exchange(output_, {});
}

void Raft::finish() {
  MUST(ballot_.term >= stored_ballot_.term);
  MUST(ballot_.term > stored_ballot_.term || !stored_ballot_.vote ||
       ballot_.vote == stored_ballot_.vote);  // one vote a term
  MUST(applied_ <= committed_ && committed_ <= log_.last().index);
  MUST(!leads() || (ballot_.vote == self_ && log_.last().term == ballot_.term));
  MUST(output_.append.empty() || output_.append.back().index == log_.last().index);
  if (ballot_ != stored_ballot_) output_.ballot = stored_ballot_ = ballot_;
  if (committed_ > applied_) {
    if (!output_.install) output_.apply = log_.between(applied_, committed_);
    output_.applied = checkpoint();
    applied_ = committed_;
  }
  for (Outgoing& outgoing : output_.send)
    if (Snapshot* snapshot = std::get_if<Snapshot>(&outgoing.message.body)) snapshot->through = checkpoint();
  log_.forget_applied(applied_, is_alone() ? 0 : kRaftTailEntries);
}

Checkpoint Raft::checkpoint() const {
  const std::optional<Term> term = log_.term_at(committed_);
  MUST(term.has_value());
  return {{committed_, *term}, log_.members_at(committed_)};
}

void Raft::take(const Tick&) {
  ++ticks_;
  if (leads()) return lead_on();
  // A node alone that has nothing to commit need not lead before somebody proposes: it stores nothing and sleeps on.
  const bool idle = is_alone() && committed_ == log_.last().index;
  if (ticks_ >= patience_ && !idle && may_lead()) campaign(true);
}

// A resting follower stops defending its leader, because another member may notice that leader's death first. Once it ticks again, it waits
// half an election timeout at least, in which a leader that is alive wakes up too.
void Raft::take(const Rest& /*rest*/) {
  if (const Leading* leading = std::get_if<Leading>(&role_)) {
    const auto has_all = [this](const auto& peer) { return peer.second.match == log_.last().index; };
    if (leading->heir || !std::ranges::all_of(leading->peers, has_all)) return take(Tick{});
    ticks_ = 0;
  } else if (!leader()) {
    take(Tick{});
  } else {
    ticks_ = std::min(ticks_ + 1, kElectionTicks);
    if (patience_ < ticks_ + kElectionTicks / 2)
      patience_ = ticks_ + kElectionTicks / 2 + static_cast<int>(dice_.below(kElectionTicks));
  }
}

void Raft::take(const Received& received) {
  const auto& [from, message] = received;
  if (message.term < ballot_.term) return answer_late(from, message);
  if (const AskVote* ask = std::get_if<AskVote>(&message.body)) return judge(from, message.term, *ask);
  if (const Vote* vote = std::get_if<Vote>(&message.body)) return take_vote(from, message.term, *vote);
  if (message.term > ballot_.term) follow(message.term, std::nullopt);
  std::visit([&](const auto& body) { take(from, body); }, message.body);
}

void Raft::take(const Propose& propose) {
  if (!leads() && is_alone()) campaign(false);
  const Leading* leading = std::get_if<Leading>(&role_);
  if (leading == nullptr) {
    const std::optional<NodeId> leader = this->leader();
    if (!leader) return refuse(Errc::unavailable, "the ring has no leader");
    return send(*leader, {ballot_.term, Forward{propose.command}});
  }
  if (leading->heir) return refuse(Errc::busy, "a leadership transfer is in progress");
  if (log_.command_bytes_after(committed_) + propose.command.size() > kRaftUncommittedBytesMax)
    return refuse(Errc::overloaded, "too many changes are waiting for a majority of the ring's nodes");
  append(propose.command);
  output_.proposed = log_.last();
}

void Raft::take(const NodeId&, const Forward& forward) {
  if (!leads()) return;
  take(Propose{forward.command});
  output_.proposed.reset();  // nobody here has asked
  output_.refused.reset();
}

bool Raft::is_current() const {
  return leader() && committed_ >= leader_committed_ && log_.term_at(committed_) == ballot_.term;
}

std::optional<NodeId> Raft::leader() const {
  if (leads()) return self_;
  const Following* following = std::get_if<Following>(&role_);
  return following == nullptr ? std::nullopt : following->leader;
}

}  // namespace ringlet::raft

// Who is a member. New members count from the moment that their entry is in the log, committed or not; the next change waits until it
// is committed. Two majorities with one node between them always share a node, so that no two leaders can be elected.
#include <algorithm>

#include "core/base/ring_limits.h"
#include "core/catalog/raft/raft.h"

namespace ringlet::raft {
namespace {

enum class Standing { none, learner, voter };

Standing standing_of(const NodeId& node, const Members& members) {
  if (members.voters.contains(node)) return Standing::voter;
  return members.learners.contains(node) ? Standing::learner : Standing::none;
}

}  // namespace

bool Raft::is_alone() const { return members().voters == std::set<NodeId>{self_} && members().learners.empty(); }

// Also who is on the way out: until that is committed, nobody else may have a log that is long enough to be elected.
bool Raft::may_lead() const {
  if (!reaches(log_.last(), vote_floor_)) return false;
  if (stands_in_ && members().learners.contains(self_)) return true;
  return members().voters.contains(self_) || log_.members_at(committed_).voters.contains(self_);
}

// The leader speaks to all members, and to nobody else.
void Raft::meet_members() {
  auto& peers = std::get<Leading>(role_).peers;
  std::erase_if(peers, [this](const auto& peer) { return !members().contains(peer.first); });
  for (const auto* nodes : {&members().voters, &members().learners})
    for (const NodeId& node : *nodes)
      if (node != self_) peers.try_emplace(node, Peer{.match = {}, .next = log_.last().index});
}

std::optional<Error> Raft::objection_to(const Members& wanted) const {
  const auto invalid = [](const char* why) { return Error{Errc::invalid, why, {}}; };
  if (wanted.voters.empty()) return invalid("a ring needs at least one voter");
  if (wanted.voters.size() + wanted.learners.size() > kRingNodesMax)
    return invalid("the ring has the maximum number of nodes");
  std::set<NodeId> all = wanted.voters;
  for (const std::set<NodeId>& more : {wanted.learners, members().voters, members().learners})
    all.insert(more.begin(), more.end());
  size_t changes = 0;
  for (const NodeId& node : all) {
    const Standing before = standing_of(node, members()), after = standing_of(node, wanted);
    if (before == after) continue;
    ++changes;
    if (before == Standing::none && after == Standing::voter)
      return invalid("a node must be a Raft learner before it becomes a voter");
    const auto& peers = std::get<Leading>(role_).peers;
    if (before == Standing::learner && after == Standing::voter && peers.at(node).match < committed_)
      return Error{Errc::busy, "the node has not caught up with the Raft log yet", {}};
  }
  if (changes != 1) return invalid("only one member can change at a time");
  return std::nullopt;
}

void Raft::take(const ChangeMembers& change) {
  if (!leads() && is_alone()) campaign(false);
  if (!leads()) return refuse(Errc::unavailable, "this node is not the ring's leader");
  // Before its own first entry is committed a leader may not know of a change that is.
  if (log_.term_at(committed_) != ballot_.term || log_.members_since() > committed_)
    return refuse(Errc::busy, "another membership change is in progress");
  if (auto objection = objection_to(change.members)) {
    output_.refused = std::move(objection);
    return;
  }
  append(change.members);
  output_.proposed = log_.last();
}

void Raft::take(const HandOver& hand_over) {
  Leading* leading = std::get_if<Leading>(&role_);
  if (leading == nullptr) return refuse(Errc::unavailable, "this node is not the ring's leader");
  if (hand_over.to == self_ || !members().voters.contains(hand_over.to))
    return refuse(Errc::invalid, "leadership can only be transferred to another voter");
  leading->heir = hand_over.to;
  if (leading->peers.at(hand_over.to).match == log_.last().index) send(hand_over.to, {ballot_.term, TakeOver{}});
}

}  // namespace ringlet::raft

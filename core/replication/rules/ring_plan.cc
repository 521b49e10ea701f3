// One difference between what is and what should be, at a time.
#include "core/replication/rules/ring_plan.h"

#include <algorithm>

#include "core/base/checksum.h"
#include "core/base/must.h"
#include "core/replication/rules/token_allocator.h"

namespace ringlet {
namespace {

constexpr size_t kVotersMax = 7;      // more make no ring safer, and each change slower
constexpr uint32_t kUsualCopies = 3;  // tokens are placed so that such keyspaces are even

bool keeps_data(const RingNode& node) {
  return node.state == RingNode::State::normal || node.state == RingNode::State::joined ||
         node.state == RingNode::State::replacing;
}

// Without this voter, are the voters that respond still a majority? Dropping one that does not respond never hurts.
bool can_drop_vote(const Ring& ring, const raft::Members& members, const NodeId& voter, const NodeSet& answering) {
  const auto responds = [&](const NodeId& id) { return answering.test(ring.find(id)->raw); };
  const auto responding = static_cast<size_t>(std::ranges::count_if(members.voters, responds));
  return !responds(voter) || responding - 1 > (members.voters.size() - 1) / 2;
}

}  // namespace

std::optional<raft::Members> next_members(const Ring& ring, const raft::Members& members, const NodeId& leader,
                                          const NodeSet& answering) {
  raft::Members next = members;
  // Beside a single data node, a witness's vote would only add a way to lose the majority.
  const bool witness_votes = std::ranges::count_if(ring.nodes(), keeps_data) > 1;
  const auto stays = [&](const RingNode& node) { return node.is_witness() ? witness_votes : keeps_data(node); };
  for (std::set<NodeId>* some : {&next.learners, &next.voters})
    for (const NodeId& id : *some)
      if (!ring.find(id)) {
        some->erase(NodeId(id));
        return next;
      }
  size_t staying = 0, votes = 0;  // of those who stay
  for (size_t i = 0; i < ring.nodes().size(); ++i) {
    const RingNode& node = ring.nodes()[i];
    staying += stays(node);
    votes += stays(node) && members.voters.contains(node.id);
    if (members.contains(node.id) || !answering.test(i)) continue;
    next.learners.insert(node.id);
    return next;
  }
  const size_t wanted = std::min(kVotersMax, staying - (staying % 2 == 0 && staying > 0 ? 1 : 0));
  if (votes < wanted)
    for (size_t i = 0; i < ring.nodes().size(); ++i)
      if (const RingNode& node = ring.nodes()[i];
          stays(node) && answering.test(i) && next.learners.erase(node.id) > 0) {
        next.voters.insert(node.id);
        return next;
      }
  // Who leaves or is dead takes no vote along; the leader gives up its own last, and another one leads then.
  const auto without_vote_of = [&](bool staying_ones, bool leading_one) {
    const auto is_meant = [&](const RingNode& node) {
      return members.voters.contains(node.id) && stays(node) == staying_ones && (node.id == leader) == leading_one &&
             can_drop_vote(ring, members, node.id, answering);
    };
    const auto found = std::ranges::find_if(ring.nodes(), is_meant);
    if (found == ring.nodes().end()) return false;
    next.voters.erase(found->id);
    MUST(!next.voters.empty());
    next.learners.insert(found->id);
    return true;
  };
  if (votes > 0 && without_vote_of(false, false)) return next;
  if (votes > wanted && without_vote_of(true, false)) return next;
  if (votes > 0 && without_vote_of(false, true)) return next;
  return std::nullopt;
}

std::optional<raft::Members> without_dead_vote(const Ring& ring, const raft::Members& members, const NodeSet& answering,
                                               const NodeSet& dead) {
  std::optional<NodeId> dead_voter;
  bool has_heir = false;
  for (size_t i = 0; i < ring.nodes().size(); ++i) {
    const RingNode& node = ring.nodes()[i];
    if (dead[i] && !answering[i] && members.voters.contains(node.id)) dead_voter = node.id;
    has_heir |= answering[i] && node.state == RingNode::State::normal && members.learners.contains(node.id);
  }
  if (!dead_voter || !has_heir || members.voters.size() == 1) return std::nullopt;
  raft::Members next = members;
  next.voters.erase(*dead_voter);
  next.learners.insert(*dead_voter);
  return next;
}

bool is_released(const Ring& ring, const raft::Members& members, const NodeId& node) {
  return ring.has_left(node) && !(ring.find(node) && members.voters.contains(node));
}

std::optional<CatalogChange> next_place(const Ring& ring, const NodeSet& answering) {
  const auto nodes = ring.nodes();
  const auto answers = [&](const RingNode& node) { return answering.test(static_cast<size_t>(&node - nodes.data())); };
  if (const auto left = std::ranges::find(nodes, RingNode::State::left, &RingNode::state); left != nodes.end())
    return DropNode{left->id};
  if (const auto moving = std::ranges::find_if(nodes, &RingNode::is_moving); moving != nodes.end()) {
    RingNode next = *moving;
    if (next.state == RingNode::State::joined) {
      next.state = RingNode::State::normal;
      return PutNode{next};
    }
    if (next.state != RingNode::State::joining || answers(*moving)) return std::nullopt;
    next.tokens.clear();
    return PutNode{next};
  }
  const auto waits = [&](const RingNode& node) { return node.state == RingNode::State::joining && answers(node); };
  const auto waiting = std::ranges::find_if(nodes, waits);
  if (waiting == nodes.end()) return std::nullopt;
  RingNode next = *waiting;
  MUST(next.tokens.empty());  // one node moves at a time, and none is moving
  next.tokens = allocate_tokens(ring, next, kUsualCopies, kTokensPerNode, hash64(next.id.bytes()));
  MUST(next.is_moving());
  return PutNode{next};
}

RebalanceStep next_rebalance_step(const Placement& placement, bool is_wanted, const NodeSet& usable) {
  const Ring& ring = placement.ring();
  bool may_move = is_wanted, is_busy = false;
  for (size_t i = 0; i < ring.nodes().size(); ++i) {
    const RingNode& node = ring.nodes()[i];
    may_move &= node.tokens.empty() || usable[i];
    is_busy |= node.is_moving() || (node.state == RingNode::State::joining && usable[i]);
  }
  if (const RingNode* mover = ring.token_mover()) {
    if (may_move && mover->move.phase == TokenMove::Phase::streaming) return {};
    RingNode at_rest = *mover;
    at_rest.move = {};
    return {.changed = std::move(at_rest)};
  }
  if (!may_move || is_busy) return {};
  RebalanceStep step{.changed = next_token_move(placement)};
  step.is_finished = !step.changed;
  return step;
}

}  // namespace ringlet

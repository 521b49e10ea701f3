// A node can be marked stale only while the ring has a witness. It catches up with or without one.
#include "core/replication/rules/current_copies.h"

#include <algorithm>

#include "core/base/must.h"
#include "core/base/planted.h"

namespace ringlet {

const char* name_of(RingNode::Copy copy) {
  constexpr const char* kNames[] = {"current", "stale", "catching_up"};
  return kNames[static_cast<size_t>(copy)];
}

const RingNode* partner_of(const Ring& ring, const NodeId& node) {
  std::vector<const RingNode*> pair;
  for (const RingNode& member : ring.nodes())
    if (!member.tokens.empty()) pair.push_back(&member);
  if (pair.size() != 2) return nullptr;
  return pair[0]->id == node ? pair[1] : pair[1]->id == node ? pair[0] : nullptr;
}

const RingNode* lagging_node(const Ring& ring) {
  for (const RingNode& node : ring.nodes())
    if (node.copy != RingNode::Copy::current) return &node;
  return nullptr;
}

bool is_only_current_copy(const Ring& ring, const NodeId& node) {
  const RingNode* partner = partner_of(ring, node);
  return partner != nullptr && partner->copy != RingNode::Copy::current;
}

std::optional<RingNode> next_copy_state(const Ring& ring, const NodeId& self, const PairFacts& facts) {
  using enum RingNode::Copy;
  const RingNode* partner = partner_of(ring, self);
  if (partner == nullptr) return std::nullopt;
  const RingNode& own = ring.node(*ring.find(self));
  const bool is_replacing = partner->state == RingNode::State::replacing;
  if (own.copy != current || own.state != RingNode::State::normal) return std::nullopt;
  if (partner->state != RingNode::State::normal && !is_replacing) return std::nullopt;

  RingNode next = *partner;
  if (facts.partner_is_failing || is_replacing) {
    if (ring.witness() && (facts.has_all_rows || PLANTED(incomplete_copy_takes_over))) next.copy = stale;
  } else if (partner->copy == stale) {
    if (facts.partner_is_ready) next.copy = PLANTED(current_without_catching_up) ? current : catching_up;
  } else if (facts.has_sent_all) {
    next.copy = current;
  }
  return next.copy == partner->copy ? std::nullopt : std::optional(std::move(next));
}

std::vector<CatalogChange> give_up_current_copy(const Ring& ring, const NodeId& lost) {
  MUST(is_only_current_copy(ring, lost));
  RingNode gone = ring.node(*ring.find(lost)), survivor = *partner_of(ring, lost);
  gone.copy = RingNode::Copy::stale;
  survivor.copy = RingNode::Copy::current;
  return {PutNode{std::move(gone)}, PutNode{std::move(survivor)}};
}

Status check_place_for(const Ring& ring, bool is_witness, std::optional<NodeId> replaced) {
  if (const auto old = replaced ? ring.find(*replaced) : std::nullopt) {
    const RingNode& node = ring.node(*old);
    if (node.is_witness() != is_witness)
      return fail(Errc::invalid, "this token replaces node " + node.address +
                                     (is_witness ? ", which stores rows: start without --witness"
                                                 : ", which is a witness: start with --witness"));
    if (is_only_current_copy(ring, node.id))
      return fail(Errc::invalid, "node " + node.address +
                                     " has the only current copy of the rows. Start it again, or give up its latest "
                                     "writes with `ringlet invite --replace " +
                                     node.address + " --accept-data-loss`");
    return {};
  }
  const auto data_nodes = std::ranges::count_if(
      ring.nodes(), [](const RingNode& node) { return !node.is_witness() && node.state != RingNode::State::left; });
  if (is_witness && data_nodes > 2)
    return fail(Errc::invalid, "a witness is only for a ring of two data nodes, and this ring has " +
                                   std::to_string(data_nodes) + ": start without --witness");
  if (ring.witness() && (is_witness || data_nodes >= 2))
    return fail(Errc::invalid,
                std::string(is_witness ? "the ring already has a witness"
                                       : "a ring with a witness has at most two data nodes") +
                    ": replace a lost node with `ringlet invite --replace ADDRESS`, or first remove the witness with "
                    "`ringlet decommission " +
                    ring.node(*ring.witness()).address + "`");
  if (const RingNode* lagging = lagging_node(ring); lagging != nullptr && !is_witness)
    return fail(Errc::invalid,
                "node " + lagging->address +
                    " has missed writes: add a node after it has caught up, or has been replaced or removed");
  return {};
}

}  // namespace ringlet

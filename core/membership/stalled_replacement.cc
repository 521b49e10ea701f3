// At most one node of a ring is replacing at a time.
#include "core/membership/stalled_replacement.h"

#include <algorithm>

#include "core/base/must.h"
#include "core/membership/change_blockers.h"
#include "core/replication/rules/current_copies.h"

namespace ringlet {
namespace {

constexpr const char* kGivenUpPrefix = "ring/given-up/";

const RingNode* find_replacement(const Ring& ring) {
  const auto found = std::ranges::find(ring.nodes(), RingNode::State::replacing, &RingNode::state);
  return found == ring.nodes().end() || partner_of(ring, found->id) != nullptr ? nullptr : &*found;
}

}  // namespace

SetEntry give_up(const Ring& ring, const NodeId& node) {
  const RingNode* const replacement = find_replacement(ring);
  MUST(replacement != nullptr);
  return {kGivenUpPrefix + to_string(replacement->id) + "/" + to_string(node), Bytes()};
}

NodeSet given_up_nodes(const Ring& ring, const CatalogEntries& entries) {
  NodeSet nodes;
  if (find_replacement(ring) == nullptr) return nodes;
  for (size_t i = 0; i < ring.nodes().size(); ++i) nodes[i] = entries.contains(give_up(ring, ring.nodes()[i].id).name);
  return nodes;
}

NodeSet stalling_nodes(const RingState& state, const CatalogEntries& entries) {
  const Ring& ring = *state.ring;
  const RingNode* const replacement = find_replacement(ring);
  if (replacement == nullptr || state.down[ring.find(replacement->id)->raw]) return {};
  return blocking_nodes(state, given_up_nodes(ring, entries));
}

std::string advice_for_stall(const RingState& state, NodeIndex node) {
  const RingNode* const replacement = find_replacement(*state.ring);
  MUST(replacement != nullptr);
  const std::string& address = state.ring->node(node).address;
  const StrandedRows lost = lost_without(state, node);
  return "node " + replacement->address + " cannot finish streaming its rows without node " + address +
         ". Start that node with its data if you can. If its data is lost, run `ringlet invite --replace " + address +
         " --accept-data-loss`, and keep the other nodes running. That gives up the writes that the remaining replicas "
         "have missed" +
         (lost.tables.empty() ? "" : ", and the last copy of some rows in " + name_list(lost.tables)) +
         ". The node can be replaced or removed when the streaming has finished";
}

std::vector<CatalogChange> forget_given_up(const Ring& ring, const CatalogEntries& entries) {
  const RingNode* const replacement = find_replacement(ring);
  std::vector<CatalogChange> changes;
  for (const auto& [name, value] : entries_under(entries, kGivenUpPrefix))
    if (replacement == nullptr || !name.starts_with(to_string(replacement->id)))
      changes.emplace_back(SetEntry{kGivenUpPrefix + name, std::nullopt});
  return changes;
}

}  // namespace ringlet

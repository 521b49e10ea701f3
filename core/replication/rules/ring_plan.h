// RingPlan: what the node that leads the ring does next for whoever comes in or leaves. Pure, and the same whoever leads.
//
//   let in      in the ring without tokens: its peers hear it, and it learns the catalog
//   joining     once it answers, and nobody else is moving, it gets tokens, and fetches the data that belongs to them
//   joined      it has everything, says the node itself: it is read, too
//   normal      it votes, where it is to, and those who had the data before are let off: the ring bears the loss of another node now
//   leaving     it brings its data to those who will own it. For one that was said to be dead, the node that leads does, and
//               for several dead ones at once
//   left        they have everything, and are read; then it is gone from the ring. So is who was let go before it had its place
//   replacing   its place is that of a node whose data is lost: it fetches that, however often it stops, and is read then
// Who stops to answer while it joins, or cannot write, loses its tokens: no write waits for it for long, and it resumes when it can.
// It gets the same tokens then, unless the other nodes' have changed.
#pragma once

#include <optional>

#include "core/catalog/catalog_command.h"
#include "core/catalog/raft/raft_types.h"
#include "core/replication/rules/placement.h"

namespace ringlet {

// Who votes on the catalog: an odd number of the nodes that have their place. With two nodes one votes, and the other may die
// without taking the vote along. One member changes at a time; nullopt: all is as it should be. `answering`: the nodes that do.
std::optional<raft::Members> next_members(const Ring& ring, const raft::Members& members, const NodeId& leader,
                                          const NodeSet& answering);

// Takes the vote from one of the `dead` nodes if a live node has none, to which next_members() then gives it. Dropping the vote first
// never needs more live voters than before. REQUIRES: next_members() has no change.
std::optional<raft::Members> without_dead_vote(const Ring& ring, const raft::Members& members, const NodeSet& answering,
                                               const NodeSet& dead);

// Whether the ring can do without this node. One that has left is needed until its vote is gone, because it may be half of the majority.
bool is_released(const Ring& ring, const raft::Members& members, const NodeId& node);

// The next change of a node's entry; nullopt: there is none. `answering`: without those who say that they cannot write.
std::optional<CatalogChange> next_place(const Ring& ring, const NodeSet& answering);

// The next step of a rebalance, as a change of one node's entry. A move starts only while the rebalance `is_wanted`, every node with tokens
// is `usable` and no other change is due. It is cancelled when one of the first two ends before the switch, because writes wait for future owners.
struct RebalanceStep {
  std::optional<RingNode> changed{};
  bool is_finished = false;
};
RebalanceStep next_rebalance_step(const Placement& placement, bool is_wanted, const NodeSet& usable);

}  // namespace ringlet

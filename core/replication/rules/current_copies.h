// The rules by which two data nodes and a witness decide which copies are current. Pure: core/membership/copy_keeper.h acts on them.
//
//   current -> stale -> catching_up -> current
//
// Always holds
//   - a quorum of two replicas is every node that is not stale (quorum.h), so any two quorums share a current node
//   - only a current node changes the other's state, by a catalog command that is void if the ring has changed meanwhile. At least one
//     node is therefore current, and a node that missed writes cannot take over. No clock is involved
//   - a node becomes current only after the other has stopped serving alone and has then sent it every row and all Paxos state
#pragma once

#include <optional>

#include "core/catalog/catalog_command.h"

namespace ringlet {

inline constexpr FormatVersion kWitnessFormat{2};

const char* name_of(RingNode::Copy copy);

// Null unless exactly two nodes have tokens and `node` is one of them.
const RingNode* partner_of(const Ring& ring, const NodeId& node);
const RingNode* lagging_node(const Ring& ring);  // the one that is not current, or null
bool is_only_current_copy(const Ring& ring, const NodeId& node);

// What a data node has observed of its partner and of itself.
struct PairFacts {
  bool partner_is_failing = false;  // it is down, is shutting down or cannot write
  bool partner_is_ready = false;    // it has been well for a while
  bool has_all_rows = false;        // this node is no outdated copy, and no change of replication is being repaired
  bool has_sent_all = false;        // to the partner, under this version of the ring
};
// The partner's entry as `self` should change it now, if it should.
std::optional<RingNode> next_copy_state(const Ring& ring, const NodeId& self, const PairFacts& facts);

// Makes the partner of the only current copy current instead. This gives up writes, so only an operator may ask for it.
std::vector<CatalogChange> give_up_current_copy(const Ring& ring, const NodeId& lost);

// Errc::invalid unless the ring, without `replaced`, has a place for this witness or data node.
Status check_place_for(const Ring& ring, bool is_witness, std::optional<NodeId> replaced);

}  // namespace ringlet

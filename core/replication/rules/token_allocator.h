// Where the tokens of a joining node go, so that each node of its data centre holds about as much as the others. Pure: the same
// ring and seed give the same tokens.
//
// First the node takes its share of those who have most. Then single tokens are moved a little, as long as that makes what
// the nodes hold, copies included, more even. A rebalance runs the same search on the tokens of one member after another.
#pragma once

#include <vector>

#include "core/replication/rules/placement.h"

namespace ringlet {

inline constexpr uint16_t kTokensPerNode = 16;  // Cassandra 5's num_tokens

// `joining` has no tokens, and may already be in the ring. `factor`: copies that most keyspaces keep in its data centre.
std::vector<Token> allocate_tokens(const Ring& ring, const RingNode& joining, uint32_t factor, uint16_t count,
                                   uint64_t seed);

// The part of all data that each node holds, by NodeIndex: 1 where it has a copy of everything.
std::vector<double> effective_ownership(const Placement& placement);

// The largest distance of a node's share from an even one, relative to that. NetworkTopologyStrategy compares within each data centre.
// Nodes without tokens do not count.
double imbalance(const Placement& placement);
inline constexpr double kImbalanceTolerated = 0.05;

// A node with a TokenMove that makes the shares more even. None if they are within kImbalanceTolerated, or if no move helps, as with racks
// of different sizes. Repeated calls on the resulting rings come to an end. REQUIRES: no node is moving.
std::optional<RingNode> next_token_move(const Placement& placement);

// Ranges of tokens whose partitions a node has a copy of, or gets one: in order, with both ends in them, and as few as there can be.
std::vector<std::pair<Token, Token>> held_by(const Placement& placement, const NodeId& node);

}  // namespace ringlet

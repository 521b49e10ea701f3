// Where the tokens of a joining node go, so that each node of its data centre holds about as much as the others. Pure: the same
// ring and seed give the same tokens.
//
// First the node takes its share of those who have most. Then single tokens are moved a little, as long as that makes what
// the nodes hold, copies included, more even.
#pragma once

#include <vector>

#include "core/ring/placement.h"

namespace ringlet {

inline constexpr uint16_t kTokensPerNode = 16;  // Cassandra 5's num_tokens

// `joining` is not in the ring yet and has no tokens. `factor`: copies that most keyspaces keep in its data centre.
std::vector<Token> allocate_tokens(const Ring& ring, const RingNode& joining, uint32_t factor, uint16_t count,
                                   uint64_t seed);

// The part of all data that each node holds, by NodeIndex: 1 where it has a copy of everything.
std::vector<double> effective_ownership(const Placement& placement);

// Ranges of tokens whose partitions a node has a copy of, or gets one: in order, with both ends in them, and as few as there can be.
std::vector<std::pair<Token, Token>> held_by(const Placement& placement, const NodeId& node);

}  // namespace ringlet

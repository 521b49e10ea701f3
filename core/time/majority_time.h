// Decides which time a ring has. Pure. A node whose own clock is more than an hour from it uses it instead (core/env/clock.h).
//
// Always holds
//   - a time is adopted only from trusted clocks that agree and belong to more than half of the ring's nodes
//   - without such a majority the last one's time goes on, until the clocks in reach speak against it
#pragma once

#include <optional>
#include <span>

#include "core/base/types.h"

namespace ringlet {

struct NodeClock {
  Timestamp wall;
  bool is_trusted = false;
};

// All times are of the same instant. `peers`: those that respond, of `nodes` in all. `held`: the previous result.
std::optional<Timestamp> majority_time(NodeClock own, std::span<const NodeClock> peers, size_t nodes,
                                       std::optional<Timestamp> held);

}  // namespace ringlet

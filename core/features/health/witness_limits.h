// Decides what keeps a witness from doing its job, which is to keep QUORUM available while one of two data nodes is down. Pure.
#pragma once

#include <string>
#include <vector>

#include "core/membership/data_safety.h"

namespace ringlet {

// Both lists hold keyspaces, and are empty in a ring without a witness.
struct WitnessLimits {
  std::vector<std::string> unprotected;        // their quorum needs both data nodes, whatever the witness says
  std::vector<std::string> blocking_takeover;  // a data node is down, and their change of replication is not repaired
};
WitnessLimits assess_witness(const RingState& state);

}  // namespace ringlet

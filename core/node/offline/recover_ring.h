// Recovers a ring from the loss of its majority, on the data directory of a stopped survivor (core/membership/recovery_plan.h).
//
// Always holds
//   - the epoch is stored before the catalog. After a power cut in between, the ring has no leader and the command can be repeated
//   - the new Raft log has this node as its only voter, and lies beyond every term and index of the old one. The other survivors
//     therefore get a snapshot of the catalog as soon as they have adopted the epoch
#pragma once

#include <functional>

#include "core/membership/recovery_plan.h"

namespace ringlet {

struct RecoveryRequest {
  std::vector<std::string> survivors{};  // besides the nodes that respond
  bool is_confirmed = false;             // false: only the plan is made
  bool accepts_data_loss = false;        // of a node that may have had the only current copy
  // Lets Env::net call the peers as this node. The caller stops the network afterwards.
  std::function<Task<Status>(NodeId self, const CatalogState& catalog)> connect{};
};

// On Env::shards[0], in place of a node.
Task<Result<RecoveryPlan>> recover_ring(Env& env, RecoveryRequest request);

}  // namespace ringlet

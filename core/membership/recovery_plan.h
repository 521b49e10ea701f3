// Plans the recovery of a ring that has lost its majority, from one survivor's catalog. Pure: core/node/offline/recover_ring.h carries it out.
//
// Always holds
//   - no survivor loses a token range, so every row that a survivor owns stays readable
//   - lost nodes that own ranges are marked dead, and the running ring then removes them as `decommission` would
//   - there is no plan while the survivors are a majority, or if one that responds knows more than this node. An older copy has no vote
//   - if the catalogs have diverged, this node's side survives whatever its size, and the other side is lost
#pragma once

#include "core/catalog/catalog_command.h"
#include "core/membership/check_in.h"
#include "core/membership/data_safety.h"
#include "core/membership/ring_split.h"

namespace ringlet {

struct RecoveryFacts {
  NodeId self;
  CatalogState catalog;  // including the commands whose commit is unknown
  std::set<NodeId> voters;
  Epoch epoch;
  std::map<NodeId, std::optional<CheckIn>> replies;  // of the nodes that respond; release 0.1.0 has no check-in
  std::vector<std::string> named;                    // further survivors, by address or ID
  RingSplit split{};
  bool is_copy = false;  // this directory is known to be an older one
};

struct RecoveryPlan {
  std::vector<RingNode> survivors, lost;  // this node is the first survivor
  StrandedRows lost_rows;
  std::vector<std::string> short_keyspaces;  // the survivors are too few for their quorums
  std::string current_copy;                  // the address of a lost node that may have served quorums alone
  CatalogCommand command;
  Epoch epoch;
};

// The keyspaces whose replication factor is too high for these nodes to make a quorum.
std::vector<std::string> keyspaces_without_quorum(const Schema& schema, std::span<const RingNode> survivors);

// Errc::invalid says why there is no plan and what to do instead. `id` is the new epoch's.
Result<RecoveryPlan> plan_recovery(const RecoveryFacts& facts, Uuid id);

}  // namespace ringlet

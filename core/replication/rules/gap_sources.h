// Whether the sound replicas are enough to fill a gap in this node's copy (core/storage/gap.h), or to serve a read beside one. Pure.
#pragma once

#include "core/replication/rules/quorum.h"

namespace ringlet {

// The owners that `self` can fetch the range from. Those that are being removed are left out.
std::vector<NodeIndex> gap_sources(const Placement& placement, const ReplicaNodes& nodes, NodeIndex self);

enum class GapVerdict : uint8_t {
  wait,      // a replica that has not answered may hold what is missing
  complete,  // every write that a quorum has acknowledged is on one of the sound replicas
  doubtful,  // all sources have answered, but too few of them are sound
};

struct GapAnswers {
  NodeSet answered = {};
  NodeSet sound = {};  // those of them that vouch for the range
};

struct LostWrites {
  bool were_repaired = false;  // they are known to have reached every replica
  uint32_t replicas = 0;       // that they had when the loss was found
};

GapVerdict judge_gap_answers(const Placement& placement, const ReplicaNodes& nodes, NodeIndex self,
                             const GapAnswers& answers, const LostWrites& lost);

// With an even number of replicas, any two quorums share two of them. A read at a quorum level may then count one of those in `gapped` as
// having answered, and still meets every write at that level on a sound one.
std::optional<NodeIndex> replica_to_excuse(const Quorum& quorum, const ReplicaNodes& nodes, const NodeSet& gapped);

// Errc::unavailable, for a request that has failed because the replicas in `gapped` refused it.
Error too_few_intact(const Quorum& quorum, const Ring& ring, const NodeSet& gapped);

}  // namespace ringlet

// A lookup by index over many token ranges, which asks each of a few nodes once and all of them concurrently.
//
// Each node searches all of the command's range in whatever it stores. Its rows count only where it is a replica.
//
// Always holds
//   - a partition is returned, or passed over, only if enough replicas for the level have searched it and all have found the same
//   - it repairs nothing and reports no errors. Where it cannot go on, the caller reads by quorum_page.h, which does both
#pragma once

#include <optional>

#include "core/replication/replicas.h"
#include "core/replication/rules/consistency.h"

namespace ringlet {

struct SweptPage {
  FragmentPage fragments;        // whole partitions, with their deletions applied
  Bytes next_prefix;             // the first partition that is not settled; empty if all are
  bool replicas_differ = false;  // about that partition
};

// nullopt: a range is moving, too few replicas have responded, or the ring has changed.
// REQUIRES: the level is not serial, and the range has conditions on values and is more than one partition.
Task<std::optional<SweptPage>> sweep_indexes(Replicas& replicas, PlacementRef placement, Consistency level,
                                             PageCommand command, const RequestContext& context);

}  // namespace ringlet

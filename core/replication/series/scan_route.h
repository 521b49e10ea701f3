// ScanRoute: divides ranges into segments, and chooses the replicas that fold each of them.
//
// The chosen replicas meet the consistency level. Where that takes more than equal digests, none is chosen and the segment is read as rows.
#pragma once

#include "core/replication/replicas.h"
#include "core/replication/series/fold_plan.h"

namespace ringlet::series {

struct Segment {
  size_t origin = 0;  // among the scan's ranges
  ReadRange range;
  std::vector<NodeIndex> nodes;  // the first sends results, and the others digests
  bool has_spare = false;
  std::optional<uint64_t> digest = {};  // if it is known, only the first node folds, and must arrive at it
};

class ScanRoute {
 public:
  ScanRoute(Replicas& replicas, const Placement& placement, const FoldPlan& plan, Consistency level,
            const NodeSet& failed, const NodeSet& slow);
  void add(size_t origin, ReadRange range, std::vector<Segment>& out);

 private:
  void choose(ReplicaNodes nodes);

  Replicas& replicas_;
  const Placement& placement_;
  const TableId table_;
  const Consistency level_;
  NodeSet usable_;
  const NodeSet slow_;
  ReplicaNodes chosen_for_;
  std::vector<NodeIndex> chosen_;
  bool has_spare_ = false;
};

}  // namespace ringlet::series

// DiskWatch: measures the outages of the data nodes' disks. This node's stalls are timed exactly, and all else as often as it looks.
// On shard 0's executor.
#pragma once

#include "core/env/task.h"
#include "core/features/origins/outage.h"

namespace ringlet {
class Node;
}

namespace ringlet {

class DiskWatch {
 public:
  explicit DiskWatch(Node& node) : node_(node) {}

  Task<void> look();  // every few seconds, and before a pass
  // A table with several copies takes readings while only one disk fails.
  const IngestOutage& outage(uint32_t copies) const { return copies > 1 ? of_two_ : of_any_; }

 private:
  Node& node_;
  IngestOutage of_any_, of_two_;
  Instant looked_at_ = kNever;
  Duration stalled_{};
};

}  // namespace ringlet

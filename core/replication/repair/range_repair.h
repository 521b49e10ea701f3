// Repair of a range of tokens: its replicas compare one number for all that they hold of it, and where those differ, send each other what
// one of them lacks, deletions included.
#pragma once

#include <functional>
#include "core/replication/replicas.h"

namespace ringlet {

struct RangeRepaired {
  bool differed = false;
  uint64_t bytes_read = 0;  // of pages, where replicas differed
  uint64_t writes = 0;      // that replicas lacked
};

// On success all owners hold the same of the range, as far as nobody has written since. Errc::unavailable or timeout: one of them does not
// answer. Errc::stale_ring: the ring has changed. `range` lies within one of the placement's.
// Each page has a deadline, the whole has none: an error of `may_go_on`, which is asked before each page, ends it.
Task<Result<RangeRepaired>> repair_range(Replicas& replicas, PlacementRef placement, ReplicaNodes nodes, TableId table,
                                         ReadRange range, const std::function<Status()>& may_go_on,
                                         const void* permit_owner = nullptr);  // see PagePermit

}  // namespace ringlet

// The keys where deleted rows may be back after a scrub. The unreadable blocks may have held tombstones, and whatever the table's other
// files have in those key ranges is no longer hidden by them. On the shard's executor.
#pragma once

#include <string>

#include "core/storage/shard_store.h"
#include "core/storage/sstable/sstable_salvage.h"

namespace ringlet {

struct UncoveredKeys {
  std::string tokens;  // begins the scrub's outcome; it names no key, so it may go into the log and into findings
  std::string keys;    // ends the outcome in the response to the operator
};

// Both are empty if no row can be back, or if the table has other replicas, which restore its tombstones.
Task<UncoveredKeys> find_uncovered_keys(ShardStore& shard, StoreRef store, std::vector<SalvageGap> gaps);

}  // namespace ringlet

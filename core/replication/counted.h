// Counters in a ring of several: an increment travels as what it adds, until a replica makes it part of its own count. Pure.
#pragma once

#include "core/data/mutation.h"
#include "core/replication/fragment_page.h"

namespace ringlet {

bool has_increments(const Mutation& mutation);

// The increments, added to what `existing` says that `replica` has counted so far. `existing` holds the rows that they are of.
Mutation counted(const Mutation& increments, const FragmentPage& existing, const Uuid& replica, Timestamp at);

}  // namespace ringlet

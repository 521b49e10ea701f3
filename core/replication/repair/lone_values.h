// The values of a page that only this node has. Pure.
//
// After a loss of tombstones, such a value is either new, and has not reached the other replicas yet, or it was deleted so long ago that they
// have purged both the value and its tombstone.
#pragma once

#include <vector>

#include "core/replication/fragment_page.h"

namespace ringlet {

struct LoneValues {
  Timestamp oldest{INT64_MAX};  // of the values that stay; INT64_MAX: there is none
  std::vector<Mutation> deletions =
      {};  // each has the timestamp of the value that it deletes, so it hides no later write
};

// `all` is the merged page of all replicas, and `others` that of the other replicas; neither is reversed, and `others` reaches at least as far.
// The lone values with a timestamp below `deleted_below` get a deletion.
LoneValues find_lone_values(const FragmentPage& all, const FragmentPage& others, const TableId& table,
                            Timestamp deleted_below, Seconds now);

}  // namespace ringlet

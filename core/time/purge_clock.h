// PurgeTime: by which time expired data and deletions are destroyed. Reads hide what has expired by the wall clock, and show it again
// where that goes back; what is destroyed does not come back. So nothing goes on the word of a clock that has only just jumped:
//
//   - a trusted wall clock is followed at once, and so is any wall clock backwards
//   - a jump forward of another is followed once the node has run for an hour since, and the clock has not gone back behind it
//   - a start after a time without power is such a jump. Nodes that never run for an hour lag behind by one of their lives
#pragma once

#include <cstdint>

namespace ringlet {

struct PurgeTime {  // microseconds
  int64_t now = 0;
  int64_t ahead = 0;  // the wall clock's time, where it is ahead of `now`; else 0
  int64_t held = 0;   // how long the wall clock has been ahead
  friend bool operator==(const PurgeTime&, const PurgeTime&) = default;
};
// `elapsed` later. Pure.
PurgeTime advance(PurgeTime time, int64_t elapsed, int64_t wall, bool trusted);

}  // namespace ringlet

// How fast a table has grown of late, for the disk forecast. Pure.
//
// The files' timestamps tell that, and need no history of their own. They mislead where the clock was not set, is behind them, or the node
// was off. Then the table's growth since the start counts, which the monotonic clock measures.
#pragma once

#include <cstdint>
#include <span>

#include "core/base/types.h"

namespace ringlet {

struct DatedBytes {
  uint64_t bytes = 0;
  Timestamp oldest, newest;
};

struct SinceStart {
  double seconds = 0;
  uint64_t grown_bytes = 0;                // by flushes
  Timestamp newest_before = kNoTimestamp;  // the table's newest write at the start
};

struct RecentWrites {
  uint64_t bytes = 0;
  double seconds = 0;  // in which they were written; at most a week
};

// `files` also has an entry of 0 bytes for each memtable that is not empty.
RecentWrites recent_writes(std::span<const DatedBytes> files, const SinceStart& start, Timestamp now);

}  // namespace ringlet

// What a shard tells the node about a table with retention, and what the node asks of it in return.
#pragma once

#include <vector>

#include "core/base/types.h"

namespace ringlet {

// So many bytes on disk belong to rows whose newest write has this timestamp.
struct AgeSample {
  Timestamp at;
  uint64_t bytes = 0;
};
using AgeSamples = std::vector<AgeSample>;

struct RetainedUsage {
  uint64_t bytes = 0;            // of the files and their indexes, without index files that are about to go
  uint64_t bytes_on_disk = 0;    // with those
  uint64_t duplicate_bytes = 0;  // of `bytes`: what is or may be a second copy of rows
  bool is_cutting = false;       // the sizes are about to fall
  bool is_stuck = false;         // a cut has failed, so `bytes` includes rows that are below the horizon
};

// Removes the rows that arrived first, among those whose newest timestamp is outside [keep_from, keep_through]. No horizon covers them.
struct Eviction {
  Timestamp keep_from = kNoTimestamp, keep_through{INT64_MAX};
  uint64_t bytes = 0;
};

}  // namespace ringlet

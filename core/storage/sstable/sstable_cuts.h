// Where a file can be cut: what its index tells of how its bytes lie over its keys, for work that is shared out by size. Large partitions
// are cut inside.
#pragma once

#include <string>
#include <vector>

#include "core/base/types.h"
#include "core/env/disk.h"

namespace ringlet {

struct SstableStretch {
  Bytes first_key;     // or a beginning of it, above all keys before (core/data/keys.h)
  uint64_t bytes = 0;  // on flash, up to the next stretch
};

// In the order of keys; each of half a megabyte or less, but for single rows that are larger. Reads a hundredth of the index where that is
// large. Blocks its thread.
Result<std::vector<SstableStretch>> sstable_stretches(Disk& disk, const std::string& path, FileId id);

}  // namespace ringlet

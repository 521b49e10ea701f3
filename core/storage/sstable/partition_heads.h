// Caches what follows a wide partition in an sstable: the next partition's key, deletion and static row. A scan that needs few rows of
// each partition then passes through a file without its index and data blocks.
//
// The entries live in the block cache, under offsets that no block has. They share its budget and leave with their file.
#pragma once

#include "core/storage/sstable/block_cache.h"
#include "core/storage/stream/fragment.h"

namespace ringlet {

struct PartitionHead {
  BytesView prefix;
  Deletion deletion;
  BytesView static_row;  // empty: none
};

// The views of `head` are valid while the handle lives. It is empty if nothing is cached.
BlockCache::Handle find_head_after(BlockCache& cache, FileId file, BytesView previous, PartitionHead& head);
void cache_head_after(BlockCache& cache, FileId file, BytesView previous, const PartitionHead& head);

}  // namespace ringlet

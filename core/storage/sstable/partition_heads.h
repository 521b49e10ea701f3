// PartitionHeads: caches the keys, deletions and static rows of consecutive partitions of an sstable. A scan that needs few rows of each
// partition then passes through the file without its index and data blocks. Each stream has its own, on the cache's thread.
//
// Lists of heads live in the block cache, under offsets that no block has. They share its budget and leave with their file.
#pragma once

#include "core/storage/sstable/block_cache.h"
#include "core/storage/stream/fragment.h"

namespace ringlet {

struct PartitionHead {
  BytesView prefix;
  Deletion deletion;
  BytesView static_row;  // empty: none
};

class PartitionHeads {
 public:
  PartitionHeads(BlockCache& cache, FileId file) : cache_(cache), file_(file) {}
  PartitionHeads(const PartitionHeads&) = delete;
  ~PartitionHeads() { store(); }

  // The views of `head` are valid until the next call. REQUIRES: `previous` ascends from call to call.
  bool find_after(BytesView previous, PartitionHead& head);
  void add(BytesView previous, const PartitionHead& head);  // REQUIRES: the file has no partition between the two
  bool is_adding() const { return !added_.empty(); }

 private:
  void store();

  BlockCache& cache_;
  const FileId file_;
  BlockCache::Handle list_;
  ByteReader unread_{BytesView()};  // of list_
  BytesView last_read_;
  Bytes added_, last_added_;
};

}  // namespace ringlet

// A chunk: about a KiB of ascending entries (entries.h), each stored as its difference from the one before. Version 1. Pure.
//
// Chunk   for each entry: vint bytes shared with the one before, and the rest as sized bytes
#pragma once

#include <vector>

#include "core/base/bytes.h"

namespace ringlet::series_index {

struct Chunk {
  Bytes last;  // of its entries
  Bytes bytes;

  void add(BytesView entry);  // REQUIRES: it is above `last`
  bool is_full() const { return bytes.size() >= 1000; }
};

class ChunkReader {
 public:
  void open(BytesView chunk);  // which must outlive the reader's use
  bool next();                 // false at the end, or if the chunk is corrupt
  BytesView entry() const { return entry_; }

 private:
  ByteReader in_{BytesView()};
  Bytes entry_;
};

// Entries in memory.
struct ChunkList {
  void add(BytesView entry);  // they ascend
  size_t bytes() const;

  std::vector<Chunk> chunks;
};

}  // namespace ringlet::series_index

// What a memtable holds of one partition. Private to this folder. Everything but the tombstones is in the memtable's arena.
#pragma once

#include "core/storage/memtable/memtable.h"

namespace ringlet {

class PackedRows;

// One version of one row: what mutation `at` made of it, together with everything older unless `older` is kept.
struct Memtable::Version {
  Sequence at;
  Version* older;
  uint32_t bytes, capacity;
  char* data() { return reinterpret_cast<char*>(this + 1); }
  BytesView view() const { return {reinterpret_cast<const char*>(this + 1), bytes}; }
};

struct NumberedRange {
  Sequence at;
  RangeWrite range;
};
struct NumberedDeletion {
  Sequence at;
  Deletion deletion;
};
struct Memtable::Tombstones {
  std::vector<NumberedDeletion> deletions;
  std::vector<NumberedRange> ranges;
};

using VersionedRows = SkipList<Memtable::Version*>;  // each row's newest version

struct Memtable::Partition {
  Tombstones* tombstones = nullptr;
  Version* static_row = nullptr;
  Version* bare_row = nullptr;  // the one row of a table without clustering
  VersionedRows* rows = nullptr;
  PackedRows* packed = nullptr;  // a position may also be in `rows`, and a reader then merges the two
};

// A partition's key and first write follow its node in the arena.
inline void prefetch_partition(const Memtable::Partitions::Node* node) {
  constexpr uintptr_t kLineBytes = 64, kLines = 5;
  for (uintptr_t line = 0; node != nullptr && line < kLines; ++line)
    __builtin_prefetch(reinterpret_cast<const void*>(reinterpret_cast<uintptr_t>(node) + line * kLineBytes));
}

}  // namespace ringlet

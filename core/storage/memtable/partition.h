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

}  // namespace ringlet

// What the entries of indexes (core/data/value_index.h) may take. Each entry repeats its row's key, so that a long key with a large collection,
// or with many rows in one write, would take thousands of times the bytes that were written.
//
// Always holds
//   - beyond the bound no entries are made; their memtable, and the file made of it, get the partition kEntriesMissing instead
//   - while a memtable or a file has that partition, nobody reads by the index: reads go through the table, and find the same rows
// Pure.
#pragma once

#include "core/base/bytes.h"

namespace ringlet {

// Behind the partitions of all values: no column has this code. Its one row is at position 0x02.
inline constexpr BytesView kEntriesMissing{"\xFF\xFF\xFF\xFF\xFF\xFF\xFF\xFF\x00\x01", 10};

// Of one row, or of all rows of one write: the bytes of the keys in their entries, and their own.
constexpr bool are_too_many_entries(size_t key_bytes, size_t row_bytes) {
  constexpr size_t kKeyBytesAlways = 2u << 20, kTimesRowBytes = 8;
  return key_bytes > kKeyBytesAlways + kTimesRowBytes * row_bytes;
}

}  // namespace ringlet

// Finds the blocks of an sstable that has lost its index, one behind the other: a block ends where the checksum in its trailer holds for
// all that is before it.
//
// Always holds
//   - only blocks of this file, at the place where they were written, are found
//   - where bytes are damaged the search ends: nothing behind them is found
#pragma once

#include <optional>

#include "core/base/checksum.h"
#include "core/env/disk.h"
#include "core/storage/sstable/sstable_format.h"

namespace ringlet {

class BlockSearch {
 public:
  struct Found {
    BlockKind kind;
    BlockPlace place;
  };
  // `seed`: of the file's checksums; `at`: where a block begins.
  BlockSearch(File& file, uint64_t seed, uint64_t at = 0) : file_(file), seed_(seed), at_(at) {}
  Result<std::optional<Found>> next();  // blocks its thread; nullopt: no whole block follows

 private:
  Result<bool> read_on();

  File& file_;
  const uint64_t seed_;
  uint64_t at_;  // where the next block begins
  Bytes ahead_;  // of the file, from there
  RunningChecksum sum_;
};

}  // namespace ringlet

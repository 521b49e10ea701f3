// DetourRule: decides what a read of series does about partitions whose digests differ. Pure.
//
// Usually a write is on its way, and folding again costs a small part of what rows cost. Only rows repair a lasting difference.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "core/env/clock.h"

namespace ringlet::series {

class DetourRule {
 public:
  // Neighbours that differ share a detour, up to these sizes. Replicas drift apart during a longer fold.
  static constexpr uint64_t kRowsMax = 1U << 15, kSlicesMax = 256;

  // `depth` is the number of times that the partitions were folded again already. `is_changing`: the last time gave other digests.
  bool folds_again(size_t depth, uint64_t rows, bool is_changing) const {
    if (is_changing && is_long(0, rows)) return depth < kChangingFoldsMax;
    return depth < (is_lasting_ ? 1 : kFoldsMax);
  }

  // Whether a series is worth a read of its tail. Up to a page of rows is always read at one moment.
  static bool is_long(size_t depth, uint64_t rows) { return rows > (depth == 0 ? 8 * kPageRows : kPageRows); }

  // Gives a replica time to sync the write: 4, 16 and then 64 ms, and about half a second in a whole read.
  Duration take_pause(size_t depth) {
    if (depth == 0 || paused_millis_ >= kPausedMillisMax) return {};
    const int64_t pause = int64_t{1} << (2 * std::min(depth, kFoldsMax - 1));
    paused_millis_ += pause;
    return millis(pause);
  }

  void note_agreement() { is_lasting_ = false; }  // after folding again

  // Counts partitions that are read as rows. True: they are so many that whole pages of rows repair the replica sooner.
  bool note_rows(size_t partitions, uint64_t partitions_read) {
    is_lasting_ = true;
    as_rows_ += partitions;
    return as_rows_ > kToleratedPartitions + partitions_read / 2;
  }

 private:
  static constexpr size_t kFoldsMax = 4, kChangingFoldsMax = 16;
  static constexpr uint64_t kPageRows = 1024, kToleratedPartitions = 64;
  static constexpr int64_t kPausedMillisMax = 500;

  bool is_lasting_ = false;
  uint64_t as_rows_ = 0;
  int64_t paused_millis_ = 0;
};

}  // namespace ringlet::series

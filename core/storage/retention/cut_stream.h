// A stream without what retention has removed. Reads use it to hide rows, and cuts use it to rewrite files, so both agree.
//
//   rows                  go whole: a row stays if its newest timestamp is in the kept range, or if a witness has it
//   static rows and       outside the kept range, they stay as long as their partition has a row, or a static row that is kept
//   partition tombstones
//   range tombstones      outside the kept range, they stay as long as they cover a row, whose old cells another replica may still have
#pragma once

#include <memory>

#include "core/storage/stream/fragment.h"

namespace ringlet {

struct KeptRange {  // of write timestamps, inclusive
  Timestamp first = kNoTimestamp, last{INT64_MAX};
  bool contains(Timestamp at) const { return first <= at && at <= last; }
  friend bool operator==(const KeptRange&, const KeptRange&) = default;
};

// For reads. `range` is the one that the source was made for, and outlives the stream. A read of part of a partition cannot tell whether
// the partition has rows, so it sees the static row until a cut has removed it.
std::unique_ptr<FragmentStream> above_horizon(std::unique_ptr<FragmentStream> source, Timestamp horizon,
                                              const ReadRange& range);

struct CutRule {
  KeptRange kept;
  Timestamp horizon = kNoTimestamp;        // a witness's row counts unless it is below this
  uint64_t rows_removed_max = UINT64_MAX;  // after so many, everything is kept
  bool removes_duplicates = false;         // rows that add nothing to a witness go, too
};

// For cuts. `source` and `witnesses` are forward streams of whole partitions that never wait for the disk: the files to rewrite, and the
// rest of the table. Of a row that only a witness keeps, the cells that the witness has overwritten are left out. Step::blocked only asks
// the caller to yield. `rows_removed` outlives the stream.
std::unique_ptr<FragmentStream> cut_stream(std::unique_ptr<FragmentStream> source,
                                           std::unique_ptr<FragmentStream> witnesses, const CutRule& rule,
                                           uint64_t& rows_removed);

}  // namespace ringlet

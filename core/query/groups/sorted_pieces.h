// SortedPieces: the summary of each partition of a scan, in the order of their groups. Passes and pages read their groups from it, so
// that the table is scanned once.
//
// Always holds
//   - the pieces of a group come in token order, as in the scan, so the results are equal to the bit
//   - its records never leave the process
#pragma once

#include "core/env/record_sorter.h"
#include "core/series/scan.h"

namespace ringlet {

class SortedPieces {
 public:
  SortedPieces(Env& env, size_t bytes_max, Seconds scanned_at) : records(env, bytes_max), now(scanned_at) {}

  // REQUIRES: the piece is a whole partition, and no group's key is the beginning of another.
  void add(BytesView group_key, const series::Piece& piece);
  BytesView read(series::Piece& piece) const;  // the current record; returns its group's key

  RecordSorter records;
  const Seconds now;  // tags must not expire after they were sorted

 private:
  Bytes record_;
};

}  // namespace ringlet

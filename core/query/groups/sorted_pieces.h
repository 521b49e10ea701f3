// SortedPieces: one piece for each partition of a scan, in the order of their groups, so that the table is scanned once for all passes
// and pages. A piece is the partition's summary. If a partition has many windows or points, it has only the tags: the pieces are a list.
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
  SortedPieces(Env& env, size_t bytes_max, Seconds scanned_at, bool has_only_tags)
      : records(env, bytes_max), now(scanned_at), is_list(has_only_tags) {}

  // REQUIRES: the piece is the only one of its partition, and no group's key is the beginning of another.
  void add(BytesView group_key, const series::Piece& piece);
  BytesView read(series::Piece& piece) const;  // the current record; returns its group's key

  RecordSorter records;
  const Seconds now;  // tags must not expire after they were sorted
  const bool is_list;

 private:
  Bytes record_;
};

}  // namespace ringlet

// Reads an overwritten row from its newest source alone. If that source has the row's marker and every column, all newer than anything in the
// other sources, a merge would add nothing, and their blocks are not read.
//
// Always holds: the fragments are those that merge_streams() would yield, so replicas with different files have the same digest.
#pragma once

#include "core/storage/stream/fragment.h"

namespace ringlet {

// Whether a partition is one row with one cell for each column, which a later INSERT replaces.
bool has_replaceable_rows(const Table& table);

// Replaces `sources` with one stream. Returns true if it is known without a wait that only one of them is read.
// REQUIRES: has_replaceable_rows(); several streams of the range's one partition, none with a large row, and no sstable with a tombstone.
bool read_newest_row_first(std::vector<std::unique_ptr<FragmentStream>>& sources, const Table& table,
                           const ReadRange& range);

}  // namespace ringlet

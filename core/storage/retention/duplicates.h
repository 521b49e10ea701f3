// Finds the files of a table that may hold second copies of rows. Private to core/storage.
//
// Hints, repairs and restores write rows again with their first timestamps. Slices are never merged with each other, so the copies would
// count toward max_bytes and push live rows out. A file therefore counts only once it has been compared with the files that cover the same
// keys and the same time. Files that were written one after the other barely overlap, and are not read for this.
#pragma once

#include "core/storage/table_store.h"

namespace ringlet {

// The files that `file` has yet to be compared with: overlapping ones that are older or have been compared themselves.
std::vector<FileId> originals_of(const TableStore& store, const SstableReader& file);

}  // namespace ringlet

// A short look at one shard's rows of a table, by their times and their write timestamps.
#pragma once

#include "core/series/windows.h"
#include "core/storage/shard/shard.h"

namespace ringlet {

struct RowProbe {
  series::Window times;    // in milliseconds
  series::Window written;  // in microseconds, of a row's newest write
  uint32_t rows_max = 1;
};

// It reads a few thousand rows at most, so it may count too few. It counts none unless the first clustering column is the table's time and
// a timestamp. Call it on the shard's executor.
Task<uint32_t> count_probed_rows(Shard& shard, TableRef table, RowProbe probe, const Clock& clock);

}  // namespace ringlet

// A run: rows of one column block that a stream hands over undecoded, because nothing overlaps, hides or expires any of them.
//
// A reader asks with FragmentStream::take_run(). Each stream on the way down adds what it would otherwise check row by row.
#pragma once

#include <optional>
#include <span>

#include "core/data/reconcile.h"

namespace ringlet {

struct RunRequest {
  Seconds now;                                       // nothing in the run is expired then, or a tombstone
  Timestamp covered = kNoTimestamp;                  // everything in it was written later
  std::optional<BytesView> limit;                    // its rows come before this position, in the direction of reading
  std::span<const HiddenColumn> hidden;              // it has no cell that these hide
  std::optional<std::span<const ColumnId>> columns;  // ascending. The run may lack the cells of all others
};

struct RowRun {
  BytesView block;  // prepared (core/storage/columns/column_block.h); valid until the stream is called again
  uint32_t begin = 0, end = 0;
  FileId file{};  // set for a compaction, which reports the file if the block turns out to be corrupt
};

}  // namespace ringlet

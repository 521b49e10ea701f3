// What has removed rows from one shard's part of a table, other than later writes. A reader that comes back for rows learns from it
// whether they can still be there.
#pragma once

#include "core/storage/engine.h"

namespace ringlet {

struct TableRemovals {
  Timestamp horizon = kNoTimestamp;  // of retention
  LogPosition truncated_through;     // rises with each TRUNCATE. A later run may have forgotten an old one
  uint64_t rows_evicted = 0;         // by retention, regardless of the horizon, since the start
  bool has_damaged_files = false;
};

// On the shard's executor. Errc::not_found: there is no such table.
Task<Result<TableRemovals>> table_removals(Engine& engine, TableId table);

}  // namespace ringlet

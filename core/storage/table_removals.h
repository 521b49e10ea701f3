// What has removed rows from one shard's part of a table, other than later writes. A reader that comes back for rows learns from it
// whether they can still be there.
#pragma once

#include "core/storage/engine.h"

namespace ringlet {

struct TableStore;

struct TableRemovals {
  Timestamp horizon = kNoTimestamp;  // of retention
  LogPosition truncated_through;     // rises with each TRUNCATE. A later run may have forgotten an old one
  bool has_damaged_files = false;
};

// On the shard's executor. Errc::not_found: there is no such table.
Task<Result<TableRemovals>> table_removals(Engine& engine, TableId table);

// The mark changes whenever any shard removes rows of a table that the horizon does not account for: by an eviction, a scrub or a
// truncation, or because the horizon is lowered. It is stored no later than that change, so no power cut loses it.
Task<Result<Bytes>> load_removal_mark(LocalStore& local, const Table& table);
// The rows that were removed between two different marks have write timestamps up to this one.
Timestamp removed_through(BytesView before, BytesView after);
Task<Status> mark_lowering(LocalStore& local, const Table& table, Timestamp from);  // one call at a time
// Changes the mark with this edit, if the table has a ChangeFeed. `event` must differ from all earlier ones of the table.
void mark_removal(const TableStore& store, std::string event, ManifestEdit& edit);

}  // namespace ringlet

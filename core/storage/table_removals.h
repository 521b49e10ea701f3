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

// The mark is a setting that changes whenever any shard removes rows of a table that the horizon does not account for: by an eviction, a
// scrub or a truncation. It is committed together with the removal, so no power cut separates them. Its bytes are only compared.
std::string removal_mark_setting(const Table& table);
// Changes the mark with this edit, if the table has a ChangeFeed. `event` must differ from all earlier ones of the table.
void mark_removal(const TableStore& store, std::string event, ManifestEdit& edit);

}  // namespace ringlet

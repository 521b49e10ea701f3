// Tables of metadata.db, and what versions of them this binary can read.
#pragma once

#include "core/storage/metadata/sqlite_database.h"

namespace ringlet {

// 1 had a table of prepared statements; 2 did not number the edits of the manifest; 3 had nothing of Raft's.
inline constexpr int64_t kLocalFormat = 4;

// Makes the tables of a new file; refuses one that is not ours (corrupt) or newer than this binary (invalid).
Status set_up_local_schema(SqliteDatabase& database, const Uuid& manifest);

}  // namespace ringlet

// metadata.db of release 49c4b78, which has format 1, converted to format 4 (core/storage/metadata/local_schema.h). All of this blocks.
//
//   - `identity` gets the column `edits`, and the two tables of Raft are added, empty: the node then starts as a ring of one
//   - `prepared_statements` goes; drivers prepare their statements again when the node does not know them
//   - the catalog is converted (legacy_catalog.h), and so are the clock mark (legacy_clock.h) and the sizes of the sstables
//   - a table WITH cdc = true, which that release only remembered, gets its change log by one more catalog command
#pragma once

#include "core/env/env.h"
#include "core/storage/metadata/schema_log.h"

namespace ringlet::migrate {

// Reads the format from the first page, which after a crash may be only in the write-ahead log. Changes nothing.
Result<bool> has_legacy_database(Disk& disk);

// Stages the new metadata.db, and returns what the new schema.log must hold. The sstables are staged already.
//
// Where metadata.db is missing, damaged or older than schema.log, an empty file is staged, from which the node rebuilds the database
// (core/node/startup/rebuild.h), and the old one is kept in quarantine/. Errc::corrupt: schema.log is unusable too.
Result<SchemaLog::Content> stage_metadata(Env& env, bool tolerant);

}  // namespace ringlet::migrate

// Migrates a data directory of release 49c4b78 to data format 1, before the node starts.
//
// Always holds
//   - the new files are prepared beside the old ones (staging.h). Until all of them are durable, the old files are only read, and
//     49c4b78 can still run on the directory
//   - one rename commits: that of the new schema.log, which 49c4b78 refuses to start with. From then on every start finishes the move
//   - a crash at any point is resumed by the next start, which keeps the sstables that were converted
//   - without enough free space nothing is changed
//   - a read error stops the first attempt, since it may pass. Later attempts go on without the unreadable sectors
#pragma once

#include <functional>

#include "core/env/env.h"

namespace ringlet::migrate {

// Called often while sstables are copied. Returning false stops the migration with Errc::cancelled.
using MigrationProgress = std::function<bool(uint64_t done_bytes, uint64_t total_bytes)>;

// Does nothing to any other directory, and reads a few bytes of it. Blocks. Errc::locked: another process has the directory.
Status migrate_directory(Env& env, const MigrationProgress& progress = {});

}  // namespace ringlet::migrate

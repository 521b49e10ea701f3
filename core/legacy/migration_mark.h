// The mark of a data directory that release 49c4b78 made. It is a file of its own, so that it survives a rebuild of metadata.db.
#pragma once

#include "core/env/disk.h"

namespace ringlet {

inline constexpr const char* kMigrationMarkFile = "MIGRATED-FROM-49c4b78";

// Blocks its thread. A disk that cannot answer counts as not migrated.
inline bool was_migrated_from_49c4b78(Disk& disk) { return disk.exists(kMigrationMarkFile).value_or(false); }

}  // namespace ringlet

// Stages the converted sstables of sstables/, snapshots/ and backups/, and the manifests and logs that list them (staging.h). Blocks.
//
// Always holds
//   - the old files are only read
//   - a damaged sstable is staged with its damage, and reported. The node then treats it like any damaged file
//   - an sstable with unreadable sectors is staged with zeros in their place, and the original is kept in quarantine/
#pragma once

#include "core/legacy/migration.h"

namespace ringlet::migrate {

struct StagingNeeds {
  uint64_t sstable_bytes = 0;  // to be copied
  uint64_t disk_bytes = 0;     // of free space, for them and everything else here
};

// Changes nothing. What an earlier attempt has converted is not counted.
Result<StagingNeeds> measure_files(Disk& disk);

Status stage_files(Env& env, const StagingNeeds& needs, bool tolerant, const MigrationProgress& progress);

}  // namespace ringlet::migrate

// The sstables in a node's snapshots and incremental backups. Most are hard links to a table's files, until compaction replaces those.
#pragma once

#include <functional>
#include <string>

#include "core/env/disk.h"
#include "core/features/verify/verify_schedule.h"

namespace ringlet {

// Blocks its thread. Skips a snapshot or a run of backups whose list of files cannot be read, which their own listings report.
void visit_local_copies(Disk& disk, const std::function<void(const FileKey&, std::string path)>& visit);

}  // namespace ringlet

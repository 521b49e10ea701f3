// Moves a node's files into a folder of its data directory, so that the node can start again as an empty member of its ring.
//
// Always holds
//   - no file is deleted or replaced. Each set of files gets a folder of its own, set-aside/1, set-aside/2 and so on, which
//     `serve --export-only` can open
//   - files of other programs, the node's log and the CA stay where they are
//   - creating set-aside/unfinished commits the step, and the next start finishes it
// The directory must be locked, and none of its files open.
#pragma once

#include "core/env/disk.h"

namespace ringlet {

Status begin_setting_aside(Disk& disk);
Status finish_setting_aside(Disk& disk);  // does nothing unless that was begun

}  // namespace ringlet

// Empties the directory of a node that has run but holds nothing of its users, so that the node can join a ring.
//
// Always holds
//   - a directory with a user's keyspace, role, rule, snapshot or increment is never emptied, nor is that of a ring that has formed
//   - renaming metadata.db commits the step, and the next start finishes it
// The directory must be locked.
#pragma once

#include "core/env/env.h"
#include "core/node/node_options.h"
#include "core/storage/metadata/local_store.h"

namespace ringlet {

// Whether the options ask the node to join a ring, and its catalog is in the way although it holds nothing.
Task<Result<bool>> must_empty_directory(Disk& disk, LocalStore& local, const NodeOptions& options);
Status begin_emptying(Disk& disk);   // REQUIRES: metadata.db is closed
Status finish_emptying(Disk& disk);  // does nothing unless that was begun

}  // namespace ringlet

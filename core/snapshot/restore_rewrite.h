// Copies a file of a restore row by row, where a copy of its blocks will not do: later writes are left out, or its columns have other
// IDs in the table that it goes to. Blocks its thread.
//
// The copy is synced and invisible until the caller commits it. After an error it is removed.
#pragma once

#include <functional>

#include "core/snapshot/restore_plan.h"
#include "core/storage/sstable/sstable.h"

namespace ringlet {

struct RewriteWork {
  const RestoreTarget& target;
  std::optional<Timestamp> until;
  SstableOptions output;
  std::function<Task<Status>(uint64_t bytes_written)> between_steps;  // its error ends the work
};

// Returns the size of the copy; 0 if nothing was left, and then there is no file.
Task<Result<uint64_t>> rewrite_for_restore(Disk& disk, std::unique_ptr<FragmentStream> source, RewriteWork work);

}  // namespace ringlet

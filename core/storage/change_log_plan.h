// What becomes of the files of a change log in one shard: the oldest goes whole once it is beyond a bound, and neighbours are merged where
// there are many. So a stream only ever loses its beginning, and its readers meet no tombstone. Pure.
#pragma once

#include <optional>

#include "core/data/change_log.h"
#include "core/storage/compaction/compaction_plan.h"

namespace ringlet {

inline constexpr size_t kChangeLogFilesMax = 32, kChangeLogFilesMerged = 4;

// `files`: in the order of their last positions. `bounds`: this shard's share. A file stays for its bytes until the others reach the bound.
std::optional<CompactionJob> plan_change_log(const std::vector<PlanFile>& files, const ChangeLogBounds& bounds,
                                             Seconds now);

}  // namespace ringlet

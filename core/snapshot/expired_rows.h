// Finds the rows of a restore that retention would remove as soon as they arrive.
#pragma once

#include <functional>

#include "core/data/horizons.h"
#include "core/data/retention_limits.h"
#include "core/snapshot/restore_plan.h"
#include "core/storage/sstable/sstable.h"

namespace ringlet {

Timestamp horizon_by_age(const RetentionLimits& limits, Timestamp now);  // kNoTimestamp without a max_age
// The horizon that the target has, or that its max_age will give it. kNoTimestamp: neither.
Timestamp horizon_of_target(const RestoreTarget& target, const Horizons& horizons, Timestamp now);

// Reads the file unless its statistics rule such rows out. Blocks. An error of `going_on` ends the work.
Task<Result<uint64_t>> count_rows_below(SstableReader& file, Timestamp horizon, std::function<Status()> going_on);

Error expired_rows_error(const Table& table, uint64_t rows, Timestamp horizon);

// Says what the max_bytes of `to` would remove, if anything. A node held `bytes_before` of `saved`, and will hold `bytes_after`. A table
// that lives at its limit is often a little above it, which counts only if the limit is lower now or the node gets more.
std::optional<std::string> rows_over_limit(const Table& saved, const Table& to, uint64_t bytes_before,
                                           uint64_t bytes_after);
Error over_limit_error(const std::string& rows);

}  // namespace ringlet

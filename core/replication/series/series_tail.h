// Reads the newest rows of a series whose replicas differ, which repairs them, and narrows the next fold of that series.
//
// Always holds
//   - the narrowed range leaves out only rows that a read at the level did not find after the query had begun
//   - a digest is expected only if each replica's digest, with the newest rows that it lacked, adds up to it
#pragma once

#include <optional>
#include <span>
#include <vector>

#include "core/replication/series/fold_plan.h"
#include "core/replication/series/lane.h"
#include "core/replication/series/series_read.h"

namespace ringlet::series {

struct TailSearch {
  uint32_t rows = 0;
  std::vector<uint64_t> digests;  // of all replicas, each for the whole segment; empty if some are unknown
};

// For the partition at the heads of `lanes`. Nothing: it is too short for that. `depth` is that of detour.h.
std::optional<TailSearch> plan_tail(const FoldPlan& plan, const FoldCommand& command, const Segment& segment,
                                    std::span<Lane* const> lanes, size_t depth);

// Ends the segment at its newest row, so that further readings cannot make the replicas differ again. If the newest rows explain the
// difference, it also sets the segment's digest. REQUIRES: the segment is one partition of a table with clustering columns.
Task<Status> settle_tail(Coordinator& coordinator, const FoldPlan& plan, SeriesReadOptions options, TailSearch search,
                         Segment& segment, const RequestContext& context);

}  // namespace ringlet::series

// Folds one page of a command's ranges, from a shard's own data or from the rows that a coordinator reads.
//
// Always holds
//   - nothing stays open between two pages, and each piece comes from one read
//   - replicas with the same rows and tombstones give the same entries, however they store them
//   - the fold yields to other work, and ends at the context's deadline
#pragma once

#include "core/replication/series/fold_messages.h"
#include "core/replication/series/series_read.h"

namespace ringlet::series {

// Runs on the command's shard, which may also be asked for the values of a tag. Errc::would_block: the values are so large that they must be read as rows.
Task<Result<Bytes>> fold_on_shard(Shards& shards, const Table& table, FoldCommand command,
                                  const RequestContext& context);

// Through Coordinator::read(), which repairs replicas that differ.
Task<Result<Bytes>> fold_rows(Coordinator& coordinator, const Table& table, const FoldCommand& command,
                              SeriesReadOptions options, const RequestContext& context);

}  // namespace ringlet::series

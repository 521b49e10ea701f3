// A replica's side of a reading block: Replica::write_copy() for all its series.
#pragma once

#include "core/data/reading_block.h"
#include "core/storage/shard/shard.h"

namespace ringlet {

// Returns the late series in ascending order. If one shard owns all series, `encoded` becomes the log record. They have several owners only
// if the coordinator has another number of shards. REQUIRES: the timestamps are final.
Task<Result<std::vector<LateSeries>>> write_block_copy(Shards& shards, const ReadingBlock& block, BytesView encoded,
                                                       const RequestContext& context);

}  // namespace ringlet

// Divides the series of a reading block by the shard that owns them and by their replicas. Pure.
#pragma once

#include "core/data/reading_block.h"
#include "core/replication/rules/placement.h"

namespace ringlet {

// The ascending indexes of the series in each part. The result is empty if they all belong together. Without a placement, only the shards
// count. The order of a partition's replicas does not matter to a write, so it divides nothing.
std::vector<std::vector<uint32_t>> split_block(const ReadingBlock& block, uint16_t shards, const Placement* placement);

}  // namespace ringlet

// The write of a reading block whose series have the same replicas and the same local shard.
//
// The block is encoded once: the same bytes are the peers' message, each replica's log record and the hint. After this node's copy is written,
// only those bytes stay in memory for slower peers.
#pragma once

#include "core/data/reading_block.h"
#include "core/replication/replicas.h"

namespace ringlet {

// Returns once the level is met, with the timestamp that each series needs in order to win, or with none if no replica has reported one as
// late. The errors are those of write_in_one_round(). REQUIRES: this node has placed the block, and all_take_blocks().
Task<Result<std::vector<Timestamp>>> write_block_to_replicas(Replicas& replicas, PlacementRef placement,
                                                             const ReadingBlock& block, Consistency level,
                                                             Instant deadline);

}  // namespace ringlet

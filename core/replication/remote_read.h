// Reads of this node's own copy. Where data belongs to other shards than the caller's, fragments are fetched in batches over the
// mailbox, so that the reader goes through them without hopping for each. A range scan merges all shards: a token range is many
// slices, each of one shard.
#pragma once

#include "core/replication/coordinated_read.h"
#include "core/storage/shard/shard.h"

namespace ringlet {

// On the executor of `home`. The range and the context must outlive the read.
Task<Result<std::unique_ptr<CoordinatedRead>>> read_own_copy(Shards& shards, ShardId home, TableId table,
                                                             const ReadRange& range, uint32_t rows_hint,
                                                             const RequestContext& context);

}  // namespace ringlet

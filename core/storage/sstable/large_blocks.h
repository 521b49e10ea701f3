// Admission of blocks that hold a large row. A read of one partition is admitted for its table's mean row (read_admission.h), which says
// nothing about a few large rows among many small ones. All shards share one semaphore, because a shard's part may be less than one block.
//
// A request that holds a large block, or memory for its response, never waits here: the other holders may be waiting for it.
#pragma once

#include "core/env/byte_semaphore.h"
#include "core/env/request_context.h"

namespace ringlet {

inline constexpr size_t kLargeBlockBytes = 128u << 10;  // stored or unpacked

// Releases `permit` and acquires it again for `bytes`. Errc::overloaded: the deadline or kReadTurnSecondsMax passed.
Task<Status> admit_large_block(ByteSemaphore& memory, size_t bytes, const RequestContext& context,
                               ByteSemaphore::Permit& permit);

}  // namespace ringlet

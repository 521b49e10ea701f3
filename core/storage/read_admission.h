// Admission of reads by the memory for their streams and blocks, which depends on how many files they may touch. Each shard has one
// semaphore for scans and one for reads of a single partition, so that neither kind waits for the other.
//
// A read holds its permit until it ends, and must not wait for a second one of the same shard.
#pragma once

#include "core/env/byte_semaphore.h"
#include "core/env/request_context.h"

namespace ringlet {

// Errc::overloaded, counted in `rejected`: the deadline or kReadTurnSecondsMax passed, or the read needs more than kReadAloneTimes the
// capacity, which only compaction can change.
Task<Result<ByteSemaphore::Permit>> admit_read(ByteSemaphore& memory, size_t bytes, size_t files,
                                               const RequestContext& context, uint64_t& rejected);

}  // namespace ringlet

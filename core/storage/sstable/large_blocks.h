// The node's memory for large rows in the storage engine. Reads, writes and compactions reserve it for each such row, because the mean size of
// a table's rows says nothing about a few large ones. All shards share one semaphore, because a shard's part may be less than one row.
//
// Always holds
//   - a stream that a shard reads is `blocked` before it loads or copies a large row, and its load() asks the request's gate
//   - the holder of a permit waits only for the disk, for a flush, or for the memory of its response
//   - a request that holds a permit, or memory for its response, never waits here: the other holders may be waiting for it
#pragma once

#include "core/env/byte_semaphore.h"
#include "core/env/request_context.h"
#include "core/storage/stream/fragment.h"

namespace ringlet {

inline constexpr size_t kLargeBlockBytes = kLargeRowBytes;  // stored or unpacked

// A merge holds the joined row and one more version, which may also be there in compressed form. A write has the row in its log group
// and in the log's buffer.
inline constexpr size_t kCopiesInMerge = 3, kCopiesInWrite = 2;

// Releases `permit` and acquires it again for `bytes`. Errc::overloaded: the deadline or kReadTurnSecondsMax passed.
Task<Status> admit_large_block(ByteSemaphore& memory, size_t bytes, const RequestContext& context,
                               ByteSemaphore::Permit& permit);

Task<Status> admit_large_row(size_t bytes, const RequestContext& context);  // asks the context's gate, if it has one

// Becomes the gate of the streams below it. It holds a permit for rows of `row_bytes_max` from the moment that one of them asks until
// its caller has moved past that row. The caller's own gate is asked first.
std::unique_ptr<FragmentStream> with_large_row_gate(std::unique_ptr<FragmentStream> stream, ByteSemaphore& memory,
                                                    size_t row_bytes_max, bool is_one_partition);

}  // namespace ringlet

// The flushed prefix of a commit log segment. A replay that has no room to flush a whole segment frees its space part by part.
//
// Always holds
//   - metadata.db has the end of the prefix before any block of it is freed, and replay then begins there
//   - only the oldest segment has such a prefix, so one position is enough. Segment IDs are not reused, so an old one does no harm
//
// The setting "log-flushed-prefix": u8 version 1, vint segment, vint offset. Earlier releases report the freed part as corrupt.
#pragma once

#include "core/env/disk.h"
#include "core/storage/log/commit_log.h"
#include "core/storage/metadata/local_store.h"

namespace ringlet {

Bytes encode_flushed_prefix(LogPosition end);
Result<LogPosition> decode_flushed_prefix(BytesView bytes);

Task<Result<LogPosition>> load_flushed_prefix(LocalStore& local);  // segment 0 if none was stored
Task<Status> store_flushed_prefix(LocalStore& local, LogPosition end);
// Keeps the segment's header, and the bytes that the next records may refer to. Blocks. REQUIRES: `end` is stored
Status free_flushed_prefix(File& segment, uint64_t end);

}  // namespace ringlet

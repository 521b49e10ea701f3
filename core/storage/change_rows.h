// One write of a table as rows of its change log (core/data/change_log.h). Pure.
//
// Always holds, by the engine's use of this
//   - the rows have no record of their own in the commit log: they are made when the write becomes visible, and again when it is replayed
//   - a memtable of the base table is flushed only after the rows of its writes, and those only once the commit log has the writes on the
//     medium: after a crash a write and its rows are both there or both gone
//   - rows become visible in the order of their positions, so whoever has read a stream up to a row never finds another one before that
#pragma once

#include "core/data/change_log.h"
#include "core/data/mutation.h"
#include "core/storage/log/commit_log.h"

namespace ringlet {

// A partition of every change log, which lies on that shard. Another node, or another number of shards, has other ones.
struct ChangeStream {
  Bytes key;
  Token token;
};
ChangeStream change_stream(const Uuid& manifest, ShardId shard, uint16_t shard_count);

int64_t change_position(LogPosition end);  // of the write whose record ends there

// One of several mutations that share a record. Their rows are numbered as those of one write.
struct ChangePart {
  size_t rows_before = 0;
  bool is_last = true;
};

// `body`: of a mutation of `base`, whose record ends at `end`. `now` becomes the timestamp of the rows themselves.
Mutation change_rows(const Table& base, BytesView body, const ChangeStream& stream, LogPosition end, Timestamp now,
                     ChangePart part = {});

}  // namespace ringlet

// WriteThrottle: backpressure. It tracks how far compaction is behind for each table of a shard, and slows the table's writers by the
// rules of merge_backlog.h. It also slows the writers of a table with max_bytes whose slices queue up for their flush.
#pragma once

#include "core/storage/shard_store.h"

namespace ringlet {

enum class FileChange : uint8_t {
  flushed,    // also: the table's definition changed
  compacted,  // also: the table was truncated
  imported,   // by start-up, a restore or a split; writers are not slowed for these files
};

class WriteThrottle {
 public:
  explicit WriteThrottle(ShardStore& shard) : shard_(shard) {}

  // Call it after each change of the table's files. It recomputes the backlog, and whether rows may be near their size limit.
  void files_changed(TableStore& store, FileChange change);
  void table_dropped(TableStore& store);

  bool is_throttled(const TableId& table) const {
    return (tables_behind_ > 0 && must_wait(table)) || (shard_.frozen_bytes > 0 && outruns_retention(table));
  }
  // Delays a write to a throttled table, and rejects it in the end. A `promised` write belongs to a logged batch, which waited before it
  // was logged: it waits for a second at most and is never rejected.
  Task<Status> delay(TableId table, size_t bytes, const RequestContext& context, bool promised);

 private:
  bool must_wait(const TableId& table) const;
  bool outruns_retention(const TableId& table) const;
  void count(const MergeBacklog& backlog, int sign);

  ShardStore& shard_;
  int tables_behind_ = 0;
};

}  // namespace ringlet

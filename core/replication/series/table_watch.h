// TableWatch: shows a reader that pins nothing between its pages whether they all come from the same contents of a table.
//
// Always holds
//   - check() fails if a TableReplacement of the table has existed on this node at any moment of the watch's life
//   - it also fails once the table or a column is dropped. In a ring, TRUNCATE and a replacing restore drop the table's id
//   - a data set that was switched away keeps its id and its rows, so its readers continue
#pragma once

#include "core/storage/shard/shard.h"

namespace ringlet {

// Exists from before the first shard changes until after the last one has. On any thread.
class TableReplacement {
 public:
  TableReplacement(Shards& shards, TableId table);
  TableReplacement(const TableReplacement&) = delete;
  ~TableReplacement();

 private:
  friend class TableWatch;
  Shards& shards_;
  const TableId table_;
};

// On one shard's executor.
class TableWatch {
 public:
  TableWatch(Shards& shards, TableRef table);
  TableWatch(const TableWatch&) = delete;
  ~TableWatch();
  Status check();  // call it after reading. Errc::schema_conflict

 private:
  friend class TableReplacement;
  Shards& shards_;
  const TableRef table_;
  ShardId home_{0};
  SchemaRef checked_;
  bool was_in_schema_ = false;
  std::atomic<bool> is_replaced_{false};
};

// Errc::schema_conflict: `schema` hides cells that `table` shows.
Status check_no_column_dropped(const Table& table, const Schema& schema);

}  // namespace ringlet

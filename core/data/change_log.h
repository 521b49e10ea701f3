// The change log of a table WITH cdc: the table `NAME_cdc_log` beside its base table, with rows for each write, in the order in which this
// node's shards have applied them. The definition is a function of the base table's, and the catalog keeps it so; the rows are the engine's
// (core/storage/change_rows.h). Columns and operations are called as in ScyllaDB's logs. Pure.
//
//   "cdc$stream_id" bigint          partition key: one for each shard of a node
//   "cdc$position" bigint           clustering: of the write in the commit log; rises within a stream
//   "cdc$batch_seq_no" int          clustering: of the row within its write; "cdc$end_of_batch" is true in the last one
//   "cdc$operation" tinyint         ChangeOperation
//   "cdc$timestamp", "cdc$ttl"      bigint: as the write had them
//   each column X of the base       frozen; a list as a map from its elements' time uuids
//   "cdc$deleted_X" boolean         set to null; of a collection: emptied of all that is older than "cdc$timestamp"
//   "cdc$deleted_elements_X"        of a collection or user type that is not frozen: keys, or numbers of fields
#pragma once

#include <string>
#include <string_view>

#include "core/data/schema.h"

namespace ringlet {

enum class ChangeOperation : uint8_t {  // frozen values
  update = 1,
  insert = 2,
  row_deletion = 3,
  partition_deletion = 4,
  // A range is two rows. Clustering columns that a bound does not name are null.
  range_start_inclusive = 5,
  range_start_exclusive = 6,
  range_end_inclusive = 7,
  range_end_exclusive = 8,
};

// Ids of a log's columns, frozen: its own, then three for each column of the base table.
namespace change_column {
inline constexpr ColumnId stream{1}, position{2}, number{3}, operation{4}, timestamp{5}, ttl{6}, end_of_batch{7};
inline ColumnId value(ColumnId base) { return ColumnId{8 + 3 * base.raw}; }
inline ColumnId deleted(ColumnId base) { return ColumnId{9 + 3 * base.raw}; }
inline ColumnId deleted_elements(ColumnId base) { return ColumnId{10 + 3 * base.raw}; }
}  // namespace change_column

// Changes are kept until either bound is reached, and go oldest first.
struct ChangeLogBounds {
  uint64_t ttl_seconds = 86400;     // 0: no bound
  uint64_t max_bytes = 256u << 20;  // of files, on one node
  friend bool operator==(const ChangeLogBounds&, const ChangeLogBounds&) = default;
};
ChangeLogBounds change_log_bounds(const TableOptions& options);  // of a base table, or of its log
void set_change_log_bounds(TableOptions& options, const ChangeLogBounds& bounds);

// A log's id has a version that no other UUID has.
inline constexpr int kChangeLogIdVersion = 9;
inline bool is_change_log(const TableId& table) { return table.version() == kChangeLogIdVersion; }

std::string change_log_name(std::string_view base_name);
std::string base_name_of(const Table& log);
TableId base_id_of(const Table& log);

// Errc::invalid: such a table can have none, or another table has the log's name.
Status check_change_log(const Table& base, const Schema& schema);
Status refuse_change_log(const Table& table);  // Errc::invalid: it is one, and only read
// `before`, which may be null, is the log so far: the new definition has its id where both are of the same base table.
TableRef make_change_log(const Table& base, const TableRef& before);

TypeRef element_key_type(const Type& multi_cell);  // by which a cell's path names an element or field

}  // namespace ringlet

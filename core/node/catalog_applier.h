// CatalogApplier: puts a committed catalog change into force on this node, and snapshots the tables that the change removes.
//
// Always holds
//   - a removed table is sealed before its automatic snapshot is completed, so the snapshot has every write that the table acknowledged
//   - the order is: engines, the schema that statements see, dropped tables, drivers, the ring, and last the services' hooks
//   - nothing can reject a change, because it is already committed. What could not be done is logged
#pragma once

#include <string>
#include <vector>

#include "core/catalog/catalog_command.h"
#include "core/snapshot/snapshots.h"

namespace ringlet {

struct NodeParts;

class CatalogApplier {
 public:
  explicit CatalogApplier(NodeParts& node) : node_(node) {}

  Task<void> apply(CatalogState before, CatalogState after);  // on shard 0's executor, one change at a time

  // Takes the automatic snapshot before a DROP or TRUNCATE that this node coordinates, and returns the warning for the client. From any
  // shard's executor. If only columns go, `scope.table` names one of them as TABLE.COLUMN.
  Task<Result<std::string>> snapshot_before_loss(bool drop, TableScope scope);
  // The snapshot that is completed if the table, or a column of it, is removed soon. "": the table was empty, so none was taken.
  void note_snapshot(const TableId& table, const std::string& name);

 private:
  struct NotedSnapshot {
    TableId table;
    std::string name;
    Instant at;
  };

  void forget_stale_notes();
  std::vector<std::string> take_notes(const TableId& table, bool of_columns);  // the newest first
  Task<void> save_late_writes(TableRef table, std::string name);
  Task<bool> complete_snapshots(std::vector<std::string> names, TableRef table, SchemaRef before);
  Task<void> complete_column_snapshots(SchemaRef before, std::vector<TableRef> changed);
  Task<void> apply_schema(SchemaRef before, SchemaRef after);
  Task<void> snapshot_removed(SchemaRef before, SchemaRef after, std::vector<TableId> lost);
  Task<void> snapshot_dropped_columns(SchemaRef before, std::vector<TableRef> changed);
  Task<void> tell_backups(SchemaRef after);
  void log_if_failed(const Status& done);

  NodeParts& node_;
  std::vector<NotedSnapshot> noted_;  // the oldest first
};

}  // namespace ringlet

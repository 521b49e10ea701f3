// CatalogApplier: puts a committed catalog change into force on this node, and snapshots the tables that the change removes.
//
// Always holds
//   - the order is: engines, the schema that statements see, dropped tables, drivers, the ring, and last the services' hooks
//   - nothing can reject a change, because it is already committed. What could not be done is logged
#pragma once

#include <map>
#include <string>
#include <vector>

#include "core/backup/snapshots.h"
#include "core/meta/catalog_command.h"

namespace ringlet {

struct NodeParts;

class CatalogApplier {
 public:
  explicit CatalogApplier(NodeParts& node) : node_(node) {}

  Task<void> apply(CatalogState before, CatalogState after);  // on shard 0's executor, one change at a time

  // Takes the automatic snapshot before a DROP or TRUNCATE that this node coordinates, and returns the warning for the client. From any
  // shard's executor. If only columns go, `scope.table` names one of them as TABLE.COLUMN.
  Task<Result<std::string>> snapshot_before_loss(bool drop, TableScope scope);
  void note_snapshot(const TableId& table);  // the table needs no other snapshot if it is removed soon

 private:
  Task<void> apply_schema(SchemaRef before, SchemaRef after);
  Task<void> snapshot_removed(SchemaRef before, SchemaRef after, std::vector<TableId> lost);
  Task<void> snapshot_dropped_columns(SchemaRef before, std::vector<TableRef> changed);
  Task<void> tell_backups(SchemaRef after);
  void log_if_failed(const Status& done);

  NodeParts& node_;
  std::map<TableId, Instant> snapshot_times_;
};

}  // namespace ringlet

// Whose turn it is: snapshots, restores and removals go one at a time, and what runs can be seen. Private to core/node.
#pragma once

#include <memory>

#include "core/backup/snapshots.h"

namespace ringlet {

class SnapshotTurn {
 public:
  static Result<std::unique_ptr<SnapshotTurn>> begin(Snapshots& snapshots, const char* kind, const std::string& name) {
    TRY_STATUS(snapshots.going_on());
    if (snapshots.work_)
      return fail(Errc::busy, std::string("a ") + snapshots.work_->told.kind + " (" + snapshots.work_->told.name +
                                  ") is in progress; try again when it has finished");
    return std::unique_ptr<SnapshotTurn>(new SnapshotTurn(snapshots, kind, name));
  }
  // Of tables that the schema has lost since `before`, and the engines still have.
  Task<Result<SnapshotSummary>> take_lost(const std::string& name, const std::vector<TableRef>& tables,
                                          SchemaRef before) {
    return snapshots_.take_tables(name, tables, false, std::move(before));
  }
  // Takes the automatic snapshot of a table that loses a column, with the columns that `before` has; null: the catalog's schema. Waits a few
  // seconds for its turn.
  static Task<Result<SnapshotSummary>> take_columns(Snapshots& snapshots, TableRef table, SchemaRef before);
  ~SnapshotTurn() {
    snapshots_.work_.reset();
    snapshots_.ended_.notify_all();
  }
  SnapshotTurn(const SnapshotTurn&) = delete;

 private:
  SnapshotTurn(Snapshots& snapshots, const char* kind, const std::string& name) : snapshots_(snapshots) {
    snapshots_.work_.emplace();
    snapshots_.work_->told.kind = kind;
    snapshots_.work_->told.name = name;
  }
  Snapshots& snapshots_;
};

}  // namespace ringlet

// Whose turn it is: snapshots, restores and removals go one at a time, and what runs can be seen. Private to core/node.
#pragma once

#include <memory>

#include "core/snapshot/restore_control.h"

namespace ringlet {

// Names the automatic snapshot that gets the last writes of tables whose rows are about to go.
struct LateWrites {
  std::string name;       // "": a new snapshot, which is named after `what` and the first table
  const char* what = "";  // dropped, truncated or replaced
  std::vector<TableRef> tables;
  SchemaRef schema;           // has the tables
  bool may_create = true;     // false: Errc::not_found if there is no such snapshot
  bool may_extend = true;     // false: Errc::exists if there is one
  bool may_be_empty = false;  // a part without files shows that its node had no rows
};

class SnapshotTurn {
 public:
  static Result<std::unique_ptr<SnapshotTurn>> begin(Snapshots& snapshots, const char* kind, const std::string& name) {
    TRY_STATUS(snapshots.going_on());
    if (snapshots.work_)
      return fail(Errc::busy, std::string("a ") + snapshots.work_->told.kind + " (" + snapshots.work_->told.name +
                                  ") is in progress; try again when it has finished");
    return std::unique_ptr<SnapshotTurn>(new SnapshotTurn(snapshots, kind, name));
  }
  // Adds those of `files` that the snapshot lacks, and returns its name, or "" if there are no files. The caller keeps the files from being
  // unlinked. It needs no turn, because the restore that removes the tables may have that. Errc::exists: the snapshot has another table of
  // the same name. Errc::no_space: the disk is too full for a new snapshot.
  static Task<Result<std::string>> add_files(Snapshots& snapshots, LateWrites late, std::vector<ManifestFile> files);
  // Flushes the tables, and adds their files in the same way.
  static Task<Status> complete(Snapshots& snapshots, LateWrites late);
  // Takes the automatic snapshot of a table that loses a column, with the columns that `before` has; null: the catalog's schema. Waits a few
  // seconds for its turn.
  static Task<Result<SnapshotSummary>> take_columns(Snapshots& snapshots, TableRef table, SchemaRef before);
  // Snapshots::restore() for a job or a ring.
  static Task<Result<RestoreReport>> restore(Snapshots& snapshots, RestoreRequest request, RestoreControl control);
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

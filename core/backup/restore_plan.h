// What a restore is to do, before it does anything: which tables of a snapshot go where, and what the schema needs for them.
// Pure, so that every refusal can be tested without a file.
//
// In a ring each node restores its own part (ring_snapshots.h). Tables that are made, and those whose rows are replaced, get ids there that follow
// from the restore's own, so that all nodes make the same, and whoever begins again finds them.
//
// Cells in sstables name their columns by number. Into a table that exists, a restore puts files only where every column of the
// snapshot's table has the same number, name, type and kind there; a table that is missing is made with the snapshot's numbers.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "core/backup/snapshot_manifest.h"
#include "core/meta/catalog_command.h"

namespace ringlet {

struct RestoreRequest {
  std::string snapshot;
  std::string keyspace, table;        // of the snapshot; empty: all of it
  std::string as_keyspace, as_table;  // another name for the one table; empty: its own
  bool backups = false;               // with the incremental backups that were made since it
  bool incomplete = false;            // though files are damaged, or some of those backups are missing
  bool undo_losses = false;           // with what TRUNCATE and DROP took away since
  bool replace = false;               // instead of what the tables hold, not beside it
  bool to_all_replicas = false;       // the files come from another ring, so a node's fellow replicas lack their rows
  // A node's part of a restore in a ring:
  std::optional<Uuid> of_ring{};  // the restore's id
  std::string kept_as{};          // what the snapshot is called of what is replaced
};

struct RestoreTarget {
  TableRef from;  // as it was in the snapshot
  TableRef to;
  bool is_new = false;    // the restore makes it
  TableRef instead_of{};  // it has this one's name then, and takes its place
  std::vector<SnapshotFile> files;
};

// `new_id`: an id for each table that is to be made: never the snapshot's, so that no record of an older life, still in the log,
// comes back with it.
Result<std::vector<RestoreTarget>> plan_restore(const SnapshotManifest& snapshot, const RestoreRequest& request,
                                                const Schema& schema, const std::function<TableId()>& new_id);

// Why plan_restore() leaves tables of the snapshot out: a restore of several tables passes over those that now hold a read-only data set.
std::vector<std::string> skipped_tables(const SnapshotManifest& snapshot, const RestoreRequest& request,
                                        const Schema& schema);

// The command that makes the missing tables, and the keyspaces and types that they need. It has no changes if nothing
// is missing. Errc::invalid: `schema` does not suit the targets any more.
Result<CatalogCommand> restore_schema(const SnapshotManifest& snapshot, const std::vector<RestoreTarget>& targets,
                                      const Schema& schema);

}  // namespace ringlet

// What a restore is to do, before it does anything: which tables of a snapshot go where, and what the schema needs for them.
// Pure, so that every refusal can be tested without a file.
//
// In a ring each node restores its own part (ring_snapshots.h). Tables that are made, and those whose rows are replaced, get ids there that follow
// from the restore's own, so that all nodes make the same, and whoever begins again finds them.
//
// Cells in sstables name their columns by number. Into a table that exists, a restore puts files only where every column of the
// snapshot's table has the same number, name, type and kind there; a table that is missing is made with the snapshot's numbers.
// A table that was created again after a DROP gets the missing columns and options instead, and its files are renumbered.
#pragma once

#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/catalog/catalog_command.h"
#include "core/snapshot/recreated_table.h"
#include "core/snapshot/snapshot_manifest.h"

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
  std::optional<Timestamp> until{};   // later writes and deletions are left out (restore_until.h)
  bool accepts_loss = false;  // `replace` goes ahead although token ranges are missing; only the coordinator needs it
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
  bool undoes_drop = false;                   // `to` was created after `from` was dropped, and takes its options
  std::optional<ColumnNumbers> renumbered{};  // set if the files cannot be read as `to`
};

bool is_requested(const Table& table, const RestoreRequest& request);
TableRef table_in_place_of(const Table& from, const RestoreRequest& request,
                           const Schema& schema);  // null: it is missing

using DroppedTables = std::set<TableId>;  // of the snapshot: those that are known to have been dropped since

// Adds the columns that the tables lack which were created again. It comes first, so that all nodes plan with the same column IDs.
CatalogCommand restore_columns(const SnapshotManifest& snapshot, const RestoreRequest& request, const Schema& schema,
                               const DroppedTables& dropped);

// `new_id`: an id for each table that is to be made: never the snapshot's, so that no record of an older life, still in the log,
// comes back with it.
Result<std::vector<RestoreTarget>> plan_restore(const SnapshotManifest& snapshot, const RestoreRequest& request,
                                                const Schema& schema, const std::function<TableId()>& new_id,
                                                const DroppedTables& dropped = {});

// Why plan_restore() leaves tables of the snapshot out: a restore of several tables passes over those that now hold a read-only data set.
std::vector<std::string> skipped_tables(const SnapshotManifest& snapshot, const RestoreRequest& request,
                                        const Schema& schema);

// The command that makes the missing tables, and the keyspaces and types that they need, and gives options back. It has no changes if nothing
// is missing. Errc::invalid: `schema` does not suit the targets any more.
Result<CatalogCommand> restore_schema(const SnapshotManifest& snapshot, const std::vector<RestoreTarget>& targets,
                                      const Schema& schema);

}  // namespace ringlet

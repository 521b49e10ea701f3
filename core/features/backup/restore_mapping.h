// How a backup maps onto the ring that restores it, which may have other nodes, or fewer or more of them. Pure.
#pragma once

#include "core/catalog/catalog_command.h"
#include "core/catalog/format_version.h"
#include "core/features/backup/backup_job.h"
#include "core/snapshot/snapshot_gaps.h"

namespace ringlet {

// The node that downloads each part: the one that wrote it if it is in the ring, else the one with the fewest parts.
std::vector<NodeId> assign_parts(const std::vector<NodeId>& parts, const std::vector<NodeId>& ring);

// From format version 3 on, a manifest has the ring among its entries. A ring of the same size that takes those tokens moves no row, so
// disks of the same size are enough.
void save_ring(const Ring& ring, BackupManifest& backup);
// For each part, the data node of `ring` that is most like its writer. Empty unless the backup has its ring and the numbers are equal.
std::vector<NodeId> match_nodes(const BackupManifest& backup, const Ring& ring);
// The nodes whose tokens differ from those of their parts' writers, with those tokens. `nodes` is what match_nodes() returned. None if the
// ring has gained or lost a data node since, or is changing.
std::optional<std::vector<RingNode>> token_changes(const BackupManifest& backup, const std::vector<NodeId>& nodes,
                                                   const Ring& ring);
bool has_user_tables(const Schema& schema);  // otherwise tokens can change without streaming

// Nodes take their snapshots at slightly different moments. Of two definitions of a table the newer one counts.
void merge_schema(Schema& merged, const Schema& part);
// Lowers each replication factor to `nodes`, and returns the keyspaces that changed.
std::vector<std::string> limit_replication(Schema& schema, size_t nodes);

// What the readable `parts` of a backup lack of the requested tables.
SnapshotGaps gaps_of_backup(const BackupHead& head, const std::vector<SnapshotManifest>& parts,
                            const RestoreRequest& request);

// Says for each table what its max_bytes would remove on a ring of `nodes` with this schema. `parts`: one for each node of the backup.
std::vector<std::string> rows_over_limits(const BackupHead& head, const std::vector<SnapshotManifest>& parts,
                                          const RestoreRequest& request, const Schema& schema, size_t nodes);

// Creates the backup's roles, with their grants, and its entries, as far as the ring lacks them. What the ring has stays unchanged.
// Sentences that say what was and was not restored are appended to `notes`.
CatalogCommand plan_settings_restore(EntryKinds kinds, const BackupManifest& backup, const BackupJob& job,
                                     const Schema& schema, const CatalogEntries& entries, FormatVersion active,
                                     std::vector<std::string>& notes);

}  // namespace ringlet

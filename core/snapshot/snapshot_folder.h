// A snapshot on the medium: `snapshots/NAME/<table id>/<file id>.sst`, hard links, and `snapshots/NAME/manifest`. While it is made,
// and while it is removed, the manifest's name is `manifest.unfinished`: what a crash leaves so is half a snapshot, and a start
// removes it. Anything else in snapshots/ is somebody's: never removed unasked. All of this blocks its thread.
#pragma once

#include <string>
#include <vector>

#include "core/env/disk.h"
#include "core/snapshot/snapshot_manifest.h"

namespace ringlet {

// Letters, digits, '_', '-' and inner dots, at most kSnapshotNameCharsMax: Errc::invalid for anything else.
Status check_snapshot_name(const std::string& name);
bool is_auto_snapshot(const std::string& name);  // taken by the node itself: auto_snapshots.h
// One that was taken before a column was dropped, of a table that still exists: dropped-2026-12-24-17.38-column-of-orders. Earlier
// releases expire it like any other name that begins with "dropped-".
inline constexpr std::string_view kColumnOf = "column-of-";
bool is_column_snapshot(std::string_view name);
// One that was taken before a tighter retention: expired-2026-12-24-17.38-orders. Other names that begin so are free for users.
bool is_expiry_snapshot(std::string_view name);
// Likewise before a deletion in InfluxQL: deleted-2026-12-24-17.38-orders. A ring takes them from format version 4 on.
bool is_deletion_snapshot(std::string_view name);
// Either of those two. Unlike other automatic snapshots, they do not get a table's later writes when it is dropped or truncated.
bool is_closed_snapshot(std::string_view name);
// One that `ringlet sstable export` takes and deletes. The node expires it if the command was interrupted.
inline constexpr const char* kExportSnapshot = "sstable_export";
bool is_export_snapshot(std::string_view name);
// In place of a name, it tells the nodes to take no snapshot of a table that is about to be dropped. From format version 4 on.
inline constexpr const char* kWaivedSnapshot = "/waived";
// What the node calls one that it takes before `of` is `what`: truncated-2026-12-24-17.38-orders, in UTC; the second one of that minute ends
// in .2. Cut to a name's length.
std::string auto_snapshot_name(const std::string& what, Timestamp now, const std::string& of, int count);
// The snapshot that a remote backup's job uploads or downloads, and removes when it ends.
std::string transfer_snapshot_name(const Uuid& job);
bool is_transfer_snapshot(std::string_view name);
std::string snapshot_folder(const std::string& name);
std::string snapshot_file_path(const std::string& name, const TableId& table, FileId id);

Status begin_snapshot(Disk& disk, const std::string& name);  // Errc::exists: there is one of that name
// A second name for the file, under which it stays when the first is gone; fills in the hash of its footer.
Status link_into_snapshot(Disk& disk, const std::string& name, SnapshotFile& file);
// Everything that was linked is on the medium, and then the manifest.
Status finish_snapshot(Disk& disk, const std::string& name, const SnapshotManifest& manifest);
// The same for a whole snapshot that has gained files. A crash leaves the old or the new manifest.
Status replace_snapshot_manifest(Disk& disk, const std::string& name, const SnapshotManifest& manifest);
// A snapshot that was downloaded has the files of other nodes, whose numbers may clash, as parts in `snapshots/NAME/parts/1` and so on.
// A part is laid out like a snapshot, and snapshot_part() is its name for the functions here. A restore reads all parts.
std::string snapshot_part(const std::string& name, size_t part);
Status finish_snapshot_part(Disk& disk, const std::string& part, const SnapshotManifest& manifest);  // may be repeated
Result<SnapshotManifest> read_snapshot_with_parts(Disk& disk, const std::string& name);
Status remove_snapshot(Disk& disk, const std::string& name);  // whole or half; Errc::not_found

Result<bool> has_snapshot(Disk& disk, const std::string& name);               // a whole one
Result<std::vector<std::string>> snapshot_names(Disk& disk);                  // half ones are left out
Result<SnapshotManifest> read_snapshot(Disk& disk, const std::string& name);  // Errc::not_found
// The hash of an sstable's footer. Errc::corrupt where the file is not `bytes` long.
Result<uint64_t> read_footer_hash(Disk& disk, const std::string& path, uint64_t bytes);
Status clear_half_snapshots(Disk& disk);  // at start

}  // namespace ringlet

// Makes, reads and removes the folders of snapshots. The manifest gets its name last and loses it first: a folder
// without one is half a snapshot, whatever a power cut does.
#include "core/snapshot/snapshot_folder.h"

#include <algorithm>
#include <set>

#include "core/base/checksum.h"
#include "core/base/limits.h"
#include "core/base/ring_limits.h"
#include "core/data/time_text.h"
#include "core/env/link_or_copy.h"
#include "core/env/read_file.h"
#include "core/storage/sstable/sstable_format.h"

namespace ringlet {
namespace {

constexpr std::string_view kFolder = "snapshots";

std::string manifest_path(const std::string& name) { return snapshot_folder(name) + "/manifest"; }
std::string unfinished_path(const std::string& name) { return manifest_path(name) + ".unfinished"; }

Result<bool> is_half(Disk& disk, const std::string& name) {
  TRY(const bool whole, disk.exists(manifest_path(name)));
  if (whole) return false;
  TRY(const bool begun, disk.exists(unfinished_path(name)));
  if (begun) return true;
  TRY(const auto inside, disk.list(snapshot_folder(name)));
  return inside.empty();  // a crash before even that name was on the medium
}

Status remove_tree(Disk& disk, const std::string& folder, const std::string& last) {
  TRY(const auto names, disk.list(folder));
  for (const std::string& name : names) {
    const std::string path = folder + "/" + name;
    if (path == last) continue;
    if (name.ends_with('/'))
      TRY_STATUS(remove_tree(disk, path.substr(0, path.size() - 1), {}));
    else
      TRY_STATUS(disk.remove(path));
  }
  if (!last.empty()) {
    TRY_STATUS(disk.sync_directory(folder));  // before `last` goes, the mark of an unfinished snapshot
    TRY(const bool there, disk.exists(last));
    if (there) TRY_STATUS(disk.remove(last));
  }
  return disk.remove(folder);
}

Status remove_half(Disk& disk, const std::string& name) {
  return remove_tree(disk, snapshot_folder(name), unfinished_path(name));
}

// The nodes may have saved different versions of the schema. The latest version of a table describes the files of all of them.
SchemaRef with_later_tables(const Schema& known, const Schema& other) {
  auto schema = std::make_shared<Schema>(known);
  for (const auto& [name, theirs] : other.keyspaces) {
    KeyspaceRef& slot = schema->keyspaces[name];
    auto keyspace = std::make_shared<Keyspace>(slot ? *slot : *theirs);
    keyspace->types.insert(theirs->types.begin(), theirs->types.end());
    for (const auto& [table_name, table] : theirs->tables)
      if (TableRef& own = keyspace->tables[table_name]; !own || own->version < table->version) own = table;
    slot = std::move(keyspace);
  }
  return schema;
}

std::unexpected<Error> no_such(const std::string& name) {
  return fail(Errc::not_found, "there is no snapshot " + name);
}

}  // namespace

Status check_snapshot_name(const std::string& name) {
  const bool plain = std::ranges::all_of(name, [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_' || c == '-' ||
           c == '.';
  });
  if (plain && !name.empty() && name.size() <= kSnapshotNameCharsMax && name.front() != '.' && name.back() != '.')
    return {};
  return fail(Errc::invalid, "a snapshot name may contain only letters, digits, '_', '-' and '.', and at most " +
                                 std::to_string(kSnapshotNameCharsMax) + " characters (got '" + name + "')");
}

bool is_auto_snapshot(const std::string& name) {
  return name.starts_with("dropped-") || name.starts_with("truncated-") || name.starts_with("replaced-") ||
         is_closed_snapshot(name);
}

static bool has_time_after(std::string_view what, std::string_view name) {
  constexpr std::string_view kPattern = "-0000-00-00-00.00-";
  const auto fits = [](char c, char wanted) { return wanted == '0' ? c >= '0' && c <= '9' : c == wanted; };
  return name.starts_with(what) && std::ranges::equal(name.substr(what.size(), kPattern.size()), kPattern, fits);
}

bool is_expiry_snapshot(std::string_view name) { return has_time_after("expired", name); }
bool is_deletion_snapshot(std::string_view name) { return has_time_after("deleted", name); }
bool is_export_snapshot(std::string_view name) { return has_time_after(kExportSnapshot, name); }
bool is_closed_snapshot(std::string_view name) { return is_expiry_snapshot(name) || is_deletion_snapshot(name); }

bool is_column_snapshot(std::string_view name) { return name.starts_with("dropped-") && name.contains(kColumnOf); }

static constexpr std::string_view kTransferPrefix = "transfer-";

std::string transfer_snapshot_name(const Uuid& job) { return std::string(kTransferPrefix) + to_string(job); }

bool is_transfer_snapshot(std::string_view name) {
  return name.starts_with(kTransferPrefix) && parse_uuid(name.substr(kTransferPrefix.size()));
}

std::string auto_snapshot_name(const std::string& what, Timestamp now, const std::string& of, int count) {
  std::string minute = timestamp_text(now.raw / 1000, '-').substr(0, 16);
  std::ranges::replace(minute, ':', '.');
  const std::string end = count > 1 ? "." + std::to_string(count) : "";
  return (what + "-" + minute + "-" + of).substr(0, kSnapshotNameCharsMax - end.size()) + end;
}

std::string snapshot_folder(const std::string& name) { return std::string(kFolder) + "/" + name; }

std::string snapshot_file_path(const std::string& name, const TableId& table, FileId id) {
  return snapshot_folder(name) + sstable_path(table, id).substr(std::string_view("sstables").size());
}

Status begin_snapshot(Disk& disk, const std::string& name) {
  TRY(const bool there, disk.exists(snapshot_folder(name)));
  if (there) {
    TRY(const bool half, is_half(disk, name));
    if (!half) return fail(Errc::exists, "the snapshot " + name + " already exists: delete it, or choose another name");
    TRY_STATUS(remove_half(disk, name));
  }
  TRY_STATUS(disk.make_directory(snapshot_folder(name)));
  TRY(auto mark, disk.open(unfinished_path(name), OpenMode::create));  // its name says all
  TRY_STATUS(disk.sync_directory(snapshot_folder(name)));
  return disk.sync_directory(std::string(kFolder));  // its own name was synced when the log was opened
}

Status link_into_snapshot(Disk& disk, const std::string& name, SnapshotFile& file) {
  const std::string path = snapshot_file_path(name, file.table, file.id);
  TRY_STATUS(disk.make_directory(path.substr(0, path.rfind('/'))));
  TRY_STATUS(link_or_copy(disk, sstable_path(file.table, file.id), path));
  TRY(file.footer_hash, read_footer_hash(disk, path, file.bytes));
  return {};
}

Status finish_snapshot(Disk& disk, const std::string& name, const SnapshotManifest& manifest) {
  std::set<TableId> tables;
  for (const SnapshotFile& file : manifest.files) tables.insert(file.table);
  for (const TableId& table : tables) TRY_STATUS(disk.sync_directory(snapshot_folder(name) + "/" + to_string(table)));
  Bytes bytes;
  encode_snapshot(manifest, bytes);
  TRY(auto file, disk.open(unfinished_path(name), OpenMode::write));
  TRY_STATUS(file->write_now(0, bytes));
  TRY_STATUS(file->sync_now());
  TRY_STATUS(disk.sync_directory(snapshot_folder(name)));  // the tables' folders
  TRY_STATUS(disk.rename(unfinished_path(name), manifest_path(name)));
  return disk.sync_directory(snapshot_folder(name));
}

Status replace_snapshot_manifest(Disk& disk, const std::string& name, const SnapshotManifest& manifest) {
  TRY(const bool is_left_over, disk.exists(unfinished_path(name)));
  if (is_left_over) TRY_STATUS(disk.remove(unfinished_path(name)));
  TRY_STATUS(disk.open(unfinished_path(name), OpenMode::create));
  return finish_snapshot(disk, name, manifest);
}

std::string snapshot_part(const std::string& name, size_t part) {
  return part == 0 ? name : name + "/parts/" + std::to_string(part);
}

Status finish_snapshot_part(Disk& disk, const std::string& part, const SnapshotManifest& manifest) {
  const std::string folder = snapshot_folder(part), parts = folder.substr(0, folder.rfind('/'));
  TRY_STATUS(disk.make_directory(folder));
  TRY_STATUS(disk.open(unfinished_path(part), OpenMode::create_or_open));
  TRY_STATUS(finish_snapshot(disk, part, manifest));
  TRY_STATUS(disk.sync_directory(parts));
  return disk.sync_directory(parts.substr(0, parts.rfind('/')));
}

Result<SnapshotManifest> read_snapshot_with_parts(Disk& disk, const std::string& name) {
  TRY(SnapshotManifest whole, read_snapshot(disk, name));
  for (uint16_t part = 1; part <= kRingNodesMax; ++part) {
    TRY(const bool there, disk.exists(snapshot_folder(snapshot_part(name, part))));
    if (!there) break;
    TRY(const SnapshotManifest manifest, read_snapshot(disk, snapshot_part(name, part)));
    for (const SnapshotFile& file : manifest.files) whole.files.emplace_back(file).part = part;
    whole.schema = with_later_tables(*whole.schema, *manifest.schema);
  }
  return whole;
}

Status remove_snapshot(Disk& disk, const std::string& name) {
  TRY(const bool there, disk.exists(snapshot_folder(name)));
  if (!there) return no_such(name);
  TRY(const bool whole, disk.exists(manifest_path(name)));
  if (whole) {
    TRY_STATUS(disk.rename(manifest_path(name), unfinished_path(name)));
    TRY_STATUS(disk.sync_directory(snapshot_folder(name)));
  }
  // Names that a power cut brings back make an unfinished snapshot, which the next start removes again.
  return remove_half(disk, name);
}

Result<bool> has_snapshot(Disk& disk, const std::string& name) { return disk.exists(manifest_path(name)); }

Result<std::vector<std::string>> snapshot_names(Disk& disk) {
  TRY(const auto folders, disk.list(std::string(kFolder)));
  std::vector<std::string> names;
  for (const std::string& folder : folders) {
    if (!folder.ends_with('/')) continue;
    const std::string name = folder.substr(0, folder.size() - 1);
    TRY(const bool half, is_half(disk, name));
    if (!half) names.push_back(name);
  }
  return names;
}

Result<SnapshotManifest> read_snapshot(Disk& disk, const std::string& name) {
  const std::string path = manifest_path(name);
  TRY(const bool there, disk.exists(snapshot_folder(name)));
  if (!there) return no_such(name);
  TRY(const bool whole, disk.exists(path));
  if (!whole) return fail(Errc::corrupt, snapshot_folder(name) + " has no manifest: the snapshot is incomplete");
  TRY(const Bytes bytes, read_file_now(disk, path, kSnapshotManifestBytesMax));
  return decode_snapshot(bytes, path);
}

Result<uint64_t> read_footer_hash(Disk& disk, const std::string& path, uint64_t bytes) {
  TRY(auto file, disk.open(path, OpenMode::read));
  TRY(const uint64_t size, file->size_now());
  if (size != bytes || size < kFooterBytes)
    return fail(Errc::corrupt, path + ": its size has changed since it was written");
  char footer[kFooterBytes];
  TRY(const size_t read, file->read_now(size - kFooterBytes, footer));
  return hash64({footer, read});
}

Status clear_half_snapshots(Disk& disk) {
  TRY(const auto folders, disk.list(std::string(kFolder)));
  for (const std::string& folder : folders) {
    if (!folder.ends_with('/')) continue;
    const std::string name = folder.substr(0, folder.size() - 1);
    TRY(const bool half, is_half(disk, name));
    if (half) TRY_STATUS(remove_half(disk, name));
    // The last process may have ended before the manifest's name was synced. The folder may be somebody's, and refuse that.
    if (!half) (void)disk.sync_directory(snapshot_folder(name));
  }
  return {};
}

}  // namespace ringlet

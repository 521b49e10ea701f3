// The node's own code reads the files: SnapshotDisk shows them where a data directory has them.
#include "core/features/lake/lake_snapshot.h"

#include "core/base/checksum.h"
#include "core/base/limits.h"
#include "core/env/read_file.h"
#include "core/env/read_only_disk.h"
#include "core/snapshot/snapshot_folder.h"
#include "core/storage/sstable/sstable.h"

namespace ringlet {
namespace {

constexpr std::string_view kDataFolder = "sstables";

class SnapshotDisk final : public ReadOnlyDisk {
 public:
  SnapshotDisk(Disk& disk, std::string folder) : disk_(disk), folder_(std::move(folder)) {}

  Result<std::unique_ptr<File>> open(const std::string& path, OpenMode mode) override {
    if (mode != OpenMode::read) return refused(path);
    return disk_.open(true_name(path), mode);
  }
  Result<bool> exists(const std::string& path) override { return disk_.exists(true_name(path)); }
  Result<std::vector<std::string>> list(const std::string& path) override { return disk_.list(true_name(path)); }
  Result<DiskSpace> space() override { return disk_.space(); }

 private:
  std::string true_name(const std::string& path) const { return folder_ + path.substr(kDataFolder.size()); }

  Disk& disk_;
  const std::string folder_;
};

}  // namespace

std::vector<SnapshotFile> LakeSnapshot::files_of(const TableId& table) const {
  std::vector<SnapshotFile> files;
  for (const SnapshotFile& file : manifest.files)
    if (file.table == table) files.push_back(file);
  return files;
}

std::string LakeSnapshot::path_of(const SnapshotFile& file) const {
  return folder + sstable_path(file.table, file.id).substr(kDataFolder.size());
}

Result<LakeSnapshot> open_lake_snapshot(Disk& disk, const std::string& folder) {
  const std::string path = folder + "/manifest";
  TRY(const bool there, disk.exists(path));
  if (!there) return fail(Errc::not_found, folder + " is not a snapshot: it has no file named manifest");
  TRY(const Bytes bytes, read_file_now(disk, path, kSnapshotManifestBytesMax));
  TRY(SnapshotManifest manifest, decode_snapshot(bytes, path));
  return LakeSnapshot{folder, std::move(manifest), hash64(bytes)};
}

Status check_files(Disk& disk, const LakeSnapshot& snapshot, const TableId& table) {
  for (const SnapshotFile& file : snapshot.files_of(table)) {
    const std::string path = snapshot.path_of(file);
    TRY(const uint64_t footer_hash, read_footer_hash(disk, path, file.bytes));
    if (footer_hash != file.footer_hash)
      return fail(Errc::corrupt, path + ": this is not the file that the snapshot recorded");
  }
  return {};
}

std::unique_ptr<Disk> snapshot_disk(Disk& disk, const std::string& folder) {
  return std::make_unique<SnapshotDisk>(disk, folder);
}

Error error_in_folder(Error error, const std::string& folder) {
  const std::string inside = std::string(kDataFolder) + "/";
  if (error.detail.starts_with(inside)) error.detail.replace(0, kDataFolder.size(), folder);
  return error;
}

}  // namespace ringlet

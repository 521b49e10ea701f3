// Each folder of new/ is synced before `ready` is written, and each folder that received files is synced before new/ is removed.
#include "core/legacy/staging.h"

#include <algorithm>

#include "core/env/remove_tree.h"
#include "core/legacy/read_only_file.h"
#include "core/storage/metadata/local_store.h"

namespace ringlet::migrate {
namespace {

constexpr size_t kCopyBytes = 256u << 10, kSectorBytes = 4u << 10;
constexpr const char* kProbe = "migration-probe.unfinished";  // both releases remove such a name in sstables/

class TolerantFile final : public ReadOnlyFile {
 public:
  TolerantFile(std::unique_ptr<File> file, uint64_t size, bool& met_unreadable)
      : ReadOnlyFile(std::move(file)), size_(size), met_unreadable_(met_unreadable) {}

  Result<size_t> read_now(uint64_t offset, std::span<char> out) override {
    if (auto read = file().read_now(offset, out); read || read.error().code != Errc::io) return read;
    const auto total = static_cast<size_t>(std::min<uint64_t>(out.size(), size_ - std::min(size_, offset)));
    for (size_t done = 0; done < total;) {
      const auto sector =
          out.subspan(done, std::min<size_t>(total - done, kSectorBytes - (offset + done) % kSectorBytes));
      if (!file().read_now(offset + done, sector)) {
        std::ranges::fill(sector, '\0');
        met_unreadable_ = true;
      }
      done += sector.size();
    }
    return total;
  }

 private:
  const uint64_t size_;
  bool& met_unreadable_;
};

std::string without_slash(const std::string& folder) { return folder.substr(0, folder.size() - 1); }

// Calls `visit` for each folder of new/, children first, with its place in the data directory ("" or "a/b/") and its files.
using VisitFolder = std::function<Status(const std::string& folder, const std::vector<std::string>& files)>;
Status for_each_staged_folder(Disk& disk, const std::string& folder, const VisitFolder& visit) {
  TRY(auto names, disk.list(without_slash(staged(folder))));
  for (const std::string& name : names)
    if (name.ends_with('/')) TRY_STATUS(for_each_staged_folder(disk, folder + name, visit));
  std::erase_if(names, [](const std::string& name) { return name.ends_with('/'); });
  return visit(folder, names);
}

// A read-only folder, or one on another file system, would otherwise stop the migration when there is no way back.
Status check_movable(Disk& disk, const std::string& folder, const std::string& name) {
  TRY_STATUS(remove_if_present(disk, folder + kProbe));
  const Status linked = disk.link(staged(folder + name), folder + kProbe);
  if (!linked)
    return fail(linked.error().code, linked.error().detail + "; the folder " + folder +
                                         " must be writable and on the file system of the data directory");
  TRY_STATUS(disk.remove(folder + kProbe));
  return disk.sync_directory(without_slash(folder));
}

// The staged file keeps its name, and a repetition makes the link again: after a failed sync, a name that looks right may not be durable.
Status install_file(Disk& disk, const std::string& path) {
  TRY_STATUS(remove_if_present(disk, path));
  return disk.link(staged(path), path);
}

Status install_database(Disk& disk) {
  // SQLite would apply the old write-ahead log to the new database. It is created first so that a repetition removes it again.
  const std::string name(LocalStore::kFile), log = name + "-wal";
  TRY_STATUS(disk.open(log, OpenMode::create_or_open));
  TRY_STATUS(disk.remove(log));
  TRY_STATUS(disk.sync_directory(""));
  TRY_STATUS(install_file(disk, name));
  return disk.sync_directory("");
}

}  // namespace

std::string folder_of(const std::string& path) {
  const size_t slash = path.rfind('/');
  return slash == std::string::npos ? "" : path.substr(0, slash);
}

Status for_each_file(Disk& disk, const std::string& folder, const VisitFile& visit) {
  TRY(const bool there, disk.exists(folder));
  if (!there) return {};
  TRY(const auto names, disk.list(folder));
  for (const std::string& name : names) {
    const std::string path = folder + "/" + name;
    TRY_STATUS(name.ends_with('/') ? for_each_file(disk, without_slash(path), visit) : visit(path));
  }
  return {};
}

Status remove_if_present(Disk& disk, const std::string& path) {
  const Status removed = disk.remove(path);
  return removed || removed.error().code == Errc::not_found ? Status{} : removed;
}

Status write_synced(Disk& disk, const std::string& path, BytesView bytes) {
  TRY_STATUS(disk.make_directory(folder_of(path)));
  TRY_STATUS(remove_if_present(disk, path));
  TRY(const auto file, disk.open(path, OpenMode::create));
  if (!bytes.empty()) TRY_STATUS(file->write_now(0, bytes));
  return file->sync_now();
}

Status copy_bytes(File& from, File& to, uint64_t count, const std::function<Status(uint64_t bytes)>& after_piece) {
  Bytes piece;
  for (uint64_t done = 0; done < count; done += piece.size()) {
    piece.resize(static_cast<size_t>(std::min<uint64_t>(kCopyBytes, count - done)));
    TRY(const size_t read, from.read_now(done, piece));
    if (read != piece.size()) return fail(Errc::io, "a file became shorter while it was copied");
    TRY_STATUS(to.write_now(done, piece));
    if (after_piece) TRY_STATUS(after_piece(piece.size()));
  }
  return {};
}

Result<std::unique_ptr<File>> open_source(Disk& disk, const std::string& path, bool tolerant, bool& met_unreadable) {
  TRY(auto file, disk.open(path, OpenMode::read));
  if (!tolerant) return file;
  TRY(const uint64_t size, file->size_now());
  return std::make_unique<TolerantFile>(std::move(file), size, met_unreadable);
}

Status begin_staging(Disk& disk) {
  const std::string tree = without_slash(kStagedPrefix);
  TRY_STATUS(disk.make_directory(kDoneFolder));
  TRY_STATUS(remove_if_present(disk, kReadyFile));
  TRY(const bool left_over, disk.exists(tree));
  if (left_over) TRY_STATUS(remove_tree(disk, tree));
  TRY_STATUS(disk.make_directory(tree));
  TRY_STATUS(disk.sync_directory(kStagingFolder));
  return disk.sync_directory("");
}

Status finish_staging(Disk& disk) {
  const VisitFolder finish = [&disk](const std::string& folder, const std::vector<std::string>& files) -> Status {
    if (!folder.empty()) TRY_STATUS(disk.make_directory(without_slash(folder)));
    if (!folder.empty() && !files.empty()) TRY_STATUS(check_movable(disk, folder, files.front()));
    return disk.sync_directory(without_slash(staged(folder)));
  };
  TRY_STATUS(for_each_staged_folder(disk, "", finish));
  TRY_STATUS(write_synced(disk, kReadyFile, {}));
  TRY_STATUS(disk.sync_directory(kStagingFolder));
  return disk.sync_directory("");
}

Status install_staged(Disk& disk) {
  const VisitFolder install = [&disk](const std::string& folder, const std::vector<std::string>& files) -> Status {
    for (const std::string& name : files)
      if (folder + name != LocalStore::kFile) TRY_STATUS(install_file(disk, folder + name));
    return disk.sync_directory(without_slash(folder));
  };
  TRY_STATUS(for_each_staged_folder(disk, "", install));
  TRY_STATUS(install_database(disk));
  return remove_staging(disk);
}

Status remove_staging(Disk& disk) {
  TRY(const bool there, disk.exists(kStagingFolder));
  if (!there) return {};
  TRY_STATUS(remove_if_present(disk, kReadyFile));
  TRY_STATUS(disk.sync_directory(kStagingFolder));
  TRY_STATUS(remove_tree(disk, kStagingFolder));
  return disk.sync_directory("");
}

}  // namespace ringlet::migrate

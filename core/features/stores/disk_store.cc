// What a listing shows is durable: a killed process may have left names that were never synced, and the caller will rely on them.
#include "core/features/stores/disk_store.h"

#include "core/base/must.h"

namespace ringlet {
namespace {

class FileReader final : public ObjectReader {
 public:
  FileReader(std::unique_ptr<File> file, uint64_t offset) : file_(std::move(file)), offset_(offset) {}
  Result<Bytes> read() override {
    Bytes piece;
    resize_for_overwrite(piece, kObjectPieceBytes);
    TRY(const size_t bytes, file_->read_now(offset_, piece));
    piece.resize(bytes);
    offset_ += bytes;
    return piece;
  }

 private:
  const std::unique_ptr<File> file_;
  uint64_t offset_;
};

std::string folder_of(const std::string& name) { return name.contains('/') ? name.substr(0, name.rfind('/')) : ""; }

}  // namespace

Result<std::unique_ptr<ObjectReader>> DiskStore::get(const std::string& name, uint64_t offset) {
  TRY(auto file, disk_.open(name, OpenMode::read));
  return std::make_unique<FileReader>(std::move(file), offset);
}

Status DiskStore::write(const std::string& path, uint64_t bytes, const Pieces& pieces) {
  // A leftover is removed, not opened: it could be a symbolic link to any file.
  if (Status removed = disk_.remove(path); !removed && removed.error().code != Errc::not_found) return removed;
  TRY(const auto file, disk_.open(path, OpenMode::create));
  uint64_t at = 0;
  while (true) {
    TRY(const Bytes piece, pieces(at));
    if (piece.empty()) break;
    TRY_STATUS(file->write_now(at, piece));
    at += piece.size();
  }
  if (at != bytes) return fail(Errc::io, "cannot write " + path + ": its source changed size");
  TRY_STATUS(file->sync_now());
  file->drop_cached_now();  // so that a read-back sees the disk
  return {};
}

Status DiskStore::sync_path(const std::string& folder) {
  for (std::string at = folder;; at = folder_of(at)) {
    TRY_STATUS(disk_.sync_directory(at));
    if (at.empty()) return {};
  }
}

Status DiskStore::put(const std::string& name, uint64_t bytes, const Pieces& pieces) {
  MUST(!name.empty() && name.front() != '/');
  const std::string folder = folder_of(name), unfinished = name + ".unfinished";
  if (!folder.empty()) TRY_STATUS(disk_.make_directory(folder));
  Status written = write(unfinished, bytes, pieces);
  if (written) written = disk_.rename(unfinished, name);
  if (written) return sync_path(folder);
  std::ignore = disk_.remove(unfinished);
  if (written.error().code != Errc::no_space) return written;
  return fail(Errc::no_space, "cannot write to " + disk_.place() + ": its disk is full");
}

Status DiskStore::list(const std::string& folder, const Visitor& visit) {
  TRY(const bool there, disk_.exists(folder));
  if (!there) return {};
  std::ignore = sync_path(folder);  // fails on read-only media, where nothing is pending
  TRY(const auto names, disk_.list(folder));
  const std::string prefix = folder + "/";
  for (const std::string& name : names) {
    if (name.ends_with('/')) continue;
    const auto file = disk_.open(prefix + name, OpenMode::read);
    if (!file && file.error().code == Errc::not_found) continue;  // another node has just removed it
    if (!file) return fail(file.error());
    TRY(const uint64_t bytes, (*file)->size_now());
    TRY_STATUS(visit(name, bytes));
  }
  return {};
}

Status DiskStore::remove(const std::string& name) {
  Status removed = disk_.remove(name);
  if (removed) return disk_.sync_directory(folder_of(name));
  return removed.error().code == Errc::not_found ? Status{} : removed;
}

}  // namespace ringlet

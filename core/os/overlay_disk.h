// OverlayDisk: a writable view of a read-only data directory. Changes are kept in memory, and end with the process.
//
// Always holds
//   - the disk below is only listed, read and locked
//   - changed pages take at most `bytes_max`, and a write beyond that fails with Errc::no_space. Added zeros take nothing
//   - any thread may call it. One lock covers all files, and every read blocks its thread
#pragma once

#include <map>
#include <memory>
#include <mutex>

#include "core/env/disk.h"

namespace ringlet {

class OverlayDisk final : public Disk {
 public:
  static Result<std::unique_ptr<OverlayDisk>> over(Disk& lower, uint64_t bytes_max);  // reads all of its names

  Result<std::unique_ptr<File>> open(const std::string& path, OpenMode mode) override;
  Result<bool> exists(const std::string& path) override;
  Status remove(const std::string& path) override;
  Status rename(const std::string& from, const std::string& to) override;
  Status link(const std::string& from, const std::string& to) override;
  Status make_directory(const std::string& path) override;
  Status sync_directory(const std::string& /*path*/) override { return {}; }
  Result<std::vector<std::string>> list(const std::string& path) override;
  Result<DiskSpace> space() override;
  std::string place() const override { return lower_.place(); }
  Result<bool> in_place() override { return lower_.in_place(); }
  Result<std::unique_ptr<DirectoryLock>> lock(const std::string& path) override { return lower_.lock(path); }

 private:
  struct Content;
  class OpenFile;
  struct Entry {
    std::shared_ptr<Content> content;  // null for a folder
    Status listed = {};                // why a folder's names are unknown
  };

  OverlayDisk(Disk& lower, uint64_t bytes_max) : lower_(lower), bytes_max_(bytes_max) {}
  void add_folder(const std::string& path, const Result<std::vector<std::string>>& names, int depth);
  Status check_parent(const std::string& path) const;
  std::vector<std::string> paths_below(const std::string& folder) const;

  Disk& lower_;
  const uint64_t bytes_max_;
  std::recursive_mutex mutex_;  // the last owner of a Content may or may not hold it
  uint64_t bytes_ = 0;
  std::map<std::string, Entry> entries_;  // by path; "" is the data directory
};

}  // namespace ringlet

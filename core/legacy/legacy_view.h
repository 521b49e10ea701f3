// LegacyView: a disk on which files of release 49c4b78 read as if they were converted. Snapshots and backups of that release can turn
// up at any time, also on read-only media, so restore, export and inspect read them through this view.
//
// Always holds
//   - the view changes no file; everything but opening a legacy file for reading goes straight to the disk below
//   - an open legacy sstable costs its converted tail in memory, and an open manifest or log all of its bytes
#pragma once

#include "core/env/disk.h"
#include "core/legacy/legacy_lists.h"

namespace ringlet::migrate {

class LegacyView final : public Disk {
 public:
  // A running node's own files are never legacy, and are not looked at.
  enum class Scope : uint8_t { snapshots_and_backups, all_files };
  LegacyView(Disk& disk, Scope scope) : disk_(disk), scope_(scope) {}

  Result<std::unique_ptr<File>> open(const std::string& path, OpenMode mode) override;

  Result<bool> exists(const std::string& path) override { return disk_.exists(path); }
  Status remove(const std::string& path) override { return disk_.remove(path); }
  Status rename(const std::string& from, const std::string& to) override { return disk_.rename(from, to); }
  Status link(const std::string& from, const std::string& to) override { return disk_.link(from, to); }
  Status make_directory(const std::string& path) override { return disk_.make_directory(path); }
  Status sync_directory(const std::string& path) override { return disk_.sync_directory(path); }
  Result<std::vector<std::string>> list(const std::string& path) override { return disk_.list(path); }
  Result<DiskSpace> space() override { return disk_.space(); }
  std::string place() const override { return disk_.place(); }
  Result<bool> in_place() override { return disk_.in_place(); }
  uint64_t failed_syncs() const override { return disk_.failed_syncs(); }
  Result<std::unique_ptr<DirectoryLock>> lock(const std::string& path) override { return disk_.lock(path); }

 private:
  Disk& disk_;
  const Scope scope_;
};

// Reads the manifest or log at `path` and converts it; nullopt: it is not legacy. It then lists each sstable as `converted` has it,
// below the folder `prefix`. An sstable that is missing, or is not the listed one, stays listed as it was: a restore reports it.
// With `tolerant`, so does one that cannot be read.
Result<std::optional<Bytes>> read_converted_list(Disk& disk, const std::string& path, Disk& converted,
                                                 const std::string& prefix, bool tolerant);

}  // namespace ringlet::migrate

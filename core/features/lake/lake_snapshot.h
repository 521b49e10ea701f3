// A snapshot as a folder of files: `snapshots/NAME` of a data directory, or a copy of it anywhere. It is read without its node, and never
// changed. Blocks its thread.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "core/env/disk.h"
#include "core/snapshot/snapshot_manifest.h"

namespace ringlet {

struct LakeSnapshot {
  std::string folder;
  SnapshotManifest manifest;
  uint64_t id = 0;  // the same for every copy, and no other snapshot's

  std::vector<SnapshotFile> files_of(const TableId& table) const;
  std::string path_of(const SnapshotFile& file) const;
};

Result<LakeSnapshot> open_lake_snapshot(Disk& disk, const std::string& folder);
// Errc::not_found or Errc::corrupt names the first file of the table that is missing, or not the one that was in the snapshot.
Status check_files(Disk& disk, const LakeSnapshot& snapshot, const TableId& table);

// The snapshot's files by the names that sstables have in a data directory.
std::unique_ptr<Disk> snapshot_disk(Disk& disk, const std::string& folder);
// An error of reading through it, with the file's true name.
Error error_in_folder(Error error, const std::string& folder);

}  // namespace ringlet

// DataSetWriter: sorted rows to the files of a data set, one for each bucket of the ring that has any. The same rows give the same bytes.
// Needs a disk and no node. Blocks its thread.
#pragma once

#include <memory>
#include <string>

#include "core/env/disk.h"
#include "core/features/dataset/data_set_manifest.h"
#include "core/storage/sstable/write_attempts.h"

namespace ringlet {

class DataSetWriter {
 public:
  // Writes in `folder`, which the disk has under that name ("": its root), and moves what is done up into the disk's root. `manifest` says
  // table and bits, and gets the files. Without `newest_version` the files are those that release 0.1.0 reads.
  // `attempts` learns of a mismatch, after which the caller starts again with a new writer.
  DataSetWriter(Disk& disk, Disk& folder, std::string folder_name, DataSetManifest& manifest,
                bool newest_version = true, const WriteAttempts* attempts = nullptr);

  Status add(BytesView key, BytesView row);  // ascending
  Status finish();                           // of the last file

 private:
  Status begin(uint32_t bucket);

  Disk &disk_, &folder_;
  const std::string folder_name_;
  DataSetManifest& manifest_;
  const bool newest_version_;
  const WriteAttempts* const attempts_;
  std::unique_ptr<SstableWriter> writer_;  // null: no file is open
  uint32_t bucket_ = 0;
  Bytes prefix_;  // of the partition at hand
};

// SHA-256 of a file's bytes, in hexadecimal.
Result<std::string> hash_of_file(Disk& disk, const std::string& path);

}  // namespace ringlet

// The test that a file may take the place of a corrupt sstable.
#pragma once

#include <atomic>
#include <string>

#include "core/env/disk.h"
#include "core/storage/metadata/local_store.h"

namespace ringlet {

// Reads all of the file at `path` from the disk, and blocks its thread between yields. Errc::corrupt: it is corrupt too. Errc::invalid: it is another file
// with the same number, as after the data directory was put back to an earlier state.
Task<Status> check_intact_copy(Disk& disk, std::string path, ManifestFile wanted, const std::atomic<bool>& stopping);

}  // namespace ringlet

// Staging: the folder in which the migration prepares the new files, and the step that moves them into place. All of it blocks.
//
//   migration-49c4b78/new/PATH    the file that will replace PATH. Every attempt builds this tree from scratch
//   migration-49c4b78/done/HASH   a converted sstable, named by the hash of its old footer. It survives a power cut, so that the next
//                                 attempt only links it, and hard links of one sstable stay hard links
//   migration-49c4b78/ready       all of new/ is durable
//   migration-49c4b78/retried     an earlier attempt met a read error
#pragma once

#include <functional>

#include "core/env/disk.h"

namespace ringlet::migrate {

inline constexpr const char* kStagingFolder = "migration-49c4b78";
inline constexpr const char* kStagedPrefix = "migration-49c4b78/new/";
inline constexpr const char* kDoneFolder = "migration-49c4b78/done";
inline constexpr const char* kReadyFile = "migration-49c4b78/ready";
inline constexpr const char* kRetriedFile = "migration-49c4b78/retried";

inline std::string staged(const std::string& path) { return kStagedPrefix + path; }
std::string folder_of(const std::string& path);  // "" for a file of the data directory itself

// Calls `visit` with the path of each file below `folder`, if that exists.
using VisitFile = std::function<Status(const std::string& path)>;
Status for_each_file(Disk& disk, const std::string& folder, const VisitFile& visit);

Status remove_if_present(Disk& disk, const std::string& path);
// Replaces the file, and syncs its content but not its name. Makes its folder.
Status write_synced(Disk& disk, const std::string& path, BytesView bytes);
// `count` bytes from the beginning of `from`, in pieces. `after_piece` may be empty; its error ends the copy.
Status copy_bytes(File& from, File& to, uint64_t count, const std::function<Status(uint64_t bytes)>& after_piece = {});

// A source file. With `tolerant`, sectors that cannot be read are zeros, and `met_unreadable` is set.
Result<std::unique_ptr<File>> open_source(Disk& disk, const std::string& path, bool tolerant, bool& met_unreadable);

Status begin_staging(Disk& disk);   // new/ is empty, and `ready` is durably gone
Status finish_staging(Disk& disk);  // checks that every file can be moved into place, syncs new/, and writes `ready`
// Links new/ into place, metadata.db last, and removes the folder. It can be repeated after a crash at any point.
Status install_staged(Disk& disk);
Status remove_staging(Disk& disk);

}  // namespace ringlet::migrate

// A second name for an immutable file, also on file systems without hard links, such as exFAT.
#pragma once

#include "core/env/disk.h"

namespace ringlet {

inline constexpr std::string_view kPartialCopySuffix = ".copying";

// Disk::link(), or a synced copy where the file system has no hard links. After a crash `to` is complete or absent, and a partial copy
// may remain with kPartialCopySuffix, which the next call replaces. The caller syncs the directory. Blocks its thread.
Status link_or_copy(Disk& disk, const std::string& from, const std::string& to);

}  // namespace ringlet

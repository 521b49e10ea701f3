// The format version of a data directory (core/catalog/format_version.h), and the copy of the directory that a new release keeps.
//
// The file `FORMAT` has the number as text, and a directory without the file has version 1. A release does not start on a directory whose
// number it does not support, so raising the number is what ends the way back to an older release.
//
// Always holds
//   - `FORMAT` never falls, and is durable before anything of its version is stored
//   - a directory that this release cannot read is left unchanged
//   - `before-format-N/` is complete or absent. It is a data directory itself: the state in which this build first found the directory,
//     with sstables as hard links. One such copy is kept, and never at the cost of space that the node needs
// Every function blocks, and requires that the directory is locked.
#pragma once

#include <optional>
#include <string>

#include "core/catalog/format_version.h"
#include "core/env/disk.h"

namespace ringlet {

// nullopt: the file is corrupt. The catalog has the active version too, and raise_data_format() rewrites the file.
Result<std::optional<FormatVersion>> read_data_format(Disk& disk);

// Errc::invalid, with the remedy, if the directory has a newer version than `supported`.
Status check_data_format(Disk& disk, FormatVersion supported);

// Does nothing if the directory has this version or a newer one already.
Status raise_data_format(Disk& disk, FormatVersion version);

// Before the node opens anything. Takes the copy if the directory is older than `supported` and `build` has not started on it before.
// Returns the copy's name, or "" if none was due. A failure leaves no partial copy and is not repeated; the node may start all the same.
Result<std::string> keep_previous_format(Disk& disk, FormatVersion supported, const std::string& build);

Result<std::string> previous_format_copy(Disk& disk);  // its name; "" if there is none
Status drop_previous_format_copy(Disk& disk);

// Below this much free space a copy is not taken, and an existing one is deleted.
uint64_t free_bytes_to_keep_copy(const DiskSpace& space);

}  // namespace ringlet

// Data formats: one number for all formats of a data directory together (core/FORMATS.md), and what a start does where that is not its own.
//
// The file `FORMAT` has the number as text; a node's directory without the file is of format 1.
//
// Always holds
//   - before a release writes a newer format, the directory as it was is whole in `before-format-N/`, which is a data directory itself:
//     sstables as hard links, all else copied. One such copy is kept. A start that is cut begins the copy again
//   - a directory that this release cannot read is left as it is
#pragma once

#include <string>

#include "core/env/disk.h"

namespace ringlet {

struct DataFormats {
  uint64_t oldest_read = 1, written = 1, newest_read = 1;
};

// A format is read by one release before the next one writes it, so that there is always a way one release back. firmware/update.py reads
// this line; tests/tidy holds the checksum to the versions in core/FORMATS.md, so that no format changes without a look at these numbers.
inline constexpr DataFormats kDataFormats{1, 1, 1};  // versions on the medium: 61701b3f

// Before the node starts; blocks. What was done, for the log; empty: nothing. Errc::invalid: `own` cannot read the directory.
Result<std::string> settle_data_format(Disk& disk, const DataFormats& own = kDataFormats);

}  // namespace ringlet

// Sstables of release 49c4b78, which have version 2. Their data, index and filter blocks are those of version 3, byte for byte
// (core/storage/sstable/sstable_format.h). Only the tail differs:
//
//   properties  lack `last_made`, which stands behind `max_expiry`, and never name the largest block
//   dictionary  a table of version 1 (legacy_catalog.h)
//   footer      says version 2
//
// Damage stays damage: a part of the tail that fails its checksum is carried over, and fails it in the converted file too.
#pragma once

#include <optional>

#include "core/env/disk.h"
#include "core/storage/sstable/sstable.h"

namespace ringlet::migrate {

inline constexpr uint32_t kLegacySstableVersion = 2;

// The converted file is the first `offset` bytes of the old one, followed by `bytes`.
struct SstableTail {
  uint64_t offset = 0;
  Bytes bytes;
  uint64_t file_bytes() const { return offset + bytes.size(); }
};

// Statistics that only a scan of the rows can tell.
struct ScannedStatistics {
  Seconds last_made{INT64_MIN};
  uint64_t largest_block_bytes = 0;
};

// The last bytes of a file, at most as many as a footer has. These functions block.
Result<Bytes> read_last_bytes(File& file);
bool is_legacy_footer(BytesView last_bytes);  // intact, and of version 2

// nullopt: the file has no intact footer of version 2. Without `scanned`, `last_made` is `max_expiry`: never too early.
Result<std::optional<SstableTail>> convert_sstable_tail(File& file,
                                                        const std::optional<ScannedStatistics>& scanned = {});

// Reads all of a converted file, and checks it. Errc::corrupt: it is damaged.
Result<ScannedStatistics> scan_sstable(SstableReader& reader);

}  // namespace ringlet::migrate

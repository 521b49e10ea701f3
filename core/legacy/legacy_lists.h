// The files of release 49c4b78 that hold schemas and list sstables, converted to data format 1. Pure.
//
//   snapshot manifest  version 2 in both formats, around a legacy schema (legacy_catalog.h)
//   backup log         version 1 in both formats, around legacy schemas
//   schema.log         version 2; version 3 numbers the manifest's edits, and 0 is a valid number
//
// The first two name each sstable by its size and the hash of its footer, and the conversion of an sstable changes both.
#pragma once

#include <functional>
#include <optional>

#include "core/snapshot/snapshot_manifest.h"

namespace ringlet::migrate {

// Sets `bytes` and `footer_hash` to those of the converted sstable.
using Relist = std::function<Status(SnapshotFile& file)>;

inline constexpr size_t kMagicBytes = 8;
bool has_list_magic(BytesView first_bytes);  // of one of the three kinds, in any version
bool is_legacy_schema_log(BytesView first_bytes);

// nullopt: `bytes` are none of these files, or are damaged before they tell their release. Errors name `path`.
Result<std::optional<Bytes>> convert_list(BytesView bytes, const std::string& path, const Relist& relist);

}  // namespace ringlet::migrate

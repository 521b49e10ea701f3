// Catalog entries: named settings of the whole ring, such as an uplink or a backup schedule. The catalog stores and replicates their bytes;
// the feature that owns a name's prefix encodes them.
//
// Always holds
//   - a name is "FEATURE/NAME" and has at most kCatalogEntryNameBytesMax bytes
//   - all names and values together have at most kCatalogEntriesBytesMax bytes, or kGrownEntriesBytesMax from format version 5 on,
//     because every catalog snapshot contains them. That is the same on all nodes, whatever their memory
//   - entries may hold secrets, so they are not part of the schema snapshot that backups and sstables copy
//   - entries exist only from format version 2 on
//
// Encoding: vint count, then each entry in the order of the names: sized name, sized value.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/bytes.h"
#include "core/base/result.h"
#include "core/catalog/format_version.h"

namespace ringlet {

inline constexpr size_t kCatalogEntryNameBytesMax = 256;
inline constexpr size_t kCatalogEntriesBytesMax = size_t{512} << 10, kGrownEntriesBytesMax = size_t{4} << 20;
inline constexpr FormatVersion kCatalogEntriesFormat{2}, kGrowingLimitsFormat{5};

// A witness holds some values encrypted (core/membership/sealed_secrets.h). They count as their plain size, so that it accepts the same
// commands as the data nodes.
inline constexpr char kSealedMark = '\xFF';
inline constexpr size_t kSealedExtraBytes = 41;
inline bool is_sealed(BytesView value) { return value.size() >= kSealedExtraBytes && value.front() == kSealedMark; }

using CatalogEntries = std::map<std::string, Bytes, std::less<>>;
using CatalogEntriesRef = std::shared_ptr<const CatalogEntries>;  // immutable and never null

// The catalog change that creates, replaces or removes one entry.
struct SetEntry {
  std::string name;
  std::optional<Bytes> value;  // nullopt removes the entry, if there is one
};

// Errc::invalid if the result would exceed a limit. set_entry() may have made the change even then.
Status set_entry(CatalogEntries& entries, const SetEntry& change, FormatVersion active);
Result<CatalogEntriesRef> with_entry(const CatalogEntries& entries, const SetEntry& change,
                                     FormatVersion active = kNewestFormat);

// The entries whose names start with `prefix`, by the rest of their names.
CatalogEntries entries_under(const CatalogEntries& entries, std::string_view prefix);

void encode_entries(const CatalogEntries& entries, ByteWriter& out);
Result<CatalogEntriesRef> decode_entries(ByteReader& in);  // Errc::corrupt

}  // namespace ringlet

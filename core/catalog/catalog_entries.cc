// Changes, encodes and decodes the catalog's entries. The limits are checked when an entry changes, so that every node rejects the same commands.
#include "core/catalog/catalog_entries.h"

namespace ringlet {

Status set_entry(CatalogEntries& entries, const SetEntry& change, FormatVersion active) {
  if (!change.value) {
    entries.erase(change.name);
    return {};
  }
  if (change.name.empty() || change.name.size() > kCatalogEntryNameBytesMax)
    return fail(Errc::invalid, "cannot store the setting: its name must have 1 to " +
                                   std::to_string(kCatalogEntryNameBytesMax) + " bytes");
  entries[change.name] = *change.value;
  size_t bytes = 0;
  for (const auto& [name, value] : entries)
    bytes += name.size() + value.size() - (is_sealed(value) ? kSealedExtraBytes : 0);
  const size_t bytes_max = active < kGrowingLimitsFormat ? kCatalogEntriesBytesMax : kGrownEntriesBytesMax;
  if (bytes > bytes_max)
    return fail(Errc::invalid, "cannot store the setting: the ring's uplinks and other settings would exceed " +
                                   std::to_string(bytes_max >> 10) + " KiB; remove one first");
  return {};
}

Result<CatalogEntriesRef> with_entry(const CatalogEntries& entries, const SetEntry& change, FormatVersion active) {
  auto next = std::make_shared<CatalogEntries>(entries);
  TRY_STATUS(set_entry(*next, change, active));
  return next;
}

CatalogEntries entries_under(const CatalogEntries& entries, std::string_view prefix) {
  CatalogEntries found;
  for (auto it = entries.lower_bound(prefix); it != entries.end() && it->first.starts_with(prefix); ++it)
    found.emplace(it->first.substr(prefix.size()), it->second);
  return found;
}

void encode_entries(const CatalogEntries& entries, ByteWriter& out) {
  out.unsigned_vint(entries.size());
  for (const auto& [name, value] : entries) {
    out.sized_bytes(name);
    out.sized_bytes(value);
  }
}

Result<CatalogEntriesRef> decode_entries(ByteReader& in) {
  auto entries = std::make_shared<CatalogEntries>();
  for (uint64_t n = in.unsigned_vint(); n > 0 && !in.bad(); --n) {
    std::string name(in.sized_bytes());
    (*entries)[std::move(name)] = Bytes(in.sized_bytes());
  }
  if (in.bad()) return fail(Errc::corrupt, "the catalog's entries are truncated");
  return entries;
}

}  // namespace ringlet

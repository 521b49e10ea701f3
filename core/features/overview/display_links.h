// Display links: secrets that show the Overview without a login until they are revoked. Pure.
//
// Always holds
//   - only a secret's SHA-256 is stored
//   - a link stands for no role, so no login accepts its secret
//   - only a take-over restores links, because they may have been revoked since the backup
//
// The catalog entry "display/NAME", version 1: u8 version, signed vint creation time in microseconds, 32 bytes of hash.
// Version 2, only for a limited link, appends the limit (core/data/tag_limit.h). Earlier releases ignore such a link, so it shows nothing.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "core/catalog/entry_kind.h"
#include "core/catalog/entry_limits.h"
#include "core/data/tag_limit.h"

namespace ringlet::overview {

inline constexpr size_t kLinksLeast = 64;  // the limit with any memory
inline constexpr size_t kLinkRandomBytes = 16;

struct DisplayLink {
  Timestamp created;
  Bytes hash;
  TagLimit only = {};
};

DisplayLink link_for(std::string_view secret, Timestamp now);
Bytes encode_link(const DisplayLink& link);
Result<DisplayLink> decode_link(BytesView bytes);
std::map<std::string, DisplayLink> links_in(const CatalogEntries& entries);
std::optional<DisplayLink> link_of_secret(const CatalogEntries& entries, std::string_view secret);

Result<SetEntry> plan_link(const CatalogEntries& entries, FormatVersion active, const std::string& name,
                           const DisplayLink& link, size_t memory_bytes = kAnyMemory);
Result<SetEntry> plan_link_removal(const CatalogEntries& entries, const std::string& name);

EntryKind link_entries();

}  // namespace ringlet::overview

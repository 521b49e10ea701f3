// Comparing hashes may take a varying time, which reveals nothing about a secret.
#include "core/features/overview/display_links.h"

#include <utility>

#include "core/base/utf8.h"
#include "core/catalog/logins/sha256.h"
#include "core/features/overview/tiles.h"

namespace ringlet::overview {
namespace {

constexpr const char* kLinkPrefix = "display/";

void link_fields(Fields& f, DisplayLink& link) {
  const uint8_t version = f.version(link.only.is_set() ? 2 : 1, 1, 2);
  f(link.created);
  f.exactly(link.hash, sizeof(Sha256Digest));
  if (version == 2) f(link.only);
}

void restore_links(const EntryRestore& restore) {
  CatalogEntries entries = restore.existing;
  for (const auto& [name, link] : links_in(restore.backup)) {
    if (entries.contains(kLinkPrefix + name)) continue;
    auto change = plan_link(entries, restore.active, name, link);
    if (!restore.takes_over) change = invalid("it may have been revoked since, so create a new one if you need it");
    if (!change) {
      restore.notes.push_back("the display link " + printable(name) + " was not restored: " + change.error().detail);
      continue;
    }
    entries[change->name] = *change->value;
    restore.changes.emplace_back(*change);
    restore.notes.push_back("restored the display link " + name + "; revoke it again if you did so after the backup");
  }
}

}  // namespace

DisplayLink link_for(std::string_view secret, Timestamp now) {
  Sha256 hash;
  hash.add(secret);
  Sha256Digest digest;
  hash.finish(digest);
  return {now, Bytes(digest.begin(), digest.end())};
}

Bytes encode_link(const DisplayLink& link) { return encode_record(link, link_fields); }

Result<DisplayLink> decode_link(BytesView bytes) {
  return decode_record<DisplayLink>(bytes, link_fields, "a display link");
}

std::map<std::string, DisplayLink> links_in(const CatalogEntries& entries) {
  std::map<std::string, DisplayLink> links;
  for (const auto& [name, bytes] : entries_under(entries, kLinkPrefix))
    if (auto link = decode_link(bytes)) links[name] = *std::move(link);
  return links;
}

std::optional<DisplayLink> link_of_secret(const CatalogEntries& entries, std::string_view secret) {
  const Bytes hash = link_for(secret, {}).hash;
  // Each display asks every few seconds, so only a link that has these bytes is decoded.
  for (auto it = entries.lower_bound(kLinkPrefix); it != entries.end() && it->first.starts_with(kLinkPrefix); ++it)
    if (it->second.contains(hash))
      if (const auto link = decode_link(it->second); link && link->hash == hash) return *link;
  return std::nullopt;
}

Result<SetEntry> plan_link(const CatalogEntries& entries, FormatVersion active, const std::string& name,
                           const DisplayLink& link, size_t memory_bytes) {
  TRY_STATUS(require_format(active, kOverviewFormat, "a display link"));
  if (link.only.is_set())
    TRY_STATUS(require_format(active, kTagLimitFormat, "a display link that is limited to tag values"));
  TRY_STATUS(check_name("a display link", name));
  if (entries.contains(kLinkPrefix + name))
    return fail(Errc::exists, "a display link named " + name + " exists: revoke it, or choose another name");
  const EntryRoom room{active, memory_bytes};
  TRY_STATUS(room.check(count_under(entries, kLinkPrefix), kLinksLeast, "display links"));
  return SetEntry{kLinkPrefix + name, encode_link(link)};
}

Result<SetEntry> plan_link_removal(const CatalogEntries& entries, const std::string& name) {
  if (!entries.contains(kLinkPrefix + name))
    return fail(Errc::not_found, "there is no display link named " + printable(name));
  return SetEntry{kLinkPrefix + name, std::nullopt};
}

EntryKind link_entries() { return {.prefix = kLinkPrefix, .restore = restore_links}; }

}  // namespace ringlet::overview

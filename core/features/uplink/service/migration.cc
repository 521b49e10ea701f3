// Finds the first name that is free or has the same destination.
#include "core/features/uplink/service/migration.h"

#include <algorithm>

namespace ringlet {
namespace {

std::set<std::string> destination_of(const UplinkSettings& settings) {
  std::set<std::string> parts{settings.tls ? "tls" : "plain", "site " + settings.site,
                              "format " + std::to_string(static_cast<int>(settings.format)) + " " + settings.url};
  for (const UplinkHost& host : settings.to) parts.insert("to " + host.host + " " + std::to_string(host.port));
  for (const UplinkTable& table : settings.tables) {
    parts.insert("table " + table.name() + "=" + table.name_there() + " " + table.route.where);
    for (const std::string& column : table.route.columns) parts.insert("column " + table.name() + " " + column);
  }
  return parts;
}

UplinkSettings with_limits_of_both(UplinkSettings entry, const UplinkSettings& local) {
  if (local.keep_bytes > entry.keep_bytes) {
    entry.keep_bytes = local.keep_bytes;
    entry.is_keep_bytes_explicit = local.is_keep_bytes_explicit;
  }
  entry.keep_seconds = std::max(entry.keep_seconds, local.keep_seconds);
  if (entry.bytes_per_second != 0)
    entry.bytes_per_second = local.bytes_per_second == 0 ? 0 : std::max(entry.bytes_per_second, local.bytes_per_second);
  entry.paused = entry.paused && local.paused;
  return entry;
}

}  // namespace

bool has_same_destination(const UplinkSettings& a, const UplinkSettings& b) {
  return destination_of(a) == destination_of(b);
}

UplinkSettings migrated_entry(const UplinkSettings& local, const std::vector<UplinkSettings>& entries,
                              const std::set<uint64_t>& taken) {
  constexpr size_t kStemBytesMax = 40;
  UplinkSettings fresh = local;
  fresh.copies = 0;
  for (size_t number = 2;; ++number) {
    const auto entry = std::ranges::find(entries, fresh.name, &UplinkSettings::name);
    if (entry == entries.end()) return fresh;
    if (!taken.contains(entry->id) && has_same_destination(*entry, local)) return with_limits_of_both(*entry, local);
    fresh.name = local.name.substr(0, kStemBytesMax) + "-" + std::to_string(number);
  }
}

}  // namespace ringlet

// Finds the stored MQTT rules that can take a topic from a filter, without decoding the others. Pure.
#pragma once

#include <string_view>

#include "core/catalog/catalog_entries.h"
#include "core/features/ingest/mqtt/mqtt_rule.h"

namespace ringlet::ingest {

// The entries of those rules, for rules_in().
inline CatalogEntries entries_overlapping(const CatalogEntries& entries, std::string_view filter) {
  const std::string_view prefix = kMqttEntryPrefix;
  CatalogEntries found;
  for (auto it = entries.lower_bound(prefix); it != entries.end() && it->first.starts_with(prefix); ++it)
    if (filters_overlap(std::string_view(it->first).substr(prefix.size()), filter)) found.insert(*it);
  return found;
}

}  // namespace ringlet::ingest

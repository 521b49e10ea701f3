// The catalog changes behind the commands for rules and destinations (alerts.h). Pure.
#pragma once

#include "core/catalog/entry_limits.h"
#include "core/features/alerts/destination.h"
#include "core/features/alerts/settings.h"

namespace ringlet::alerts {

Result<Destination> find_destination(const CatalogEntries& entries, const std::string& name);
Result<SetEntry> plan_destination(const CatalogEntries& entries, Destination destination, bool replaces,
                                  const EntryRoom& room);
Result<SetEntry> plan_destination_removal(const CatalogEntries& entries, const std::string& name);
Result<SetEntry> plan_pause(const CatalogEntries& entries, const std::string& name, bool is_paused);

Result<Rule> find_rule(const CatalogEntries& entries, const std::string& name);
Result<SetEntry> plan_rule(const CatalogEntries& entries, Rule rule, bool replaces, const EntryRoom& room);
Result<SetEntry> plan_rule_removal(const CatalogEntries& entries, const std::string& name);
// Without tags it mutes the whole rule, and 0 also ends all mutes by tag.
Result<SetEntry> plan_mute(const CatalogEntries& entries, const std::string& name, int64_t now_ms, int64_t for_ms,
                           const Tags& tags = {});

}  // namespace ringlet::alerts

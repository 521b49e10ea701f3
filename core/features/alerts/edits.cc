// An ID connects an entry with its part of the ledger, so a replacement that keeps the ID keeps the alerts or the queue.
#include "core/features/alerts/edits.h"

#include <algorithm>

#include "core/data/time_of_day.h"
#include "core/features/alerts/status.h"

namespace ringlet::alerts {
namespace {

std::string destination_entry(const std::string& name) { return std::string(kDestinationPrefix) + name; }
std::string rule_entry(const std::string& name) { return std::string(kRulePrefix) + name; }

Status check_unused(const CatalogEntries& entries, const std::string& destination) {
  for (auto it = entries.lower_bound(kRulePrefix); it != entries.end() && it->first.starts_with(kRulePrefix); ++it) {
    if (!it->second.contains(destination)) continue;  // a setup file may remove a thousand destinations
    if (const auto rule = decode_rule(it->second); rule && std::ranges::count(rule->to, destination) > 0)
      return invalid("the rule " + rule->name + " sends to " + destination + ": remove or replace that rule first");
  }
  return {};
}

Status check_new(const CatalogEntries& entries, std::string_view prefix, const std::string& name,
                 const std::string& what, const EntryRoom& room, size_t least) {
  if (entries.contains(std::string(prefix) + name))
    return fail(Errc::already_exists,
                "the " + what + ' ' + name + " already exists with other settings: change it with `ringlet alert " +
                    (prefix == kRulePrefix ? "" : "destination ") + "set`, or choose another name");
  return room.check(count_under(entries, prefix), least, what + 's');
}

// These ignore what the service sets, so that adding an entry again neither resumes nor unmutes it.
bool has_same_settings(const Destination& stored, Destination added) {
  added.id = stored.id;
  added.is_paused = stored.is_paused;
  return encode(added) == encode(stored);
}

bool has_same_settings(Rule stored, Rule added) {
  for (Rule* rule : {&stored, &added}) {
    rule->id = 0;
    rule->created_ms = rule->muted_from_ms = rule->muted_until_ms = 0;
    rule->mutes.clear();
    rule->on_table_since_ms.reset();
    std::ranges::sort(rule->to);
  }
  return encode(added) == encode(stored);
}

}  // namespace

Result<Destination> find_destination(const CatalogEntries& entries, const std::string& name) {
  const auto found = entries.find(destination_entry(name));
  if (found != entries.end()) return decode_destination(found->second);
  return fail(Errc::not_found, "there is no destination " + one_line(name, 64) + ": see `ringlet alert list`");
}

Result<SetEntry> plan_destination(const CatalogEntries& entries, Destination destination, bool replaces,
                                  const EntryRoom& room) {
  TRY_STATUS(check(destination));
  if (const auto former = find_destination(entries, destination.name); former && replaces) {
    destination.id = former->id;
  } else if (former && has_same_settings(*former, destination)) {
    destination = *former;
  } else {
    TRY_STATUS(check_new(entries, kDestinationPrefix, destination.name, "destination", room, kDestinationsLeast));
  }
  if (destination.format == Format::heartbeat) TRY_STATUS(check_unused(entries, destination.name));
  return SetEntry{destination_entry(destination.name), encode(destination)};
}

Result<SetEntry> plan_destination_removal(const CatalogEntries& entries, const std::string& name) {
  TRY_STATUS(find_destination(entries, name));
  TRY_STATUS(check_unused(entries, name));
  return SetEntry{destination_entry(name), std::nullopt};
}

Result<SetEntry> plan_pause(const CatalogEntries& entries, const std::string& name, bool is_paused) {
  TRY(Destination destination, find_destination(entries, name));
  destination.is_paused = is_paused;
  return SetEntry{destination_entry(name), encode(destination)};
}

Result<Rule> find_rule(const CatalogEntries& entries, const std::string& name) {
  const auto found = entries.find(rule_entry(name));
  if (found != entries.end()) return decode_rule(found->second);
  return fail(Errc::not_found, "there is no alert rule " + one_line(name, 64) + ": see `ringlet alert list`");
}

Result<SetEntry> plan_rule(const CatalogEntries& entries, Rule rule, bool replaces, const EntryRoom& room) {
  TRY_STATUS(check(rule));
  TRY_STATUS(
      check_time_zone(rule.time_zone));  // not when it is decoded, because a node must not lose a rule over its zone
  for (const std::string& name : rule.to) {
    TRY(const Destination destination, find_destination(entries, name));
    if (destination.format == Format::heartbeat) return invalid(name + " is a heartbeat, which takes no messages");
    if (std::ranges::count(rule.to, name) > 1) return invalid("the destination " + name + " is named twice");
  }
  rule.on_table_since_ms.reset();
  rule.had_other_tags = false;
  if (const auto former = find_rule(entries, rule.name); former && replaces) {
    if (room.active >= kKeptHistoryFormat && former->keyspace == rule.keyspace && former->table == rule.table) {
      rule.on_table_since_ms = former->on_table_since_ms.value_or(former->created_ms);
      rule.had_other_tags = former->had_other_tags || former->tags != rule.tags || former->tag_lists != rule.tag_lists;
    }
    const auto subject = [](const Rule& of) {
      return std::tie(of.kind, of.keyspace, of.table, of.column, of.tags, of.tag_lists);
    };
    if (subject(*former) == subject(rule)) rule.id = former->id;
    rule.muted_from_ms = former->muted_from_ms;
    rule.muted_until_ms = former->muted_until_ms;
    rule.mutes = former->mutes;
  } else if (former && has_same_settings(*former, rule)) {
    rule = *former;
  } else {
    TRY_STATUS(check_new(entries, kRulePrefix, rule.name, "rule", room, kRulesLeast));
  }
  return SetEntry{rule_entry(rule.name), encode(rule)};
}

Result<SetEntry> plan_rule_removal(const CatalogEntries& entries, const std::string& name) {
  TRY_STATUS(find_rule(entries, name));
  return SetEntry{rule_entry(name), std::nullopt};
}

Result<SetEntry> plan_mute(const CatalogEntries& entries, const std::string& name, int64_t now_ms, int64_t for_ms,
                           const Tags& tags) {
  if (for_ms < 0 || for_ms > int64_t{366} * 86'400'000) return invalid("a rule can be muted for at most 366 days");
  TRY(Rule rule, find_rule(entries, name));
  if (for_ms == 0 && !tags.empty() && rule.is_muted(now_ms))
    return invalid("the whole rule " + name + " is muted: unmute it without --tag");
  std::erase_if(rule.mutes, [&](const Mute& mute) {
    return mute.until_ms <= now_ms || (for_ms == 0 ? std::ranges::includes(mute.tags, tags) : mute.tags == tags);
  });
  if (tags.empty()) {
    rule.muted_from_ms = for_ms == 0 ? 0 : now_ms;
    rule.muted_until_ms = rule.muted_from_ms + for_ms;
  } else if (for_ms > 0) {
    rule.mutes.push_back({tags, now_ms, now_ms + for_ms});
  }
  TRY_STATUS(check(rule));
  return SetEntry{rule_entry(name), encode(rule)};
}

}  // namespace ringlet::alerts

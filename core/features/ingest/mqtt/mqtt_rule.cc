// Filters are matched as text, level by level.
#include "core/features/ingest/mqtt/mqtt_rule.h"

#include <algorithm>
#include <map>

#include "core/base/utf8.h"
#include "core/data/time_zone.h"
#include "core/features/ingest/limits.h"
#include "core/features/ingest/mqtt/overlapping_rules.h"
#include "core/features/ingest/mqtt/topic_levels.h"
#include "core/features/ingest/schema/conversion.h"
#include "core/features/ingest/schema/names.h"

namespace ringlet::ingest {
namespace {

constexpr FormatVersion kSecondVersionFormat{3}, kThirdVersionFormat{4}, kFourthVersionFormat{5};
constexpr size_t kFilterBytesMax = kCatalogEntryNameBytesMax - kMqttEntryPrefix.size();

// Equal for filters that match the same topics, and smaller for the one that is tried first.
std::string precedence_of(std::string_view filter) {
  std::string key;
  for (Levels levels(without_share(filter)); !levels.done();) {
    const std::string_view level = levels.next();
    key += level == "#" ? "3" : level == "+" || is_named(level) ? "2" : "1" + std::string(level);
    key += '/';
  }
  return key;
}

bool needs_second_version(const MqttRule& rule) { return rule.flatten || !rule.time_zone.empty(); }
bool needs_third_version(const MqttRule& rule) {
  return rule.arrival_time || !rule.keys.empty() || !rule.points.empty();
}
bool needs_fourth_version(const MqttRule& rule) { return !rule.sources.empty() || !rule.source_column.empty(); }

uint8_t oldest_version_for(const MqttRule& rule) {
  if (needs_fourth_version(rule)) return 4;
  if (needs_third_version(rule)) return 3;
  return needs_second_version(rule) ? 2 : 1;
}

void rule_fields(Fields& f, MqttRule& rule) {
  const uint8_t version = f.version(oldest_version_for(rule), 1, 4);
  f(rule.keyspace, rule.table, rule.column, rule.time_member);
  f.choice(rule.format, PayloadFormat::line);
  f.choice(rule.unknown, UnknownNames::add);
  f.as_unsigned(rule.time_unit_ns);
  f.choice(rule.level, Consistency::all);
  f.require(rule.time_unit_ns >= 0);
  f.require(rule.level == Consistency::one || rule.level == Consistency::quorum || rule.level == Consistency::all);
  if (version < 2) return;
  f.flags({&rule.flatten});
  f(rule.time_zone);
  if (version < 3) return;
  f.flags({&rule.arrival_time});
  f(rule.keys, rule.points);
  f.require(rule.keys.size() <= kKeyMembersMax);
  if (version < 4) return;
  f(rule.sources, rule.source_column);
  f.require(rule.sources.size() <= kRuleSourcesMax);
}

// The names that a rule gives a meaning, apart from those of its key members and its source column.
std::vector<std::string_view> names_in_use(const MqttRule& rule) {
  std::vector<std::string_view> names = named_levels(rule.filter);
  names.insert(names.end(),
               {"topic", series::kTimeColumn, series::kNanosColumn, rule.time_member, rule.column, rule.points});
  return names;
}

Status check_source_settings_of(const MqttRule& rule) {
  if (rule.sources.size() > kRuleSourcesMax)
    return fail(Errc::invalid, "a rule has at most " + std::to_string(kRuleSourcesMax) + " sources: name fewer");
  if (rule.source_column.empty()) return {};
  TRY_STATUS(check_name(rule.source_column, "source column"));
  if (std::ranges::count(names_in_use(rule), rule.source_column) + std::ranges::count(rule.keys, rule.source_column) ==
      0)
    return {};
  return fail(Errc::invalid, "the source's name cannot be stored as " + excerpt(rule.source_column) +
                                 ", because the rule already uses that name: choose another with --source-column");
}

Status check_members(const MqttRule& rule) {
  if (rule.keys.empty() && rule.points.empty()) return {};
  if (rule.table.empty() || rule.format == PayloadFormat::value || rule.format == PayloadFormat::line)
    return fail(Errc::invalid, "--key and --points name members of JSON: specify a table, and the format auto or json");
  if (!rule.points.empty()) TRY_STATUS(check_name(rule.points, "points member"));
  if (rule.keys.size() > kKeyMembersMax)
    return fail(Errc::invalid, "a rule has at most " + std::to_string(kKeyMembersMax) + " key members: name fewer");
  std::vector<std::string_view> taken = names_in_use(rule);
  for (const std::string& key : rule.keys) {
    TRY_STATUS(check_name(key, "key member"));
    if (std::ranges::count(taken, key) > 0)
      return fail(
          Errc::invalid,
          "the member " + excerpt(key) +
              " cannot be a key, because the rule already uses that name: choose another member, or rename the level");
    taken.emplace_back(key);
  }
  return {};
}

Status check_holds_keys(const MqttRule& rule, const Layout& layout) {
  const Table& table = *layout.table;
  const std::string name = table.keyspace + "." + table.name;
  std::vector<std::string> keys = rule.keys;
  if (!rule.source_column.empty()) keys.push_back(rule.source_column);
  for (const std::string& key : keys) {
    const Column* const column = table.find(layout.column_name(key, true));
    if (layout.is_standard) {
      if (column != nullptr || rule.unknown == UnknownNames::add) continue;
      return fail(Errc::invalid, name + " has no tag " + excerpt(key) + " yet: add `--unknown-members add`");
    }
    if (column == nullptr || column->kind == ColumnKind::regular || column->kind == ColumnKind::static_)
      return fail(Errc::invalid, "the primary key of " + name + " has no column " + excerpt(key) +
                                     ", and cannot change: name a new table with --table, which the rule then creates");
    if (key == rule.source_column && !is_text(column->type->kind))
      return fail(Errc::invalid, "the column " + excerpt(key) + " of " + name +
                                     " cannot hold the source's name, because it is not text: name a new table");
    if (!series::describe(table).is_key(*column))
      return fail(Errc::invalid, "the column " + excerpt(key) + " does not identify a series of " + name +
                                     ": create or alter that table with the option `series`, as `ringlet manual "
                                     "languages series-tags-and-fields` shows");
  }
  return {};
}

std::unexpected<Error> already_matched_by(const std::string& filter, const MqttRule& rule) {
  std::string text =
      "the rule " + filter + " already matches these topics: change it with `ringlet mqtt set`, or remove it first";
  if (!rule.sources.empty())
    text +=
        ". To keep sources apart, give that rule --source-column. For a table for each, bind both rules to different "
        "sources, and give a level of this filter another name";
  return fail(Errc::exists, std::move(text));
}

void restore_rules(const EntryRestore& restore) {
  CatalogEntries entries = restore.existing;
  for (const MqttRule& rule : rules_in(restore.backup)) {
    auto entry = plan_new_rule(entries, rule, {restore.active});
    if (Status readable = check_rule_format(rule, restore.active); !readable) entry = fail(std::move(readable).error());
    restore.notes.push_back(entry ? "restored the MQTT rule " + rule.filter
                                  : "the MQTT rule " + rule.filter + " was not restored: " + entry.error().detail);
    if (!entry) continue;
    entries.emplace(entry->name, entry->value.value_or(Bytes()));
    restore.changes.emplace_back(*std::move(entry));
  }
}

}  // namespace

bool MqttRule::applies_to(std::string_view source) const {
  return sources.empty() || std::ranges::find(sources, source) != sources.end();
}

bool MqttRule::shares_source_with(const MqttRule& other) const {
  return sources.empty() || std::ranges::any_of(sources, [&other](const auto& name) { return other.applies_to(name); });
}

EntryKind rule_entries() { return {.prefix = kMqttEntryPrefix, .restore = restore_rules, .noun = "the MQTT rule"}; }

Bytes encode_rule(const MqttRule& rule) { return encode_record(rule, rule_fields); }

Result<MqttRule> decode_rule(std::string_view filter, BytesView bytes) {
  TRY(MqttRule rule, decode_record<MqttRule>(bytes, rule_fields, "an MQTT rule"));
  if (!check_filter(filter)) return fail(Errc::corrupt, "an MQTT rule's filter is malformed");
  rule.filter = filter;
  return rule;
}

std::vector<MqttRule> rules_in(const CatalogEntries& entries) {
  const CatalogEntries stored = entries_under(entries, kMqttEntryPrefix);
  std::multimap<std::string, std::string> filters;
  for (const auto& entry : stored) filters.emplace(precedence_of(entry.first), entry.first);
  std::vector<MqttRule> rules;
  for (const auto& [precedence, filter] : filters)
    if (auto rule = decode_rule(filter, stored.at(filter))) rules.push_back(*std::move(rule));
  return rules;
}

Status check_filter(std::string_view filter) {
  if (filter.empty() || filter.size() > kFilterBytesMax || printable(filter) != filter)
    return fail(Errc::invalid, "a filter must be 1 to " + std::to_string(kFilterBytesMax) +
                                   " bytes of printable UTF-8, such as plant/{site}/{sensor}");
  std::vector<std::string_view> names;
  for (Levels levels(filter); !levels.done();) {
    const std::string_view level = levels.next();
    if (level == "+" || (level == "#" && levels.done())) continue;
    if ((is_named(level) ? name_in(level) : level).find_first_of("+#{}") != std::string_view::npos)
      return fail(Errc::invalid, "the level " + excerpt(level) +
                                     " of the filter is invalid: {column} and + must fill a level, and # the last one");
    if (!is_named(level)) continue;
    TRY_STATUS(check_name(name_in(level), "level"));
    if (std::ranges::count(names, level) > 0)
      return fail(Errc::invalid, "the filter has the level " + excerpt(level) + " twice");
    names.push_back(level);
  }
  return {};
}

std::vector<std::string_view> named_levels(std::string_view filter) {
  std::vector<std::string_view> names;
  for (Levels levels(filter); !levels.done();)
    if (const std::string_view level = levels.next(); is_named(level)) names.push_back(name_in(level));
  return names;
}

bool has_unnamed_wildcard(std::string_view filter) { return filter.find_first_of("+#") != std::string_view::npos; }

bool match_topic(std::string_view filter, std::string_view topic, std::vector<Tag>& tags) {
  tags.clear();
  filter = without_share(filter);
  if (topic.starts_with('$') && !filter.starts_with('$')) return false;
  Levels wanted(filter), given(topic);
  while (!wanted.done()) {
    const std::string_view level = wanted.next();
    if (level == "#") return true;
    if (given.done()) return false;
    const std::string_view value = given.next();
    if (is_named(level))
      tags.push_back({name_in(level), value});
    else if (level != "+" && level != value)
      return false;
  }
  return given.done();
}

bool filters_overlap(std::string_view a, std::string_view b) {
  a = without_share(a);
  b = without_share(b);
  if (a.starts_with('$') != b.starts_with('$')) return false;
  const auto is_wildcard = [](std::string_view level) { return level == "+" || is_named(level); };
  for (Levels left(a), right(b); !left.done() || !right.done();) {
    const bool has_ended = left.done() || right.done();
    const std::string_view one = left.next(), other = right.next();
    if (one == "#" || other == "#") return true;
    if (has_ended || (one != other && !is_wildcard(one) && !is_wildcard(other))) return false;
  }
  return true;
}

const MqttRule* rule_for(std::span<const MqttRule> rules, std::string_view source, std::string_view topic,
                         std::vector<Tag>& scratch) {
  for (const MqttRule& rule : rules)
    if (rule.applies_to(source) && match_topic(rule.filter, topic, scratch)) return &rule;
  return nullptr;
}

Result<TableNeeds> table_for(const MqttRule& rule) {
  std::vector<std::string_view> keys = named_levels(rule.filter);
  if (keys.empty() || has_unnamed_wildcard(rule.filter)) keys.emplace_back("topic");
  if (!rule.source_column.empty()) keys.insert(keys.begin(), rule.source_column);
  keys.insert(keys.end(), rule.keys.begin(), rule.keys.end());
  auto table = std::make_shared<Table>(*standard_table(rule.keyspace, rule.table));
  table->partition_key.clear();
  for (const std::string_view name : keys) {
    if (table->find(name) != nullptr || name == rule.column)
      return fail(Errc::invalid,
                  "the new table needs the column " + excerpt(name) + " for another purpose: rename that level");
    const auto position = static_cast<uint16_t>(table->partition_key.size());
    table->partition_key.push_back(
        {{}, std::string(name), native_type(TypeKind::text), ColumnKind::partition_key, position});
  }
  TRY_STATUS(check_holds_keys(rule, Layout(table)));
  TableNeeds needs{std::move(table), true};
  if ((rule.format == PayloadFormat::automatic && !rule.flatten) || rule.format == PayloadFormat::value)
    needs.columns.push_back({rule.column, TypeKind::double_});
  return needs;
}

const Column* only_column(const Table& table) {
  if (table.regulars.empty()) return nullptr;
  const Column& first = table.regulars.front();
  const auto is_sibling = [&first](const Column& other) {
    return other.name.starts_with(first.name) && other.name == series::sibling_name(first.name, *other.type);
  };
  return std::ranges::all_of(std::span(table.regulars).subspan(1), is_sibling) ? &first : nullptr;
}

std::string default_column(const TableRef& table) {
  const Column* const only = table ? only_column(*table) : nullptr;
  return only != nullptr && only->name != series::kTimeColumn ? only->name : "value";
}

MqttRule with_defaults(MqttRule rule, std::optional<UnknownNames> unknown, const CatalogEntries& entries,
                       const TableRef& table) {
  const auto stored = find_rule(entries, rule.filter);
  const bool is_known = stored && stored->keyspace == rule.keyspace && stored->table == rule.table;
  if (rule.column.empty()) rule.column = is_known ? stored->column : default_column(table);
  if (!unknown && is_known && (stored->flatten || !rule.flatten)) unknown = stored->unknown;
  rule.unknown = unknown.value_or(table && !rule.flatten ? UnknownNames::reject : UnknownNames::add);
  return rule;
}

bool takes_time_member(const MqttRule& rule, const Table& table) {
  const Column* const column = table.find(rule.time_member);
  return column == nullptr ||
         (rule.flatten && column->kind == ColumnKind::regular && rule.time_member != MqttRule().time_member);
}

Status RuleChange::check(const MqttRule& changed, const TableRef& target) const {
  if (!target) return {};
  const Layout layout(target);
  const std::string &column = changed.column, &time_member = changed.time_member;
  const Column* const value = names_column ? target->find(column) : nullptr;
  if (value != nullptr && (value->kind == ColumnKind::partition_key || value->kind == ColumnKind::clustering))
    return fail(Errc::invalid, "the column " + excerpt(column) + " is part of the key: name a regular column");
  if (!names_time_member || layout.time == nullptr || layout.time->name == time_member ||
      takes_time_member(changed, *target))
    return {};
  return fail(Errc::invalid, "the member " + excerpt(time_member) +
                                 " fills the column of its name, so it cannot be the time: add --flatten, or drop "
                                 "that column");
}

Status check_rule(const MqttRule& rule, const TableRef& table) {
  TRY_STATUS(check_name(rule.keyspace, "keyspace"));
  TRY_STATUS(check_name(rule.column, "column"));
  TRY_STATUS(check_name(rule.time_member, "time member"));
  if (keyspace_name(rule.keyspace) != rule.keyspace || table_name(rule.table) != rule.table)
    return fail(Errc::invalid,
                "a keyspace's name has up to 48 letters, digits and underscores, and a table's up to 222");
  if (is_system_keyspace(rule.keyspace))
    return fail(Errc::invalid, rule.keyspace + " is a system keyspace, which takes no writes");
  if (rule.table.empty() && (rule.format == PayloadFormat::value || rule.format == PayloadFormat::json))
    return fail(Errc::invalid, "only line protocol names its own tables: specify a table for this format");
  if (rule.flatten && (rule.table.empty() || rule.format == PayloadFormat::value || rule.format == PayloadFormat::line))
    return fail(Errc::invalid, "only JSON can be flattened: specify a table, and the format auto or json");
  if (!rule.time_zone.empty() && !zone_offset_seconds(rule.time_zone, 0))
    return fail(Errc::invalid,
                "the time zone " + excerpt(rule.time_zone) + " is unknown: write a name such as Europe/Berlin");
  TRY_STATUS(check_members(rule));
  TRY_STATUS(check_source_settings_of(rule));
  if (!table) return {};
  TRY_STATUS(check_takes_points(*table));
  const Layout layout(table);
  TRY_STATUS(check_holds_keys(rule, layout));
  if (layout.is_standard) return {};
  const std::string name = table->keyspace + "." + table->name;
  const std::vector<std::string_view> levels = named_levels(rule.filter);
  for (const std::string_view level : levels)
    if (table->find(level) == nullptr)
      return fail(Errc::invalid,
                  name + " has no column " + excerpt(level) + ": name the level after a column, or write +");
  if (rule.format != PayloadFormat::value) return {};
  if (rule.unknown != UnknownNames::add && table->find(rule.column) == nullptr)
    return fail(Errc::invalid, name + " has no column " + excerpt(rule.column) + ": choose one with --column");
  for (const Layout::Key& key : layout.keys)
    if (key.source == KeySource::name && key.column->name != "topic" && key.column->name != rule.source_column &&
        std::ranges::count(levels, key.column->name) == 0)
      return fail(Errc::invalid,
                  "no level of the filter fills the key column " + excerpt(key.column->name) + " of " + name);
  return {};
}

Status check_rule_format(const MqttRule& rule, FormatVersion active) {
  if (needs_fourth_version(rule))
    return require_format(active, kFourthVersionFormat, "an MQTT rule with --source or --source-column");
  if (needs_third_version(rule))
    return require_format(active, kThirdVersionFormat, "an MQTT rule with --key, --points or --arrival-time");
  if (!needs_second_version(rule)) return {};
  return require_format(active, kSecondVersionFormat, "an MQTT rule that flattens or has a time zone");
}

// An earlier release acknowledges and discards the messages of a shared subscription.
Status check_share_format(const CatalogEntries& entries, const MqttRule& rule, FormatVersion active) {
  if (share_prefix(rule.filter).empty() || find_rule(entries, rule.filter)) return {};
  return require_format(active, kFourthVersionFormat, "an MQTT rule with a shared subscription");
}

Result<MqttRule> find_rule(const CatalogEntries& entries, const std::string& filter) {
  TRY(const SetEntry entry, plan_rule_removal(entries, filter));
  return decode_rule(filter, entries.at(entry.name));
}

SetEntry entry_of(const MqttRule& rule) { return {std::string(kMqttEntryPrefix) + rule.filter, encode_rule(rule)}; }

Status check_other_rules(const CatalogEntries& entries, const MqttRule& rule) {
  if (const auto stored = find_rule(entries, rule.filter); stored && stored->sources == rule.sources) return {};
  const std::string precedence = precedence_of(rule.filter);
  for (const MqttRule& other : rules_in(entries_overlapping(entries, rule.filter))) {
    if (other.filter == rule.filter || !other.shares_source_with(rule)) continue;
    if (precedence_of(other.filter) == precedence) return already_matched_by(other.filter, rule);
    if (share_prefix(other.filter) != share_prefix(rule.filter) && filters_overlap(other.filter, rule.filter))
      return fail(Errc::exists, "the rule " + other.filter +
                                    " matches some of these topics, so a broker would send them twice: begin both "
                                    "filters with the same $share/GROUP/, or bind the rules to different sources");
  }
  return {};
}

Result<SetEntry> plan_new_rule(const CatalogEntries& entries, const MqttRule& rule, const EntryRoom& room) {
  TRY_STATUS(check_filter(rule.filter));
  if (rule.filter.starts_with("$share/") && share_prefix(rule.filter).empty())
    return fail(Errc::invalid,
                "a shared subscription needs a group without wildcards, and a filter: write $share/GROUP/FILTER");
  if (entries.contains(std::string(kMqttEntryPrefix) + rule.filter)) return already_matched_by(rule.filter, rule);
  TRY_STATUS(check_other_rules(entries, rule));
  TRY_STATUS(room.check(count_under(entries, kMqttEntryPrefix), kRulesLeast, "MQTT rules"));
  return entry_of(rule);
}

Result<SetEntry> plan_rule_removal(const CatalogEntries& entries, const std::string& filter) {
  const std::string entry = std::string(kMqttEntryPrefix) + filter;
  if (!entries.contains(entry))
    return fail(Errc::not_found,
                "there is no rule with the filter " + excerpt(filter) + ": `ringlet mqtt list` shows them");
  return SetEntry{entry, std::nullopt};
}

}  // namespace ringlet::ingest

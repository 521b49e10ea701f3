// Compares the sources that a rule names with those in the catalog.
#include "core/features/ingest/sources/rule_binding.h"

#include <algorithm>

#include "core/features/ingest/schema/layout.h"
#include "core/features/ingest/sources/source.h"

namespace ringlet::ingest {
namespace {

bool fills_column(const MqttRule& rule, const std::string& name) {
  return rule.source_column == name ||
         std::ranges::count(rule.keys, name) + std::ranges::count(named_levels(rule.filter), name) > 0;
}

}  // namespace

std::string new_name_of(const CatalogEntries& entries, const MqttSource& source) {
  if (entries.contains(std::string(kSourceEntryPrefix) + source.name)) return "";
  for (const MqttSource& other : sources_in(entries))
    if (other.settings.broker == source.settings.broker && other.client_id() == source.client_id()) return other.name;
  return "";
}

std::vector<std::string> missing_sources(const CatalogEntries& entries, const MqttRule& rule) {
  std::vector<std::string> missing;
  for (const std::string& name : rule.sources)
    if (name != kListenerName && !entries.contains(std::string(kSourceEntryPrefix) + name)) missing.push_back(name);
  return missing;
}

Status check_binding(const CatalogEntries& before, const CatalogEntries& after, const MqttRule& rule) {
  const MqttRule former = find_rule(before, rule.filter).value_or(MqttRule());
  for (const std::string& name : missing_sources(after, rule))
    if (std::ranges::count(former.sources, name) == 0)
      return fail(Errc::invalid, "there is no MQTT source named " + excerpt(name) +
                                     ": add it first with `ringlet mqtt source add`, or write " +
                                     std::string(kListenerName) + " for devices that publish straight to Ringlet");
  return {};
}

Status check_fills_source_column(const CatalogEntries& before, const MqttRule& rule, const TableRef& table) {
  if (!table) return {};
  const Layout layout(table);
  const auto is_settled = [&](const Column& key) { return &key == layout.time || fills_column(rule, key.name); };
  if (std::ranges::all_of(table->partition_key, is_settled) && std::ranges::all_of(table->clustering, is_settled))
    return {};
  const MqttRule former = find_rule(before, rule.filter).value_or(MqttRule());
  for (const MqttRule& other : rules_in(before)) {
    const std::string& name = other.source_column;
    if (name.empty() || other.target() != rule.target() || fills_column(rule, name)) continue;
    const Column* const column = table->find(name);
    if (column == nullptr || column->kind == ColumnKind::regular || column->kind == ColumnKind::static_) continue;
    if (former.target() == rule.target() ? !fills_column(former, name) : rule.format == PayloadFormat::line) continue;
    return fail(Errc::invalid, "the primary key of " + rule.target() + " holds the source's name in " + excerpt(name) +
                                   ", and cannot change: give the rule that column with --source-column, or name a "
                                   "new table with --table, which the rule then creates");
  }
  return {};
}

std::vector<std::string> keys_left_to_payload(const MqttRule& rule, const TableRef& table) {
  std::vector<std::string> names;
  if (!table) return names;
  const Layout layout(table);
  for (const Layout::Key& key : layout.keys)
    if (const std::string& name = key.column->name;
        key.source == KeySource::name && name != "topic" && !fills_column(rule, name))
      names.push_back(name);
  return names;
}

}  // namespace ringlet::ingest

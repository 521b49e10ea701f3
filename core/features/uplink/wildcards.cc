// Resolves an uplink's list of tables, with its wildcards and its site, into routes. Pure; records.h declares the functions.
#include "core/data/data_set.h"
#include "core/features/uplink/records.h"

namespace ringlet {

bool fits_wildcard(const Table& table) {
  return !is_data_set(table.id) && !is_set_aside(table.name) && check_route(table, {}).has_value();
}

size_t entry_index(const UplinkSettings& settings, std::string_view keyspace, std::string_view table) {
  size_t found = settings.tables.size();
  for (size_t i = 0; i < settings.tables.size(); ++i) {
    const UplinkTable& entry = settings.tables[i];
    if (entry.keyspace != keyspace) continue;
    if (entry.table == table) return i;
    if (entry.is_wildcard()) found = i;
  }
  return found;
}

std::optional<UplinkTable> forwarding_of(const UplinkSettings& settings, const std::string& keyspace,
                                         const std::string& table) {
  const size_t index = entry_index(settings, keyspace, table);
  if (index == settings.tables.size()) return std::nullopt;
  UplinkTable wanted = settings.tables[index];
  if (wanted.is_wildcard()) wanted.table = wanted.route.table = table;
  wanted.route.site = settings.site;
  return wanted;
}

std::optional<UplinkTable> forwarding_of(const UplinkSettings& settings, const std::string& name) {
  const size_t dot = name.find('.');
  return dot == std::string::npos ? std::nullopt : forwarding_of(settings, name.substr(0, dot), name.substr(dot + 1));
}

std::vector<UplinkTable> forwarded_tables(const UplinkSettings& settings, const Schema& schema) {
  std::vector<UplinkTable> all;
  for (size_t i = 0; i < settings.tables.size(); ++i) {
    const UplinkTable& entry = settings.tables[i];
    const auto add = [&](const std::string& table) {
      if (auto wanted = forwarding_of(settings, entry.keyspace, table)) all.push_back(*std::move(wanted));
    };
    if (!entry.is_wildcard()) {
      add(entry.table);
    } else if (const KeyspaceRef keyspace = schema.keyspace(entry.keyspace)) {
      for (const auto& [name, table] : keyspace->tables)
        if (fits_wildcard(*table) && entry_index(settings, entry.keyspace, name) == i) add(name);
    }
  }
  return all;
}

}  // namespace ringlet

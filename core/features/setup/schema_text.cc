// The texts are those of DESCRIBE, so a new table option needs no line here.
#include "core/features/setup/schema_text.h"

#include <set>

#include "core/data/change_log.h"
#include "core/data/data_set.h"
#include "core/data/identifier.h"
#include "core/data/keyspace_retention.h"
#include "core/data/own_telemetry.h"
#include "core/data/replication_map.h"
#include "core/query/ddl/describe.h"

namespace ringlet::setup {
namespace {

constexpr const char* kKeyspaceRetention = "{'keyspace': 'true'}";

std::string keyspace_statement(const Keyspace& keyspace) {
  OptionTexts options = options_of(keyspace), defaults = options_of(Keyspace{});
  std::string text =
      "CREATE KEYSPACE " + quote_if_needed(keyspace.name) + " WITH replication = " + options["replication"];
  for (const auto& [name, value] : options)
    if (name != "replication" && value != defaults[name]) text += "\n    AND " + name + " = " + value;
  return text;
}

std::string table_statement(const Table& table) {
  OptionTexts options = options_of(table), defaults = options_of(Table{});
  if (has_ingest_definition(table)) defaults["retention"] = kKeyspaceRetention;
  if (options["compaction"].contains("LeveledCompactionStrategy")) defaults.erase("bloom_filter_fp_chance");
  std::vector<std::string> stated;
  for (const auto& [name, value] : options)
    if (value != defaults[name]) stated.push_back(name + " = " + value);
  return create_table_with(table, stated);
}

void add_types(const Type& type, std::set<std::string>& added, std::vector<Definition>& all) {
  const bool is_named = !type.field_names.empty();
  if (is_named && !added.insert(type.name).second) return;
  for (const TypeRef& part : type.parameters) add_types(*part, added, all);
  if (is_named) all.push_back({"type", create_type_text(type)});
}

}  // namespace

bool is_exported(const Keyspace& keyspace) {
  return !is_system_keyspace(keyspace.name) && keyspace.name != "ringlet_alerts" && keyspace.name != "ringlet_fleet" &&
         keyspace.name != "ringlet_mqtt";
}

bool is_exported(const Table& table) { return !is_data_set(table.id) && !is_set_aside(table.name); }

OptionTexts options_of(const Keyspace& keyspace) {
  auto replication = declared_replication(keyspace.replication);
  replication["class"].erase(0, replication["class"].rfind('.') + 1);
  std::map<std::string, std::string> influxdb;
  if (!keyspace.options.database.empty()) influxdb["database"] = keyspace.options.database;
  if (!keyspace.options.policy.empty()) influxdb["policy"] = keyspace.options.policy;
  return {
      {"replication", option_map_text(replication)},
      {"durable_writes", keyspace.durable_writes ? "true" : "false"},
      {"retention", option_map_text(retention_option({keyspace.options.max_bytes, keyspace.options.max_age_seconds}))},
      {"influxdb", option_map_text(influxdb)}};
}

OptionTexts options_of(const Table& table) {
  // DESCRIBE omits these defaults.
  OptionTexts options{{"in_memory", "false"}, {"retention", "{}"}, {"series", "{}"}, {"tombstone_gc", "{}"}};
  for (const std::string& text : option_texts(table.options)) {
    const size_t end = text.find(" = ");
    options[text.substr(0, end)] = text.substr(end + 3);
  }
  if (follows_keyspace(table)) options["retention"] = kKeyspaceRetention;
  return options;
}

std::vector<Definition> definitions_of(const Schema& schema) {
  std::vector<Definition> all;
  for (const auto& [name, keyspace] : schema.keyspaces) {
    if (!is_exported(*keyspace)) continue;
    if (name != "telemetry" || keyspace->durable_writes) all.push_back({"keyspace", keyspace_statement(*keyspace)});
    std::set<std::string> types;
    for (const auto& [type_name, type] : keyspace->types) add_types(*type, types, all);
    for (const auto& [table_name, table] : keyspace->tables) {
      if (!is_exported(*table) || is_change_log(table->id) || is_telemetry_table(*table)) continue;
      all.push_back({"table", table_statement(*table), original_names(*table)});
      for (const TableIndex& index : table->indexes) all.push_back({"index", create_index_text(*table, index)});
    }
  }
  return all;
}

}  // namespace ringlet::setup

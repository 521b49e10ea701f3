// The schema as CQL text, in Cassandra's layout. What is printed can be read back by our own parser and makes the same.
#include <algorithm>

#include "core/data/change_log.h"
#include "core/data/identifier.h"
#include "core/data/keyspace_retention.h"
#include "core/data/replication_map.h"
#include "core/data/retention_limits.h"
#include "core/data/text_value.h"
#include "core/query/ddl/compact_storage.h"
#include "core/query/ddl/describe.h"
#include "core/query/ddl/table_options.h"
#include "core/series/series_option.h"

namespace ringlet {
namespace {

std::string quoted(std::string_view text) {
  std::string out = "'";
  for (const char c : text) out.append(c == '\'' ? 2 : 1, c);
  return out + "'";
}

std::string map_text(const std::map<std::string, std::string>& map) {
  std::string out;
  for (const auto& [key, value] : map) out += (out.empty() ? "" : ", ") + quoted(key) + ": " + quoted(value);
  return "{" + out + "}";
}

std::string blob_map_text(const std::map<std::string, std::string>& map) {
  std::string out;
  for (const auto& [key, value] : map) out += (out.empty() ? "" : ", ") + quoted(key) + ": 0x" + to_hex(value);
  return "{" + out + "}";
}

std::string qualified(const std::string& keyspace, const std::string& name) {
  return quote_if_needed(keyspace) + "." + quote_if_needed(name);
}

bool is_virtual_keyspace(const std::string& keyspace) {
  return keyspace == "system_views" || keyspace == "system_virtual_schema";
}

const char* truth(bool value) { return value ? "true" : "false"; }

// Statics and regulars: values first, then what is stored element by element; each by name.
std::vector<const Column*> in_describe_order(const std::vector<Column>& columns) {
  std::vector<const Column*> ordered;
  for (const bool multi_cell : {false, true})
    for (const Column& column : columns)
      if (column.type->is_multi_cell() == multi_cell) ordered.push_back(&column);
  return ordered;
}

std::string names_of(const std::vector<Column>& columns) {
  std::string out;
  for (const Column& column : columns) out += (out.empty() ? "" : ", ") + quote_if_needed(column.name);
  return out;
}

std::string key_text(const Table& table) {
  std::string partition = names_of(table.partition_key);
  if (table.partition_key.size() > 1) partition = "(" + partition + ")";
  return "PRIMARY KEY (" + partition + (table.clustering.empty() ? "" : ", ") + names_of(table.clustering) + ")";
}

std::string columns_text(const Table& table, bool with_internals) {
  const bool inline_key = table.partition_key.size() == 1 && table.clustering.empty() && !table.is_compact;
  std::vector<std::string> lines;
  const auto add = [&](const std::string& name, const Type& type, const char* suffix) {
    lines.push_back("    " + quote_if_needed(name) + " " + to_cql(type) + suffix);
  };
  for (const Column& column : table.partition_key) add(column.name, *column.type, inline_key ? " PRIMARY KEY" : "");
  for (const Column& column : table.clustering) add(column.name, *column.type, "");
  for (const Column* column : in_describe_order(table.statics)) add(column->name, *column->type, " static");
  for (const Column* column : in_describe_order(table.regulars)) add(column->name, *column->type, "");
  if (with_internals)
    for (const DroppedColumn& column : table.dropped)
      if (!table.find(column.name)) add(column.name, *column.type, column.kind == ColumnKind::static_ ? " static" : "");
  if (!inline_key) lines.push_back("    " + key_text(table));
  std::string out;
  for (const std::string& line : lines) out += (out.empty() ? "" : ",\n") + line;
  return out;
}

std::string order_text(const Table& table) {
  if (table.clustering.empty()) return "CLUSTERING ORDER BY (" + hidden_clustering_name(table) + " ASC)";
  std::string out;
  for (const Column& column : table.clustering)
    out += (out.empty() ? "" : ", ") + quote_if_needed(column.name) + (column.descending ? " DESC" : " ASC");
  return "CLUSTERING ORDER BY (" + out + ")";
}

std::string cdc_text(const TableOptions& options) {
  const ChangeLogBounds bounds = change_log_bounds(options);
  if (!options.cdc || bounds == ChangeLogBounds{}) return truth(options.cdc);
  return map_text({{"enabled", "true"},
                   {"max_bytes", std::to_string(bounds.max_bytes)},
                   {"ttl", std::to_string(bounds.ttl_seconds)}});
}

// A restored table must hide the cells that its dropped columns hid.
std::string dropped_text(const Table& table) {
  std::string out;
  for (const DroppedColumn& column : table.dropped) {
    const std::string alter = "\nALTER TABLE " + qualified(table.keyspace, table.name);
    const std::string name = quote_if_needed(column.name);
    out += alter + " DROP " + name + " USING TIMESTAMP " + std::to_string(column.dropped_at.raw) + ";";
    if (const Column* again = table.find(column.name))
      out += alter + " ADD " + name + " " + to_cql(*again->type) +
             (again->kind == ColumnKind::static_ ? " static" : "") + ";";
  }
  return out;
}

}  // namespace

std::vector<std::string> option_texts(const TableOptions& options) {
  std::vector<std::string> texts = {
      "additional_write_policy = " + quoted(options.additional_write_policy),
      std::string("allow_auto_snapshot = ") + truth(options.allow_auto_snapshot),
      "bloom_filter_fp_chance = " + floating_text(options.bloom_filter_fp_chance),
      "caching = " + map_text(options.caching),
      "cdc = " + cdc_text(options),
      "comment = " + quoted(options.comment),
      "compaction = " + map_text(options.compaction),
      "compression = " + map_text(options.compression),
      "memtable = " + quoted(options.memtable.empty() ? "default" : options.memtable),
      "crc_check_chance = " + floating_text(options.crc_check_chance),
      "default_time_to_live = " + std::to_string(options.default_time_to_live),
      "extensions = " + blob_map_text(shown_extensions(options)),
      "gc_grace_seconds = " + std::to_string(options.gc_grace_seconds),
      std::string("incremental_backups = ") + truth(options.incremental_backups),
      "max_index_interval = " + std::to_string(options.max_index_interval),
      "memtable_flush_period_in_ms = " + std::to_string(options.memtable_flush_period_in_ms),
      "min_index_interval = " + std::to_string(options.min_index_interval),
      "read_repair = " + quoted(options.read_repair),
      "speculative_retry = " + quoted(options.speculative_retry),
  };
  // Options that Cassandra does not have are shown only where they differ from the default.
  if (!options.tombstone_gc.empty()) texts.push_back("tombstone_gc = " + map_text(options.tombstone_gc));
  if (options.in_memory) texts.push_back("in_memory = true");
  if (const series::SeriesOption option = series::series_option(options); option.any())
    texts.push_back("series = " + map_text(series::series_option_map(option)));
  if (const RetentionLimits limits = retention_limits(options); limits.is_shared)
    texts.emplace_back("retention = {'keyspace': 'true'}");
  else if (limits.any())
    texts.push_back("retention = " + map_text(retention_option(limits)));
  return texts;
}

std::map<std::string, std::string> shown_extensions(const TableOptions& options) {
  auto shown = options.extensions;
  std::erase_if(shown, [](const auto& one) { return is_own_extension(one.first); });
  return shown;
}

std::string create_keyspace_text(const Keyspace& keyspace) {
  const std::string name = quote_if_needed(keyspace.name);
  if (is_virtual_keyspace(keyspace.name))
    return "/*\nWarning: Keyspace " + name +
           " is a virtual keyspace and cannot be recreated with CQL.\nStructure, for reference:*/\n"
           "// VIRTUAL KEYSPACE " +
           name + ";";
  std::map<std::string, std::string> replication = shown_replication(keyspace.replication);
  constexpr std::string_view kLocator = "org.apache.cassandra.locator.";
  std::string& strategy = replication["class"];
  if (strategy.starts_with(kLocator)) strategy.erase(0, kLocator.size());
  const RetentionLimits limits{keyspace.options.max_bytes, keyspace.options.max_age_seconds};
  return "CREATE KEYSPACE " + name + " WITH replication = " + map_text(replication) +
         "  AND durable_writes = " + truth(keyspace.durable_writes) +
         (limits.any() ? "  AND retention = " + map_text(retention_option(limits)) : "") + ";";
}

std::string create_type_text(const Type& type) {
  std::string fields;
  for (size_t i = 0; i < type.parameters.size(); ++i)
    fields += (i == 0 ? "    " : ",\n    ") + quote_if_needed(type.field_names[i]) + " " + to_cql(*type.parameters[i]);
  return "CREATE TYPE " + qualified(type.keyspace, type.name) + " (\n" + fields + "\n);";
}

std::string create_index_text(const Table& table, const TableIndex& index) {
  const bool custom = index.kind != IndexKind::legacy;
  std::string out = std::string("CREATE ") + (custom ? "CUSTOM " : "") + "INDEX " + quote_if_needed(index.name) +
                    " ON " + qualified(table.keyspace, table.name) + " (" + index.target() + ")";
  if (custom) out += " USING " + quoted(index.class_name);
  if (!index.options.empty()) out += " WITH OPTIONS = " + map_text(index.options);
  return out + ";";
}

std::string option_map_text(const std::map<std::string, std::string>& map) { return map_text(map); }
std::string string_literal_text(std::string_view text) { return quoted(text); }

std::string create_table_with(const Table& table, std::vector<std::string> options) {
  if (std::ranges::any_of(table.clustering, &Column::descending)) options.insert(options.begin(), order_text(table));
  if (table.is_compact) options.insert(options.begin(), "COMPACT STORAGE");
  std::string out =
      "CREATE TABLE " + qualified(table.keyspace, table.name) + " (\n" + columns_text(table, false) + "\n)";
  for (size_t i = 0; i < options.size(); ++i) out += (i == 0 ? " WITH " : "\n    AND ") + options[i];
  return out;
}

std::string create_table_text(const Table& table, bool with_internals) {
  const bool is_virtual = is_virtual_keyspace(table.keyspace);
  const std::string name = qualified(table.keyspace, table.name);
  std::string out =
      (is_virtual ? "VIRTUAL TABLE " : "CREATE TABLE ") + name + " (\n" + columns_text(table, with_internals) + "\n)";
  std::vector<std::string> options;
  if (table.is_compact) options.emplace_back("COMPACT STORAGE");
  if (with_internals) options.push_back("ID = " + to_string(table.id));
  if (!table.clustering.empty() || table.is_compact) options.push_back(order_text(table));
  if (is_virtual)
    options.push_back("comment = " + quoted(table.options.comment));
  else
    std::ranges::move(option_texts(table.options), std::back_inserter(options));
  if (has_ingest_definition(table) && !follows_keyspace(table) && !retention_limits(table.options).any())
    options.emplace_back("retention = {}");
  for (size_t i = 0; i < options.size(); ++i) out += (i == 0 ? " WITH " : "\n    AND ") + options[i];
  out += ";";
  if (is_virtual)
    return "/*\nWarning: Table " + name +
           " is a virtual table and cannot be recreated with CQL.\nStructure, for reference:\n" + out + "\n*/";
  if (with_internals) out += dropped_text(table);
  if (!table.is_compact) return out;
  return "/*\nWarning: Table " + name +
         " omitted because it has constructs not compatible with CQL (was created via legacy API).\n"
         "Approximate structure, for reference:\n(this should not be used to reproduce this schema)\n\n" +
         out + "\n*/";
}

}  // namespace ringlet

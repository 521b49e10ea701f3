// The query processor checks permissions again. They are checked here too, so that a sensor without them does not fill the audit log.
#include "core/features/ingest/schema/schema_needs.h"

#include <algorithm>

#include "core/base/error_payload.h"
#include "core/base/limits.h"
#include "core/data/identifier.h"
#include "core/features/ingest/advice.h"
#include "core/features/ingest/limits.h"
#include "core/query/authorization.h"

namespace ringlet::ingest {
namespace {

constexpr size_t kReplicasMax = 3;
// Readings are rarely overwritten, so merging eight files at a time instead of four saves CPU and flash at little cost to reads.
constexpr const char* kTableOptions =
    " WITH compaction = {'class': 'SizeTieredCompactionStrategy', 'min_threshold': 8}";

std::string names_of(const std::vector<Column>& columns) {
  std::string text;
  for (const Column& column : columns) text += (text.empty() ? "" : ", ") + quote_if_needed(column.name);
  return text;
}

size_t column_count(const Table& table) {
  return table.partition_key.size() + table.clustering.size() + table.statics.size() + table.regulars.size();
}

Status check_limit(size_t count, size_t limit, const char* what) {
  if (count <= limit) return {};
  return fail(
      with_advice(Errc::invalid, "writes create at most " + std::to_string(limit) + what, kCreationLimitAdvice));
}

Status check_totals(const Schema& schema, const TableNeeds& needs, size_t memory_bytes, size_t tables_max) {
  size_t tables = 1, siblings = 1, columns = needs.columns.size();
  for (const auto& [name, keyspace] : schema.keyspaces) {
    tables += keyspace->tables.size();
    if (name == needs.table->keyspace) siblings += keyspace->tables.size();
    for (const auto& entry : keyspace->tables) columns += column_count(*entry.second);
  }
  if (needs.is_missing) {
    TRY_STATUS(check_limit(siblings, tables_max, " tables in a keyspace with this --ingest-tables-max"));
    TRY_STATUS(check_limit(tables, kCreatedTablesMax, " tables"));
    TRY_STATUS(check_limit(tables, std::max(kCreatedTablesLeast, memory_bytes / kMemoryBytesPerTable),
                           " tables with this --memory"));
  }
  return check_limit(columns, memory_bytes / kMemoryBytesPerColumn, " columns in all tables with this --memory");
}

}  // namespace

Status TableNeeds::add(const std::vector<NeededColumn>& more) {
  const size_t before = columns.size();
  for (const NeededColumn& column : more)
    if (std::ranges::find(columns, column.name, &NeededColumn::name) == columns.end()) columns.push_back(column);
  Status fits = check_limit(column_count(*table) + columns.size(), kCreatedColumnsOfTableMax, " columns in a table");
  if (!fits) columns.resize(before);
  return fits;
}

std::string InfluxOptions::property() const {
  std::string entries;
  const auto add = [&entries](const char* key, const std::string& value) {
    entries.append(entries.empty() ? "'" : ", '").append(key).append("': '");
    for (const char c : value) entries.append(c == '\'' ? 2 : 1, c);
    entries += '\'';
  };
  if (!database.empty()) add("database", database);
  if (policy) add("policy", *policy);
  if (duration_seconds) add("duration", std::to_string(*duration_seconds) + 's');
  return entries.empty() ? "" : "influxdb = {" + entries + '}';
}

Result<std::string> SchemaPlanner::create_keyspace(const std::string& name) const {
  Status allowed = need(schema, who, Permission::create, std::string(kAllKeyspaces));
  if (allowed) allowed = check_limit(schema.keyspaces.size() + 1, kCreatedKeyspacesMax, " keyspaces");
  // Telegraf recognizes the first words, and keeps its batch.
  if (!allowed)
    return fail(
        allowed.error().code,
        "database not found: " + quote_if_needed(name) + ", and it cannot be created: " + allowed.error().detail,
        allowed.error().payload);
  return "CREATE KEYSPACE IF NOT EXISTS " + quote_if_needed(name) +
         " WITH replication = {'class': 'SimpleStrategy', 'replication_factor': " +
         (follows_nodes ? "'auto'" : std::to_string(std::clamp<size_t>(data_nodes, 1, kReplicasMax))) + "}";
}

Result<std::string> SchemaPlanner::create_or_alter(const TableNeeds& needs) const {
  const Table& table = *needs.table;
  Status allowed = needs.is_missing ? need(schema, who, Permission::create, all_tables_resource(table.keyspace))
                                    : need(schema, who, Permission::alter, table_resource(table.keyspace, table.name));
  if (allowed) allowed = check_totals(schema, needs, memory_bytes, tables_max);
  TRY_STATUS(std::move(allowed));
  std::string columns;
  const auto append = [&columns](const std::string& name, const Type& type, bool is_static) {
    columns +=
        (columns.empty() ? "" : ", ") + quote_if_needed(name) + " " + to_cql(type) + (is_static ? " STATIC" : "");
  };
  if (needs.is_missing)
    for (const Column* column : table.star()) append(column->name, *column->type, false);
  for (const NeededColumn& column : needs.columns) append(column.name, *native_type(column.type), column.is_static);
  const std::string name = quote_if_needed(table.keyspace) + "." + quote_if_needed(table.name);
  if (!needs.is_missing) return "ALTER TABLE " + name + " ADD IF NOT EXISTS (" + columns + ")";
  return "CREATE TABLE IF NOT EXISTS " + name + " (" + columns + ", PRIMARY KEY ((" + names_of(table.partition_key) +
         "), " + names_of(table.clustering) + "))" + kTableOptions;
}

}  // namespace ringlet::ingest

// Builds the statements from the table's definition. Every name is quoted where CQL needs it.
#include "core/features/uplink/target_schema.h"

#include <algorithm>

#include "core/data/identifier.h"

namespace ringlet {
namespace {

using Columns = std::vector<const Column*>;

Columns columns_in(std::initializer_list<const std::vector<Column>*> groups) {
  Columns all;
  for (const std::vector<Column>* group : groups)
    for (const Column& column : *group) all.push_back(&column);
  return all;
}

std::string listed(const Columns& columns, const char* separator, std::string (*text_of)(const Column&)) {
  std::string text;
  for (const Column* column : columns) text += (text.empty() ? "" : separator) + text_of(*column);
  return text;
}

std::string quoted_name(const Column& column) { return quote_if_needed(column.name); }

std::string definition(const Column& column) {
  return quoted_name(column) + " " + to_cql(*column.type) + (column.kind == ColumnKind::static_ ? " STATIC" : "");
}

std::string qualified(const Table& table, const std::string& name) {
  return quote_if_needed(table.keyspace) + "." + quote_if_needed(name);
}

// Types that a type contains come before it.
void add_types(const Table& table, const Type& type, std::vector<std::string>& statements) {
  for (const TypeRef& part : type.parameters) add_types(table, *part, statements);
  if (type.kind != TypeKind::user) return;
  std::string text = "CREATE TYPE IF NOT EXISTS " + qualified(table, type.name) + " (";
  for (size_t i = 0; i < type.parameters.size(); ++i)
    text += (i == 0 ? "" : ", ") + quote_if_needed(type.field_names[i]) + " " + to_cql(*type.parameters[i]);
  text += ")";
  if (std::ranges::find(statements, text) == statements.end()) statements.push_back(std::move(text));
}

}  // namespace

std::vector<cassandra::Statement> probe_statements(const Table& table) {
  const std::string name = qualified(table, table.name);
  const Columns all = table.star();
  std::vector<cassandra::Statement> probes;
  probes.push_back({"INSERT INTO " + name + " (" + listed(all, ", ", quoted_name) + ") VALUES (" +
                        listed(all, ", ", [](const Column&) { return std::string("?"); }) + ")",
                    std::vector<std::optional<Bytes>>(all.size())});
  for (const Columns& key : {columns_in({&table.partition_key}), columns_in({&table.partition_key, &table.clustering})})
    probes.push_back({"DELETE FROM " + name + " WHERE " +
                          listed(key, " AND ", [](const Column& column) { return quoted_name(column) + " = ?"; }),
                      std::vector<std::optional<Bytes>>(key.size())});
  return probes;
}

std::string create_keyspace_statement(const Table& table, const std::string& data_center, size_t nodes) {
  std::string center;
  for (const char c : data_center) center.append(c == '\'' ? 2 : 1, c);
  return "CREATE KEYSPACE IF NOT EXISTS " + quote_if_needed(table.keyspace) +
         " WITH replication = {'class': 'NetworkTopologyStrategy', '" + center +
         "': " + std::to_string(std::clamp<size_t>(nodes, 1, 3)) + "}";
}

std::vector<std::string> create_table_statements(const Table& table) {
  std::vector<std::string> statements;
  const Columns all = table.star(), clustering = columns_in({&table.clustering});
  for (const Column* column : all) add_types(table, *column->type, statements);
  const auto order = [](const Column& column) { return quoted_name(column) + (column.descending ? " DESC" : " ASC"); };
  std::string text = "CREATE TABLE IF NOT EXISTS " + qualified(table, table.name) + " (" +
                     listed(all, ", ", definition) + ", PRIMARY KEY ((" +
                     listed(columns_in({&table.partition_key}), ", ", quoted_name) + ")";
  text += clustering.empty() ? "))"
                             : ", " + listed(clustering, ", ", quoted_name) + ")) WITH CLUSTERING ORDER BY (" +
                                   listed(clustering, ", ", order) + ")";
  statements.push_back(std::move(text));
  return statements;
}

std::vector<std::string> add_column_statements(const Table& table, const std::vector<std::string>& names) {
  std::vector<std::string> statements;
  for (const std::string& name : names) {
    const Column* const column = table.find(name);
    if (column == nullptr) continue;
    add_types(table, *column->type, statements);
    statements.push_back("ALTER TABLE " + qualified(table, table.name) + " ADD " + definition(*column));
  }
  return statements;
}

}  // namespace ringlet

// Asked of system_schema, as any client would.
#include "cli/client/table_facts.h"

#include <algorithm>
#include <map>

#include "cli/words/table_name.h"
#include "core/data/identifier.h"
#include "core/data/value.h"

namespace ringlet::cli {
namespace {

std::string quoted(const std::string& text) {
  std::string literal = "'";
  for (const char c : text) literal.append(c == '\'' ? 2 : 1, c);
  return literal + "'";
}

ColumnRole role_named(BytesView kind) {
  if (kind == "partition_key") return ColumnRole::partition_key;
  if (kind == "clustering") return ColumnRole::clustering;
  return kind == "static" ? ColumnRole::static_column : ColumnRole::regular;
}

}  // namespace

std::optional<TableName> TableName::parse(const std::string& text) {
  auto [keyspace, table] = split_name(text);
  if (keyspace.empty() || table.empty()) return std::nullopt;
  return TableName{std::move(keyspace), std::move(table)};
}

std::string TableName::cql() const { return quote_if_needed(keyspace) + "." + quote_if_needed(table); }

Result<TableFacts> facts_of(CqlClient& client, const TableName& name) {
  const std::string of_keyspace = " WHERE keyspace_name = " + quoted(name.keyspace);
  const std::string of_table = of_keyspace + " AND table_name = " + quoted(name.table);
  const auto ask = [&client](const std::string& query) { return rows_of(client.query("SELECT " + query)); };
  TRY(const CqlRows tables, ask("id, flags FROM system_schema.tables" + of_table));
  TRY(const CqlRows keyspaces, ask("durable_writes FROM system_schema.keyspaces" + of_keyspace));
  TRY(CqlRows columns,
      ask("column_name, kind, type, clustering_order, position FROM system_schema.columns" + of_table));
  if (columns.rows.empty()) {  // the node's own telemetry stands among the virtual tables
    TRY(columns,
        ask("column_name, kind, type, clustering_order, position FROM system_virtual_schema.columns" + of_table));
  }
  if (columns.rows.empty()) return fail(Errc::not_found, "there is no table " + name.keyspace + "." + name.table);
  TableFacts facts;
  if (!tables.rows.empty()) facts.id = to_hex(tables.rows[0][0].value_or(""));
  facts.is_dense = !tables.rows.empty() && tables.rows[0][1].value_or("").contains("dense");
  facts.durable_writes = !keyspaces.rows.empty() && keyspaces.rows[0][0] == Bytes(1, '\1');
  std::map<Bytes, Bytes> partition_key;  // by position
  TRY(const CqlPrepared shown, client.prepare("SELECT * FROM " + name.cql()));
  for (const auto& row : columns.rows) {
    // Tables with COMPACT STORAGE have columns that no statement can name.
    const Bytes column = row[0].value_or("");
    if (std::ranges::find(shown.columns, column, &CqlColumn::name) == shown.columns.end()) continue;
    facts.columns.push_back({column, role_named(row[1].value_or("")), row[2] == "counter", row[3] == "desc"});
    if (row[4] && row[4]->size() == sizeof(uint32_t))
      facts.columns.back().position = load_big<uint32_t>(row[4]->data());
    if (facts.columns.back().role == ColumnRole::partition_key) partition_key[row[4].value_or("")] = column;
  }
  for (const auto& [position, column] : partition_key)
    facts.partition_key += (facts.partition_key.empty() ? "" : ", ") + quote_if_needed(column);
  const auto is_clustering = [](const TableColumn& column) { return column.role == ColumnRole::clustering; };
  if (std::ranges::none_of(facts.columns, is_clustering))
    for (TableColumn& column : facts.columns)
      if (column.role == ColumnRole::static_column)
        column.role = ColumnRole::regular;  // shown so where storage is compact
  return facts;
}

std::optional<Timestamp> retention_horizon_of(CqlClient& client, const TableName& name, bool* is_by_size) {
  const auto text = [](const std::string& value) { return to_literal(*native_type(TypeKind::text), value); };
  const auto found =
      rows_of(client.query("SELECT horizon, max_age_seconds, toUnixTimestamp(now()) FROM system_views.retention "
                           "WHERE keyspace_name = " +
                           text(name.keyspace) + " AND table_name = " + text(name.table)));
  if (!found || found->rows.empty() || found->rows[0].size() != 3) return std::nullopt;
  const auto number = [&](size_t column) -> std::optional<int64_t> {
    const auto& cell = found->rows[0][column];
    return cell && cell->size() == 8 ? std::optional(load_big<int64_t>(cell->data())) : std::nullopt;
  };
  const Timestamp horizon{number(0).value_or(kNoTimestamp.raw)};
  const auto max_age = number(1), now_ms = number(2);
  const Timestamp by_age = max_age && now_ms ? Timestamp{(*now_ms - *max_age * 1000) * 1000} : kNoTimestamp;
  if (is_by_size != nullptr) *is_by_size = horizon > by_age;
  return std::max(horizon, by_age);
}

}  // namespace ringlet::cli

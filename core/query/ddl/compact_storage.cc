// The shapes of tables with COMPACT STORAGE, and what Cassandra shows of them.
#include "core/query/ddl/compact_storage.h"

#include <algorithm>

namespace ringlet {
namespace {

std::string free_name(const Table& table, const std::string& base, int number) {
  std::string name = number == 0 ? base : base + std::to_string(number);
  while (table.find(name) != nullptr) name = base + std::to_string(++number);
  return name;
}

}  // namespace

std::string hidden_clustering_name(const Table& table) { return free_name(table, "column", 1); }

ColumnKind shown_kind(const Table& table, ColumnKind kind) {
  return table.is_compact && !table.has_clustering() && kind == ColumnKind::regular ? ColumnKind::static_ : kind;
}

std::vector<ShownColumn> shown_columns(const Table& table) {
  std::vector<ShownColumn> columns;
  for (const Column* column : table.star())
    columns.push_back(
        {column->name, to_cql(*column->type), shown_kind(table, column->kind), column->position, column->descending});
  if (!table.is_compact) return columns;
  if (!table.has_clustering()) {
    columns.push_back({hidden_clustering_name(table), "text", ColumnKind::clustering});
    columns.push_back({free_name(table, "value", 0), table.is_counter ? "counter" : "blob"});
  } else if (table.regulars.empty()) {
    columns.push_back({free_name(table, "value", 0), "empty"});
  }
  return columns;
}

Status check_compact_shape(const Table& table) {
  const auto multi_cell = [](const Column& column) { return column.type->is_multi_cell(); };
  if (std::ranges::any_of(table.regulars, multi_cell) || std::ranges::any_of(table.statics, multi_cell))
    return invalid("Non-frozen collections and UDTs are not supported with COMPACT STORAGE");
  if (!table.statics.empty()) return invalid("Static columns are not supported in COMPACT STORAGE tables");
  if (!table.has_clustering() && table.regulars.empty())
    return invalid("No definition found that is not part of the PRIMARY KEY");
  if (!table.has_clustering() || table.regulars.size() < 2) return {};
  std::string names;
  for (const Column& column : table.regulars) names += (names.empty() ? "" : ", ") + column.name;
  return invalid(
      "COMPACT STORAGE with composite PRIMARY KEY allows no more than one column not part of the PRIMARY KEY (got: " +
      names + ")");
}

Status check_compact_index(const Table& table, const Column& column) {
  if (!table.is_compact) return {};
  if (column.kind == ColumnKind::partition_key || column.kind == ColumnKind::clustering)
    return invalid("Secondary indexes are not supported on PRIMARY KEY columns in COMPACT STORAGE tables");
  if (!table.has_clustering()) return {};
  return invalid("Secondary indexes are not supported on compact value column of COMPACT STORAGE tables");
}

}  // namespace ringlet

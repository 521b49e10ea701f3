// A node that does not answer, or does not let this user ask, has no names: completion then offers keywords alone.
#include "cli/shell/schema_names.h"

namespace ringlet::cli {
namespace {

constexpr int32_t kPageRows = 5000;
constexpr size_t kRowsMax = 200000;  // a node with more columns completes some of them

template <class Visit>
bool each_row(CqlSession& session, const char* query, Visit visit) {
  CqlOptions options;
  options.page_size = kPageRows;
  for (size_t count = 0; count < kRowsMax;) {
    auto rows = rows_of(session.query(query, options));
    if (!rows) return false;
    for (auto& row : rows->rows) visit(row);
    count += rows->rows.size();
    if (!rows->paging_state) break;
    options.paging_state = std::move(rows->paging_state);
  }
  return true;
}

}  // namespace

SchemaNames names_of_schema(CqlSession& session) {
  SchemaNames names;
  const bool answers = each_row(session, "SELECT keyspace_name FROM system_schema.keyspaces",
                                [&](auto& row) { names.keyspaces[row[0].value_or("")]; });
  if (!answers) return names;
  const auto add_column = [&](auto& row) {
    names.keyspaces[row[0].value_or("")][row[1].value_or("")].push_back(row[2].value_or(""));
  };
  each_row(session, "SELECT keyspace_name, table_name, column_name FROM system_schema.columns", add_column);
  each_row(session, "SELECT keyspace_name, table_name, column_name FROM system_virtual_schema.columns", add_column);
  each_row(session, "SELECT keyspace_name, type_name FROM system_schema.types",
           [&](auto& row) { names.types[row[0].value_or("")].push_back(row[1].value_or("")); });
  return names;
}

}  // namespace ringlet::cli

// What has how much, as Cassandra counts it.
#include "core/query/guardrail_checks.h"

#include <algorithm>

#include "core/query/batch_size.h"
#include "core/query/system_tables.h"

namespace ringlet {
namespace {

size_t columns_of(const Table& table) {
  return table.partition_key.size() + table.clustering.size() + table.statics.size() + table.regulars.size();
}

// One schema change against the bounds: one overload for each kind that adds something.
struct SchemaCheck {
  const Schema& schema;
  const Guardrails& guardrails;
  std::vector<std::string>& warnings;

  Status check(Guardrail which, size_t number, const std::string& name) const {
    return guardrails.check(which, number, name, warnings);
  }
  Status operator()(const PutKeyspace& put) const {
    if (schema.keyspace(put.name)) return {};
    return check(Guardrail::keyspaces, users_keyspaces() + 1, put.name);
  }
  Status operator()(const PutTable& put) const {
    const TableRef before = schema.table(put.table->id);
    if (!before) TRY_STATUS(check(Guardrail::tables, users_tables() + 1, put.table->name));
    if (before && columns_of(*before) >= columns_of(*put.table)) return {};
    return check(Guardrail::columns_per_table, columns_of(*put.table), put.table->name);
  }
  Status operator()(const PutType& put) const {
    const KeyspaceRef keyspace = schema.keyspace(put.keyspace);
    const auto before = keyspace ? keyspace->types.find(put.name) : decltype(keyspace->types.end()){};
    const size_t fields = put.type->field_names.size();
    if (keyspace && before != keyspace->types.end() && before->second->field_names.size() >= fields) return {};
    return check(Guardrail::fields_per_udt, fields, put.name);
  }
  Status operator()(const auto&) const { return {}; }

  size_t users_keyspaces() const {
    return static_cast<size_t>(
        std::ranges::count_if(schema.keyspaces, [](const auto& each) { return !is_own_telemetry(*each.second); }));
  }
  size_t users_tables() const {
    size_t count = 0;
    for (const auto& [name, keyspace] : schema.keyspaces)
      if (!is_own_telemetry(*keyspace)) count += keyspace->tables.size();
    return count;
  }
};

Status check_row(BytesView row, const Table& table, const Guardrails& guardrails, std::vector<std::string>& warnings) {
  for (const CollectionSize& size : collection_sizes(row, table)) {
    TRY_STATUS(guardrails.check(Guardrail::items_per_collection, size.items, size.column->name, warnings));
    TRY_STATUS(guardrails.check(Guardrail::collection_size, size.bytes, size.column->name, warnings));
  }
  return {};
}

Status check_product(size_t keys, const char* of, const Guardrails& guardrails, std::vector<std::string>& warnings) {
  return keys > 1 ? guardrails.check(Guardrail::in_select_cartesian_product, keys, of, warnings) : Status{};
}

// Whether the answer could have a second page.
bool is_paged(const cql::BoundSelect& bound, uint64_t page_size) {
  const cql::Selection& selection = bound.plan->selection();
  return selection.aggregates() || selection.groups() || (bound.limit > page_size && !bound.nearest);
}

}  // namespace

Status check_schema_change(const CatalogCommand& command, const Schema& schema, const Guardrails& guardrails,
                           std::vector<std::string>& warnings) {
  const SchemaCheck check{schema, guardrails, warnings};
  for (const CatalogChange& change : command.changes) TRY_STATUS(std::visit(check, change));
  return {};
}

Status check_read(const cql::BoundSelect& bound, int32_t page_size, const Guardrails& guardrails,
                  std::vector<std::string>& warnings) {
  const std::string& table = bound.plan->table()->name;
  const size_t keys = bound.where.partitions.size();
  TRY_STATUS(check_product(keys, "partition key", guardrails, warnings));
  if (keys > 1) TRY_STATUS(guardrails.check(Guardrail::partition_keys_in_select, keys, table, warnings));
  TRY_STATUS(check_product(bound.where.positions.size(), "clustering key", guardrails, warnings));
  if (page_size <= 0 || !is_paged(bound, static_cast<uint64_t>(page_size))) return {};
  return guardrails.check(Guardrail::page_size, static_cast<uint64_t>(page_size), table, warnings);
}

Status check_written_keys(const cql::BoundRestrictions& where, const Guardrails& guardrails,
                          std::vector<std::string>& warnings) {
  TRY_STATUS(check_product(where.partitions.size(), "partition key", guardrails, warnings));
  return check_product(where.positions.size(), "clustering key", guardrails, warnings);
}

Status check_collections(const Mutation& mutation, const Table& table, const Guardrails& guardrails,
                         std::vector<std::string>& warnings) {
  TRY_STATUS(check_row(mutation.static_row, table, guardrails, warnings));
  for (const RowWrite& row : mutation.rows) TRY_STATUS(check_row(row.row, table, guardrails, warnings));
  return {};
}

std::vector<CollectionSize> collection_sizes(BytesView row, const Table& table) {
  std::vector<CollectionSize> sizes;
  if (row.empty()) return sizes;
  RowReader reader(row);
  for (CellView cell; reader.next(cell);) {
    const Column* column = table.find(cell.column);
    if (column == nullptr || !column->type->is_collection() || cell.kind == CellKind::tombstone) continue;
    if (sizes.empty() || sizes.back().column != column) sizes.push_back({column});
    // A frozen collection is one value, which begins with the number of its items.
    const bool is_whole = !cell.has_path && cell.value.size() >= sizeof(uint32_t);
    sizes.back().items += is_whole ? load_big<uint32_t>(cell.value.data()) : 1;
    sizes.back().bytes += weight_of_cell(cell);
  }
  return sizes;
}

bool has_collections(const Table& table) {
  const auto is_one = [](const Column& column) { return column.type->is_collection(); };
  return std::ranges::any_of(table.regulars, is_one) || std::ranges::any_of(table.statics, is_one);
}

}  // namespace ringlet

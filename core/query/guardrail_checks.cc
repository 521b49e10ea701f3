// What has how much, as Cassandra counts it.
#include "core/query/guardrail_checks.h"

#include <algorithm>

#include "core/base/error_payload.h"
#include "core/cql/expr/multi_cell.h"
#include "core/cql/plan/modify_operations.h"
#include "core/cql/plan/restriction.h"
#include "core/query/batch_size.h"
#include "core/query/system/system_tables.h"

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

void add_cell(CollectionSize& size, const CellView& cell) {
  // A frozen collection is one value, which begins with the number of its items.
  const bool is_whole = !cell.has_path && cell.value.size() >= sizeof(uint32_t);
  size.items += is_whole ? load_big<uint32_t>(cell.value.data()) : 1;
  size.bytes += weight_of_cell(cell);
}

// Of what tells a cell from the others of its column: a list's time uuid, a field's number, a set's element, a map's key.
size_t key_bytes(const Type& type, const CellView& cell) {
  if (!cell.has_path) return 0;
  if (type.kind == TypeKind::list) return sizeof(Uuid);
  return type.kind == TypeKind::user ? sizeof(uint16_t) : cql::path_key(type, cell).size();
}

// Of many values that are too large, the largest is named.
Status check_operation(const cql::ModifyOperation& operation, const cql::RowEdit& edit, size_t first_cell,
                       const Guardrails& guardrails, std::vector<std::string>& warnings) {
  const Column& column = operation.column();
  if (column.type->kind == TypeKind::counter) return {};
  CollectionSize size;
  size_t largest_bytes = 0;
  for (size_t i = first_cell; i < edit.cell_count(); ++i) {
    const CellView cell = edit.cell(i);
    if (operation.assigns_or_adds_collection() && cell.kind != CellKind::tombstone) add_cell(size, cell);
    if (guardrails.bounds(Guardrail::column_value_size))
      largest_bytes = std::max({largest_bytes, cell.value.size(), key_bytes(*column.type, cell)});
  }
  TRY_STATUS(guardrails.check(Guardrail::items_per_collection, size.items, column.name, warnings));
  TRY_STATUS(guardrails.check(Guardrail::column_value_size, largest_bytes, column.name, warnings));
  return guardrails.check(Guardrail::collection_size, size.bytes, column.name, warnings);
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

Status check_new_index(const cql::CreateIndex& create, const CatalogCommand& command, const Guardrails& guardrails,
                       std::vector<std::string>& warnings) {
  const std::string what = (create.name ? create.name->name + " " : "") + "on table " + create.table.name;
  for (const CatalogChange& change : command.changes)
    if (const auto* put = std::get_if<PutTable>(&change))
      return guardrails.check(Guardrail::secondary_indexes_per_table, put->table->indexes.size(), what, warnings);
  return {};
}

Status check_filtering(const cql::SelectPlan& plan, const Guardrails& guardrails) {
  if (guardrails.allows_filtering() || !plan.says_allow_filtering() || is_system_keyspace(plan.table()->keyspace))
    return {};
  return fail(Errc::invalid,
              "Guardrail allow_filtering violated: Querying with ALLOW FILTERING is not allowed. ALLOW FILTERING can "
              "potentially visit all the data in the table and have unpredictable performance.");
}

void fit_filtering_advice(Error& refusal, const Guardrails& guardrails) {
  if (guardrails.allows_filtering() || refusal.payload.get<NeedsFiltering>() == nullptr) return;
  refusal.detail =
      std::string(cql::kMightFilter) +
      ". Executing this query despite the performance unpredictability with ALLOW FILTERING has been disabled by the "
      "allow_filtering_enabled property in cassandra.yaml";
}

Status check_read(const cql::BoundSelect& bound, int32_t page_size, const Guardrails& guardrails,
                  std::vector<std::string>& warnings) {
  TRY_STATUS(check_filtering(*bound.plan, guardrails));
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

cql::OperationWatch watch_operations(const Guardrails* guardrails, std::vector<std::string>& warnings) {
  if (guardrails == nullptr || !(bounds_collections(*guardrails) || guardrails->bounds(Guardrail::column_value_size)))
    return {};
  return [guardrails, &warnings](const cql::ModifyOperation& operation, const cql::RowEdit& edit, size_t first_cell) {
    return check_operation(operation, edit, first_cell, *guardrails, warnings);
  };
}

bool bounds_collections(const Guardrails& guardrails) {
  return guardrails.bounds(Guardrail::items_per_collection) || guardrails.bounds(Guardrail::collection_size);
}

std::vector<CollectionSize> collection_sizes(BytesView row, const Table& table) {
  std::vector<CollectionSize> sizes;
  if (row.empty()) return sizes;
  RowReader reader(row);
  for (CellView cell; reader.next(cell);) {
    const Column* column = table.find(cell.column);
    if (column == nullptr || !column->type->is_collection() || cell.kind == CellKind::tombstone) continue;
    if (sizes.empty() || sizes.back().column != column) sizes.push_back({column});
    add_cell(sizes.back(), cell);
  }
  return sizes;
}

bool has_collections(const Table& table) {
  const auto is_one = [](const Column& column) { return column.type->is_collection(); };
  return std::ranges::any_of(table.regulars, is_one) || std::ranges::any_of(table.statics, is_one);
}

}  // namespace ringlet

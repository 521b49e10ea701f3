// CREATE TABLE and DROP TABLE.
#include <algorithm>
#include <span>

#include "core/base/error_payload.h"
#include "core/base/limits.h"
#include "core/cql/expr/type_resolver.h"
#include "core/data/custom_type.h"
#include "core/data/data_set.h"
#include "core/data/original_names.h"
#include "core/query/ddl/compact_storage.h"
#include "core/query/ddl/schema_plan.h"
#include "core/query/ddl/table_options.h"

namespace ringlet {
namespace {

bool contains(const Type& type, bool (*wanted)(const Type&)) {
  return wanted(type) ||
         std::ranges::any_of(type.parameters, [wanted](const TypeRef& part) { return contains(*part, wanted); });
}
bool is_duration(const Type& type) { return type.kind == TypeKind::duration; }
bool is_custom(const Type& type) { return type.is_custom(); }

Status check_key_type(const std::string& column, const Type& type) {
  const std::string where = " for PRIMARY KEY column '" + column + "'";
  if (type.kind == TypeKind::counter) return invalid("counter type is not supported" + where);
  if (type.is_multi_cell())
    return invalid(std::string("Invalid non-frozen ") + (type.is_collection() ? "collection" : "user-defined") +
                   " type " + to_cql(type) + where);
  if (contains(type, is_duration)) return invalid("duration type is not supported" + where);
  return {};
}

// One CREATE TABLE on its way to a Table.
class TableMaker {
 public:
  TableMaker(const cql::CreateTable& create, const Schema& schema, Table& table)
      : create_(create), schema_(schema), table_(table) {}

  Status make() {
    TRY_STATUS(check_shape());
    TRY_STATUS(resolve_columns());
    const cql::PrimaryKey& key = create_.primary_keys.front();
    for (const std::string& name : key.partition)
      TRY_STATUS(add_key(name, ColumnKind::partition_key, table_.partition_key));
    for (const std::string& name : key.clustering) TRY_STATUS(add_key(name, ColumnKind::clustering, table_.clustering));
    TRY_STATUS(add_others());
    TRY_STATUS(set_clustering_order());
    number_columns();
    return {};
  }

 private:
  Status check_shape() const {
    if (create_.primary_keys.empty())  // Cassandra's spelling: tests look for it
      return invalid("No PRIMARY KEY specifed for table '" + qualified_name() + "' (exactly one required)");
    if (create_.primary_keys.size() > 1)
      return invalid("Multiple PRIMARY KEY specified for table '" + qualified_name() + "' (exactly one required)");
    if (create_.columns.size() > kColumnsMax)
      return invalid("a table may have at most " + std::to_string(kColumnsMax) + " columns; '" + table_.name +
                     "' has " + std::to_string(create_.columns.size()));
    return {};
  }

  Status resolve_columns() {
    for (const cql::ColumnDefinition& column : create_.columns) {
      if (types_.contains(column.name))
        return invalid("Duplicate column '" + column.name + "' declaration for table '" + qualified_name() + "'");
      if (column.mask) return no_masks();
      TRY(TypeRef type, cql::resolve_type(column.type, schema_, table_.keyspace));
      TRY_STATUS(check_column_type(column.name, *type));
      types_.emplace(column.name, std::move(type));
      if (column.is_static) statics_.insert(column.name);
    }
    return {};
  }

  Status add_key(const std::string& name, ColumnKind kind, std::vector<Column>& columns) {
    const auto type = types_.find(name);
    if (type == types_.end())
      return invalid("Unknown column '" + name + "' referenced in PRIMARY KEY for table '" + table_.name + "'");
    if (!keys_.insert(name).second)
      return invalid("Duplicate column '" + name + "' in PRIMARY KEY clause for table '" + table_.name + "'");
    TRY_STATUS(check_key_type(name, *type->second));
    if (kind == ColumnKind::clustering && contains(*type->second, is_custom)) {
      TRY(type->second, ordered_custom_type(name, *type->second));
    }
    if (statics_.contains(name)) return invalid("Static column '" + name + "' cannot be part of the PRIMARY KEY");
    Column column;
    column.name = name;
    column.type = type->second;
    column.kind = kind;
    column.position = static_cast<uint16_t>(columns.size());
    columns.push_back(std::move(column));
    return {};
  }

  // A resolved type does not keep ReversedType, so a composite that has it inside would sort wrongly.
  Result<TypeRef> ordered_custom_type(const std::string& name, const Type& type) const {
    const std::string& written = std::ranges::find(create_.columns, name, &cql::ColumnDefinition::name)->type.name;
    TypeRef ordered = written.contains("ReversedType") ? nullptr : class_ordered(type);
    if (ordered) return ordered;
    return invalid("custom type " + to_cql(type) + " is not supported for the clustering column '" + name +
                   "': only LexicalUUIDType and composites of native types without ReversedType have a known order");
  }

  Status add_others() {
    size_t counters = 0;
    for (const auto& [name, type] : types_) {
      if (keys_.contains(name)) continue;
      counters += type->kind == TypeKind::counter;
      Column column;
      column.name = name;
      column.type = type;
      column.kind = statics_.contains(name) ? ColumnKind::static_ : ColumnKind::regular;
      (column.kind == ColumnKind::static_ ? table_.statics : table_.regulars).push_back(std::move(column));
    }
    table_.is_compact = create_.compact_storage;
    if (table_.is_compact) TRY_STATUS(check_compact_shape(table_));
    if (!table_.statics.empty() && table_.clustering.empty())
      return invalid(
          "Static columns are only useful (and thus allowed) if the table has at least one clustering column");
    if (counters != 0 && counters != table_.statics.size() + table_.regulars.size())
      return invalid("Cannot mix counter and non counter columns in the same table");
    table_.is_counter = counters != 0;
    return {};
  }

  // The order may name the first clustering columns alone; the others ascend.
  Status set_clustering_order() {
    std::string strangers;
    for (const cql::ClusteringOrder& order : create_.clustering_order)
      if (!has(table_.clustering, order.column, &Column::name))
        strangers += (strangers.empty() ? "" : ", ") + order.column;
    if (!strangers.empty())
      return invalid("Only clustering key columns can be defined in CLUSTERING ORDER directive: [" + strangers +
                     "] are not clustering columns");
    const std::vector<cql::ClusteringOrder>& orders = create_.clustering_order;
    for (size_t i = 0; i < orders.size(); ++i) {
      const std::string& name = orders[i].column;
      const std::span before = std::span(orders).first(i);
      if (has(before, name, &cql::ClusteringOrder::column))
        return invalid("Duplicate column '" + name + "' in CLUSTERING ORDER BY clause for table '" + qualified_name() +
                       "'");
    }
    for (size_t i = 0; i < orders.size(); ++i) {
      Column& column = table_.clustering[i];
      if (orders[i].column != column.name) {
        if (!has(orders, column.name, &cql::ClusteringOrder::column))
          return invalid("Missing CLUSTERING ORDER for column " + column.name);
        return invalid(
            "The order of columns in the CLUSTERING ORDER directive must match that of the clustering columns (" +
            column.name + " must appear before " + orders[i].column + ")");
      }
      column.descending = orders[i].descending;
    }
    return {};
  }

  void number_columns() {
    for (auto* columns : {&table_.partition_key, &table_.clustering, &table_.statics, &table_.regulars})
      for (Column& column : *columns) column.id = ColumnId{table_.next_column_id.raw++};
  }

  std::string qualified_name() const { return table_.keyspace + "." + table_.name; }

  const cql::CreateTable& create_;
  const Schema& schema_;
  Table& table_;
  std::map<std::string, TypeRef> types_;
  std::set<std::string> keys_, statics_;
};

size_t count_tables(const Schema& schema) {
  size_t count = 0;
  for (const auto& [name, keyspace] : schema.keyspaces) count += keyspace->tables.size();
  return count;
}

Result<TableId> id_of(StatementProperties& properties, const Schema& schema, const SchemaPlanning& planning) {
  TRY(const auto given, properties.text("id"));
  if (!given) return time_uuid(ticks_of(planning.stamps.next()), planning.dice.next());
  const auto id = parse_uuid(*given);
  if (!id) return fail(Errc::config, "Invalid table id: " + *given);
  if (schema.table(*id)) return fail(Errc::config, "Table with id " + *given + " already exists");
  if (is_data_set(*id)) return fail(Errc::config, "Table id " + *given + " is reserved for data sets");
  return *id;
}

}  // namespace

std::unexpected<Error> no_masks() {
  return invalid("Cannot mask columns because dynamic data masking is not enabled.");
}

Status check_column_type(const std::string& column, const Type& type) {
  if (type.kind != TypeKind::user || !type.is_multi_cell()) return {};
  for (const TypeRef& field : type.parameters)
    if (field->is_multi_cell())
      return invalid("Non-frozen UDTs with nested non-frozen collections are not supported for column " + column);
  return {};
}

Status shape_table(const cql::CreateTable& create, const Schema& schema, Table& table) {
  return TableMaker(create, schema, table).make();
}

SchemaPlan plan_create_table(const cql::CreateTable& create, const Schema& schema, const SchemaPlanning& planning) {
  auto table = std::make_shared<Table>();
  TRY(table->keyspace, target_keyspace(create.name, planning));
  table->name = create.name.name;
  TRY(const KeyspaceRef keyspace, existing_keyspace(schema, table->keyspace));
  if (keyspace->tables.contains(table->name)) {
    if (create.if_not_exists) return std::nullopt;
    return fail(Errc::already_exists,
                "Cannot add already existing table \"" + table->name + "\" to keyspace \"" + table->keyspace + "\"",
                AlreadyExists{table->keyspace, table->name});
  }
  TRY_STATUS(check_table_name(table->keyspace, table->name));
  if (count_tables(schema) >= kTablesMax)
    return invalid("there may be at most " + std::to_string(kTablesMax) + " tables: drop one first");
  TRY_STATUS(shape_table(create, schema, *table));
  TRY(StatementProperties properties, StatementProperties::of(create.properties));
  TRY(table->id, id_of(properties, schema, planning));
  std::vector<std::string> warnings;
  const bool filters_given = properties.has("bloom_filter_fp_chance");
  TRY_STATUS(apply_table_properties(properties, table->options, warnings));
  // Leveled compaction has a default of its own for filters. ALTER TABLE leaves filters alone unless it names them.
  if (!filters_given && table->options.compaction["class"].ends_with("LeveledCompactionStrategy"))
    table->options.bloom_filter_fp_chance = 0.1;
  if (table->is_counter && table->options.default_time_to_live > 0)
    return invalid("Cannot set default_time_to_live on a table with counters");
  table->durable_writes = keyspace->durable_writes;
  auto plan = schema_plan(schema, PutTable{table}, "CREATED", "TABLE", table->keyspace, table->name);
  plan.warnings = std::move(warnings);
  return plan;
}

SchemaPlan plan_drop_table(const cql::DropTable& drop, const Schema& schema, const SchemaPlanning& planning) {
  TRY(const std::string keyspace, target_keyspace(drop.name, planning));
  if (!schema.table(keyspace, drop.name.name)) {
    if (drop.if_exists) return std::nullopt;
    return invalid("Table '" + keyspace + "." + drop.name.name + "' doesn't exist" +
                   original_name_hint(schema, keyspace, drop.name.name));
  }
  auto plan = schema_plan(schema, DropTable{keyspace, drop.name.name}, "DROPPED", "TABLE", keyspace, drop.name.name);
  for (const auto& [name, table] : schema.keyspace(keyspace)->tables)  // with its data sets
    if (is_set_aside(name) && name_in_use(name) == drop.name.name)
      plan.command.changes.push_back(DropTable{keyspace, name});
  return plan;
}

}  // namespace ringlet

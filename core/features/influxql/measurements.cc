// Key columns and static columns are tags, and regular columns are fields.
#include "core/features/influxql/measurements.h"

#include <algorithm>

#include "core/data/change_log.h"
#include "core/data/data_set.h"
#include "core/data/original_names.h"
#include "core/data/rollup_note.h"
#include "core/features/influxql/databases.h"
#include "core/features/ingest/line_protocol.h"
#include "core/features/ingest/schema/layout.h"
#include "core/features/ingest/schema/names.h"
#include "core/features/rollup/rollup_columns.h"
#include "core/influxql/limits.h"
#include "core/query/authorization.h"

namespace ringlet::influxql {
namespace {

ValueType field_type(const Type& type) {
  if (type.kind == TypeKind::boolean) return ValueType::boolean;
  if (type.kind == TypeKind::decimal || type.kind == TypeKind::varint) return ValueType::real;
  const series::Kind kind = series::kind_of(type);
  return kind == series::Kind::real      ? ValueType::real
         : kind == series::Kind::integer ? ValueType::integer
                                         : ValueType::text;
}

bool is_keyed_by_site(const Table& table) {
  const Column& first = table.partition_key.front();
  return table.partition_key.size() > 1 && first.name == "site" && first.type->kind == TypeKind::text;
}

// The standard layout, also behind the column `site` that an uplink adds.
bool has_series_key(const ingest::Layout& layout) {
  using enum ingest::KeySource;
  const auto& keys = layout.keys;
  return layout.is_standard || (is_keyed_by_site(*layout.table) && keys.size() == 4 && keys[1].source == series &&
                                keys[2].source == time && keys[3].source == nanos);
}

Key key_of(const Table& table, const Column& column) {
  Key key{.name = column.name, .is_tag = column.kind != ColumnKind::regular, .column = &column};
  if (const std::string_view suffix = key.is_tag ? "::tag" : "::field"; key.name.ends_with(suffix))
    key.name.resize(key.name.size() - suffix.size());
  if (key.is_tag && is_keyed_by_site(table) && column.name.starts_with("site::tag")) key.name = column.name;
  if (!key.is_tag) key.type = field_type(*column.type);
  return key;
}

// Where a hub keeps the integers of a field that another site has made a double. Null: nowhere.
const Column* integers_of(const Table& table, const Column& field) {
  if (field.kind != ColumnKind::regular || field.type->kind != TypeKind::double_ || !is_keyed_by_site(table))
    return nullptr;
  const Column* other = table.find(field.name + "::bigint");
  return other != nullptr && other->kind == ColumnKind::regular && other->type->kind == TypeKind::bigint ? other
                                                                                                         : nullptr;
}

bool rolls_up_standard_table(const Schema& schema, TableRef table) {
  while (table && table->options.extensions.contains(kRollupExtension) && table->name.contains('_'))
    table = schema.table(table->keyspace, table->name.substr(0, table->name.rfind('_')));
  return table && has_series_key(ingest::Layout(table));
}

// In a roll-up, "v::float_avg" takes the place of v_avg wherever it has a value.
void join_float_aggregates(std::vector<Key>& keys) {
  constexpr std::string_view kInfix = "::float_";
  for (Key& key : keys) {
    const size_t at = key.name.rfind(kInfix);
    if (at == key.name.npos || key.type != ValueType::real) continue;
    const auto whole = std::ranges::find(keys, std::string(key.name).erase(at, kInfix.size() - 1), &Key::name);
    if (whole == keys.end() || whole->type > ValueType::integer || whole->column == nullptr) continue;
    whole->type = ValueType::real;
    whole->fallback = std::exchange(whole->column, std::exchange(key.column, nullptr));
  }
  std::erase_if(keys, [](const Key& key) { return key.column == nullptr; });
}

Measurement measurement_of(const Schema& schema, const TableRef& table, std::string name) {
  using ingest::KeySource;
  const ingest::Layout layout(table);
  if (layout.time == nullptr) return {};
  const bool is_rollup = table->options.extensions.contains(kRollupExtension);
  Measurement measurement{std::move(name), table, {layout.time->id}, layout.time, has_series_key(layout)};
  std::vector<Key>& keys = measurement.keys;
  std::vector<const Column*> used{layout.time, is_rollup ? table->find(kRollupTally) : nullptr};
  for (const auto* columns : {&table->statics, &table->regulars})
    for (const Column& column : *columns) {  // a sibling sorts after its integer
      if (std::ranges::count(used, &column) != 0 || column.type->is_multi_cell() ||
          (table->is_counter && columns == &table->statics))
        continue;
      Key& key = keys.emplace_back(key_of(*table, column));
      if (const Column* sibling = layout.sibling_of(column)) {
        key = {key.name, ValueType::real, false, false, sibling, &column};
        used.push_back(sibling);
      } else if (const Column* integers = integers_of(*table, column)) {
        key.fallback = integers;
        used.push_back(integers);
      }
    }
  if (is_rollup) join_float_aggregates(keys);
  bool follows_time = false;
  for (const auto [column, source] : layout.keys) {
    if (source == KeySource::time) {
      follows_time = true;
    } else if (source == KeySource::nanos && follows_time) {
      measurement.axis.nanos = column->id;
    } else if (measurement.find(column->name, true) == nullptr) {
      const bool repeats_tags = measurement.has_series_key ||
                                (is_rollup && (!table->statics.empty() || rolls_up_standard_table(schema, table)));
      keys.emplace_back(key_of(*table, *column)).is_hidden =
          source == KeySource::day || (source == KeySource::series && repeats_tags);
    }
  }
  return measurement;
}

std::string measurement_name(const Table& table) {
  std::string original = original_names(table).measurement;
  return original.empty() ? table.name : original;
}

}  // namespace

Result<std::vector<const Keyspace*>> policies_of(const Schema& schema, const Identity& who,
                                                 const std::string& database) {
  if (database.empty()) return invalid("database name required");
  const std::string main = ingest::keyspace_name(database);
  if (!is_visible(schema, who, main)) return invalid("database not found: " + ingest::excerpt(database));
  std::vector<const Keyspace*> all{schema.keyspace(main).get()};
  for (const auto& [name, keyspace] : schema.keyspaces)
    if (database_name(*keyspace).starts_with(database + '/') && is_visible(schema, who, name))
      all.push_back(keyspace.get());
  return all;
}

void SchemaMeasurements::add(const TableRef& table, std::string name, std::vector<const Measurement*>& found) {
  if (is_change_log(table->id) || is_set_aside(table->name) || table->is_virtual) return;
  const auto [known, is_new] = known_.try_emplace(table->id);
  if (is_new) known->second = measurement_of(schema_, table, std::move(name));
  if (known->second.table) found.push_back(&known->second);
}

Status SchemaMeasurements::find_in(const Keyspace& keyspace, const From& from, std::vector<const Measurement*>& found) {
  const auto check = [&](const std::string& table) {
    return need(schema_, who_, Permission::select, table_resource(keyspace.name, table));
  };
  if (from.name.empty()) {
    for (const auto& [cql_name, table] : keyspace.tables)
      if (std::string name = measurement_name(*table); (!from.regex || from.regex->matches(name)) && check(cql_name))
        add(table, std::move(name), found);
    return {};
  }
  const std::string name = ingest::table_name(from.name);
  if (Status allowed = check(name); !allowed) return is_show_ ? Status{} : allowed;
  const TableRef table = schema_.table(keyspace.name, name);
  if (!table) return {};
  add(table, from.name, found);
  if (is_show_ || !found.empty()) return {};
  return invalid("the table " + name +
                 " has no time of a reading in its clustering key or in a column `time`: read it with CQL");
}

Result<std::vector<const Measurement*>> SchemaMeasurements::find(const From& from) {
  if ((from.regex || is_show_) && ++searched_ > kSearches.most) return exceeded(kSearches);
  const std::string& database = from.database.empty() ? database_ : from.database;
  const std::string& policy = from.policy.empty() && !is_show_ ? policy_ : from.policy;
  if (database.empty()) return invalid("database name required");
  std::vector<const Measurement*> found;
  if (is_show_ && policy.empty()) {
    TRY(const auto all, policies_of(schema_, who_, database));
    for (const Keyspace* keyspace : all) TRY_STATUS(find_in(*keyspace, from, found));
    return found;
  }
  std::string name = ingest::keyspace_name(ingest::bucket_name(database, policy));
  if (policy.empty() || !schema_.keyspace(name)) name = ingest::keyspace_name(database);
  if (!is_visible(schema_, who_, name)) return invalid("database not found: " + ingest::excerpt(database));
  TRY_STATUS(find_in(*schema_.keyspace(name), from, found));
  return found;
}

}  // namespace ringlet::influxql

// The tags and fields are those of series::describe().
#include "core/features/influxql/measurements.h"

#include <algorithm>

#include "core/data/change_log.h"
#include "core/data/data_set.h"
#include "core/data/original_names.h"
#include "core/features/influxql/databases.h"
#include "core/features/ingest/line_protocol.h"
#include "core/features/ingest/schema/names.h"
#include "core/influxql/limits.h"
#include "core/query/authorization.h"
#include "core/query/limited_access.h"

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

Key key_of(const series::Field& field) {
  Key key{.name = field.name, .type = field_type(*field.column->type), .column = field.column};
  if (field.numbers.empty() || field.numbers.size() + field.others.size() == 1) return key;
  key.type = ValueType::real;
  key.numbers = field.numbers;
  if (!field.others.empty()) key.text = field.others.front();
  return key;
}

// Whether other tags say all that the column `series` does.
bool repeats_tags(const Schema& schema, const series::Description& description) {
  const Table& table = *description.table;
  if (description.is_standard || !description.is_rollup) return description.is_standard;
  if (!table.statics.empty()) return true;
  const TableRef source =
      table.name.contains('_') ? schema.table(table.keyspace, table.name.substr(0, table.name.rfind('_'))) : nullptr;
  return source && repeats_tags(schema, series::describe(*source));
}

Measurement measurement_of(const Schema& schema, const TableRef& table, std::string name) {
  Measurement measurement{.name = std::move(name), .table = table, .description = series::describe(*table)};
  const series::Description& description = measurement.description;
  if (description.time == nullptr) return {};
  measurement.axis.column = description.time->id;
  if (description.nanos != nullptr) measurement.axis.nanos = description.nanos->id;
  std::vector<Key>& keys = measurement.keys;
  for (const auto& [tag, column] : description.tags) {
    if (column->kind != ColumnKind::static_ && measurement.find(column->name, true) != nullptr) continue;
    const bool is_hidden = description.is_bucket(*column) || std::ranges::count(description.ties, column) != 0 ||
                           (column == description.tag_set && repeats_tags(schema, description));
    keys.push_back({.name = tag, .is_tag = true, .is_hidden = is_hidden, .column = column});
  }
  for (const series::Field& field : description.fields) {
    keys.push_back(key_of(field));
    for (const Column* other : field.others)
      if (other != field.column && other != field.others.front())
        keys.push_back({.name = other->name, .type = field_type(*other->type), .column = other});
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
  const bool has_limit = is_limited(schema_, who_.role);
  const auto check = [&](const std::string& table) {
    if (has_limit) return authorize_limited_read(schema_, who_, keyspace.name, table);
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

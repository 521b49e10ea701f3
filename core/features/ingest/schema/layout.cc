// Chooses what fills each key column, and which fast paths the key allows.
#include "core/features/ingest/schema/layout.h"

#include <algorithm>

#include "core/base/must.h"
#include "core/data/change_log.h"
#include "core/data/data_set.h"
#include "core/data/keys.h"

namespace ringlet::ingest {
namespace {

using series::kFieldSuffix;
using series::kTagSuffix;

// A date and a `nanos` are filled wherever the key has them, even where readers take them for a part of the series.
KeySource source_of(const Column& column, const series::Description& description) {
  if (&column == description.time) return KeySource::time;
  if (&column == description.tag_set) return KeySource::series;
  const TypeKind kind = column.type->kind;
  if (column.kind == ColumnKind::partition_key) return kind == TypeKind::date ? KeySource::day : KeySource::name;
  return column.name == series::kNanosColumn && kind == TypeKind::int_ && description.time != nullptr ? KeySource::nanos
                                                                                                      : KeySource::name;
}

}  // namespace

Layout::Layout(TableRef its_table) : table(std::move(its_table)) {
  series::Description description = series::describe(*table);
  time = description.time;
  is_standard = description.is_standard && description.site == nullptr;
  for (series::Field& field : description.fields) {
    if (field.numbers.size() + field.others.size() == 1 && field.column->name == field.name) continue;
    if (field.column->name.starts_with(field.name + std::string(kFieldSuffix))) field.name += kFieldSuffix;
    split_fields.push_back(std::move(field));
  }
  bool has_nanos = false;
  for (const auto* columns : {&table->partition_key, &table->clustering})
    for (const Column& column : *columns) {
      const KeySource source = source_of(column, description);
      keys.push_back({&column, source});
      has_day |= source == KeySource::day;
      has_nanos |= source == KeySource::nanos;
      has_named_clustering |= source == KeySource::name && column.kind == ColumnKind::clustering;
    }
  merges_milliseconds = description.has_readings() && time->type->kind == TypeKind::timestamp && !has_nanos;
  ends_with_nanos = keys.back().column == description.nanos;
  const size_t time_keys = ends_with_nanos ? 2 : 1;
  ends_with_time = keys[keys.size() - time_keys].column == time && time->type->kind == TypeKind::timestamp;
  if (ends_with_time && table->clustering.size() == time_keys) {
    constexpr char kZero[sizeof(int64_t)] = {};
    std::vector<BytesView> epoch{{kZero, sizeof(int64_t)}, {kZero, sizeof(int32_t)}};
    epoch.resize(time_keys);
    append_position(*table, epoch, epoch_position);
  }
  for (const auto* columns : {&table->statics, &table->regulars})
    for (const Column& column : *columns)
      if (column.type->kind == TypeKind::text || column.type->kind == TypeKind::ascii) texts.push_back(column.id);
}

std::string Layout::column_name(std::string_view name, bool is_tag) const {
  std::string column(name);
  if (!is_standard) return column;
  const Column* taken = table->find(name);
  const bool is_of_other_kind = taken != nullptr && taken->kind != (is_tag ? ColumnKind::static_ : ColumnKind::regular);
  if (is_of_other_kind || name.ends_with(kTagSuffix) || name.ends_with(kFieldSuffix))
    column += is_tag ? kTagSuffix : kFieldSuffix;
  return column;
}

std::span<const Column* const> Layout::numbers_of(std::string_view column) const {
  const auto field = std::ranges::find(split_fields, column, &series::Field::name);
  if (field == split_fields.end()) return {};
  return field->numbers;
}

size_t Layout::key_index(const Column& column) const {
  const size_t index = column.position + (column.kind == ColumnKind::clustering ? table->partition_key.size() : 0);
  MUST(index < keys.size() && keys[index].column == &column);
  return index;
}

TableRef standard_table(std::string keyspace, std::string name) {
  auto table = std::make_shared<Table>();
  table->keyspace = std::move(keyspace);
  table->name = std::move(name);
  table->partition_key.push_back(
      {ColumnId{1}, series::kTagSetColumn, native_type(TypeKind::text), ColumnKind::partition_key, 0});
  table->clustering.push_back(
      {ColumnId{2}, series::kTimeColumn, native_type(TypeKind::timestamp), ColumnKind::clustering, 0});
  table->clustering.push_back(
      {ColumnId{3}, series::kNanosColumn, native_type(TypeKind::int_), ColumnKind::clustering, 1});
  return table;
}

Status check_takes_points(const Table& table) {
  TRY_STATUS(refuse_change_log(table));
  const char* why = is_data_set(table.id) ? "holds a data set, which is read-only"
                    : table.is_counter    ? "has counters, which only CQL can update"
                    : table.is_compact    ? "has compact storage, which only CQL can write"
                                          : nullptr;
  if (why == nullptr) return {};
  return fail(Errc::invalid, table.keyspace + "." + table.name + " " + why + ": write to another table");
}

}  // namespace ringlet::ingest

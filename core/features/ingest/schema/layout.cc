// Recognizes the columns that hold a point's series and time.
#include "core/features/ingest/schema/layout.h"

#include <algorithm>

#include "core/base/must.h"
#include "core/data/change_log.h"
#include "core/data/data_set.h"
#include "core/data/keys.h"

namespace ringlet::ingest {
namespace {

constexpr std::string_view kTagSuffix = "::tag", kFieldSuffix = "::field";

const Column* time_column(const Table& table) {
  for (const TypeKind kind : {TypeKind::timestamp, TypeKind::timeuuid})
    for (const Column& column : table.clustering)
      if (column.type->kind == kind) return &column;
  const Column* named = table.find("time");
  const bool fits = named != nullptr && named->kind == ColumnKind::regular && named->type->kind == TypeKind::timestamp;
  return fits ? named : nullptr;
}

KeySource source_of(const Column& column, const Column* time) {
  const TypeKind kind = column.type->kind;
  if (&column == time) return KeySource::time;
  if (column.name == "series" && kind == TypeKind::text) return KeySource::series;
  if (column.kind == ColumnKind::partition_key) return kind == TypeKind::date ? KeySource::day : KeySource::name;
  return column.name == "nanos" && kind == TypeKind::int_ && time != nullptr ? KeySource::nanos : KeySource::name;
}

}  // namespace

Layout::Layout(TableRef its_table) : table(std::move(its_table)), time(time_column(*table)) {
  bool has_nanos = false;
  for (const auto* columns : {&table->partition_key, &table->clustering})
    for (const Column& column : *columns) {
      const KeySource source = source_of(column, time);
      keys.push_back({&column, source});
      has_day |= source == KeySource::day;
      has_nanos |= source == KeySource::nanos;
      has_named_clustering |= source == KeySource::name && column.kind == ColumnKind::clustering;
    }
  merges_milliseconds =
      time != nullptr && time->kind == ColumnKind::clustering && time->type->kind == TypeKind::timestamp && !has_nanos;
  ends_with_nanos = keys.back().source == KeySource::nanos && time->kind == ColumnKind::clustering;
  const size_t time_keys = ends_with_nanos ? 2 : 1;
  ends_with_time = keys[keys.size() - time_keys].column == time && time->type->kind == TypeKind::timestamp;
  if (ends_with_time && table->clustering.size() == time_keys) {
    constexpr char kZero[sizeof(int64_t)] = {};
    std::vector<BytesView> epoch{{kZero, sizeof(int64_t)}, {kZero, sizeof(int32_t)}};
    epoch.resize(time_keys);
    append_position(*table, epoch, epoch_position);
  }
  is_standard = keys.size() == 3 && table->partition_key.size() == 1 && keys[0].source == KeySource::series &&
                keys[1].source == KeySource::time && keys[2].source == KeySource::nanos;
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

bool Layout::may_have_sibling(const Column& column) const {
  return ends_with_nanos && column.kind == ColumnKind::regular &&
         (column.type->kind == TypeKind::bigint || column.type->kind == TypeKind::varint);
}

const Column* Layout::sibling_of(const Column& column) const {
  const Column* const sibling = may_have_sibling(column) ? table->find(sibling_name(column)) : nullptr;
  const bool fits =
      sibling != nullptr && sibling->kind == ColumnKind::regular && sibling->type->kind == TypeKind::double_;
  return fits ? sibling : nullptr;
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
  table->partition_key.push_back({ColumnId{1}, "series", native_type(TypeKind::text), ColumnKind::partition_key, 0});
  table->clustering.push_back({ColumnId{2}, "time", native_type(TypeKind::timestamp), ColumnKind::clustering, 0});
  table->clustering.push_back({ColumnId{3}, "nanos", native_type(TypeKind::int_), ColumnKind::clustering, 1});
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

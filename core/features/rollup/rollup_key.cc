// Key columns can be renamed, so those of an existing target are matched by their places.
#include "core/features/rollup/rollup_key.h"

#include <algorithm>
#include <span>

namespace ringlet {
namespace {

std::string shown_name(const Table& table) { return table.keyspace + "." + table.name; }
bool is_timestamp_column(const Column* column) { return column->type->kind == TypeKind::timestamp; }

bool can_define_windows(const Column& column) {
  return series::can_be_time(column) ||
         (column.kind == ColumnKind::clustering && column.type->kind == TypeKind::bigint);
}

series::Columns primary_key_columns(const Table& table) {
  series::Columns columns = table.star();
  columns.resize(table.partition_key.size() + table.clustering.size());
  return columns;
}

// A roll-up may use another time than queries do, so this describes the source as if that column were its time.
WindowKey key_with_time(const Table& source, const Column& time) {
  WindowKey key{.leading = primary_key_columns(source), .time = &time};
  key.leading.resize(source.partition_key.size() + time.position);
  Table timed = source;
  timed.clustering[time.position].type = native_type(TypeKind::timestamp);
  series::set_series_option(timed.options, {.time = time.name, .key = series::series_option(source.options).key});
  const series::Description description = series::describe(timed);
  for (size_t i = time.position + size_t{1}; i < source.clustering.size(); ++i)
    if (description.is_key(timed.clustering[i])) key.trailing.push_back(&source.clustering[i]);
  return key;
}

Result<WindowKey> key_of_new_target(const Table& source, const Column* time) {
  const series::Description description = series::describe(source);
  if (time == nullptr) time = description.has_readings() ? description.time : description.ticks;
  if (time == nullptr && std::ranges::any_of(source.clustering, can_define_windows))
    return invalid(shown_name(source) + " has several bigint clustering columns: name the one with the time by --time");
  if (time == nullptr)
    return invalid(shown_name(source) +
                   " has no clustering column of type timestamp, timeuuid or bigint to define the windows");
  WindowKey key = key_with_time(source, *time);
  if (const auto second = std::ranges::find_if(key.trailing, is_timestamp_column); second != key.trailing.end())
    return invalid("a roll-up cannot keep the series of " + shown_name(source) + " apart, because the timestamp " +
                   (*second)->name +
                   " follows the time: leave it out of the table option series, or name it by --time");
  return key;
}

// The last timestamp in a target's key is the start of the window.
std::optional<WindowKey> key_of_existing_target(const Table& source, const Table& target) {
  const series::Columns ours = primary_key_columns(target), theirs = primary_key_columns(source);
  size_t place = theirs.size();
  for (size_t i = 0; i < ours.size(); ++i)
    if (is_timestamp_column(ours[i])) place = i;
  if (place >= theirs.size() || !can_define_windows(*theirs[place])) return std::nullopt;
  const Column& time = *theirs[place];
  if (!series::can_be_time(time) && time.name != ours[place]->name && series::describe(source).ticks != &time)
    return std::nullopt;

  WindowKey key = key_with_time(source, time);
  key.mixed.swap(key.trailing);
  for (const Column* own : std::span(ours).subspan(place + 1)) {
    const Column* column = source.find(own->name);
    if (column == nullptr && !key.mixed.empty()) column = key.mixed.front();
    if (column == nullptr || column->kind != ColumnKind::clustering || column->position <= time.position)
      return std::nullopt;
    key.trailing.push_back(column);
    std::erase(key.mixed, column);
  }
  const auto has_same_type = [](const Column& wanted, const Column* own) {
    return same_type(*wanted.type, *own->type);
  };
  return std::ranges::equal(key.target_columns(), ours, has_same_type) ? std::optional(key) : std::nullopt;
}

}  // namespace

std::vector<Column> WindowKey::target_columns() const {
  std::vector<Column> columns;
  for (const Column* column : leading) columns.push_back(*column);
  columns.emplace_back(*time).type = native_type(TypeKind::timestamp);
  for (const Column* column : trailing) columns.push_back(*column);
  return columns;
}

Result<WindowKey> window_key(const Table& source, const Table* target, const std::string& time_name) {
  const Column* time = time_name.empty() ? nullptr : source.find(time_name);
  if (!time_name.empty() && (time == nullptr || !can_define_windows(*time)))
    return invalid(shown_name(source) + " has no clustering column " + time_name +
                   " of type timestamp, timeuuid or bigint");
  if (target == nullptr) return key_of_new_target(source, time);
  const std::optional<WindowKey> key = key_of_existing_target(source, *target);
  const Column* samples = target->find(series::kSamplesColumn);
  if (key && (time == nullptr || time == key->time) && samples != nullptr && samples->kind == ColumnKind::regular &&
      samples->type->kind == TypeKind::bigint)
    return *key;
  return invalid(
      shown_name(*target) +
      " cannot be the target: it needs the source's key columns up to the time column, and a column samples bigint");
}

series::SeriesOption inherited_series_option(const Table& source, const WindowKey& key) {
  series::SeriesOption option = series::series_option(source.options);
  option.meters.clear();  // a sum is no meter, and FIELD_last follows the source (core/series/meter_source.h)
  Table target{.clustering = key.target_columns()};
  const auto is_left_out = [&](const std::string& name) {
    return name == key.time->name || std::ranges::count(target.clustering, name, &Column::name) == 0;
  };
  if (option.key) std::erase_if(*option.key, is_left_out);
  std::erase_if(target.clustering, [](const Column& column) { return column.kind != ColumnKind::clustering; });
  if (!option.time.empty() || series::time_column(target)->name != key.time->name) option.time = key.time->name;
  return option;
}

}  // namespace ringlet

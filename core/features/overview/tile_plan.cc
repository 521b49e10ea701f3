// A tile has fewer windows than a chart on a page of its own, because the node keeps them.
#include "core/features/overview/tile_plan.h"

#include <algorithm>
#include <map>
#include <string_view>

#include "core/base/utf8.h"
#include "core/data/text_value.h"
#include "core/series/tag_filter.h"
#include "core/series/tags.h"

namespace ringlet::overview {
namespace {

constexpr int64_t kWindowsMax = 400;

series::Selection selection_of(const Equalities& which, series::Window times) {
  series::Selection selection{.times = times};
  for (const auto& [column, value] : which) selection.conditions.push_back({column, {value}});
  return selection;
}

Status add_equality(Equalities& equalities, const Column* column, const std::string& text) {
  if (column->type->kind >= TypeKind::list)
    return invalid("a tile cannot select by " + printable(column->name) + ", which has no simple type");
  TRY(Bytes value, parse_text(column->type->kind, text));
  equalities.emplace_back(column, std::move(value));
  return {};
}

// Line protocol keeps all tags in one key column. A tile may name them one by one instead, as reports and alerts do.
SeriesKey with_tag_set(const SeriesKey& given, const TilePlan& plan) {
  const Column* const tag_set = series::tag_set_in_key(*plan.table);
  if (tag_set == nullptr || given.contains(tag_set->name)) return given;
  SeriesKey key;
  std::map<std::string_view, std::string_view> tags;
  for (const auto& [name, value] : given) {
    const Column* column = plan.table->find(name);
    if (column != nullptr && plan.description.is_key(*column)) {
      key[name] = value;
      continue;
    }
    if (column == nullptr || column->kind != ColumnKind::static_)
      column = plan.table->find(name + std::string(series::kTagSuffix));
    if (column != nullptr && column->kind == ColumnKind::static_) {
      tags[series::name_in_tag_set(*column)] = value;
    } else if (plan.description.is_rollup && plan.table->statics.empty()) {
      tags[name] = value;
    } else {
      return given;
    }
  }
  if (tags.empty()) return given;
  std::string& text = key[tag_set->name];
  const auto append = [&text](std::string_view part) {
    for (const char c : part) text.append(std::string_view(",= ").contains(c) ? "\\" : "") += c;
  };
  for (const auto& [name, value] : tags) {
    if (!text.empty()) text += ',';
    append(name);
    text += '=';
    append(value);
  }
  return key;
}

Status choose_series(TilePlan& plan) {
  const series::Columns& key = plan.description.key;
  std::string names;
  for (const Column* column : key) names += (names.empty() ? "" : ", ") + printable(column->name);
  for (SeriesKey& given : plan.tile.series) {
    given = with_tag_set(given, plan);
    const auto is_given = [&given](const Column* column) { return given.contains(column->name); };
    if (given.size() != key.size() || !std::ranges::all_of(key, is_given)) {
      std::string own;
      for (const auto& [name, value] : given) own += (own.empty() ? "" : ", ") + printable(name);
      return invalid("the table's series have the key (" + names + "), but the tile has (" + own +
                     "): check the names of the tags, or pin it again");
    }
    Equalities& equalities = plan.chosen.emplace_back();
    for (const Column* column : key) TRY_STATUS(add_equality(equalities, column, given.at(column->name)));
  }
  if (plan.tile.group_by.empty()) return {};
  plan.group = plan.table->find(plan.tile.group_by);
  if (plan.group == nullptr || plan.group == plan.description.time)
    return invalid("the table has no tag " + printable(plan.tile.group_by) + " to group by");
  for (const std::string& value : plan.tile.groups)
    TRY_STATUS(add_equality(plan.chosen.emplace_back(), plan.group, value));
  return {};
}

}  // namespace

series::Columns value_columns(const series::Field& field) {
  series::Columns columns = field.numbers;
  columns.insert(columns.end(), field.others.begin(), field.others.end());
  return columns;
}

int64_t window_ms(const Tile& tile) {
  return series::chart_window_ms(static_cast<int64_t>(tile.range_seconds) * 1000,
                                 static_cast<int64_t>(tile.window_seconds) * 1000, kWindowsMax);
}

Result<TilePlan> plan_reads(const Tile& tile, const Schema& schema) {
  TilePlan plan{tile, schema.table(tile.keyspace, tile.table)};
  const std::string name = "the table " + printable(tile.keyspace + '.' + tile.table);
  if (!plan.table || plan.table->is_virtual) return invalid(name + " does not exist");
  plan.description = series::describe(*plan.table);
  if (!plan.description.has_readings()) return invalid(name + " has no clustering column with a time");
  for (const std::string& column : tile.columns) {
    const series::Field* field = plan.description.field(column);
    if (field == nullptr) return invalid(name + " has no field " + printable(column));
    if (tile.is_chart && field->numbers.empty())
      return invalid(printable(column) + " has no numbers for a chart: pin its latest value instead");
    if (tile.is_total && field->numbers.empty())
      return invalid(printable(column) + " has no numbers for a total: pin its latest value instead");
    plan.fields.push_back(*field);
  }
  TRY_STATUS(choose_series(plan));
  for (const Column* column : plan.table->star())
    if (plan.description.is_key(*column) || plan.description.is_bucket(*column) || column == plan.group)
      plan.stretch_columns.push_back(column);
  return plan;
}

series::Statement TilePlan::stretches(const Equalities& which, series::Window times) const {
  return series::ends_statement(description, selection_of(which, times), stretch_columns, series::TimeEnd::newest);
}

series::Statement TilePlan::newest_rows(const Equalities& stretch, const series::Field& field,
                                        series::Window times) const {
  std::vector<std::string> selected;
  for (const Column* column : value_columns(field)) selected.push_back(series::column_term(*column));
  // A secondary index would forbid ORDER BY.
  Equalities key = stretch;
  std::erase_if(key, [](const auto& one) {
    return one.first->kind != ColumnKind::partition_key && one.first->kind != ColumnKind::clustering;
  });
  return series::rows_statement(description, selection_of(key, times), selected, series::TimeEnd::newest);
}

series::WindowRule TilePlan::window_rule() const {
  return {.tick = series::Tick::millisecond, .length = window_ms(tile), .zone = tile.time_zone};
}

series::Statement TilePlan::windows(const Equalities& which, const series::Field& field, series::Window times) const {
  const series::Field* const band = has_band() ? &field : nullptr;
  return series::windows_statement(description, selection_of(which, times),
                                   {&field, tile.aggregate, window_rule(), nullptr, band, band});
}

}  // namespace ringlet::overview

// The windows are those of the console's own charts (web/aggregates.js), so a pinned chart shows the same values.
#include "core/features/overview/tile_plan.h"

#include <algorithm>

#include "core/base/utf8.h"
#include "core/data/identifier.h"
#include "core/data/text_value.h"
#include "core/data/value.h"

namespace ringlet::overview {
namespace {

constexpr uint64_t kWindowsUsual = 170, kWindowsMax = 400, kDaySeconds = 86400;

std::string cql_name(const Column* column) { return quote_if_needed(column->name); }

// CQL's first and last follow the clustering order.
std::string newest_function(const TilePlan& plan) { return plan.description.time->descending ? "first" : "last"; }

std::string as_timestamp(const Column& time, const std::string& term) {
  return time.type->kind == TypeKind::timeuuid ? "toTimestamp(" + term + ")" : term;
}

bool precedes_time(const Column& column, const Column& time) {
  return column.kind == ColumnKind::clustering && column.position < time.position;
}

TileStatement tile_statement(const TilePlan& plan, const std::string& selected, const Equalities& which,
                             series::Window times, const std::string& clauses) {
  const Column* time = plan.description.time;
  const auto term = [time](int64_t ms) {
    const std::string number = std::to_string(ms);
    return time->type->kind == TypeKind::timeuuid ? "minTimeuuid((timestamp) " + number + ")" : number;
  };
  std::string text = "SELECT " + selected + " FROM " + quote_if_needed(plan.table->keyspace) + '.' +
                     quote_if_needed(plan.table->name) + " WHERE ";
  for (const auto& [column, value] : which) text += cql_name(column) + " = ? AND ";
  text += cql_name(time) + " >= " + term(times.first) + " AND " + cql_name(time) + " < " + term(times.last + 1);
  return {text + clauses + " ALLOW FILTERING", which};
}

Status add_equality(Equalities& equalities, const Column* column, const std::string& text) {
  if (column->type->kind >= TypeKind::list)
    return invalid("a tile cannot select by " + printable(column->name) + ", which has no simple type");
  TRY(Bytes value, parse_text(column->type->kind, text));
  equalities.emplace_back(column, std::move(value));
  return {};
}

Status choose_series(TilePlan& plan) {
  const series::Columns& key = plan.description.key;
  std::string names;
  for (const Column* column : key) names += (names.empty() ? "" : ", ") + printable(column->name);
  for (const SeriesKey& given : plan.tile.series) {
    const auto is_given = [&given](const Column* column) { return given.contains(column->name); };
    if (given.size() != key.size() || !std::ranges::all_of(key, is_given))
      return invalid("the table's series have the key (" + names + "), but the tile has another: pin it again");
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
  constexpr uint64_t kRound[] = {1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1800, 3600, 7200, 10800, 21600, 43200};
  const uint64_t count = tile.window_seconds == 0 ? kWindowsUsual : kWindowsMax,
                 least = (tile.range_seconds + count - 1) / count;
  const uint64_t* round = std::ranges::lower_bound(kRound, least);
  const uint64_t automatic = round != std::end(kRound) ? *round : (least + kDaySeconds - 1) / kDaySeconds * kDaySeconds;
  return static_cast<int64_t>(tile.window_seconds >= least ? tile.window_seconds : automatic) * 1000;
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
    plan.fields.push_back(*field);
  }
  TRY_STATUS(choose_series(plan));
  for (const Column* column : plan.table->star())
    if (plan.description.is_key(*column) || plan.description.is_bucket(*column) || column == plan.group)
      plan.stretch_columns.push_back(column);
  return plan;
}

TileStatement TilePlan::stretches(const Equalities& which, series::Window times) const {
  std::string selected =
                  as_timestamp(*description.time, newest_function(*this) + '(' + cql_name(description.time) + ')'),
              groups;
  for (const Column* column : stretch_columns) {
    selected += ", " + cql_name(column);
    if (column->kind != ColumnKind::static_) groups += (groups.empty() ? " GROUP BY " : ", ") + cql_name(column);
  }
  return tile_statement(*this, selected, which, times, groups);
}

TileStatement TilePlan::newest_rows(const Equalities& stretch, const series::Field& field, series::Window times) const {
  std::string selected = as_timestamp(*description.time, cql_name(description.time));
  for (const Column* column : value_columns(field)) selected += ", " + cql_name(column);
  // A secondary index would forbid ORDER BY.
  Equalities key = stretch;
  std::erase_if(key, [](const auto& one) {
    return one.first->kind != ColumnKind::partition_key && one.first->kind != ColumnKind::clustering;
  });
  return tile_statement(*this, selected, key, times, " ORDER BY " + cql_name(description.time) + " DESC");
}

TileStatement TilePlan::windows(const Equalities& which, const series::Field& field, series::Window times) const {
  const std::string time = cql_name(description.time), column = cql_name(field.numbers[0]),
                    value = "reading(" + column + ")";
  const std::string window = "floor(" + time + ", " + std::to_string(window_ms(tile)) + "ms, " +
                             to_literal(*native_type(TypeKind::text), tile.time_zone) + ")";
  const bool is_last = tile.aggregate == "last";
  const std::string call = (is_last ? newest_function(*this) : tile.aggregate) + '(' +
                           (tile.aggregate == "increase" ? column : value) +
                           (tile.aggregate == "percentile" ? ", 95)" : ")");
  std::string inner;  // these columns order a window's rows before the time does
  for (const Column* one : stretch_columns)
    if (is_last && precedes_time(*one, *description.time)) inner += ", " + cql_name(one);
  return tile_statement(*this, window + ", " + call + ", count(" + value + "), min(" + value + "), max(" + value + ")",
                        which, times,
                        " GROUP BY " + window + inner + (inner.empty() ? "" : " ORDER BY max(" + time + ")"));
}

}  // namespace ringlet::overview

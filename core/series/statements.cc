// CQL's totals look back before their range, so the statements for neighbouring ranges add up.
#include "core/series/statements.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "core/data/identifier.h"
#include "core/data/time_text.h"
#include "core/data/value.h"

namespace ringlet::series {
namespace {

constexpr Window kTimesOfUuids{-12'000'000'000'000, 100'000'000'000'000};
constexpr Window kTimesAsText{0, 253'402'300'799'999};  // until the end of the year 9999

void add_term(std::string& list, const std::string& term) { list += (list.empty() ? "" : ", ") + term; }

// CQL's first and last follow the clustering order.
std::string end_function(const Description& table, TimeEnd end) {
  return (end == TimeEnd::newest) == table.time->descending ? "first" : "last";
}

std::string timestamp_term(const Description& table, const std::string& function = "") {
  const std::string time = column_term(*table.time), term = function.empty() ? time : function + '(' + time + ')';
  return table.time->type->kind == TypeKind::timeuuid ? "toTimestamp(" + term + ")" : term;
}

std::string time_bound(const Description& table, Time ms, bool is_for_people) {
  const bool is_uuid = table.time->type->kind == TypeKind::timeuuid;
  if (is_uuid) ms = std::clamp(ms, kTimesOfUuids.first, kTimesOfUuids.last);
  const std::string term =
      is_for_people && kTimesAsText.contains(ms) ? '\'' + timestamp_text(ms) + '\'' : std::to_string(ms);
  return is_uuid ? "minTimeuuid((timestamp) " + term + ")" : term;
}

Statement select_terms(const Description& table, const Selection& selection, const std::string& terms) {
  Statement statement{"SELECT " + terms + " FROM " + quote_if_needed(table.table->keyspace) + '.' +
                      quote_if_needed(table.table->name)};
  std::string word = selection.is_for_people ? "\nWHERE " : " WHERE ";
  const auto require = [&](const std::string& relation) { statement.text += std::exchange(word, " AND ") + relation; };
  for (const auto& [column, values] : selection.conditions) {
    std::string list;
    for (const Bytes& value : values) {
      add_term(list, selection.is_for_people ? to_literal(*column->type, value) : "?");
      if (!selection.is_for_people) statement.values.push_back(value);
    }
    require(column_term(*column) + (values.size() == 1 ? " = " + list : " IN (" + list + ")"));
  }
  const auto [first, last] = selection.times;
  if (first != INT64_MIN)
    require(column_term(*table.time) + " >= " + time_bound(table, first, selection.is_for_people));
  if (last != INT64_MAX)
    require(column_term(*table.time) + " < " + time_bound(table, last + 1, selection.is_for_people));
  return statement;
}

Statement with_clauses(Statement statement, const std::string& groups, const std::string& rest = "") {
  statement.text += (groups.empty() ? "" : " GROUP BY " + groups) + rest + " ALLOW FILTERING";
  return statement;
}

// The clustering columns that order the rows of a group before the time does.
std::string inner_terms(const Description& table, const Selection& selection, const Column* group) {
  std::string terms;
  for (const Column& column : table.table->clustering) {
    const auto fixes_it = [&column](const KeyCondition& one) {
      return one.column == &column && one.values.size() == 1;
    };
    if (column.position < table.time->position && &column != group &&
        std::ranges::none_of(selection.conditions, fixes_it))
      add_term(terms, column_term(column));
  }
  return terms;
}

std::string floor_term(const Description& table, const WindowRule& rule) {
  constexpr std::pair<int64_t, const char*> kUnits[] = {{86'400'000, "d"}, {3'600'000, "h"}, {60'000, "m"}, {1, "ms"}};
  const auto* unit = std::ranges::find_if(kUnits, [&rule](const auto& one) { return rule.length % one.first == 0; });
  const std::string length =
      rule.months != 0 ? std::to_string(rule.months) + "mo" : std::to_string(rule.length / unit->first) + unit->second;
  const std::string zone = rule.zone.empty() ? "" : ", " + to_literal(*native_type(TypeKind::text), rule.zone);
  return "floor(" + column_term(*table.time) + ", " + length + zone + ")";
}

std::string aggregate_term(const Description& table, std::string_view aggregate, const Field& field) {
  const std::string column = column_term(*field.numbers[0]);
  std::string function(aggregate);
  if (aggregate == "increase" || aggregate == "time_weighted_avg") return function + '(' + column + ')';
  if (aggregate == "first") function = end_function(table, TimeEnd::oldest);
  if (aggregate == "last") function = end_function(table, TimeEnd::newest);
  return function + "(reading(" + column + (aggregate == "percentile" ? "), 95)" : "))");
}

}  // namespace

std::string column_term(const Column& column) { return quote_if_needed(column.name); }

std::string value_term(const Field& field) {
  const std::string column = column_term(*field.numbers[0]);
  return field.numbers.size() == 1 ? column : "reading(" + column + ")";
}

Statement windows_statement(const Description& table, const Selection& selection, const WindowQuestion& question) {
  const std::string value = aggregate_term(table, question.aggregate, *question.field), time = column_term(*table.time);
  std::string groups = question.group != nullptr ? column_term(*question.group) : "";
  if (!question.rule.is_whole()) add_term(groups, floor_term(table, question.rule));
  std::string selected = groups;
  add_term(selected, value);
  if (question.low != nullptr)
    selected +=
        ", " + aggregate_term(table, "min", *question.low) + ", " + aggregate_term(table, "max", *question.high);
  // Without HAVING, the sum and the mean of no values would be zero, as in Cassandra.
  const bool holds = question.aggregate == "time_weighted_avg" && !question.rule.is_whole();
  std::string rest = holds ? " FILL(previous)" : " HAVING " + value + " IS NOT NULL";
  // An inner column may sort against the time, so each of its values gives its own first or last value.
  const std::string inner = inner_terms(table, selection, question.group);
  if (!inner.empty() && (question.aggregate == "first" || question.aggregate == "last")) {
    add_term(groups, inner);
    rest += question.aggregate == "last" ? " ORDER BY max(" + time + ")" : " ORDER BY min(" + time + ") DESC";
  }
  return with_clauses(select_terms(table, selection, selected), groups, rest);
}

Statement rows_statement(const Description& table, const Selection& selection, const std::vector<std::string>& selected,
                         std::optional<TimeEnd> from) {
  std::string terms = timestamp_term(table);
  for (const std::string& term : selected) add_term(terms, term);
  // People learn from the statement, and the console fetches further pages only of one that does not filter.
  const auto precedes_time = [&table](const KeyCondition& one) {
    return one.column->kind == ColumnKind::partition_key || one.column->position < table.time->position;
  };
  const bool is_one_slice = selection.conditions.size() == table.table->partition_key.size() + table.time->position &&
                            std::ranges::all_of(selection.conditions, precedes_time);
  if (selection.is_for_people && is_one_slice && !from) return select_terms(table, selection, terms);
  const std::string order = " ORDER BY " + column_term(*table.time) + (from == TimeEnd::newest ? " DESC" : " ASC");
  return with_clauses(select_terms(table, selection, terms), "", from ? order : "");
}

Statement ends_statement(const Description& table, const Selection& selection, const Columns& columns, TimeEnd end) {
  std::string selected = timestamp_term(table, end_function(table, end)), groups;
  for (const Column* column : columns) {
    add_term(selected, column_term(*column));
    if (column->kind != ColumnKind::static_) add_term(groups, column_term(*column));
  }
  return with_clauses(select_terms(table, selection, selected), groups);
}

Statement groups_statement(const Description& table, const Selection& selection, const Column* tag) {
  const bool is_in_order = inner_terms(table, selection, tag).empty();
  const std::string newest = end_function(table, TimeEnd::newest), group = tag != nullptr ? column_term(*tag) : "";
  const std::string first = timestamp_term(table, is_in_order ? end_function(table, TimeEnd::oldest) : "min");
  std::string selected = first + ", " + timestamp_term(table, is_in_order ? newest : "max");
  for (const Column* column : table.key) add_term(selected, newest + '(' + column_term(*column) + ')');
  if (tag != nullptr) add_term(selected, group);
  return with_clauses(select_terms(table, selection, selected), group, " HAVING " + first + " IS NOT NULL");
}

Statement listing_statement(const Description& table, const Selection& selection, const Columns& columns) {
  std::string selected, groups;
  for (const Column* column : columns) {
    add_term(selected, column_term(*column));
    if (column->kind == ColumnKind::clustering) groups = selected;
  }
  if (groups.empty()) return select_terms(table, selection, "DISTINCT " + selected);
  return with_clauses(select_terms(table, selection, selected), groups);
}

Statement next_value_statement(const Description& table, const Selection& selection, const Column& column,
                               const std::optional<Bytes>& after) {
  Statement statement = select_terms(table, selection, column_term(column));
  if (after) {
    statement.text += " AND " + column_term(column) + (column.descending ? " < ?" : " > ?");
    statement.values.push_back(*after);
  }
  statement.text += " LIMIT 1";
  return statement;
}

int64_t round_window_ms(int64_t range_ms, int64_t count) {
  constexpr int64_t kDay = 86'400'000;
  constexpr int64_t kRound[] = {1,         2,         5,          10,         20,        50,      100,
                                200,       500,       1000,       2000,       5000,      10'000,  15'000,
                                30'000,    60'000,    120'000,    300'000,    600'000,   900'000, 1'800'000,
                                3'600'000, 7'200'000, 10'800'000, 21'600'000, 43'200'000};
  const int64_t least = (range_ms + count - 1) / count;
  const int64_t* round = std::ranges::lower_bound(kRound, least);
  return round != std::end(kRound) ? *round : (least + kDay - 1) / kDay * kDay;
}

int64_t chart_window_ms(int64_t range_ms, int64_t wanted_ms, int64_t count_max) {
  constexpr int64_t kCountUsual = 170, kShortest = 1000;
  if (wanted_ms >= (range_ms + count_max - 1) / count_max && wanted_ms > 0) return wanted_ms;
  return std::max(kShortest, round_window_ms(range_ms, wanted_ms == 0 ? kCountUsual : count_max));
}

}  // namespace ringlet::series

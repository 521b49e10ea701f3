// Compares by name. UplinkTarget::check() compares the types.
#include "core/features/uplink/targets/target_columns.h"

#include <algorithm>

#include "core/features/uplink/target_schema.h"

namespace ringlet {
namespace {

std::vector<std::string> columns_missing_from(const std::vector<TargetColumn>& there, const Table& table) {
  const auto keys = static_cast<size_t>(std::ranges::count(there, true, &TargetColumn::is_key));
  if (keys != table.partition_key.size() + table.clustering.size()) return {};
  std::vector<std::string> missing;
  for (const Column* column : table.star()) {
    const auto found = std::ranges::find(there, column->name, &TargetColumn::name);
    const bool is_key = column->kind == ColumnKind::partition_key || column->kind == ColumnKind::clustering;
    if (is_key && (found == there.end() || !found->is_key)) return {};
    if (found == there.end()) missing.push_back(column->name);
  }
  return missing;
}

std::string joined_with(const std::vector<std::string>& texts, const char* separator) {
  std::string all;
  for (const std::string& text : texts) all.append(all.empty() ? "" : separator).append(text);
  return all;
}

}  // namespace

// Another shard or node may add the same column at the same time, so the second list decides, and not the responses.
Task<Result<ColumnMatch>> match_target_columns(UplinkTarget& target, TableRef table, bool adds) {
  CO_TRY(const std::vector<TargetColumn> before, co_await target.columns(table));
  const std::vector<std::string> wanted = columns_missing_from(before, *table);
  if (wanted.empty() || !adds) co_return ColumnMatch{.missing = wanted, .lacks_table = before.empty()};
  ColumnMatch match;
  if (const Status altered = co_await target.add_columns(table, wanted); !altered) {
    match.refusal = altered.error().detail;
    CO_TRY_STATUS(co_await target.connect());
  }
  CO_TRY(const std::vector<TargetColumn> after, co_await target.columns(table));
  match.missing = columns_missing_from(after, *table);
  for (const std::string& name : wanted)
    if (std::ranges::count(match.missing, name) == 0) match.added.push_back(name);
  co_return match;
}

void add_distinct_table(std::vector<TableRef>& tables, TableRef table) {
  if (std::ranges::count(tables, table) > 0) return;
  const std::vector<std::string> definition = create_table_statements(*table);
  const auto is_alike = [&definition](const TableRef& other) { return create_table_statements(*other) == definition; };
  if (std::ranges::none_of(tables, is_alike)) tables.push_back(std::move(table));
}

std::string describe_orphans(const std::string& why) {
  return "rows that were written before the table was dropped here do not fit the target: " + why;
}

std::string named_columns(const std::vector<std::string>& names) {
  return (names.size() == 1 ? "the column " : "the columns ") + joined_with(names, ", ");
}

MissingColumns describe_missing_columns(const std::string& uplink, const Table& table, const ColumnMatch& match) {
  MissingColumns missing{.table = table.keyspace + "." + table.name,
                         .columns = match.missing,
                         .statement = joined_with(add_column_statements(table, match.missing), "; ")};
  missing.advice = missing.table + " lacks " + named_columns(match.missing) + " on the target";
  if (match.refusal.empty())
    missing.advice += ": run `" + missing.statement +
                      "` there, or let the uplink add columns with `ringlet uplink set " + uplink + " --create-table`";
  else
    missing.advice += ", and the uplink cannot alter it (" + match.refusal + "): run `" + missing.statement + "` there";
  return missing;
}

}  // namespace ringlet

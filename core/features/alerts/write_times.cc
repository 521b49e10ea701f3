// Rows of one millisecond share the newest of their timestamps.
#include "core/features/alerts/write_times.h"

#include <algorithm>
#include <map>

#include "core/data/identifier.h"
#include "core/node/own_tables.h"

namespace ringlet::alerts {
namespace {

std::string write_times_query(const series::Description& description, std::span<const series::ScannedColumn> columns,
                              std::span<const int64_t> times) {
  const Table& table = *description.table;
  const std::string time = quote_if_needed(description.time->name);
  const auto bound = [&description](const char* of_uuid, int64_t ms) {
    const std::string number = std::to_string(ms);
    return description.time->type->kind == TypeKind::timeuuid ? of_uuid + ('(' + number + ')') : number;
  };
  std::string text = "SELECT toUnixTimestamp(" + time + ')';
  for (const series::ScannedColumn& one : columns) text += ", writetime(" + quote_if_needed(one.column->name) + ')';
  text += " FROM " + quote_if_needed(table.keyspace) + '.' + quote_if_needed(table.name) + " WHERE ";
  for (const Column& column : table.partition_key) text += quote_if_needed(column.name) + " = ? AND ";
  return text + time + " >= " + bound("minTimeuuid", times.front()) + " AND " + time +
         " <= " + bound("maxTimeuuid", times.back()) + " LIMIT " + std::to_string(2 * times.size() + 1000);
}

}  // namespace

Task<std::vector<int64_t>> read_write_times(Node& node, const series::Description& description,
                                            std::span<const BytesView> partition_key,
                                            std::span<const series::ScannedColumn> columns,
                                            std::span<const int64_t> times) {
  MUST(!times.empty());
  std::vector<Bytes> key(partition_key.begin(), partition_key.end());
  const auto cells = co_await run_as_node_on_any(node, write_times_query(description, columns, times), std::move(key));
  std::map<int64_t, int64_t> newest;
  const size_t width = 1 + columns.size();
  for (size_t at = 0; cells && at < cells->size(); ++at) {
    if (at % width == 0 || (*cells)[at].empty()) continue;
    const int64_t written = ByteReader((*cells)[at]).big<int64_t>() / 1000;
    int64_t& known = newest.try_emplace(ByteReader((*cells)[at - at % width]).big<int64_t>(), written).first->second;
    known = std::max(known, written);
  }
  std::vector<int64_t> all;
  for (const int64_t time : times) all.push_back(newest.try_emplace(time, time).first->second);
  co_return all;
}

}  // namespace ringlet::alerts

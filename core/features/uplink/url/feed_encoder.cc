// The cells of a row are grouped by their timestamp and expiry, which gives back the writes that were merged into it.
#include "core/features/uplink/url/feed_encoder.h"

#include <map>
#include <tuple>
#include <vector>

#include "core/cql/expr/multi_cell.h"
#include "core/data/json_object.h"
#include "core/data/json_value.h"
#include "core/data/keys.h"
#include "core/formats/cassandra/bound.h"
#include "core/formats/cassandra/items.h"
#include "core/series/tags.h"

namespace ringlet {
namespace {

struct FeedWrite {
  bool is_insert = false;
  std::string columns, elements;  // without their brackets
};
using FeedWrites = std::map<std::tuple<Timestamp, bool, Seconds>, FeedWrite>;  // by timestamp, "has values" and expiry

std::string& next_feed_item(std::string& list) { return list.empty() ? list : list += ','; }

// SELECT JSON shows NaN and the infinities as null, which would hide them.
std::string feed_value(const Type& type, BytesView bytes) {
  std::string json = to_json(type, bytes);
  return json == "null" ? json_quoted(series::text_of(type, bytes)) : json;
}

void add_feed_clustering(const Table& table, const std::vector<Bytes>& values, JsonObject& key) {
  for (size_t i = 0; i < values.size(); ++i)
    key.raw(table.clustering[i].name, feed_value(*table.clustering[i].type, values[i]));
}

Result<std::string> feed_key(const TargetRow& row) {
  const Table& table = *row.table;
  JsonObject key;
  const std::vector<BytesView> parts = split_partition_key(table, row.partition_key);
  for (size_t i = 0; i < parts.size(); ++i)
    key.raw(table.partition_key[i].name, feed_value(*table.partition_key[i].type, parts[i]));
  if (row.kind == RowChange::Kind::row) {
    TRY(const auto clustering, split_position(table, row.position, RowReader(row.cells).clustering_as_written()));
    add_feed_clustering(table, clustering, key);
  }
  return key.done();
}

std::string feed_bound(const Table& table, BytesView position, bool is_start) {
  const auto bound = cassandra::bound_at(table, position);
  if (!bound || bound->values.empty()) return "null";
  JsonObject key;
  add_feed_clustering(table, bound->values, key);
  return JsonObject().raw("key", key.done()).raw("inclusive", bound->after != is_start ? "true" : "false").done();
}

void add_feed_element(const Column& column, const CellView& cell, bool has_value, FeedWrite& write) {
  const Type& type = *column.type;
  const Type* value_type = type.parameters.back().get();
  JsonObject element;
  element.text("column", column.name);
  if (type.kind == TypeKind::user) {
    const size_t field = cql::path_field(cell);
    if (field >= type.parameters.size()) return;
    element.text("key", type.field_names[field]);
    value_type = type.parameters[field].get();
  } else {
    const TypeRef key_type = type.kind == TypeKind::list ? native_type(TypeKind::timeuuid) : type.parameters.front();
    element.raw("key", feed_value(*key_type, cassandra::path_bytes(type, cell)));
  }
  if (has_value && type.kind != TypeKind::set) element.raw("value", feed_value(*value_type, cell.value));
  next_feed_item(write.elements) += element.done();
}

FeedWrites feed_writes(const Table& table, RowReader& row, Seconds now) {
  // An expiry that was set before the clock was trusted says nothing, so the whole TTL is left.
  const auto expiry = [now](uint32_t ttl, Seconds at, uint32_t boot) {
    return boot != 0 ? Seconds{now.raw + ttl} : at;
  };
  FeedWrites writes;
  if (const Liveness& live = row.liveness(); !live.none())
    writes[{live.at, true, expiry(live.ttl, live.expires, live.boot)}].is_insert = true;
  for (const ComplexDeletion& emptied : row.complex_deletions())
    if (const Column* column = table.find(emptied.column))
      next_feed_item(writes[{emptied.deletion.at, false, kNoExpiry}].columns) += json_quoted(column->name);
  for (CellView cell; row.next(cell);) {
    const Column* const column = table.find(cell.column);
    if (column == nullptr) continue;
    const bool has_value = cell.kind != CellKind::tombstone && !cell.is_stripped();
    const bool expires = has_value && cell.kind == CellKind::expiring;
    FeedWrite& write = writes[{cell.at, has_value, expires ? expiry(cell.ttl, cell.local, cell.boot) : kNoExpiry}];
    if (column->type->is_multi_cell()) {
      add_feed_element(*column, cell, has_value, write);
      continue;
    }
    next_feed_item(write.columns) += json_quoted(column->name);
    if (has_value) write.columns.append(":").append(feed_value(*column->type, cell.value));
  }
  return writes;
}

}  // namespace

Result<std::string> encode_feed_lines(const TargetRow& row, Seconds now) {
  using Kind = RowChange::Kind;
  const Table& table = *row.table;
  TRY(const std::string key, feed_key(row));
  const auto begin_line = [&](const char* operation, Timestamp at) {
    JsonObject line;
    line.text("keyspace", table.keyspace).text("table", table.name).text("op", operation);
    line.raw("timestamp", std::to_string(at.raw)).raw("key", key);
    if (row.kind == Kind::static_row) line.raw("static", "true");
    return line;
  };
  if (row.kind == Kind::partition_deletion) return begin_line("delete_partition", row.deletion.at).done() + '\n';
  if (row.kind == Kind::range_deletion) {
    JsonObject line = begin_line("delete_range", row.deletion.at);
    line.raw("start", feed_bound(table, row.position, true)).raw("end", feed_bound(table, row.end, false));
    return line.done() + '\n';
  }
  std::string lines;
  RowReader reader(row.cells);
  if (!reader.deletion().none()) lines = begin_line("delete_row", reader.deletion().at).done() + '\n';
  for (const auto& [when, write] : feed_writes(table, reader, now)) {
    const auto& [at, has_values, expires] = when;
    const char* const writing = write.is_insert ? "insert" : "update";
    JsonObject line = begin_line(has_values ? writing : "delete_cells", at);
    if (has_values)
      line.raw("values", '{' + write.columns + '}');
    else
      line.raw("columns", '[' + write.columns + ']');
    if (!write.elements.empty()) line.raw("elements", '[' + write.elements + ']');
    if (expires != kNoExpiry) line.raw("expires", std::to_string(expires.raw));
    lines.append(line.done()).append("\n");
  }
  return lines;
}

}  // namespace ringlet

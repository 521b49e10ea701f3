// Bounds and the base table's id lie in the extensions of a definition, under names that no statement shows or changes.
#include "core/data/change_log.h"

#include <algorithm>

#include "core/base/limits.h"
#include "core/data/data_set.h"

namespace ringlet {
namespace {

constexpr std::string_view kSuffix = "_cdc_log", kOwnPrefix = "cdc$";
constexpr const char* kBoundsExtension = "ringlet.cdc";     // vint seconds, vint bytes
constexpr const char* kBaseExtension = "ringlet.cdc_base";  // the id
// What is in memory is bounded in age by being flushed: four times within the time to live.
constexpr uint64_t kFlushesInTtl = 4, kFlushEveryMsLeast = 60'000;

Column own_column(ColumnId id, const char* name, TypeKind type, ColumnKind kind = ColumnKind::regular,
                  uint16_t position = 0) {
  return {id, std::string(kOwnPrefix) + name, native_type(type), kind, position};
}

void add_columns(ColumnId id, const std::string& name, const TypeRef& type, ColumnKind kind, std::vector<Column>& out) {
  const bool is_list = type->is_multi_cell() && type->kind == TypeKind::list;
  out.push_back({change_column::value(id), name,
                 is_list ? map_type(element_key_type(*type), type->parameters[0], true) : frozen_type(type)});
  if (kind == ColumnKind::partition_key || kind == ColumnKind::clustering) return;
  out.push_back({change_column::deleted(id), "cdc$deleted_" + name, native_type(TypeKind::boolean)});
  if (type->is_multi_cell())
    out.push_back(
        {change_column::deleted_elements(id), "cdc$deleted_elements_" + name, set_type(element_key_type(*type), true)});
}

std::vector<Column> regular_columns(const Table& base) {
  std::vector<Column> columns = {own_column(change_column::operation, "operation", TypeKind::tinyint),
                                 own_column(change_column::timestamp, "timestamp", TypeKind::bigint),
                                 own_column(change_column::ttl, "ttl", TypeKind::bigint),
                                 own_column(change_column::end_of_batch, "end_of_batch", TypeKind::boolean)};
  for (const Column* column : base.star()) add_columns(column->id, column->name, column->type, column->kind, columns);
  std::ranges::sort(columns, {}, &Column::name);
  return columns;
}

// They hide nothing: a column that is added again has its history.
std::vector<DroppedColumn> dropped_columns(const Table& base) {
  std::vector<Column> columns;
  for (const DroppedColumn& column : base.dropped)
    if (base.find(column.id) == nullptr) add_columns(column.id, column.name, column.type, column.kind, columns);
  std::vector<DroppedColumn> dropped;
  for (const Column& column : columns) dropped.push_back({column.id, column.name, column.type, column.kind, {}});
  return dropped;
}

// Another one each time that a log is switched on.
TableId new_id(const Table& base) {
  TableId id = name_uuid(to_string(base.id) + " " + std::to_string(base.version.raw));
  id.raw[6] = static_cast<uint8_t>((id.raw[6] & 0x0F) | (kChangeLogIdVersion << 4));
  return id;
}

}  // namespace

ChangeLogBounds change_log_bounds(const TableOptions& options) {
  const auto found = options.extensions.find(kBoundsExtension);
  if (found == options.extensions.end()) return {};
  ByteReader in(found->second);
  return {in.unsigned_vint(), in.unsigned_vint()};
}

void set_change_log_bounds(TableOptions& options, const ChangeLogBounds& bounds) {
  options.extensions.erase(kBoundsExtension);
  if (bounds == ChangeLogBounds{}) return;
  ByteWriter out(options.extensions[kBoundsExtension]);
  out.unsigned_vint(bounds.ttl_seconds);
  out.unsigned_vint(bounds.max_bytes);
}

std::string change_log_name(std::string_view base_name) { return std::string(base_name) + std::string(kSuffix); }
std::string base_name_of(const Table& log) { return log.name.substr(0, log.name.size() - kSuffix.size()); }

TableId base_id_of(const Table& log) {
  const auto found = log.options.extensions.find(kBaseExtension);
  const bool is_id = found != log.options.extensions.end() && found->second.size() == sizeof(TableId);
  return is_id ? uuid_from_bytes(found->second) : TableId{};
}

TypeRef element_key_type(const Type& multi_cell) {
  if (multi_cell.kind == TypeKind::list) return native_type(TypeKind::timeuuid);
  return multi_cell.kind == TypeKind::user ? native_type(TypeKind::smallint) : multi_cell.parameters[0];
}

Status refuse_change_log(const Table& table) {
  if (!is_change_log(table.id)) return {};
  return fail(Errc::invalid, table.keyspace + "." + table.name + " is a CDC log, which is read-only: ALTER TABLE " +
                                 base_name_of(table) + " WITH cdc = ... changes or removes it");
}

Status check_change_log(const Table& base, const Schema& schema) {
  const auto refuse = [&base](const std::string& why) {
    return fail(Errc::invalid, "Cannot create CDC log for table " + base.keyspace + "." + base.name + ": " + why);
  };
  if (const TableRef there = schema.table(base.keyspace, change_log_name(base.name));
      there && !is_change_log(there->id))
    return refuse("the table " + there->name + " already exists");
  if (is_data_set(base.id) || is_set_aside(base.name)) return refuse("it holds a data set");
  if (base.is_counter) return refuse("it has counters");
  if (base.is_compact) return refuse("it has COMPACT STORAGE");
  if (base.name.size() + kSuffix.size() > kTableNameCharsMax) return refuse("its name is too long");
  for (const Column* column : base.star())
    if (column->name.starts_with(kOwnPrefix))
      return refuse("column names that begin with cdc$ are reserved for the log");
  const TableRef log = make_change_log(base, nullptr);
  if (const auto twice = std::ranges::adjacent_find(log->regulars, {}, &Column::name); twice != log->regulars.end())
    return refuse("the log would have two columns named " + twice->name);
  Bytes encoded;
  ByteWriter out(encoded);
  encode_table(*log, out);
  if (log->star().size() > kColumnsMax || encoded.size() > kSchemaObjectBytesMax)
    return refuse("the log would have too many columns");
  return {};
}

TableRef make_change_log(const Table& base, const TableRef& before) {
  auto log = std::make_shared<Table>();
  log->id = before && base_id_of(*before) == base.id ? before->id : new_id(base);
  log->keyspace = base.keyspace;
  log->name = change_log_name(base.name);
  log->partition_key = {own_column(change_column::stream, "stream_id", TypeKind::bigint, ColumnKind::partition_key)};
  log->clustering = {own_column(change_column::position, "position", TypeKind::bigint, ColumnKind::clustering, 0),
                     own_column(change_column::number, "batch_seq_no", TypeKind::int_, ColumnKind::clustering, 1)};
  log->regulars = regular_columns(base);
  log->dropped = dropped_columns(base);
  log->next_column_id = change_column::value(base.next_column_id);
  log->durable_writes = base.durable_writes;
  log->version = base.version;
  TableOptions& options = log->options;
  const ChangeLogBounds bounds = change_log_bounds(base.options);
  set_change_log_bounds(options, bounds);
  options.extensions[kBaseExtension] = Bytes(base.id.bytes());
  options.comment = "CDC log for " + base.keyspace + "." + base.name;
  options.compression = base.options.compression;
  options.compaction["enabled"] = "false";  // core/storage/change_log_plan.h says what is merged
  options.allow_auto_snapshot = options.incremental_backups = false;
  if (bounds.ttl_seconds > 0)
    options.memtable_flush_period_in_ms = static_cast<int32_t>(
        std::clamp<uint64_t>(bounds.ttl_seconds * 1000 / kFlushesInTtl, kFlushEveryMsLeast, INT32_MAX));
  return log;
}

}  // namespace ringlet

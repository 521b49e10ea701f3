// Key columns of source and target are matched by their places, the others by their names.
#include "core/rollup/rollup_plan.h"

#include <algorithm>
#include <bit>

#include "core/data/change_log.h"
#include "core/data/identifier.h"
#include "core/data/value.h"

namespace ringlet {
namespace {

constexpr const char* kExtension = "ringlet.rollup";  // vint seconds of a window
constexpr uint8_t kCursorsVersion = 1;
constexpr const char* kSamples = "samples";
enum Aggregate : size_t { kAvg, kSum, kMin, kMax, kLast, kAggregates };
constexpr std::string_view kAggregateNames[kAggregates] = {"avg", "sum", "min", "max", "last"};

std::unexpected<Error> invalid(std::string detail) { return fail(Errc::invalid, std::move(detail)); }
std::string full_name(const Table& table) { return table.keyspace + "." + table.name; }
std::string cql_name(const std::string& keyspace, const std::string& table) {
  return quote_if_needed(keyspace) + "." + quote_if_needed(table);
}
void append(std::string& list, const std::string& text) { list += (list.empty() ? "" : ", ") + text; }

bool is_number(const Type& type) {
  using enum TypeKind;
  constexpr TypeKind kNumbers[] = {tinyint, smallint, int_, bigint, varint, float_, double_, decimal};
  return std::ranges::find(kNumbers, type.kind) != std::end(kNumbers);
}

// The target's column for that aggregate of a source's column; no type: there can be none.
Column kept_column(const Column& of, size_t aggregate) {
  Column kept{.name = of.name + "_" + std::string(kAggregateNames[aggregate])};
  if (aggregate == kLast ? !of.type->is_multi_cell() : is_number(*of.type))
    kept.type = aggregate <= kSum ? native_type(TypeKind::double_) : of.type;
  return kept;
}

// The source's series, and last its time.
Result<std::vector<Column>> window_key(const Table& source) {
  std::vector<Column> key = source.partition_key;
  for (const Column& column : source.clustering) {
    key.push_back(column);
    if (column.type->kind == TypeKind::timestamp || column.type->kind == TypeKind::timeuuid) return key;
  }
  return invalid(full_name(source) + " has no clustering column of type timestamp or timeuuid to define the windows");
}

Status check_target(const Table& target, const std::vector<Column>& key) {
  const std::vector<const Column*> columns = target.star();
  const Column* samples = target.find(kSamples);
  bool fits = target.partition_key.size() + target.clustering.size() == key.size() && samples != nullptr &&
              samples->kind == ColumnKind::regular && samples->type->kind == TypeKind::bigint;
  for (size_t i = 0; fits && i < key.size(); ++i)
    fits =
        i + 1 < key.size() ? same_type(*columns[i]->type, *key[i].type) : columns[i]->type->kind == TypeKind::timestamp;
  if (fits) return {};
  return invalid(
      full_name(target) +
      " cannot be the target: it needs the source's key columns up to the time column, and a column samples bigint");
}

std::string create_target(const Table& source, const std::vector<Column>& key, const RollupWish& wish) {
  std::string columns, partition, clustering, order;
  for (const Column& column : key) {
    const std::string name = quote_if_needed(column.name);
    append(columns, name + " " + (&column == &key.back() ? "timestamp" : to_cql(*column.type)));
    append(column.kind == ColumnKind::partition_key ? partition : clustering, name);
    if (column.kind == ColumnKind::clustering) append(order, name + (column.descending ? " DESC" : " ASC"));
  }
  return "CREATE TABLE IF NOT EXISTS " + cql_name(wish.keyspace, wish.target()) + " (" + columns + ", " + kSamples +
         " bigint, PRIMARY KEY ((" + partition + "), " + clustering + ")) WITH CLUSTERING ORDER BY (" + order +
         ") AND comment = 'roll-up of " + source.name + "'";
}

Result<std::string> wished_columns(const Table& source, const RollupWish& wish) {
  for (const std::string& name : wish.columns)
    if (const Column* column = source.find(name); column == nullptr || column->kind != ColumnKind::regular)
      return invalid(full_name(source) + " has no column " + name +
                     " that is a regular column (not a key or static column)");
  std::string columns;
  for (const std::string& word : wish.keep) {
    const auto aggregate = static_cast<size_t>(std::ranges::find(kAggregateNames, word) - kAggregateNames);
    if (aggregate == kAggregates) return invalid("a roll-up supports avg, sum, min, max and last, not " + word);
    for (const Column& column : source.regulars) {
      const Column kept = kept_column(column, aggregate);
      const bool is_wished = wish.columns.empty() || std::ranges::count(wish.columns, column.name) > 0;
      if (kept.type && is_wished) append(columns, quote_if_needed(kept.name) + " " + to_cql(*kept.type));
    }
  }
  if (columns.empty()) return invalid(full_name(source) + " has no column that these aggregates apply to");
  return columns;
}

}  // namespace

std::string RollupWish::target() const { return table + "_" + std::to_string(every_seconds) + "s"; }
std::string rollup_source(const Table& target) { return target.name.substr(0, target.name.rfind('_')); }

uint32_t rollup_seconds(const Table& target) {
  const auto found = target.options.extensions.find(kExtension);
  if (found == target.options.extensions.end()) return 0;
  // A copy that was restored under another name is an ordinary table.
  const uint64_t every = ByteReader(found->second).unsigned_vint();
  return target.name.ends_with("_" + std::to_string(every) + "s") ? static_cast<uint32_t>(every) : 0;
}

TableRef with_rollup_seconds(const Table& target, uint32_t every) {
  auto noted = std::make_shared<Table>(target);
  noted->options.extensions.erase(kExtension);
  if (every != 0) ByteWriter(noted->options.extensions[kExtension]).unsigned_vint(every);
  return noted;
}

Result<std::vector<std::string>> rollup_statements(const Schema& schema, const RollupWish& wish) {
  const TableRef source = schema.table(wish.keyspace, wish.table), target = schema.table(wish.keyspace, wish.target());
  if (!source) return invalid("there is no table " + wish.keyspace + "." + wish.table);
  if (wish.every_seconds < 1 || wish.every_seconds > kRollupSecondsMax)
    return invalid("a roll-up's window must be between one second and one day long");
  if (const int64_t ttl_s = source->options.default_time_to_live;
      ttl_s != 0 && ttl_s <= static_cast<int64_t>(wish.every_seconds))
    return invalid("rows of " + full_name(*source) + " expire after " + std::to_string(ttl_s) +
                   " s, before their window ends: use shorter windows, or a longer default_time_to_live");
  TRY(const std::vector<Column> key, window_key(*source));
  TRY_STATUS(check_change_log(*source, schema));
  if (target) TRY_STATUS(check_target(*target, key));
  TRY(const std::string columns, wished_columns(*source, wish));
  std::vector<std::string> statements = {
      create_target(*source, key, wish),
      "ALTER TABLE " + cql_name(wish.keyspace, wish.target()) + " ADD IF NOT EXISTS (" + columns + ")"};
  if (!schema.table(wish.keyspace, change_log_name(wish.table)))
    statements.push_back("ALTER TABLE " + cql_name(wish.keyspace, wish.table) + " WITH cdc = true");
  return statements;
}

Result<Rollup> Rollup::of(const Schema& schema, const TableRef& target) {
  const TableRef source = schema.table(target->keyspace, rollup_source(*target));
  if (!source) return invalid("there is no table " + target->keyspace + "." + rollup_source(*target));
  Rollup rollup;
  rollup.log = schema.table(source->keyspace, change_log_name(source->name));
  if (!rollup.log || !is_change_log(rollup.log->id))
    return invalid(full_name(*source) + " has no change log: enable it with ALTER TABLE ... WITH cdc = true");
  TRY(const std::vector<Column> key, window_key(*source));
  TRY_STATUS(check_target(*target, key));
  rollup.every_ms = int64_t{rollup_seconds(*target)} * 1000;
  rollup.series_columns = key.size() - 1;
  rollup.newest_first_ = key.back().descending;

  std::string series, of_series, window, of_window, markers;
  for (size_t i = 0; i < key.size(); ++i) {
    const std::string there = quote_if_needed(target->star()[i]->name);
    window += there + ", ";
    of_window += (i == 0 ? "" : " AND ") + there + " = ?";
    markers += "?, ";
    if (i == rollup.series_columns) break;
    series += quote_if_needed(key[i].name) + ", ";
    of_series += quote_if_needed(key[i].name) + " = ? AND ";
  }
  const std::string time = quote_if_needed(key.back().name);
  std::string read = time, results = kSamples;
  for (const Column& column : source->regulars)
    for (size_t aggregate = 0; aggregate < kAggregates; ++aggregate) {
      const Column kept = kept_column(column, aggregate), *there = target->find(kept.name);
      if (!kept.type || there == nullptr || there->kind != ColumnKind::regular || !same_type(*there->type, *kept.type))
        continue;
      const std::string name = quote_if_needed(column.name);
      append(read, aggregate <= kSum ? "cast(" + name + " AS double)" : name);
      append(results, quote_if_needed(kept.name));
      markers += "?, ";
      rollup.kept_.push_back({aggregate, kept.type});
    }
  const std::string log = " FROM " + cql_name(rollup.log->keyspace, rollup.log->name);
  const std::string of_stream = log + R"( WHERE "cdc$stream_id" = ?)";
  const std::string from = " FROM " + cql_name(source->keyspace, source->name);
  const std::string into = cql_name(target->keyspace, target->name);
  const std::string keys = "SELECT " + series + "toUnixTimestamp(" + time + ")";
  const std::string bound = key.back().type->kind == TypeKind::timeuuid ? "minTimeuuid((timestamp) ?)" : "?";
  rollup.select_streams = R"(SELECT "cdc$stream_id", "cdc$position")" + log + " PER PARTITION LIMIT 1";
  rollup.select_end = R"(SELECT "cdc$position")" + of_stream + R"( ORDER BY "cdc$position" DESC LIMIT 1)";
  rollup.select_changes =
      keys + R"(, "cdc$operation")" + of_stream + R"( AND "cdc$position" > ? AND "cdc$position" <= ?)";
  rollup.select_keys = keys + from;
  rollup.select_rows =
      "SELECT " + read + from + " WHERE " + of_series + time + " >= " + bound + " AND " + time + " < " + bound;
  rollup.select_window = "SELECT " + results + ", writetime(samples) FROM " + into + " WHERE " + of_window;
  rollup.insert_window =
      "INSERT INTO " + into + " (" + window + results + ") VALUES (" + markers + "?) USING TIMESTAMP ?";
  return rollup;
}

void Rollup::Window::add(const Cells& row) {
  ++samples_;
  for (size_t i = 0; i < sums_.size(); ++i) {
    const auto& [aggregate, type] = rollup_.kept_[i];
    const std::optional<Bytes>& value = row[i + 1];
    Sum& sum = sums_[i];
    if (!value || (value->empty() && is_number(*type))) continue;
    ++sum.values;
    if (aggregate <= kSum)
      sum.total += std::bit_cast<double>(load_big<uint64_t>(value->data()));
    else if (!sum.chosen || (aggregate == kLast  ? !rollup_.newest_first_
                             : aggregate == kMin ? compare_values(*type, *value, *sum.chosen) < 0
                                                 : compare_values(*type, *value, *sum.chosen) > 0))
      sum.chosen = value;
  }
}

Cells Rollup::Window::result() const {
  Cells cells;
  ByteWriter(*cells.emplace_back(Bytes())).big(samples_);
  for (size_t i = 0; i < sums_.size(); ++i) {
    const Sum& sum = sums_[i];
    const size_t aggregate = rollup_.kept_[i].aggregate;
    std::optional<Bytes>& cell = cells.emplace_back(sum.chosen);
    if (aggregate > kSum || sum.values == 0) continue;
    const double number = aggregate == kSum ? sum.total : sum.total / static_cast<double>(sum.values);
    ByteWriter(cell.emplace()).big(std::bit_cast<uint64_t>(number));
  }
  return cells;
}

Bytes encode_rollup_cursors(const std::map<TableId, RollupCursors>& by_target) {
  Bytes bytes;
  ByteWriter out(bytes);
  out.u8(kCursorsVersion);
  out.unsigned_vint(by_target.size());
  for (const auto& [target, cursors] : by_target) {
    out.bytes(target.bytes());
    out.bytes(cursors.log.bytes());
    out.unsigned_vint(cursors.positions.size());
    for (const auto& [stream, position] : cursors.positions) {
      out.signed_vint(stream);
      out.signed_vint(position);
    }
  }
  return bytes;
}

Result<std::map<TableId, RollupCursors>> decode_rollup_cursors(BytesView bytes) {
  ByteReader in(bytes);
  std::map<TableId, RollupCursors> by_target;
  const bool is_known = in.u8() == kCursorsVersion;
  for (uint64_t left = in.unsigned_vint(); is_known && left > 0; --left) {
    const BytesView ids = in.bytes(2 * sizeof(TableId));
    if (in.bad()) break;
    RollupCursors& cursors = by_target[uuid_from_bytes(ids.substr(0, sizeof(TableId)))];
    cursors.log = uuid_from_bytes(ids.substr(sizeof(TableId)));
    for (uint64_t streams = in.unsigned_vint(); streams > 0 && !in.bad(); --streams) {
      const int64_t stream = in.signed_vint();
      cursors.positions[stream] = in.signed_vint();
    }
  }
  if (!is_known || in.bad() || !in.done()) return fail(Errc::corrupt, "metadata.db: the roll-up state is corrupt");
  return by_target;
}

}  // namespace ringlet

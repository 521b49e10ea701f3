// Key columns of source and target are matched by their places, the others by their names.
#include "core/rollup/rollup_plan.h"

#include <algorithm>

#include "core/data/change_log.h"
#include "core/data/identifier.h"
#include "core/data/rollup_note.h"

namespace ringlet {
namespace {

constexpr uint8_t kCursorsVersion = 1;
constexpr const char *kSamples = "samples", *kTally = "rollup_tally", *kComment = "roll-up of ";
constexpr std::string_view kAggregateNames[] = {"avg", "sum", "min", "max", "last"};  // by Aggregate
constexpr std::pair<std::string_view, int64_t> kTimeUnits[] = {
    {"s", 1}, {"ms", kMillisPerSecond}, {"us", 1'000'000}, {"ns", 1'000'000'000}};
constexpr int64_t kTimeMsMax = int64_t{1} << 62;  // rows further from 1970 have no window

std::unexpected<Error> invalid(std::string detail) { return fail(Errc::invalid, std::move(detail)); }
std::string full_name(const Table& table) { return table.keyspace + "." + table.name; }
std::string cql_name(const std::string& keyspace, const std::string& table) {
  return quote_if_needed(keyspace) + "." + quote_if_needed(table);
}
void append(std::string& list, const std::string& text) { list += (list.empty() ? "" : ", ") + text; }

int64_t floor_divide(int64_t a, int64_t b) { return a / b - (a % b < 0 ? 1 : 0); }

bool has_column(const Table& table, const char* name, TypeKind kind) {
  const Column* column = table.find(name);
  return column != nullptr && column->kind == ColumnKind::regular && column->type->kind == kind;
}

// Also one that has been removed, or that an uplink fills.
bool is_rollup_table(const Table& table) {
  return has_column(table, kSamples, TypeKind::bigint) &&
         (rollup_seconds(table) != 0 || has_column(table, kTally, TypeKind::blob) ||
          table.options.comment.starts_with(kComment));
}

TypeKind exact_sum_kind(TypeKind of) {
  using enum TypeKind;
  if (of == tinyint || of == smallint || of == int_) return bigint;
  if (of == bigint) return varint;
  return of == float_ ? double_ : of;
}

// The target's column for that aggregate of a source's column; no type: there can be none.
Column kept_column(const Table& source, const Column& of, Aggregate aggregate, bool exact) {
  Column kept{.name = of.name + "_" + std::string(kAggregateNames[static_cast<size_t>(aggregate)])};
  if (of.name == kTally && is_rollup_table(source)) return kept;
  if (aggregate == Aggregate::last ? of.type->is_multi_cell() : !is_number(*of.type)) return kept;
  kept.type = of.type;
  if (aggregate == Aggregate::avg) kept.type = native_type(TypeKind::double_);
  if (aggregate == Aggregate::sum) kept.type = native_type(exact ? exact_sum_kind(of.type->kind) : TypeKind::double_);
  return kept;
}

bool is_calendar_time(const Column& column) {
  return column.type->kind == TypeKind::timestamp || column.type->kind == TypeKind::timeuuid;
}
bool is_bigint(const Column& column) { return column.type->kind == TypeKind::bigint; }

// The source's series, and last its time. `target` may be null.
Result<std::vector<Column>> window_key(const Table& source, const Table* target, const std::string& wished) {
  const std::vector<Column>& columns = source.clustering;
  const auto named = [&columns](const std::string& name) {
    return std::ranges::find_if(
        columns, [&](const Column& one) { return one.name == name && (is_calendar_time(one) || is_bigint(one)); });
  };
  auto time = named(wished);
  if (!wished.empty() && time == columns.end())
    return invalid(full_name(source) + " has no clustering column " + wished +
                   " of type timestamp, timeuuid or bigint");
  if (time == columns.end() && target != nullptr && !target->clustering.empty()) {
    time = named(target->clustering.back().name);
    const size_t key_size = source.partition_key.size() + static_cast<size_t>(time - columns.begin()) + 1;
    if (key_size != target->partition_key.size() + target->clustering.size()) time = columns.end();
  }
  if (time == columns.end()) time = std::ranges::find_if(columns, is_calendar_time);
  if (time == columns.end() && std::ranges::count_if(columns, is_bigint) > 1)
    return invalid(full_name(source) + " has several bigint clustering columns: name the one with the time by --time");
  if (time == columns.end()) time = std::ranges::find_if(columns, is_bigint);
  if (time == columns.end())
    return invalid(full_name(source) +
                   " has no clustering column of type timestamp, timeuuid or bigint to define the windows");
  std::vector<Column> key = source.partition_key;
  key.insert(key.end(), columns.begin(), time + 1);
  return key;
}

int64_t noted_ticks(const Table& target) {
  const auto found = target.options.extensions.find(kRollupExtension);
  if (found == target.options.extensions.end()) return kMillisPerSecond;
  ByteReader in(found->second);
  (void)in.unsigned_vint();
  const auto ticks = static_cast<int64_t>(in.unsigned_vint());
  return std::ranges::count(kTimeUnits, ticks, [](const auto& unit) { return unit.second; }) != 0 ? ticks
                                                                                                  : kMillisPerSecond;
}

Result<int64_t> wished_ticks(const RollupWish& wish, const Column& time, const Table* target) {
  const int64_t before = target != nullptr ? noted_ticks(*target) : kMillisPerSecond;
  if (wish.time_unit.empty()) return before;
  if (!is_bigint(time)) return invalid("a time unit applies only to a bigint column, and " + time.name + " is none");
  for (const auto& [name, ticks] : kTimeUnits)
    if (name == wish.time_unit) return ticks;
  return invalid("the time unit must be s, ms, us or ns, not " + wish.time_unit);
}

Status check_target(const Table& target, const std::vector<Column>& key) {
  const std::vector<const Column*> columns = target.star();
  bool fits = target.partition_key.size() + target.clustering.size() == key.size() &&
              has_column(target, kSamples, TypeKind::bigint);
  for (size_t i = 0; fits && i < key.size(); ++i)
    fits =
        i + 1 < key.size() ? same_type(*columns[i]->type, *key[i].type) : columns[i]->type->kind == TypeKind::timestamp;
  if (fits) return {};
  return invalid(
      full_name(target) +
      " cannot be the target: it needs the source's key columns up to the time column, and a column samples bigint");
}

std::string create_target(const Table& source, const std::vector<Column>& key, const RollupWish& wish, bool exact) {
  std::string columns, partition, clustering, order;
  for (const Column& column : key) {
    const std::string name = quote_if_needed(column.name);
    append(columns, name + " " + (&column == &key.back() ? "timestamp" : to_cql(*column.type)));
    append(column.kind == ColumnKind::partition_key ? partition : clustering, name);
    if (column.kind == ColumnKind::clustering) append(order, name + (column.descending ? " DESC" : " ASC"));
  }
  if (exact) append(columns, std::string(kTally) + " blob");
  return "CREATE TABLE IF NOT EXISTS " + cql_name(wish.keyspace, wish.target()) + " (" + columns + ", " + kSamples +
         " bigint, PRIMARY KEY ((" + partition + "), " + clustering + ")) WITH CLUSTERING ORDER BY (" + order +
         ") AND comment = '" + kComment + source.name + "'";
}

Result<std::string> wished_columns(const Table& source, const RollupWish& wish, bool exact) {
  for (const std::string& name : wish.columns)
    if (const Column* column = source.find(name); column == nullptr || column->kind != ColumnKind::regular)
      return invalid(full_name(source) + " has no column " + name +
                     " that is a regular column (not a key or static column)");
  std::string columns;
  for (const std::string& word : wish.keep) {
    const auto aggregate = static_cast<size_t>(std::ranges::find(kAggregateNames, word) - kAggregateNames);
    if (aggregate == std::size(kAggregateNames))
      return invalid("a roll-up supports avg, sum, min, max and last, not " + word);
    for (const Column& column : source.regulars) {
      const Column kept = kept_column(source, column, static_cast<Aggregate>(aggregate), exact);
      const bool is_wished = wish.columns.empty() || std::ranges::count(wish.columns, column.name) > 0;
      if (kept.type && is_wished) append(columns, quote_if_needed(kept.name) + " " + to_cql(*kept.type));
    }
  }
  if (columns.empty()) return invalid(full_name(source) + " has no column that these aggregates apply to");
  return columns;
}

// The source's columns that the target has aggregates of, with the cells of those. Returns the names of the target's columns.
std::string find_inputs(Rollup& rollup, const Table& target) {
  const Table& source = *rollup.source;
  std::string names = kSamples;
  size_t cell = 1;
  for (const Column& column : source.regulars) {
    Rollup::Input input{.name = column.name, .type = column.type, .cell = 0, .mean_of = {}, .outputs = {}};
    for (size_t i = 0; i < std::size(kAggregateNames); ++i) {
      const auto aggregate = static_cast<Aggregate>(i);
      const Column kept = kept_column(source, column, aggregate, true), *there = target.find(kept.name);
      if (!kept.type || there == nullptr || there->kind != ColumnKind::regular) continue;
      const bool is_double_sum = aggregate == Aggregate::sum && there->type->kind == TypeKind::double_;
      if (!is_double_sum && !same_type(*there->type, *kept.type)) {
        rollup.caveat = "its column " + kept.name + " is " + to_cql(*there->type) + " but the source needs " +
                        to_cql(*kept.type) + ", so it is not filled. Save its rows, drop " + full_name(target) +
                        " and add the roll-up again";
        continue;
      }
      append(names, quote_if_needed(kept.name));
      input.outputs.push_back({aggregate, there->type, cell++});
    }
    constexpr std::string_view kMean = "_avg";
    if (is_rollup_table(source) && column.name.ends_with(kMean) && column.type->kind == TypeKind::double_)
      input.mean_of = column.name.substr(0, column.name.size() - kMean.size());
    if (!input.outputs.empty()) rollup.inputs.push_back(std::move(input));
  }
  if (rollup.has_tally) append(names, kTally);
  return names;
}

// The selection of select_rows after its first cell, and the places of those cells.
std::string place_source_cells(Rollup& rollup) {
  const Table& source = *rollup.source;
  std::string selection;
  size_t cells = 1;
  const auto add = [&](const std::string& selector) {
    selection += ", " + selector;
    return cells++;
  };
  for (size_t i = rollup.series_columns - source.partition_key.size(); i < source.clustering.size(); ++i)
    rollup.key_cells = add(quote_if_needed(source.clustering[i].name));
  if (is_rollup_table(source)) {
    rollup.source_samples = add(kSamples);
    if (has_column(source, kTally, TypeKind::blob)) rollup.source_tally = add(kTally);
  }
  for (Rollup::Input& input : rollup.inputs) {
    const std::string name = quote_if_needed(input.name);
    input.cell = add(name);
    add("writetime(" + name + ")");
    add("ttl(" + name + ")");
  }
  return selection;
}

// The default limit would let a day of writes fill a small disk. If the log drops unread changes, the roll-up scans its source instead.
std::string change_log_option(uint64_t disk_bytes) {
  constexpr uint64_t kShareOfDisk = 32, kBytesLeast = 1u << 20;
  const uint64_t max_bytes = std::max(disk_bytes / kShareOfDisk, kBytesLeast);
  if (max_bytes >= ChangeLogBounds{}.max_bytes) return "true";
  return "{'enabled': true, 'max_bytes': " + std::to_string(max_bytes) + "}";
}

}  // namespace

bool is_number(const Type& type) {
  using enum TypeKind;
  constexpr TypeKind kNumbers[] = {tinyint, smallint, int_, bigint, varint, float_, double_, decimal};
  return std::ranges::find(kNumbers, type.kind) != std::end(kNumbers);
}

Bytes number_bytes(int64_t number) {
  Bytes bytes;
  ByteWriter(bytes).big(number);
  return bytes;
}
int64_t number_in(const std::optional<Bytes>& bigint) { return bigint ? ByteReader(*bigint).big<int64_t>() : 0; }

std::string RollupWish::target() const { return table + "_" + std::to_string(every_seconds) + "s"; }
std::string rollup_source(const Table& target) { return target.name.substr(0, target.name.rfind('_')); }

uint32_t rollup_seconds(const Table& target) {
  const auto found = target.options.extensions.find(kRollupExtension);
  if (found == target.options.extensions.end()) return 0;
  // A copy that was restored under another name is an ordinary table.
  const uint64_t every = ByteReader(found->second).unsigned_vint();
  return target.name.ends_with("_" + std::to_string(every) + "s") ? static_cast<uint32_t>(every) : 0;
}

TableRef with_rollup_note(const Table& target, uint32_t every, int64_t ticks_per_second) {
  auto noted = std::make_shared<Table>(target);
  noted->options.extensions.erase(kRollupExtension);
  if (every == 0) return noted;
  ByteWriter out(noted->options.extensions[kRollupExtension]);
  out.unsigned_vint(every);
  if (ticks_per_second != kMillisPerSecond) out.unsigned_vint(static_cast<uint64_t>(ticks_per_second));
  return noted;
}

Result<RollupSetup> rollup_setup(const Schema& schema, const RollupWish& wish, bool exact, uint64_t disk_bytes) {
  const TableRef source = schema.table(wish.keyspace, wish.table), target = schema.table(wish.keyspace, wish.target());
  if (!source) return invalid("there is no table " + wish.keyspace + "." + wish.table);
  if (wish.every_seconds < 1 || wish.every_seconds > kRollupSecondsMax)
    return invalid("a roll-up's window must be between one second and one day long");
  if (const int64_t ttl_s = source->options.default_time_to_live;
      ttl_s != 0 && ttl_s <= static_cast<int64_t>(wish.every_seconds))
    return invalid("rows of " + full_name(*source) + " expire after " + std::to_string(ttl_s) +
                   " s, before their window ends: use shorter windows, or a longer default_time_to_live");
  TRY(const std::vector<Column> key, window_key(*source, target.get(), wish.time));
  RollupSetup setup;
  const auto first_time = std::ranges::find_if(source->clustering, is_calendar_time);
  if (first_time == source->clustering.end() || first_time->name != key.back().name)
    setup.new_feature = "a roll-up by the column " + key.back().name;
  TRY_STATUS(check_change_log(*source, schema));
  if (target) TRY_STATUS(check_target(*target, key));
  TRY(const std::string columns, wished_columns(*source, wish, exact));
  TRY(setup.ticks_per_second, wished_ticks(wish, key.back(), target.get()));
  setup.statements = {create_target(*source, key, wish, exact),
                      "ALTER TABLE " + cql_name(wish.keyspace, wish.target()) + " ADD IF NOT EXISTS (" + columns + ")"};
  if (!schema.table(wish.keyspace, change_log_name(wish.table)))
    setup.statements.push_back("ALTER TABLE " + cql_name(wish.keyspace, wish.table) +
                               " WITH cdc = " + change_log_option(disk_bytes));
  return setup;
}

Result<Rollup> Rollup::of(const Schema& schema, const TableRef& target, bool exact) {
  const TableRef source = schema.table(target->keyspace, rollup_source(*target));
  if (!source) return invalid("there is no table " + target->keyspace + "." + rollup_source(*target));
  Rollup rollup;
  rollup.source = source;
  rollup.log = schema.table(source->keyspace, change_log_name(source->name));
  if (!rollup.log || !is_change_log(rollup.log->id))
    return invalid(full_name(*source) + " has no change log: enable it with ALTER TABLE ... WITH cdc = true");
  TRY(const std::vector<Column> key, window_key(*source, target.get(), ""));
  TRY_STATUS(check_target(*target, key));
  const uint32_t every = rollup_seconds(*target), source_every = rollup_seconds(*source);
  rollup.every_ms = every * kMillisPerSecond;
  rollup.has_time_unit = is_bigint(key.back());
  if (rollup.has_time_unit) rollup.ticks_per_second = noted_ticks(*target);
  rollup.series_columns = key.size() - 1;
  rollup.newest_first = key.back().descending;
  rollup.has_tally = exact && has_column(*target, kTally, TypeKind::blob);
  if (source_every != 0 && every % source_every != 0)
    rollup.caveat = "its windows are no multiple of the source's " + std::to_string(source_every) +
                    " s, so samples are counted in the wrong window. Use a multiple, or roll up the raw table";

  std::string series, of_series, window, of_window;
  for (size_t i = 0; i < key.size(); ++i) {
    const std::string there = quote_if_needed(target->star()[i]->name);
    window += there + ", ";
    of_window += (i == 0 ? "" : " AND ") + there + " = ?";
    if (i == rollup.series_columns) break;
    series += quote_if_needed(key[i].name) + ", ";
    of_series += quote_if_needed(key[i].name) + " = ? AND ";
  }
  const std::string results = find_inputs(rollup, *target), read = place_source_cells(rollup);
  size_t written = key.size() + (rollup.has_tally ? 2 : 1);
  std::string inputs_set, markers = "?";
  for (const Input& input : rollup.inputs) {
    inputs_set += ", writetime(" + quote_if_needed(input.name) + ")";
    written += input.outputs.size();
  }
  for (size_t i = 1; i < written; ++i) markers += ", ?";
  const std::string time = quote_if_needed(key.back().name);
  const std::string ticks = is_bigint(key.back()) ? time : "toUnixTimestamp(" + time + ")";
  const std::string log = " FROM " + cql_name(rollup.log->keyspace, rollup.log->name);
  const std::string of_stream = log + R"( WHERE "cdc$stream_id" = ?)";
  const std::string from = " FROM " + cql_name(source->keyspace, source->name);
  const std::string into = cql_name(target->keyspace, target->name);
  const std::string keys = "SELECT " + series + ticks;
  const std::string bound = key.back().type->kind == TypeKind::timeuuid ? "minTimeuuid((timestamp) ?)" : "?";
  rollup.select_streams = R"(SELECT "cdc$stream_id", "cdc$position")" + log + " PER PARTITION LIMIT 1";
  rollup.select_end = R"(SELECT "cdc$position")" + of_stream + R"( ORDER BY "cdc$position" DESC LIMIT 1)";
  rollup.select_changes = keys + R"(, "cdc$operation", "cdc$timestamp", "cdc$ttl")" + inputs_set + of_stream +
                          R"( AND "cdc$position" > ? AND "cdc$position" <= ?)";
  rollup.select_keys = keys + from;
  rollup.select_rows =
      "SELECT " + ticks + read + from + " WHERE " + of_series + time + " >= " + bound + " AND " + time + " < " + bound;
  rollup.select_window = "SELECT " + results + ", writetime(samples) FROM " + into + " WHERE " + of_window;
  rollup.insert_window =
      "INSERT INTO " + into + " (" + window + results + ") VALUES (" + markers + ") USING TIMESTAMP ?";
  return rollup;
}

std::optional<int64_t> Rollup::window_of(int64_t ticks) const {
  const int64_t second = floor_divide(ticks, ticks_per_second), every = every_ms / kMillisPerSecond;
  // The whole window must be within the range of both the ticks and the milliseconds.
  const int64_t second_max = std::min(kTimeMsMax / kMillisPerSecond, INT64_MAX / ticks_per_second - every);
  if (second > second_max || second < -second_max) return std::nullopt;
  return floor_divide(second, every) * every_ms;
}

std::pair<int64_t, int64_t> Rollup::ticks_of(int64_t beginning_ms) const {
  return {beginning_ms / kMillisPerSecond * ticks_per_second,
          (beginning_ms + every_ms) / kMillisPerSecond * ticks_per_second};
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

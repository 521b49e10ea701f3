// Key columns of source and target are matched by their places, the others by their names.
#include "core/features/rollup/rollup_plan.h"

#include <algorithm>

#include "core/base/checksum.h"
#include "core/base/fields.h"
#include "core/data/change_log.h"
#include "core/data/identifier.h"
#include "core/data/rollup_note.h"
#include "core/features/rollup/rollup_key.h"
#include "core/series/tags.h"

namespace ringlet {
namespace {

constexpr uint8_t kCursorsVersion = 1;
constexpr int64_t kTimeMsMax = int64_t{1} << 62;  // rows further from 1970 have no window

std::string full_name(const Table& table) { return table.keyspace + "." + table.name; }
std::string cql_name(const std::string& keyspace, const std::string& table) {
  return quote_if_needed(keyspace) + "." + quote_if_needed(table);
}
void append(std::string& list, const std::string& text) { list += (list.empty() ? "" : ", ") + text; }

int64_t floor_divide(int64_t a, int64_t b) { return a / b - (a % b < 0 ? 1 : 0); }

bool is_bigint(const Column& column) { return column.type->kind == TypeKind::bigint; }

Result<int64_t> wished_ticks(const RollupWish& wish, const Column& time, int64_t before) {
  if (wish.time_unit.empty()) return before;
  if (!is_bigint(time)) return invalid("a time unit applies only to a bigint column, and " + time.name + " is none");
  for (const auto& [name, ticks] : kRollupTimeUnits)
    if (name == wish.time_unit) return ticks;
  return invalid("the time unit must be s, ms, us or ns, not " + wish.time_unit);
}

bool has_tally_column(const Table& table) {
  const Column* column = table.find(series::kTallyColumn);
  return column != nullptr && column->kind == ColumnKind::regular && column->type->kind == TypeKind::blob;
}

std::string series_clause(const series::SeriesOption& option) {
  std::string entries;
  for (const auto& [entry, names] : series::series_option_map(option)) {
    append(entries, "'" + entry + "': '");
    for (const char letter : names) entries.append(letter == '\'' ? 2 : 1, letter);
    entries += '\'';
  }
  return entries.empty() ? "" : " AND series = {" + entries + "}";
}

std::string create_target(const Table& source, const WindowKey& key, const RollupWish& wish, FormatVersion format) {
  std::string columns, partition, clustering, order;
  for (const Column& column : key.target_columns()) {
    const std::string name = quote_if_needed(column.name);
    append(columns, name + " " + to_cql(*column.type));
    append(column.kind == ColumnKind::partition_key ? partition : clustering, name);
    if (column.kind == ColumnKind::clustering) append(order, name + (column.descending ? " DESC" : " ASC"));
  }
  if (format >= kRollupExactFormat) append(columns, std::string(series::kTallyColumn) + " blob");
  return "CREATE TABLE IF NOT EXISTS " + cql_name(wish.keyspace, wish.target()) + " (" + columns + ", " +
         series::kSamplesColumn + " bigint, PRIMARY KEY ((" + partition + "), " + clustering +
         ")) WITH CLUSTERING ORDER BY (" + order + ") AND comment = '" + series::kRollupCommentStart + source.name +
         "'" + (format >= kRollupSeriesFormat ? series_clause(inherited_series_option(source, key)) : "");
}

Result<AggregateSet> wished_aggregates(const RollupWish& wish) {
  AggregateSet keep;
  for (const std::string& word : wish.keep) {
    const auto aggregate = static_cast<size_t>(std::ranges::find(kAggregateNames, word) - kAggregateNames.begin());
    if (aggregate == kAggregateNames.size())
      return invalid("a roll-up supports avg, sum, min, max and last, not " + word);
    keep.set(aggregate);
  }
  return keep;
}

// A roll-up that takes all columns goes on doing so unless the wish names every column that it has: naming fewer only adds aggregates.
Result<RollupDefinition> wished_definition(const Table& source, const Table* target, const Column& time,
                                           const RollupWish& wish, FormatVersion format) {
  const RollupDefinition before = target != nullptr ? rollup_definition(*target) : RollupDefinition{};
  RollupDefinition definition{.every_seconds = static_cast<uint32_t>(wish.every_seconds)};
  TRY(definition.keep, wished_aggregates(wish));
  TRY(definition.ticks_per_second, wished_ticks(wish, time, before.ticks_per_second));
  definition.scope = wish.columns.empty() ? ColumnScope::all : ColumnScope::chosen;
  if (before.scope != ColumnScope::all) return definition;
  const auto is_named = [&wish](const std::string& name) { return std::ranges::count(wish.columns, name) > 0; };
  if (wish.columns.empty()) {
    definition.keep |= before.keep;
  } else if (!std::ranges::all_of(column_coverage(source, *target, format).aggregated(), is_named)) {
    definition.scope = ColumnScope::all;
    definition.keep = before.keep;
  }
  return definition;
}

// The order decides the columns' ids, which a restore into a table that was created again compares.
Result<std::string> wished_columns(const Table& source, const std::vector<KeptColumn>& all, const RollupWish& wish) {
  for (const std::string& name : wish.columns)
    if (const Column* column = source.find(name); column == nullptr || column->kind < ColumnKind::static_)
      return invalid(full_name(source) + " has no column " + name + " that is a regular or static column");
  std::set<ColumnId> fields;  // any column stands for its whole field
  for (const KeptColumn& kept : all)
    if (wish.columns.empty() || std::ranges::count(wish.columns, kept.source->name) > 0) fields.insert(kept.field->id);
  std::string columns;
  const auto add = [&](std::string_view aggregate) {
    for (const KeptColumn& kept : all)
      if ((kept.aggregate ? kAggregateNames[static_cast<size_t>(*kept.aggregate)] : "") == aggregate &&
          fields.contains(kept.field->id))
        append(columns, kept.definition());
  };
  for (const std::string& word : wish.keep) add(word);
  if (columns.empty()) return invalid(full_name(source) + " has no column that these aggregates apply to");
  add("");  // the tags
  return columns;
}

std::string type_caveat(const KeptColumn& kept) {
  const bool is_kept = kept.state == KeptColumn::State::present;
  return kept.caveat +
         (is_kept ? ", so the values go to "
                  : ", so it is not filled. Run `ringlet rollup add` again to keep the values in ") +
         quote_if_needed(kept.name);
}

Rollup::Input& input_for(Rollup& rollup, const KeptColumn& kept) {
  std::vector<size_t> reads;
  for (const Column* column : kept.reads) {
    const auto found = std::ranges::find(rollup.reads, column, &Rollup::Read::column);
    reads.push_back(static_cast<size_t>(found - rollup.reads.begin()));
    if (found == rollup.reads.end())
      rollup.reads.push_back(
          {.column = column, .mean_of = rollup.description.is_rollup ? averaged_column(*column) : std::nullopt});
  }
  // The numbers of a text column's field are counted apart from its texts. The suffix is frozen.
  const std::string name = kept.source->name + (std::ranges::count(kept.reads, kept.source) > 0 ? "" : "::numbers");
  if (rollup.inputs.empty() || rollup.inputs.back().column != kept.source || rollup.inputs.back().reads != reads)
    rollup.inputs.push_back({.name = name,
                             .column = kept.source,
                             .reads = std::move(reads),
                             .bit = std::ranges::min(kept.reads, {}, &Column::id)->id.raw});
  return rollup.inputs.back();
}

// The source's columns that the target has aggregates of, with the cells of those. Returns the names of the target's columns.
std::string find_inputs(Rollup& rollup, const std::vector<KeptColumn>& all) {
  std::string names = series::kSamplesColumn;
  size_t cell = 1;
  for (const KeptColumn& kept : all) {
    if (!kept.caveat.empty() && kept.state != KeptColumn::State::dropped) rollup.caveat = type_caveat(kept);
    if (!kept.aggregate || kept.state != KeptColumn::State::present) continue;
    append(names, quote_if_needed(kept.name));
    input_for(rollup, kept).outputs.push_back({*kept.aggregate, kept.type, cell++});
  }
  if (rollup.has_tally) append(names, series::kTallyColumn);
  return names;
}

std::string markers(size_t count) {
  std::string list;
  for (size_t i = 0; i < count; ++i) append(list, "?");
  return list;
}

struct KeyLists {
  std::string series, of_series;  // of the source; each ends with a separator
  std::string window, of_window;  // of the target, with the time last
};

KeyLists plan_key(Rollup& rollup, const WindowKey& key, const Table& target) {
  KeyLists lists;
  rollup.series_columns = key.leading.size() + key.trailing.size();
  for (const Column* column : key.leading) {
    lists.series += quote_if_needed(column->name) + ", ";
    lists.of_series += quote_if_needed(column->name) + " = ? AND ";
  }
  for (const Column* column : key.trailing) {
    lists.series += quote_if_needed(column->name) + ", ";
    rollup.trailing_cells.push_back(size_t{1} + column->position - key.time->position);
  }
  series::Columns columns = target.star();
  columns.resize(rollup.series_columns + 1);
  const auto time = columns.begin() + std::ssize(key.leading);
  std::rotate(time, time + 1, columns.end());
  for (const Column* column : columns) {
    lists.window += quote_if_needed(column->name) + ", ";
    lists.of_window += (lists.of_window.empty() ? "" : " AND ") + quote_if_needed(column->name) + " = ?";
  }
  return lists;
}

// " ORDER BY" with the clustering columns up to `time`, so that it is descending or ascending.
std::string order_by_time(const Table& table, const Column& time, bool descends) {
  std::string order;
  for (const Column& column : std::span(table.clustering).first(time.position + size_t{1}))
    append(order,
           quote_if_needed(column.name) + (column.descending != (time.descending != descends) ? " DESC" : " ASC"));
  return " ORDER BY " + order;
}

void plan_stored_windows(Rollup& rollup, const KeyLists& lists) {
  const Table& target = *rollup.target;
  const series::Columns columns = target.star();
  const Column& time = *columns[rollup.leading_columns()];
  std::string where = " WHERE ";
  for (const Column* column : std::span(columns).first(rollup.leading_columns()))
    where += quote_if_needed(column->name) + " = ? AND ";
  where += quote_if_needed(time.name) + " >= ? AND " + quote_if_needed(time.name) + " <= ?";
  rollup.select_all_windows =
      "SELECT " + lists.window.substr(0, lists.window.size() - 2) + " FROM " + rollup.target_name;
  rollup.select_windows = rollup.select_all_windows + where;
  rollup.select_first_window = rollup.select_windows + order_by_time(target, time, false) + " LIMIT 1";
  rollup.select_last_window = rollup.select_windows + order_by_time(target, time, true) + " LIMIT 1";
}

// `bound` is the term for a time in ticks.
void plan_earlier_readings(Rollup& rollup, const WindowKey& key, const std::string& bound) {
  series::Columns columns = key.leading;
  columns.insert(columns.end(), key.trailing.begin(), key.trailing.end());
  std::string own, any;
  for (size_t i = 0; i < columns.size(); ++i) {
    const std::string is_given = quote_if_needed(columns[i]->name) + " = ? AND ";
    own += is_given;
    if (rollup.description.is_bucket(*columns[i])) continue;
    any += is_given;
    rollup.identity_cells.push_back(i);
  }
  const std::string time = quote_if_needed(key.time->name), before = time + " < " + bound;
  const std::string select =
      "SELECT " + time + " FROM " + cql_name(rollup.source->keyspace, rollup.source->name) + " WHERE ";
  // Backward, because housekeeping leaves its tombstones at the series' beginning.
  rollup.select_earlier =
      select + own + before + order_by_time(*rollup.source, *key.time, true) + " LIMIT 1 ALLOW FILTERING";
  if (own != any) rollup.select_earlier_elsewhere = select + any + before + " LIMIT 1 ALLOW FILTERING";
}

struct TagLists {  // each name follows a comma
  std::string in_source, in_target;
};

TagLists plan_tags(Rollup& rollup, const Table& target, const std::vector<KeptColumn>& all) {
  TagLists tags;
  std::string stored;
  for (const KeptColumn& kept : all) {
    if (kept.aggregate || kept.state != KeptColumn::State::present) continue;
    rollup.tags.push_back(kept.source);
    tags.in_source += ", " + quote_if_needed(kept.source->name);
    tags.in_target += ", " + quote_if_needed(kept.name);
    stored += quote_if_needed(kept.name) + ", writetime(" + quote_if_needed(kept.name) + "), ";
  }
  if (rollup.tags.empty()) return tags;
  const auto first_row = [](const Table& table) {
    std::string where;
    for (const Column& column : table.partition_key)
      where += (where.empty() ? " WHERE " : " AND ") + quote_if_needed(column.name) + " = ?";
    return " FROM " + cql_name(table.keyspace, table.name) + where + " LIMIT 1";
  };
  std::string partition;
  for (const Column& column : target.partition_key) append(partition, quote_if_needed(column.name));
  rollup.select_tags = "SELECT" + tags.in_source.substr(1) + first_row(*rollup.source);
  rollup.select_stored_tags = "SELECT " + stored + series::kSamplesColumn + first_row(target);
  rollup.insert_tags = "INSERT INTO " + cql_name(target.keyspace, target.name) + " (" + partition + tags.in_target +
                       ") VALUES (" + markers(target.partition_key.size() + rollup.tags.size()) + ") USING TIMESTAMP ?";
  return tags;
}

// `rollup add` sizes the log for the disk, but only a roll-up of all columns is sure to be repeated by a command that we can name.
std::string no_change_log(const Table& source, const Table& target) {
  const RollupDefinition definition = rollup_definition(target);
  const std::string command = definition.scope == ColumnScope::all
                                  ? "`" + rollup_add_command(target, definition.keep) + "`"
                                  : "the roll-up's `ringlet rollup add` command again";
  return full_name(source) + " has no change log: run " + command + ", or `ALTER TABLE " +
         cql_name(source.keyspace, source.name) + " WITH cdc = true`";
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
  for (size_t i = rollup.leading_columns() - source.partition_key.size(); i < source.clustering.size(); ++i)
    rollup.key_cells = add(quote_if_needed(source.clustering[i].name));
  if (rollup.description.is_rollup) {
    rollup.source_samples = add(series::kSamplesColumn);
    if (has_tally_column(source)) rollup.source_tally = add(series::kTallyColumn);
  }
  for (Rollup::Read& read : rollup.reads) {
    const std::string name = quote_if_needed(read.column->name);
    read.cell = add(name);
    add("writetime(" + name + ")");
    add("ttl(" + name + ")");
  }
  return selection;
}

// The selection of select_changes after the TTL.
std::string changed_cells(const Rollup& rollup) {
  std::string selection;
  for (const Column& column : std::span(rollup.source->clustering).last(rollup.key_cells))
    selection += ", " + quote_if_needed(column.name);
  for (const Rollup::Read& read : rollup.reads)
    selection += ", writetime(" + quote_if_needed(read.column->name) + "), " +
                 quote_if_needed("cdc$deleted_" + read.column->name);
  if (!rollup.takes_all_columns) return selection;
  for (const auto& column : rollup.coverage.missing) selection += ", writetime(" + quote_if_needed(column.name) + ")";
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

Bytes number_bytes(int64_t number) {
  Bytes bytes;
  ByteWriter(bytes).big(number);
  return bytes;
}
int64_t number_in(const std::optional<Bytes>& bigint) { return bigint ? ByteReader(*bigint).big<int64_t>() : 0; }

uint64_t row_hash(std::span<const std::optional<Bytes>> key_cells) {
  uint64_t hash = 0;
  for (const std::optional<Bytes>& cell : key_cells) hash = hash64(cell.value_or(Bytes()), hash);
  return hash;
}

std::string RollupWish::target() const { return table + "_" + std::to_string(every_seconds) + "s"; }

std::string add_columns_statement(const Table& target, const std::string& definitions) {
  return "ALTER TABLE " + cql_name(target.keyspace, target.name) + " ADD IF NOT EXISTS (" + definitions + ")";
}

Result<RollupWish> rollup_wish(const Schema& schema, const Table& target, FormatVersion format) {
  const RollupDefinition definition = rollup_definition(target);
  RollupWish wish{target.keyspace, rollup_source(target), definition.every_seconds};
  const TableRef source = schema.table(wish.keyspace, wish.table);
  if (!source) return invalid("there is no table " + wish.keyspace + "." + wish.table);
  TRY(const WindowKey key, window_key(*source, &target, ""));
  wish.time = key.time->name;
  for (const auto& [name, ticks] : kRollupTimeUnits)
    if (is_bigint(*key.time) && ticks == definition.ticks_per_second) wish.time_unit = name;
  const AggregateSet keep = column_coverage(*source, target, format).keep;
  for (size_t i = 0; i < kAggregateNames.size(); ++i)
    if (keep.test(i)) wish.keep.emplace_back(kAggregateNames[i]);
  if (definition.scope == ColumnScope::all) return wish;
  std::set<std::string> present, partial;
  for (const KeptColumn& kept : kept_columns(*source, target, definition, format))
    if (!kept.aggregate || keep.test(static_cast<size_t>(*kept.aggregate)))
      (kept.state == KeptColumn::State::present ? present : partial).insert(kept.source->name);
  // A column with other aggregates needs no mention, because the target's columns say what is kept.
  std::ranges::set_difference(present, partial, std::back_inserter(wish.columns));
  if (wish.columns.empty()) wish.columns.assign(present.begin(), present.end());
  return wish;
}

Result<RollupSetup> rollup_setup(const Schema& schema, const RollupWish& wish, FormatVersion format,
                                 uint64_t disk_bytes) {
  const TableRef source = schema.table(wish.keyspace, wish.table), target = schema.table(wish.keyspace, wish.target());
  if (!source) return invalid("there is no table " + wish.keyspace + "." + wish.table);
  if (target && rollup_seconds(*target) == 0 && target->options.extensions.contains(kSiteChargesExtension))
    return invalid("sites fill " + full_name(*target) +
                   " with their own roll-up: choose another window length, or remove the roll-up at the sites and drop "
                   "the table here");
  if (wish.every_seconds < 1 || wish.every_seconds > kRollupSecondsMax)
    return invalid("a roll-up's window must be between one second and one day long");
  if (const int64_t ttl_s = source->options.default_time_to_live;
      ttl_s != 0 && ttl_s <= static_cast<int64_t>(wish.every_seconds))
    return invalid("rows of " + full_name(*source) + " expire after " + std::to_string(ttl_s) +
                   " s, before their window ends: use shorter windows, or a longer default_time_to_live");
  TRY(const WindowKey key, window_key(*source, target.get(), wish.time));
  RollupSetup setup;
  const auto first_time = std::ranges::find_if(source->clustering, series::can_be_time);
  if (first_time == source->clustering.end() || first_time->name != key.time->name)
    setup.new_feature = "a roll-up by the column " + key.time->name;
  if (!key.trailing.empty()) {
    setup.new_feature = "a roll-up that keeps the values of " + key.trailing.front()->name + " apart";
    setup.new_format = kRollupSeriesFormat;
  }
  TRY_STATUS(check_change_log(*source, schema));
  TRY(setup.definition, wished_definition(*source, target.get(), *key.time, wish, format));
  // Only its names matter.
  const Table created{.keyspace = wish.keyspace, .name = wish.target(), .clustering = key.target_columns()};
  const Table& into = target ? *target : created;
  RollupDefinition naming = setup.definition;
  naming.keep |= *wished_aggregates(wish);
  TRY(const std::string columns, wished_columns(*source, kept_columns(*source, into, naming, format), wish));
  setup.statements = {create_target(*source, key, wish, format), add_columns_statement(into, columns)};
  if (!schema.table(wish.keyspace, change_log_name(wish.table)))
    setup.statements.push_back("ALTER TABLE " + cql_name(wish.keyspace, wish.table) +
                               " WITH cdc = " + change_log_option(disk_bytes));
  return setup;
}

Result<Rollup> Rollup::of(const Schema& schema, const TableRef& target, FormatVersion format) {
  const TableRef source = schema.table(target->keyspace, rollup_source(*target));
  if (!source) return invalid("there is no table " + target->keyspace + "." + rollup_source(*target));
  Rollup rollup;
  rollup.source = source;
  rollup.target = target;
  rollup.target_name = cql_name(target->keyspace, target->name);
  rollup.description = series::describe(*source);
  rollup.log = schema.table(source->keyspace, change_log_name(source->name));
  if (!rollup.log || !is_change_log(rollup.log->id)) return invalid(no_change_log(*source, *target));
  TRY(const WindowKey key, window_key(*source, target.get(), ""));
  const RollupDefinition definition = rollup_definition(*target);
  const uint32_t every = definition.every_seconds, source_every = rollup_seconds(*source);
  rollup.every_ms = every * kMillisPerSecond;
  rollup.has_time_unit = is_bigint(*key.time);
  if (rollup.has_time_unit) rollup.ticks_per_second = definition.ticks_per_second;
  rollup.newest_first = key.time->descending;
  rollup.has_tally = format >= kRollupExactFormat && has_tally_column(*target);
  if (source_every != 0 && every % source_every != 0)
    rollup.caveat = "its windows are no multiple of the source's " + std::to_string(source_every) +
                    " s, so samples are counted in the wrong window. Use a multiple, or roll up the raw table";
  if (!key.mixed.empty())
    rollup.caveat = "it combines the series that differ in " + key.mixed.front()->name +
                    ", which its key lacks. A new roll-up with another --every keeps them apart. If they are one "
                    "series, say so in the source's table option series";

  const KeyLists lists = plan_key(rollup, key, *target);
  const auto& [series, of_series, window, of_window] = lists;
  const std::vector<KeptColumn> kept = kept_columns(*source, *target, definition, format);
  const std::string results = find_inputs(rollup, kept), read = place_source_cells(rollup);
  const TagLists tags = plan_tags(rollup, *target, kept);
  rollup.coverage = column_coverage(*source, *target, format);
  size_t written = rollup.series_columns + 1 + (rollup.has_tally ? 2 : 1) + rollup.tags.size();
  for (const Input& input : rollup.inputs) written += input.outputs.size();
  rollup.takes_all_columns = definition.scope == ColumnScope::all;
  const std::string time = quote_if_needed(key.time->name);
  const std::string ticks = is_bigint(*key.time) ? time : "toUnixTimestamp(" + time + ")";
  const std::string log = " FROM " + cql_name(rollup.log->keyspace, rollup.log->name);
  const std::string of_stream = log + R"( WHERE "cdc$stream_id" = ?)";
  const std::string from = " FROM " + cql_name(source->keyspace, source->name);
  const std::string& into = rollup.target_name;
  rollup.key_selection = series + ticks;
  const std::string bound = key.time->type->kind == TypeKind::timeuuid ? "minTimeuuid((timestamp) ?)" : "?";
  rollup.select_streams = R"(SELECT "cdc$stream_id", "cdc$position")" + log + " PER PARTITION LIMIT 1";
  rollup.select_end = R"(SELECT "cdc$position")" + of_stream + R"( ORDER BY "cdc$position" DESC LIMIT 1)";
  rollup.select_changes = "SELECT " + rollup.key_selection + R"(, "cdc$operation", "cdc$timestamp", "cdc$ttl")" +
                          changed_cells(rollup) + of_stream + R"( AND "cdc$position" > ? AND "cdc$position" <= ?)";
  rollup.select_rows = "SELECT " + ticks + read + tags.in_source + from + " WHERE " + of_series + time +
                       " >= " + bound + " AND " + time + " < " + bound;
  rollup.select_window = "SELECT " + results + ", writetime(samples) FROM " + into + " WHERE " + of_window;
  rollup.insert_window = "INSERT INTO " + into + " (" + window + results + tags.in_target + ") VALUES (" +
                         markers(written) + ") USING TIMESTAMP ?";
  rollup.delete_window = "DELETE FROM " + into + " USING TIMESTAMP ? WHERE " + of_window;
  plan_stored_windows(rollup, lists);
  plan_earlier_readings(rollup, key, bound);
  return rollup;
}

const Rollup::Read* Rollup::value_of(const Input& input, const Cells& row) const {
  for (const size_t index : input.reads) {
    const Read& read = reads[index];
    if (row[read.cell] && (!row[read.cell]->empty() || !series::holds_numbers(*read.column->type))) return &read;
  }
  return nullptr;
}

void Rollup::complete_tags(const Cells& key, Cells& values) const {
  std::vector<BytesView> partition(source->partition_key.size());
  for (size_t i = 0; i < partition.size(); ++i)
    if (key[i]) partition[i] = *key[i];
  for (size_t i = 0; i < tags.size(); ++i)
    if (!values[i]) values[i] = series::tag_value(description, *tags[i], partition, {}, Seconds{});
}

std::optional<int64_t> Rollup::window_of(int64_t ticks) const {
  const int64_t second = floor_divide(ticks, ticks_per_second), every = every_ms / kMillisPerSecond;
  // The whole window must be within the range of both the ticks and the milliseconds.
  const int64_t second_max = std::min(kTimeMsMax / kMillisPerSecond, INT64_MAX / ticks_per_second - every);
  if (second > second_max || second < -second_max) return std::nullopt;
  return floor_divide(second, every) * every_ms;
}

int64_t Rollup::beginning_at(int64_t ms) const {
  return floor_divide(std::clamp(ms, -kTimeMsMax, kTimeMsMax), every_ms) * every_ms;
}

bool Rollup::is_beginning(int64_t ms) const {
  const int64_t second = ms / kMillisPerSecond, second_max = INT64_MAX / ticks_per_second;
  return second > -second_max && second < second_max && window_of(second * ticks_per_second) == ms;
}

std::vector<Bytes> Rollup::leading_cells(const Cells& key) const {
  std::vector<Bytes> cells;
  for (const std::optional<Bytes>& cell : std::span(key).first(leading_columns()))
    cells.push_back(cell.value_or(Bytes()));
  return cells;
}

std::pair<int64_t, int64_t> Rollup::ticks_of(int64_t beginning_ms) const {
  return {beginning_ms / kMillisPerSecond * ticks_per_second,
          (beginning_ms + every_ms) / kMillisPerSecond * ticks_per_second};
}

std::string Rollup::select_keys(const ColumnMarks& of_columns) const {
  std::string selection = key_selection;
  for (const auto& [column, mark, is_only_read] : coverage.covered)
    if (column->kind == ColumnKind::regular && of_columns.contains(mark))
      append(selection, "writetime(" + quote_if_needed(column->name) + ")");
  return "SELECT " + selection + " FROM " + cql_name(source->keyspace, source->name);
}

static void cursor_fields(Fields& f, std::map<TableId, RollupCursors>& by_target) {
  f.version(kCursorsVersion);
  f.list(by_target, [&f](auto& item) { f(item.first, item.second.log, item.second.positions); });
}

Bytes encode_rollup_cursors(const std::map<TableId, RollupCursors>& by_target) {
  return encode_record(by_target, cursor_fields);
}

Result<std::map<TableId, RollupCursors>> decode_rollup_cursors(BytesView bytes) {
  return decode_record<std::map<TableId, RollupCursors>>(bytes, cursor_fields, "metadata.db: the roll-up state");
}

}  // namespace ringlet

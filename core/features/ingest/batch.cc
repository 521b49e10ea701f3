// Points are kept as linked rows of converted values, and encoded only when their write timestamp is known. A series that is not
// plain (batch_plain.cc) is parsed and converted once per batch, and found again by its text.
#include "core/features/ingest/batch.h"

#include <algorithm>

#include "core/base/checksum.h"
#include "core/base/error_payload.h"
#include "core/base/murmur3.h"
#include "core/base/must.h"
#include "core/data/keys.h"
#include "core/data/text_value.h"
#include "core/features/ingest/advice.h"
#include "core/features/ingest/limits.h"
#include "core/features/ingest/schema/conversion.h"
#include "core/features/ingest/schema/names.h"
#include "core/query/write_admission.h"

namespace ringlet::ingest {
namespace {

constexpr size_t kPartitionBytes = 160;         // here and as a series of a block
constexpr size_t kMutationOverheadBytes = 352;  // more for a write in flight, unless the series is plain
constexpr size_t kTableBytes = 2048;
constexpr size_t kNamesSearchedMax = 64, kLayoutsKept = 32;
constexpr int64_t kMillisPerDay = 86'400'000;

int64_t divide_down(int64_t number, int64_t by) { return number / by - (number % by < 0 ? 1 : 0); }

std::string full_name(const Table& table) { return table.keyspace + "." + table.name; }

// Such hashes are added up, so that the order of tags and members does not matter.
uint64_t hash_of(std::string_view name, std::string_view value) { return hash64(value, hash64(name)); }

// A broker may restrict each device to its own topics, but a gateway may also publish for several devices on one.
bool is_hidden_by_topic(const Destination& to, std::string_view name, std::string_view value) {
  const auto level = std::ranges::find(to.tags, name, &Tag::name);
  return level != to.tags.end() && level->value != value;
}

// A rule that rejects unknown members rejects their whole message.
bool may_skip(const Layout& layout, const Destination& to, const Field& field) {
  if (field.value.kind != Value::Kind::json) return false;
  const Column* const column = layout.table->find(layout.column_name(field.name, false));
  if (column == nullptr) return to.unknown != UnknownNames::reject;
  return column->kind == ColumnKind::regular || column->kind == ColumnKind::static_;
}

std::unexpected<Error> missing_key(const Table& table, const Column& column) {
  return fail(Errc::invalid,
              "the point has no value for the key column " + excerpt(column.name) + " of " + full_name(table));
}

// `is_missing`: the table is only planned.
Status check_usable(const Schema& schema, const Identity& who, const Table& table, bool is_missing, bool may_create) {
  if (is_system_keyspace(table.keyspace))
    return fail(Errc::invalid, table.keyspace + " is a system keyspace, which takes no writes");
  if (is_missing && !may_create)
    return fail(Errc::invalid, "the table " + full_name(table) + " does not exist: create it");
  if (is_missing) return {};
  TRY_STATUS(check_may_write(schema, who, table));
  return check_takes_points(table);
}

}  // namespace

// A point's time in the forms that key columns have.
struct Batch::RowTime {
  RowTime(int64_t ns, const Layout& layout)
      : is_uuid(layout.time != nullptr && layout.time->type->kind == TypeKind::timeuuid) {
    const int64_t ms = divide_down(ns, kNanosPerMilli);
    store_big(timestamp, static_cast<uint64_t>(ms));
    store_big(nanos, static_cast<uint32_t>((ns % kNanosPerMilli + kNanosPerMilli) % kNanosPerMilli));
    if (layout.has_day) store_big(day, static_cast<uint32_t>(divide_down(ms, kMillisPerDay) + (int64_t{1} << 31)));
    if (is_uuid)  // a function of the time alone, so that a point that is sent again is the same row
      uuid = time_uuid(static_cast<uint64_t>(divide_down(ns, 100) + kUuidEpochOffsetTicks),
                       static_cast<uint64_t>(ns % 100 + 100));
  }
  BytesView time() const { return is_uuid ? uuid.bytes() : BytesView(timestamp, sizeof timestamp); }

  const bool is_uuid;
  char timestamp[8] = {}, nanos[4] = {}, day[4] = {};
  Uuid uuid;
};

void Batch::begin(Context context) {
  for (TableUse& use : store_.tables)
    if (!use.needs.is_missing && layouts_.size() < kLayoutsKept) layouts_.push_back(std::move(use.layout));
  if (context.schema != context_.schema) layouts_.clear();
  context_ = std::move(context);
  if (context_.guardrails != nullptr && context_.guardrails->bounds(Guardrail::column_value_size))
    context_.series = nullptr;  // its tags were not measured for this writer
  if (context_.series != nullptr) context_.series->begin_batch(context_.schema);
  store_.clear();
  collisions_.clear();
  repeats_.clear();
  blocks_.clear();
  mutations_.clear();
  last_table_ = nullptr;
  series_index_.clear(series_.size());
  series_.clear();
  keys_.clear();
  skipped_members_.clear();
  conflicts_ = {};
  lacks_arrivals_ = false;
}

size_t Batch::bytes() const {
  return kCopies * (store_.kept_bytes + store_.rows.size() * sizeof(Row) + store_.cells.size() * sizeof(Cell)) +
         2 * (series_.size() * sizeof(Series) + keys_.size() * sizeof(Slice)) +
         store_.partitions.size() * kPartitionBytes + store_.other_bytes;
}

bool Batch::is_full() const {
  if (bytes() >= context_.bytes_max || lacks_arrivals_) return true;
  return needs_reads() &&
         (store_.partitions.size() >= context_.read_partitions_max || collisions_.contested() >= kContestedPointsMax ||
          repeats_.possible() >= std::min(kPossibleRepeatsMax, context_.read_partitions_max));
}

void Batch::skip_member(uint32_t source, Error error) {
  store_.other_bytes += kRejectionBytes + error.detail.size();
  skipped_members_.push_back({source, std::move(error), table_});
}

bool Batch::add(const Destination& to, const Point& point, int64_t arrival_ns, uint32_t source) {
  if (context_.is_provisional && !point.time_ns) [[unlikely]]
    return true;
  const bool is_watched =
      point.time_ns &&
      (!to.topic.empty() ||
       (store_.points < kWatchedLinesMax && (*point.time_ns < kUnsetClockNanosMax || *point.time_ns % 1'000'000 != 0)));
  if (context_.series != nullptr && add_plain(to, point, arrival_ns, source))
    return !is_watched || check_own_time(to, arrival_ns);
  const uint32_t points_before = store_.points;  // a point that needs columns gets no row yet
  if (Status added = try_add(to, point, arrival_ns, source); !added) [[unlikely]] {
    reject(source, std::move(added).error(), table_);
    return false;
  }
  if (is_watched && store_.points > points_before && !check_own_time(to, arrival_ns)) return false;
  for (Error& misfit : misfits_) skip_member(source, std::move(misfit));
  return true;
}

void Batch::begin_point() {
  regulars_.clear();
  statics_.clear();
  columns_.begin_point();
  misfits_.clear();
  table_ = nullptr;
}

Status Batch::try_add(const Destination& to, const Point& point, int64_t arrival_ns, uint32_t source) {
  begin_point();
  TRY(const uint32_t index, series_of(to, point));
  const Series& series = series_[index];
  TableUse& use = *series.table;
  table_ = use.layout.table.get();
  key_.assign(keys_.begin() + series.first_key, keys_.begin() + series.first_key + std::ssize(use.layout.keys));
  for (uint32_t i = 0; i < series.regulars.count; ++i) {
    regulars_.push_back(store_.cells[series.regulars.first + i]);
    store_.other_bytes += kCopies * regulars_.back().value.size;
  }
  fields_name_key_ = false;
  const size_t bytes_before = store_.kept_bytes, cells_before = regulars_.size(),
               replacements_before = store_.replacements.size();
  TRY_STATUS(take_fields(use, to, point));
  if (!columns_.missing.empty()) [[unlikely]] {
    TRY_STATUS(check_key(use.layout));
    Status needed = columns_.record_needs(use);
    const bool lacks_only_members = series.is_complete && point.fields.front().value.kind == Value::Kind::json;
    const bool is_stored_in_part = context_.is_provisional && series.is_complete && !use.needs.is_missing;
    if (needed ? !is_stored_in_part : !lacks_only_members) return needed;
    if (!needed) misfits_.insert(misfits_.end(), columns_.missing.size(), needed.error());
    for (const Field& field : point.fields)
      if (std::ranges::find(columns_.missing, field.name, &NeededColumn::name) != columns_.missing.end())
        note_unstored(field);
  }
  if (regulars_.size() == cells_before && statics_.empty() && !misfits_.empty()) [[unlikely]]
    return fail(std::move(misfits_.front()));
  if (regulars_.size() == cells_before && statics_.empty() && store_.kept_bytes == bytes_before) [[unlikely]]
    return fail(Errc::invalid, "the point has no value for any column of " + full_name(*use.layout.table));
  if (!point.time_ns && use.layout.merges_milliseconds) arrival_ns = in_free_millisecond(*table_, arrival_ns);
  TRY_STATUS(add_row(index, point.time_ns.value_or(arrival_ns), source));
  if (!columns_.wanted.empty() && !use.needs.add(columns_.wanted)) [[unlikely]]
    store_.note(Notice::numbers_as_text, use);
  if (!point.time_ns && to.is_only_point && use.layout.ends_with_time &&
      key_[use.layout.key_index(*use.layout.time)].at == kNone)
    store_.replacements.resize(replacements_before);  // its row is new
  store_.partitions[last_partition_].fits_block &=
      store_.replacements.size() == replacements_before;  // it may need tombstones
  if (!to.table.empty() || may_share_key(series)) note_contested(to, point, series);
  if (point.time_ns ? to.is_replay : to.may_repeat) note_possible_repeat(series, to, point.time_ns.has_value());
  return {};
}

int64_t Batch::in_free_millisecond(const Table& table, int64_t arrival_ns) {
  lacks_arrivals_ = context_.arrivals == nullptr;
  if (lacks_arrivals_) return arrival_ns;
  uint64_t key_hash = hash64(table.id.bytes());
  for (const Slice part : key_)
    if (part.at != kNone) key_hash = hash64(store_.view(part), key_hash);
  return context_.arrivals->in_free_millisecond(key_hash, arrival_ns);
}

Status Batch::take_fields(TableUse& use, const Destination& to, const Point& point) {
  unstored_ = 0;
  for (size_t i = 0; i < point.fields.size(); ++i) {
    const Field& field = point.fields[i];
    if (to.sets_by_topic(field.name)) {
      if (is_hidden_by_topic(to, field.name, field.value.text)) unstored_ += hash_of(field.name, field.value.text);
    } else if (Status taken = take(use, to, field, i, false); !taken) [[unlikely]] {
      if (!may_skip(use.layout, to, field)) return taken;
      misfits_.push_back(std::move(taken).error());
      note_unstored(field);
    }
  }
  return {};
}

// A label that no column stores still tells series apart.
void Batch::note_unstored(const Field& field) {
  const Column unstored{.name = std::string(field.name), .type = native_type(natural_type(field.value))};
  if (field.value.kind == Value::Kind::json && is_label(unstored)) unstored_ += hash_of(field.name, field.value.text);
}

// For the point that was just added. A text column that it leaves empty may hold a tag of another series.
bool Batch::may_share_key(const Series& series) const {
  if (series.regulars.count > 0 || series.has_hidden_tag) return true;
  if (series.is_in_key) return false;
  const Cells cells = store_.rows[store_.partitions[last_partition_].rows.last].cells;
  const auto filled = std::span(store_.cells).subspan(cells.first, cells.count);
  const auto is_empty = [&](ColumnId id) { return std::ranges::find(filled, id, &Cell::column) == filled.end(); };
  return series.statics.count > 0 || std::ranges::any_of(series.table->layout.texts, is_empty);
}

Batch::Cells Batch::keep_static_tags(const Point& point, const Series& series) {
  std::vector<Cell> tags;
  for (uint32_t i = 0; !series.is_in_key && i < series.statics.count; ++i)
    tags.push_back(store_.cells[series.statics.first + i]);
  for (const Cell& member : std::span(store_.cells).subspan(static_fields_.first, static_fields_.count))
    if (point.series.empty() && is_label(*series.table->layout.table->find(member.column))) tags.push_back(member);
  return store_.keep(tags);
}

// For the point that was just added, whose key may not hold its whole series. A point that sets `nanos` itself keeps its row.
void Batch::note_contested(const Destination& to, const Point& point, const Series& series) {
  const Layout& layout = series.table->layout;
  const uint32_t row = store_.partitions[last_partition_].rows.last;
  if (!layout.ends_with_nanos || key_.back().at != kNone || store_.rows[row].as_written.size > 0) return;
  if (!point.time_ns && to.is_only_point) return;
  using Labels = BatchCollisions::Labels;
  const Labels labels = point.series.empty()                     ? Labels::members
                        : to.table.empty() || layout.is_standard ? Labels::own_tags
                                                                 : Labels::all_tags;
  const Cells static_tags = keep_static_tags(point, series);
  uint64_t origin = series.origin + unstored_;
  for (const Cell& tag : std::span(store_.cells).subspan(static_tags.first, static_tags.count))
    origin += hash64(store_.view(tag.value), tag.column.raw);
  collisions_.contest({row, last_partition_, series.regulars.count, static_tags, labels, origin});
}

// For the point that was just added. Only in a key that ends with the time are the rows of a series neighbours.
void Batch::note_possible_repeat(const Series& series, const Destination& to, bool has_time) {
  const Layout& layout = series.table->layout;
  if (layout.time == nullptr || layout.time->kind != ColumnKind::clustering) return;
  const uint32_t row = store_.partitions[last_partition_].rows.last;
  if (static_fields_.count > 0 || store_.rows[row].cells.count == series.regulars.count) return;
  BatchRepeats::PossibleRepeat point{
      row, last_partition_, series.regulars.count, store_.rows[row].position, to.may_be_outdated, has_time};
  if (!has_time && to.was_delivered) {
    point.found = BatchRepeats::Likeness::same;
    repeats_.add(point);
    return;
  }
  if (has_time) {
    point.contested = collisions_.labels_if_contested(row);
    repeats_.add(point);
    return;
  }
  const Table& table = *layout.table;
  if (layout.key_index(*layout.time) + (layout.ends_with_nanos ? 2 : 1) != layout.keys.size()) return;
  components_.clear();
  for (size_t i = table.partition_key.size(); i < layout.key_index(*layout.time); ++i) {
    if (key_[i].at == kNone) return;
    components_.push_back(store_.view(key_[i]));
  }
  point.series = store_.keep(make_position(table, components_));
  repeats_.add(point);
}

// For the point that was just added. False: it is rejected after all.
bool Batch::check_own_time(const Destination& to, int64_t arrival_ns) {
  if (collisions_.watch(last_partition_, to, arrival_ns)) return true;
  Partition& partition = store_.partitions[last_partition_];
  repeats_.forget_last(partition.rows.last);
  store_.reject_row(
      partition, partition.rows.last,
      with_advice(Errc::invalid, "an earlier object of the message has the same key and time", kSameRowAdvice));
  return false;
}

Result<uint32_t> Batch::series_of(const Destination& to, const Point& point) {
  const uint64_t hash = hash64(point.series) ^ (to.topic.empty() ? 0 : hash64(to.topic, hash64(to.key_values)));
  uint32_t& slot = series_index_.slot(series_, hash, [&](const Series& known) {
    return known.text == point.series && known.topic == to.topic && store_.view(known.key_values) == to.key_values;
  });
  if (slot != kNone && series_[slot].is_complete) return slot;
  Series series{hash, to.topic, point.series};
  TRY_STATUS(take_tags(to, series));
  series.origin += hash64(series_parser_.measurement());
  for (const Tag& tag : series_parser_.tags())
    if (std::ranges::find(to.tags, tag.name, &Tag::name) == to.tags.end())
      series.origin += hash_of(tag.name, tag.value);
  series.key_values = store_.keep(to.key_values);
  series.first_key = static_cast<uint32_t>(keys_.size());
  for (const Slice slice : key_) keys_.push_back(slice);
  series.regulars = store_.keep(regulars_);
  series.statics = store_.keep(statics_);
  if (slot == kNone) {
    slot = static_cast<uint32_t>(series_.size());
    series_.emplace_back();
  }
  series_[slot] = series;
  return slot;
}

// Fills key_, regulars_ and statics_. Of the origin, it adds only the tags that the topic hides.
Status Batch::take_tags(const Destination& to, Series& series) {
  TRY_STATUS(series_parser_.parse(series.text));
  for (const Tag& tag : series_parser_.tags()) {
    if (to.tags.empty() || !is_hidden_by_topic(to, tag.name, tag.value)) continue;
    series.has_hidden_tag = true;
    series.origin += hash_of(tag.name, tag.value);
  }
  TRY_STATUS(series_parser_.finish(to.tags));
  TableUse& use = table_of(to, series_parser_.measurement());
  table_ = use.layout.table.get();
  if (!use.usable) return use.usable;
  const Layout& layout = use.layout;
  key_.assign(layout.keys.size(), Slice{});
  const std::span<const Tag> tags = series_parser_.tags();
  for (size_t i = 0; i < tags.size(); ++i) TRY_STATUS(take(use, to, {tags[i].name, {.text = tags[i].value}}, i, true));
  for (size_t i = 0; i < key_.size(); ++i) {
    if (layout.keys[i].source != KeySource::series || key_[i].at != kNone) continue;
    scratch_.clear();
    append_series_key(tags, scratch_);
    key_[i] = store_.keep(scratch_);
    series.is_in_key = true;
  }
  series.table = &use;
  series.is_complete = columns_.missing.empty();
  return {};
}

TableUse& Batch::table_of(const Destination& to, std::string_view measurement) {
  const bool is_measured = to.table.empty();
  const std::string_view name = is_measured ? measurement : to.table;
  const auto matches = [&](const TableUse& use) { return use.measurement == name && use.keyspace == to.keyspace; };
  if (last_table_ != nullptr && matches(*last_table_)) return *last_table_;
  if (const auto known = std::ranges::find_if(store_.tables, matches); known != store_.tables.end())
    return *(last_table_ = &*known);
  return *(last_table_ = &open_table(to.keyspace, name, is_measured));
}

Layout Batch::layout_of(TableRef table) {
  const auto known = std::ranges::find(layouts_, table, &Layout::table);
  if (known == layouts_.end()) return Layout(std::move(table));
  Layout layout = std::move(*known);
  layouts_.erase(known);
  return layout;
}

TableUse& Batch::open_table(std::string_view keyspace, std::string_view name, bool is_measured) {
  const std::string in_cql = is_measured ? table_name(name) : std::string(name);
  const TableRef existing = schema().table(keyspace, in_cql);
  TableUse& use =
      store_.tables.emplace_back(layout_of(existing ? existing : standard_table(std::string(keyspace), in_cql)));
  use.index = static_cast<uint32_t>(store_.tables.size() - 1);
  use.keyspace = keyspace;
  use.measurement = name;
  use.needs = {use.layout.table, !existing};
  if (is_measured) use.usable = check_name(name, "measurement");
  if (use.usable) use.usable = check_usable(schema(), *context_.who, *use.layout.table, !existing, is_measured);
  store_.other_bytes += kTableBytes + name.size();
  return use;
}

// Some senders, such as Telegraf, change the order of the fields from line to line.
Status Batch::place_name(TableUse& use, std::string_view name, size_t place, bool is_tag) {
  std::vector<TableUse::Name>& names = is_tag ? use.tag_names : use.field_names;
  for (size_t later = place + 1; later < std::min(names.size(), place + kNamesSearchedMax); ++later) {
    if (!is_at(names, later, name)) continue;
    std::swap(names[place], names[later]);
    return {};
  }
  TRY_STATUS(check_name(name, is_tag ? "tag" : "field"));
  if (place >= names.size()) store_.other_bytes += (place + 1 - names.size()) * (kNameBytes + name.size());
  names.resize(std::max(names.size(), place + 1));
  const std::string column = use.layout.column_name(name, is_tag);
  TableUse::Name& placed = names[place] = {std::string(name), use.layout.table->find(column)};
  if (!is_tag) placed.numbers = use.layout.numbers_of(column);
  placed.is_outranked = !placed.numbers.empty() && placed.numbers.front() != placed.column;
  return {};
}

// Converts one tag or field, and adds it to the point's key, static cells or regular cells.
Status Batch::take(TableUse& use, const Destination& to, const Field& field, size_t place, bool is_tag) {
  std::vector<TableUse::Name>& names = is_tag ? use.tag_names : use.field_names;
  if (!is_at(names, place, field.name)) [[unlikely]]
    TRY_STATUS(place_name(use, field.name, place, is_tag));
  const Column* const column = names[place].column;
  if (column == nullptr) [[unlikely]]
    return take_unknown(use, to, field, names[place], is_tag);
  const Value& value = field.value;
  if (names[place].is_outranked) [[unlikely]]
    return take_with_siblings(use, to, field, names[place]);
  Slice kept = store_.keep_unconverted(value, column->type->kind, is_tag);
  if (kept.at == kNone) {
    if (is_missing_value(value, *column->type)) return {};
    if (!is_tag && is_number_in_text(*column, to, field)) return take_with_siblings(use, to, field, names[place]);
    Result<Bytes> bytes = convert(value, *column);
    if (!bytes && !is_tag && may_have_siblings(*column)) return take_with_siblings(use, to, field, names[place]);
    if (!bytes) return fail(std::move(bytes).error());
    kept = store_.keep(*bytes);
  }
  if (column->kind == ColumnKind::partition_key || column->kind == ColumnKind::clustering) {
    key_[use.layout.key_index(*column)] = kept;
    fields_name_key_ = true;
    return {};
  }
  if (context_.guardrails != nullptr) [[unlikely]]
    TRY_STATUS(context_.check_value_size(*column, kept.size));
  (column->kind == ColumnKind::regular ? regulars_ : statics_).push_back({column->id, kept});
  return {};
}

Status Batch::take_unknown(TableUse& use, const Destination& to, const Field& field, const TableUse::Name& name,
                           bool is_tag) {
  if (to.unknown == UnknownNames::ignore) {
    note_unstored(field);
    return {};
  }
  const Layout& layout = use.layout;
  if (to.unknown == UnknownNames::reject)
    return fail(with_advice(
        Errc::invalid, full_name(*layout.table) + " has no column " + excerpt(layout.column_name(field.name, is_tag)),
        kUnknownMemberAdvice));
  const bool is_per_series = layout.keys.front().source == KeySource::series && layout.table->has_clustering();
  const TypeKind type = to.charts_states ? natural_type_with_states(field.value) : natural_type(field.value);
  NeededColumn needed{layout.column_name(field.name, is_tag), is_tag ? TypeKind::text : type, is_tag && is_per_series};
  if (!is_tag && !can_add_column(*layout.table, needed.name, type)) return take_with_siblings(use, to, field, name);
  return columns_.plan_missing(use, std::move(needed), field.value);
}

// The checks of add_row(), for a point that first needs columns.
Status Batch::check_key(const Layout& layout) {
  const RowTime time(0, layout);
  const size_t partition_columns = layout.table->partition_key.size();
  TRY_STATUS(gather_key(layout, partition_columns, layout.keys.size(), time));
  TRY_STATUS(gather_key(layout, 0, partition_columns, time));
  scratch_.clear();
  return append_partition_key(*layout.table, components_, scratch_);
}

std::vector<TableNeeds> Batch::needs() const {
  std::vector<TableNeeds> all;
  for (const TableUse& use : store_.tables)
    if (!use.needs.columns.empty()) all.push_back(use.needs);
  return all;
}

// Fills components_ with the values of the key columns from `begin` to `end`.
Status Batch::gather_key(const Layout& layout, size_t begin, size_t end, const RowTime& time) {
  components_.clear();
  size_t bytes = 0;
  for (size_t i = begin; i < end; ++i) {
    const KeySource source = layout.keys[i].source;
    if (key_[i].at != kNone)
      components_.push_back(store_.view(key_[i]));
    else if (source == KeySource::time)
      components_.push_back(time.time());
    else if (source == KeySource::nanos || source == KeySource::day)
      components_.emplace_back(source == KeySource::nanos ? time.nanos : time.day, sizeof time.nanos);
    else
      return missing_key(*layout.table, *layout.keys[i].column);
    bytes += components_.back().size();
  }
  if (bytes > kClusteringBytesMax) return fail(Errc::invalid, "the point's key takes more than 65535 bytes");
  return {};
}

Result<uint32_t> Batch::partition_of(TableUse& use, const RowTime& time) {
  const Table& table = *use.layout.table;
  TRY_STATUS(gather_key(use.layout, 0, table.partition_key.size(), time));
  scratch_.clear();
  TRY_STATUS(append_partition_key(table, components_, scratch_));
  const size_t known = store_.partitions.size();
  const uint32_t bytes_before = store_.kept_bytes,
                 index = store_.find_partition(use, token_of(scratch_), store_.keep(scratch_));
  if (index < known)
    store_.kept_bytes = bytes_before;
  else
    store_.other_bytes += kMutationOverheadBytes;
  return index;
}

Status Batch::add_row(uint32_t series_index, int64_t time_ns, uint32_t source) {
  Series& series = series_[series_index];
  const Layout& layout = series.table->layout;
  const Table& table = *layout.table;
  const RowTime time(time_ns, layout);
  TRY_STATUS(gather_key(layout, table.partition_key.size(), layout.keys.size(), time));
  scratch_.clear();
  append_position(table, components_, scratch_);
  Row row{.source = source, .time_ns = time_ns};
  if (layout.has_named_clustering) row.as_written = store_.keep(clustering_as_written(table, components_));
  row.position = store_.keep(scratch_);

  uint32_t index = series.partition;
  if (index == kNone || fields_name_key_) {
    TRY(index, partition_of(*series.table, time));
    if (!fields_name_key_ && !layout.has_day) series.partition = index;
  }
  last_partition_ = index;
  Partition& partition = store_.partitions[index];
  if (layout.time != nullptr && layout.time->kind == ColumnKind::regular)  // first, so that a field of its name wins
    regulars_.insert(regulars_.begin(), {layout.time->id, store_.keep(time.time())});
  row.cells = store_.keep(regulars_);
  store_.link_point(*series.table, partition, row);
  if (std::exchange(partition.tagged_by, series_index) != series_index && series.statics.count > 0)
    store_.link(partition.statics, {.cells = series.statics});
  static_fields_ = store_.keep(statics_);
  if (static_fields_.count > 0) store_.link(partition.statics, {.cells = static_fields_});
  return {};
}

}  // namespace ringlet::ingest

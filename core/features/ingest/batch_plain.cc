// The part of Batch that adds plain points with the help of the series cache. A point is plain if its tags alone decide its partition,
// its time alone decides its position, all its fields fit regular columns, and nothing must be read before it is written.
//
// Always holds
//   - a plain point gives the same row as try_add() would, and any other point is left to that without a trace
#include "core/base/checksum.h"
#include "core/base/murmur3.h"
#include "core/data/keys.h"
#include "core/features/ingest/batch.h"
#include "core/features/ingest/schema/conversion.h"

namespace ringlet::ingest {
namespace {

// All that decides the meaning of a message's series, except for the keyspace. No line begins with a newline.
BytesView text_of_message_series(const Destination& to, const Point& point, Bytes& text) {
  text = '\n';
  ByteWriter out(text);
  out.u8(static_cast<uint8_t>(to.unknown));
  out.sized_bytes(to.table);
  out.sized_bytes(point.series);
  for (const Tag& tag : to.tags) {
    out.sized_bytes(tag.name);
    out.sized_bytes(tag.value);
  }
  return text;
}

bool is_plain_time(const Layout& layout, const Destination& to, const Point& point, bool is_in_key) {
  if (!layout.ends_with_nanos) return point.time_ns.has_value();
  return (to.table.empty() && (is_in_key || layout.texts.empty())) || (!point.time_ns && to.is_only_point);
}

}  // namespace

bool Batch::add_plain(const Destination& to, const Point& point, int64_t arrival_ns, uint32_t source) {
  SeriesCache& cache = *context_.series;
  const BytesView text = to.topic.empty() ? point.series : text_of_message_series(to, point, series_text_);
  if (to.may_repeat || to.is_replay || point.fields.empty() || text.size() > SeriesCache::kEntryBytesMax) return false;
  const uint64_t hash = hash64(text);
  SeriesCache::Entry* entry = cache.find(hash, to.keyspace, text);
  if (entry == nullptr) entry = learn_series(to, point, hash, text);
  if (entry == nullptr || entry->key_bytes == 0) return false;
  SeriesCache::Target& target = cache.target(*entry);
  if (std::exchange(target.batch, cache.batch()) != cache.batch()) target.use = table_of(to, target.measurement).index;
  TableUse& use = store_.tables[target.use];
  if (!use.usable || !is_plain_time(use.layout, to, point, entry->is_in_key)) return false;

  const uint32_t bytes_before = store_.kept_bytes, first_cell = static_cast<uint32_t>(store_.cells.size());
  if (!take_plain_fields(use, to, point)) [[unlikely]] {
    store_.kept_bytes = bytes_before;
    store_.cells.resize(first_cell);
    return false;
  }
  if (std::exchange(entry->batch, cache.batch()) != cache.batch()) {
    const Slice name = store_.keep(cache.name(*entry));
    entry->partition = store_.find_partition(use, entry->token, {name.at, entry->key_bytes});
    store_.partitions[entry->partition].tags = {name.at + entry->key_bytes + 1, name.size - entry->key_bytes - 1};
  }
  table_ = use.layout.table.get();
  last_partition_ = entry->partition;
  const int64_t time_ns = point.time_ns.value_or(arrival_ns);
  const Slice position = store_.make_room(use.layout.epoch_position.size());
  use.layout.store_time_position(time_ns, store_.bytes.data() + position.at);
  store_.link_point(use, store_.partitions[entry->partition],
                    {.position = position,
                     .cells = {first_cell, static_cast<uint32_t>(store_.cells.size()) - first_cell},
                     .source = source,
                     .time_ns = time_ns});
  return true;
}

[[gnu::always_inline]] inline bool Batch::take_plain_fields(TableUse& use, const Destination& to, const Point& point) {
  for (size_t i = 0; i < point.fields.size(); ++i) {
    const Field& field = point.fields[i];
    if (!is_at(use.field_names, i, field.name) && !place_name(use, field.name, i, false)) return false;
    const Column* const column = use.field_names[i].column;
    if (column == nullptr || column->kind != ColumnKind::regular) return false;
    if (to.sets_by_topic(field.name)) return false;
    const bool is_outranked = use.field_names[i].is_outranked;
    Slice kept = is_outranked ? Slice{} : store_.keep_unconverted(field.value, column->type->kind, false);
    if (kept.at == kNone) [[unlikely]] {
      if (is_outranked || is_number_in_text(*column, to, field)) {
        if (!take_plain_with_siblings(use, to, point, i)) return false;
        continue;
      }
      const Result<Bytes> bytes = convert(field.value, *column);
      if (!bytes || is_missing_value(field.value, *column->type)) return false;
      kept = store_.keep(*bytes);
    }
    store_.cells.emplace_back() = {column->id, kept};
  }
  return true;
}

// Beside a numeric column, most values need a read, so they are not converted twice.
bool Batch::take_plain_with_siblings(TableUse& use, const Destination& to, const Point& point, size_t place) {
  const TableUse::Name& name = use.field_names[place];
  if (!is_text(name.column->type->kind) && name.column->type->kind != TypeKind::boolean) return false;
  begin_point();
  const size_t before = store_.replacements.size();
  const bool is_taken =
      take_with_siblings(use, to, point.fields[place], name) && !regulars_.empty() && columns_.wanted.empty();
  const bool needs_read = store_.replacements.size() > before && (point.time_ns || !to.is_only_point);
  store_.replacements.resize(before);
  store_.keep(regulars_);
  return is_taken && !needs_read;
}

// Null: the series is rejected or lacks columns.
SeriesCache::Entry* Batch::learn_series(const Destination& to, const Point& point, uint64_t hash, BytesView text) {
  const uint32_t bytes_before = store_.kept_bytes;
  begin_point();
  Series series{hash, to.topic, point.series};
  SeriesCache::Entry* learned = nullptr;
  if (take_tags(to, series) && series.is_complete) {
    SeriesCache::Entry entry{.hash = hash, .is_in_key = series.is_in_key};
    if (make_plain_key(series)) {
      const size_t key_bytes = scratch_.size();
      entry.token = token_of(scratch_);
      scratch_ += series.table->layout.epoch_position.front();
      store_.append_statics(statics_, scratch_);
      if (text.size() + scratch_.size() <= SeriesCache::kEntryBytesMax)
        entry.key_bytes = static_cast<uint16_t>(key_bytes);
    }
    learned = &context_.series->insert(entry, to.keyspace, series.table->measurement, text,
                                       entry.key_bytes == 0 ? BytesView() : scratch_);
  }
  store_.kept_bytes = bytes_before;
  return learned;
}

// After take_tags(). Puts the partition key into scratch_, or returns false if the series is not plain.
bool Batch::make_plain_key(const Series& series) {
  const Layout& layout = series.table->layout;
  if (layout.epoch_position.empty() || series.has_hidden_tag || !regulars_.empty()) return false;
  if (!statics_.empty() && !layout.is_standard) return false;  // other series of the partition may have other tags
  components_.clear();
  for (size_t i = 0; i < key_.size(); ++i) {
    const bool is_set = key_[i].at != kNone;
    if (is_set != (i < layout.table->partition_key.size())) return false;
    if (is_set) components_.push_back(store_.view(key_[i]));
  }
  scratch_.clear();
  return append_partition_key(*layout.table, components_, scratch_).has_value();
}

}  // namespace ringlet::ingest

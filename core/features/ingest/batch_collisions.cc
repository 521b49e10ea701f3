// Contested rows move to the positions that shared_time.h chooses.
#include "core/features/ingest/batch_collisions.h"

#include <algorithm>
#include <cstdlib>

#include "core/base/must.h"
#include "core/data/keys.h"
#include "core/data/value.h"
#include "core/features/ingest/limits.h"

namespace ringlet::ingest {
namespace {

constexpr size_t kContestedBytes = 256;

void append_nanos(const Table& table, int32_t nanos, Bytes& position) {
  char bytes[sizeof nanos];
  store_big(bytes, static_cast<uint32_t>(nanos));
  const Column& column = table.clustering.back();
  append_ordered(*column.type, BytesView(bytes, sizeof bytes), column.descending, position);
}

bool holds_value(BytesView row, ColumnId column, BytesView value) {
  if (row.empty()) return false;
  RowReader reader(row);
  for (CellView cell; reader.next(cell);)
    if (cell.column == column) return cell.kind != CellKind::tombstone && cell.value == value;
  return false;
}

}  // namespace

// A position without its last component, which has a fixed size.
BytesView millisecond_of(const Table& table, BytesView position) {
  Bytes nanos;
  append_nanos(table, 0, nanos);
  return position.substr(0, position.size() - std::min(position.size(), nanos.size()));
}

std::optional<int32_t> nanos_of(const Table& table, BytesView position) {
  const Column& column = table.clustering.back();
  ByteReader in(position.substr(millisecond_of(table, position).size()));
  const Result<Bytes> bytes = read_ordered(*column.type, column.descending, in);
  if (!bytes || bytes->size() != sizeof(int32_t)) return std::nullopt;
  return load_big<int32_t>(bytes->data());
}

void BatchCollisions::clear() {
  contested_.clear();
  watched_.clear();
}

void BatchCollisions::contest(const Contested& point) {
  contested_.push_back(point);
  store_.other_bytes += kContestedBytes;
}

std::optional<BatchCollisions::Labels> BatchCollisions::labels_if_contested(uint32_t row) const {
  if (contested_.empty() || contested_.back().row != row) return std::nullopt;
  return contested_.back().labels;
}

void BatchCollisions::forget(const std::set<uint32_t>& rows) {
  std::erase_if(contested_, [&rows](const Contested& point) { return rows.contains(point.row); });
  std::erase_if(watched_, [&rows](const Watched& point) { return rows.contains(point.row); });
}

bool BatchCollisions::watch(uint32_t partition_index, const Destination& to, int64_t arrival_ns) {
  constexpr int64_t kSecondNanos = 1'000'000'000;
  const Partition& partition = store_.partitions[partition_index];
  const Column* const time = partition.table->layout.time;
  if (time == nullptr || time->kind != ColumnKind::clustering) return true;  // the table keeps only the last reading
  const uint32_t row = partition.rows.last;
  // A line with a plausible time is watched only if its table cuts that time to the millisecond.
  const bool is_plausible_line = to.topic.empty() && store_.rows[row].time_ns >= kUnsetClockNanosMax;
  if (is_plausible_line && !partition.table->layout.merges_milliseconds) return true;
  Contested* const contested = !contested_.empty() && contested_.back().row == row ? &contested_.back() : nullptr;
  if (to.objects != nullptr && !keep_object_apart(partition, *to.objects, contested)) return false;
  const bool is_clock_off = !is_plausible_line && std::abs((store_.rows[row].time_ns / kSecondNanos) -
                                                           (arrival_ns / kSecondNanos)) > kDeviceClockSecondsMax;
  const Notice notice = is_clock_off ? Notice::replaced_by_clock : Notice::replaced_at_once;
  if (contested != nullptr) {
    contested->if_replacing = notice;
  } else {
    watched_.push_back({row, partition_index, notice});
    store_.other_bytes += 2 * sizeof(Watched);
  }
  return true;
}

// Objects with different members share a row. Otherwise a contested one counts as a further series, and any other must agree.
bool BatchCollisions::keep_object_apart(const Partition& partition, ObjectRows& objects, Contested* contested) {
  const Row& row = store_.rows[partition.rows.last];
  uint64_t key = key_of(partition, store_.view(row.position)) + (contested != nullptr ? contested->origin : 0);
  std::vector<std::pair<ColumnId, uint64_t>> values;
  values.reserve(row.cells.count);
  for (uint32_t i = 0; i < row.cells.count; ++i) {
    const Cell& cell = store_.cells[row.cells.first + i];
    const uint64_t hash = hash64(store_.view(cell.value), cell.column.raw);
    if (contested != nullptr && (i < contested->tags || is_label(*partition.table->layout.table->find(cell.column)))) {
      key += hash;
      continue;
    }
    values.emplace_back(cell.column, hash);
    for (const Cell& replaced : store_.replaced_by(cell)) values.emplace_back(replaced.column, 0);
  }
  ObjectRow& earlier = objects[key];
  const auto collides = [&](const std::pair<ColumnId, uint64_t>& value) {
    const auto found = std::ranges::find(earlier.values, value.first, &std::pair<ColumnId, uint64_t>::first);
    return found != earlier.values.end() && (contested != nullptr || found->second != value.second);
  };
  if (std::ranges::any_of(values, collides)) {
    if (contested == nullptr) return false;
    earlier = {.ordinal = earlier.ordinal + 1};
  }
  if (earlier.values.empty())
    earlier.values = std::move(values);
  else
    earlier.values.insert(earlier.values.end(), values.begin(), values.end());
  if (contested != nullptr) contested->ordinal = earlier.ordinal;
  return true;
}

void BatchCollisions::compare_with_recent(RecentOrigins& readings) {
  for (const Watched& point : watched_) {
    const Partition& partition = store_.partitions[point.partition];
    const Row& row = store_.rows[point.row];
    uint64_t key = key_of(partition, store_.view(row.position)), values = 0;
    for (const Cell& cell : std::span(store_.cells).subspan(row.cells.first, row.cells.count)) {
      key += hash64("column", cell.column.raw);
      values += hash64(store_.view(cell.value), cell.column.raw);
    }
    if (readings.find(key).value_or(values) != values) store_.note(point.if_replacing, *partition.table);
    readings.remember(key, values);
  }
}

std::vector<BatchCollisions::Lookup> BatchCollisions::lookups() const {
  std::map<uint32_t, std::set<BytesView>> times;
  for (const Contested& point : contested_)
    times[point.partition].insert(millisecond_of(*store_.partitions[point.partition].table->layout.table,
                                                 store_.view(store_.rows[point.row].position)));
  std::vector<Lookup> all;
  for (const auto& [index, milliseconds] : times) {
    const Partition& partition = store_.partitions[index];
    Lookup& lookup =
        all.emplace_back(index, partition.table->layout.table->id, Token{static_cast<int64_t>(partition.hash)});
    append_partition_prefix(lookup.token, store_.view(partition.key), lookup.range.first_prefix);
    lookup.range.one_partition = true;
    lookup.range.static_row = partition.statics.first != kNone;
    lookup.range.slices.clear();
    for (const BytesView millisecond : milliseconds) {
      lookup.range.slices.push_back({Bytes(millisecond), Bytes(millisecond) + kPositionEnd});
      lookup.keys.push_back(key_of(partition, millisecond));
    }
  }
  return all;
}

uint64_t BatchCollisions::key_of(const Partition& partition, BytesView millisecond) {
  return hash64(millisecond, hash64(partition.table->layout.table->id.bytes(), partition.hash));
}

PointValues BatchCollisions::values_of(const Contested& point, BytesView stored_statics) const {
  const Layout& layout = store_.partitions[point.partition].table->layout;
  const bool is_json = point.labels == Labels::members;
  PointValues values{.origin = point.origin + point.ordinal,
                     .names_all_labels = point.labels != Labels::own_tags,
                     .follows_object = point.ordinal > 0};
  const Cells cells = store_.rows[point.row].cells;
  for (uint32_t i = 0; i < cells.count; ++i) {
    const Cell& cell = store_.cells[cells.first + i];
    values.columns[cell.column] = {store_.view(cell.value),
                                   i < point.tags || (is_json && is_label(*layout.table->find(cell.column)))};
  }
  for (const Cell& tag : std::span(store_.cells).subspan(point.static_tags.first, point.static_tags.count))
    values.changes_static_tag |= !holds_value(stored_statics, tag.column, store_.view(tag.value));
  return values;
}

void BatchCollisions::separate(const Lookup& lookup, const FragmentPage& stored, RecentOrigins& origins) {
  Partition& partition = store_.partitions[lookup.partition];
  const Table& table = *partition.table->layout.table;
  std::map<Bytes, SharedTime, std::less<>> times;
  const auto time_of = [&](BytesView position) -> SharedTime& {
    const BytesView millisecond = millisecond_of(table, position);
    return times.try_emplace(Bytes(millisecond), table, key_of(partition, millisecond), origins).first->second;
  };
  Deletion deletion;
  BytesView statics;
  Fragment fragment;
  for (PageReader page(stored); !page.at_end();) {
    page.next(fragment);
    if (fragment.kind == Fragment::Kind::partition) deletion = fragment.deletion;
    if (fragment.kind == Fragment::Kind::static_row) statics = fragment.row;
    if (fragment.kind != Fragment::Kind::row) continue;
    if (const auto nanos = nanos_of(table, fragment.position))
      time_of(fragment.position).add_stored(*nanos, fragment.row, deletion);
  }

  // `times` has views of the batch's bytes, so nothing is added to them until all points are placed.
  std::vector<std::pair<uint32_t, std::optional<int32_t>>> moves;
  for (const Contested& point : contested_) {
    if (point.partition != lookup.partition) continue;
    const BytesView position = store_.view(store_.rows[point.row].position);
    const std::optional<int32_t> sent = nanos_of(table, position);
    MUST(sent.has_value());
    SharedTime& time = time_of(position);
    if (const auto placed = time.place(*sent, values_of(point, statics)); placed != sent)
      moves.emplace_back(point.row, placed);
    if (time.has_replaced() && point.if_replacing) store_.note(*point.if_replacing, *partition.table);
  }
  for (const auto& [row, nanos] : moves) {
    if (!nanos) {
      store_.reject_row(partition, row,
                        Error(Errc::invalid,
                              "too many other series have a point with this key and time: send a finer time, "
                              "or name the device in the topic or the table's key"));
      continue;
    }
    Bytes moved(millisecond_of(table, store_.view(store_.rows[row].position)));
    append_nanos(table, *nanos, moved);
    store_.rows[row].position = store_.keep(moved);
    partition.is_sorted = false;
  }
}

void BatchCollisions::reject_lookup(const Lookup& lookup, const Error& error) {
  for (const Contested& point : contested_)
    if (point.partition == lookup.partition) store_.reject_row(store_.partitions[point.partition], point.row, error);
}

}  // namespace ringlet::ingest

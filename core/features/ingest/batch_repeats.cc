// The part of Batch that drops a point if it only repeats the newest one of its series, or an older one if its bridge has marked it as
// a repeat. A replayed point with a time is dropped if its row was written or deleted, so that it undoes no correction. This decides only
// about the replays that service/topic_memory.h does not know.
#include <algorithm>
#include <map>
#include <set>

#include "core/data/keys.h"
#include "core/features/ingest/batch.h"

namespace ringlet::ingest {

// For the point that was just added. Only in a key that ends with the time are the rows of a series neighbours.
void Batch::note_possible_repeat(const Series& series, const Destination& to, bool has_time) {
  const Layout& layout = series.table->layout;
  if (layout.time == nullptr || layout.time->kind != ColumnKind::clustering) return;
  const uint32_t row = partitions_[last_partition_].rows.last;
  if (static_fields_.count > 0 || rows_[row].cells.count == series.regulars.count) return;
  PossibleRepeat point{row, last_partition_, series.regulars.count, rows_[row].position, to.may_be_outdated, has_time};
  if (!has_time && to.was_delivered) {
    point.found = Likeness::same;
    possible_repeats_.push_back(point);
    return;
  }
  if (has_time) {
    if (!contested_.empty() && contested_.back().row == row) point.contested = contested_.back().labels;
    possible_repeats_.push_back(point);
    return;
  }
  const Table& table = *layout.table;
  if (layout.key_index(*layout.time) + (layout.ends_with_nanos ? 2 : 1) != layout.keys.size()) return;
  components_.clear();
  for (size_t i = table.partition_key.size(); i < layout.key_index(*layout.time); ++i) {
    if (key_[i].at == kNone) return;
    components_.push_back(view(key_[i]));
  }
  point.series = keep(make_position(table, components_));
  possible_repeats_.push_back(point);
}

// Another row is about the same thing if it has the point's tags and any of its fields. Several topics may fill one partition.
Batch::Likeness Batch::likeness(const PossibleRepeat& point, const std::map<ColumnId, BytesView>& other) const {
  const Table& table = *partitions_[point.partition].table->layout.table;
  const Cells cells = rows_[point.row].cells;
  bool shares_field = false, is_same = true;
  for (uint32_t i = 0; i < cells.count; ++i) {
    const Cell& cell = cells_[cells.first + i];
    const auto found = other.find(cell.column);
    const bool is_equal = found != other.end() && found->second == view(cell.value);
    if (!is_equal && (i < point.tags || (point.contested == Labels::members && is_label(*table.find(cell.column)))))
      return Likeness::unrelated;
    shares_field |= i >= point.tags && found != other.end();
    is_same &= is_equal;
  }
  if (!shares_field) return Likeness::unrelated;
  return is_same || point.has_time ? Likeness::same : Likeness::different;
}

std::optional<Batch::EarlierRows> Batch::check_repeat(size_t index) {
  PossibleRepeat& point = possible_repeats_[index];
  if (point.is_decided()) return std::nullopt;
  const Partition& partition = partitions_[point.partition];
  std::vector<uint32_t> earlier;
  for (uint32_t row = partition.rows.first; row != point.row; row = rows_[row].next)
    if (view(rows_[row].position).starts_with(view(point.series)) &&
        !(point.has_time && rows_[row].source == rows_[point.row].source))
      earlier.push_back(row);
  for (; !earlier.empty(); earlier.pop_back()) {
    std::map<ColumnId, BytesView> values;
    const Cells cells = rows_[earlier.back()].cells;
    for (const Cell& cell : std::span(cells_).subspan(cells.first, cells.count)) values[cell.column] = view(cell.value);
    point.found = likeness(point, values);
    if (point.is_decided()) return std::nullopt;
  }
  const Layout& layout = partition.table->layout;
  const Bytes series(view(point.series)), position(view(rows_[point.row].position));
  EarlierRows rows{.table = layout.table,
                   .rows_max = point.may_be_outdated || point.has_time ? kOutdatedRowsReadMax : kRepeatRowsReadMax};
  append_partition_prefix(Token{static_cast<int64_t>(partition.hash)}, view(partition.key), rows.range.first_prefix);
  rows.range.one_partition = true;
  rows.range.static_row = false;
  if (point.has_time) {
    const Bytes first(point.contested ? millisecond_of(*layout.table, position) : BytesView(position));
    rows.range.slices.front() = {first, first + kPositionEnd};
    return rows;
  }
  rows.range.reversed = !layout.time->descending;
  rows.range.slices.front().start = rows.range.reversed ? series : position + kPositionEnd;
  rows.range.slices.front().end = rows.range.reversed ? position : series + kPositionEnd;
  return rows;
}

// A reading that has expired or was deleted still shows that its repetition is not new.
bool Batch::compare_repeat(size_t index, const Fragment& stored) {
  PossibleRepeat& point = possible_repeats_[index];
  if (stored.kind != Fragment::Kind::row) {
    // The deletion of a partition or a range may reach beyond its own time, where readings are new.
    const Deletion& deletion = stored.kind == Fragment::Kind::marker ? stored.after : stored.deletion;
    if (point.has_time && !deletion.none() && deletion.covers(Timestamp{rows_[point.row].time_ns / 1000}))
      point.found = Likeness::same;
    return point.is_decided();
  }
  if (point.contested) {
    const Table& table = *partitions_[point.partition].table->layout.table;
    const auto theirs = nanos_of(table, stored.position), ours = nanos_of(table, view(point.series));
    if (!theirs || !ours || *theirs % kNanosPerMilli != *ours % kNanosPerMilli) return false;
  }
  std::map<ColumnId, BytesView> values;
  RowReader reader(stored.row);
  for (CellView cell; reader.next(cell);)
    if (point.has_time || (cell.kind != CellKind::tombstone && !cell.is_stripped())) values[cell.column] = cell.value;
  const bool is_deleted = point.has_time && !reader.deletion().none();
  point.found = is_deleted ? Likeness::same : likeness(point, values);
  return point.is_decided();
}

// Points without a time are dropped only if their whole message repeats.
void Batch::drop_repeats() {
  std::map<uint32_t, size_t> new_points;  // by message
  for (const Partition& partition : partitions_)
    for (uint32_t row = partition.rows.first; row != kNone; row = rows_[row].next) ++new_points[rows_[row].source];
  for (const PossibleRepeat& point : possible_repeats_)
    if (point.found == Likeness::same) --new_points[rows_[point.row].source];
  std::set<uint32_t> dropped;
  for (const PossibleRepeat& point : possible_repeats_) {
    const uint32_t source = rows_[point.row].source;
    if (new_points[source] == 0)
      repeats_.push_back(source);
    else if (!point.has_time || point.found != Likeness::same)
      continue;
    remove_row(partitions_[point.partition], point.row);
    dropped.insert(point.row);
  }
  std::erase_if(contested_, [&dropped](const Contested& point) { return dropped.contains(point.row); });
  std::erase_if(watched_, [&dropped](const Watched& point) { return dropped.contains(point.row); });
}

}  // namespace ringlet::ingest

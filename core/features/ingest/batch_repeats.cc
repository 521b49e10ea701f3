// Compares a point with the earlier ones of its batch, and then with stored rows, until one of them decides.
#include "core/features/ingest/batch_repeats.h"

#include <algorithm>
#include <set>

#include "core/data/keys.h"
#include "core/features/ingest/limits.h"

namespace ringlet::ingest {

void BatchRepeats::clear() {
  possible_.clear();
  dropped_.clear();
}

void BatchRepeats::forget_last(uint32_t row) {
  if (!possible_.empty() && possible_.back().row == row) possible_.pop_back();
}

// Another row is about the same thing if it has the point's tags and any of its fields. Several topics may fill one partition.
BatchRepeats::Likeness BatchRepeats::likeness(const PossibleRepeat& point,
                                              const std::map<ColumnId, BytesView>& other) const {
  const Table& table = *store_.partitions[point.partition].table->layout.table;
  const Cells cells = store_.rows[point.row].cells;
  bool shares_field = false, is_same = true;
  for (uint32_t i = 0; i < cells.count; ++i) {
    const Cell& cell = store_.cells[cells.first + i];
    const auto found = other.find(cell.column);
    const bool is_equal = found != other.end() && found->second == store_.view(cell.value);
    if (!is_equal && (i < point.tags || (point.contested == Labels::members && is_label(*table.find(cell.column)))))
      return Likeness::unrelated;
    shares_field |= i >= point.tags && found != other.end();
    is_same &= is_equal;
  }
  if (!shares_field) return Likeness::unrelated;
  return is_same || point.has_time ? Likeness::same : Likeness::different;
}

std::optional<BatchRepeats::EarlierRows> BatchRepeats::check(size_t index) {
  PossibleRepeat& point = possible_[index];
  if (point.is_decided()) return std::nullopt;
  const Partition& partition = store_.partitions[point.partition];
  std::vector<uint32_t> earlier;
  for (uint32_t row = partition.rows.first; row != point.row; row = store_.rows[row].next)
    if (store_.view(store_.rows[row].position).starts_with(store_.view(point.series)) &&
        !(point.has_time && store_.rows[row].source == store_.rows[point.row].source))
      earlier.push_back(row);
  for (; !earlier.empty(); earlier.pop_back()) {
    std::map<ColumnId, BytesView> values;
    const Cells cells = store_.rows[earlier.back()].cells;
    for (const Cell& cell : std::span(store_.cells).subspan(cells.first, cells.count))
      values[cell.column] = store_.view(cell.value);
    point.found = likeness(point, values);
    if (point.is_decided()) return std::nullopt;
  }
  const Layout& layout = partition.table->layout;
  const Bytes series(store_.view(point.series)), position(store_.view(store_.rows[point.row].position));
  EarlierRows rows{.table = layout.table,
                   .rows_max = point.may_be_outdated || point.has_time ? kOutdatedRowsReadMax : kRepeatRowsReadMax};
  append_partition_prefix(Token{static_cast<int64_t>(partition.hash)}, store_.view(partition.key),
                          rows.range.first_prefix);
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
bool BatchRepeats::compare(size_t index, const Fragment& stored) {
  PossibleRepeat& point = possible_[index];
  if (stored.kind != Fragment::Kind::row) {
    // The deletion of a partition or a range may reach beyond its own time, where readings are new.
    const Deletion& deletion = stored.kind == Fragment::Kind::marker ? stored.after : stored.deletion;
    if (point.has_time && !deletion.none() && deletion.covers(Timestamp{store_.rows[point.row].time_ns / 1000}))
      point.found = Likeness::same;
    return point.is_decided();
  }
  if (point.contested) {
    const Table& table = *store_.partitions[point.partition].table->layout.table;
    const auto theirs = nanos_of(table, stored.position), ours = nanos_of(table, store_.view(point.series));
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
void BatchRepeats::drop() {
  std::map<uint32_t, size_t> new_points;  // by message
  for (const Partition& partition : store_.partitions)
    for (uint32_t row = partition.rows.first; row != kNone; row = store_.rows[row].next)
      ++new_points[store_.rows[row].source];
  for (const PossibleRepeat& point : possible_)
    if (point.found == Likeness::same) --new_points[store_.rows[point.row].source];
  std::set<uint32_t> removed;
  for (const PossibleRepeat& point : possible_) {
    const uint32_t source = store_.rows[point.row].source;
    if (new_points[source] == 0)
      dropped_.push_back(source);
    else if (!point.has_time || point.found != Likeness::same)
      continue;
    store_.remove_row(store_.partitions[point.partition], point.row);
    removed.insert(point.row);
  }
  collisions_.forget(removed);
}

}  // namespace ringlet::ingest

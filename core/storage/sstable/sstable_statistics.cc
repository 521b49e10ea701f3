// Counts fragments as they are written, and keeps the bounds of their keys and times.
#include "core/storage/sstable/sstable_statistics.h"

#include <algorithm>

#include "core/base/must.h"
#include "core/storage/columns/row_columns.h"
#include "core/storage/sstable/large_blocks.h"

namespace ringlet {

void StatisticsBuilder::keep_bounds(const Table& table) {
  table_ = &table;
  statistics_.bounds = ColumnBounds(table);
}

void StatisticsBuilder::partition(BytesView prefix) {
  if (statistics_.partitions++ == 0) statistics_.first_prefix = prefix;
  statistics_.last_prefix = prefix;
}

void StatisticsBuilder::partition_deletion(const Deletion& d) {
  ++statistics_.partition_deletions;
  deletion(d);
}

void StatisticsBuilder::marker(BytesView position, const Deletion& before, const Deletion& after) {
  ++statistics_.markers;
  place(position);
  for (const Deletion& d : {before, after})
    if (!d.none()) deletion(d);
}

void StatisticsBuilder::static_row(BytesView row) {
  ++statistics_.static_rows;
  content(row, true);
}

void StatisticsBuilder::row(BytesView position, BytesView row) {
  ++statistics_.rows;
  place(position);
  content(row, false);
}

void StatisticsBuilder::rows(const RowColumns& rows) {
  statistics_.rows += rows.rows();
  place(rows.position(0));
  place(rows.position(rows.rows() - 1));
  const auto [oldest, newest] = bounds_of(rows.timestamps);
  written(Timestamp{oldest});
  written(Timestamp{newest});
  uint64_t cells = 0;
  for (const RowColumns::Column& column : rows.columns) {
    cells += column.cells({0, rows.rows()});
    if (table_ != nullptr) statistics_.bounds.add(*table_, column.id, column.width, column.words, column.absent);
  }
  statistics_.cells += cells;
  if (rows.ttl != 0) statistics_.expiring_cells += cells;
  if (rows.ttl == 0 || rows.boot != 0) return lives();
  const auto [first, last] = bounds_of(rows.expiries);
  for (const int64_t when : {first, last}) expires(Seconds{when}, Seconds{when - rows.ttl});
}

void StatisticsBuilder::written(Timestamp at) {
  statistics_.min_timestamp = std::min(statistics_.min_timestamp, at);
  statistics_.max_timestamp = std::max(statistics_.max_timestamp, at);
}

void StatisticsBuilder::deletion(const Deletion& d) {
  ++statistics_.tombstones;
  written(d.at);
  expires(d.local, d.local);
}

void StatisticsBuilder::expires(Seconds when, Seconds made) {
  statistics_.min_expiry = std::min(statistics_.min_expiry, when);
  statistics_.max_expiry = std::max(statistics_.max_expiry, when);
  statistics_.last_made = std::max(statistics_.last_made, made);
}

// Nobody knows when a cell stamped under an untrusted clock ends, so it counts as one that lives.
void StatisticsBuilder::lives() { any_lives_ = true; }

void StatisticsBuilder::place(BytesView position) {
  if (!any_position_ || position < BytesView(statistics_.first_position)) statistics_.first_position = position;
  if (!any_position_ || position > BytesView(statistics_.last_position)) statistics_.last_position = position;
  any_position_ = true;
}

void StatisticsBuilder::content(BytesView row, bool is_static) {
  RowReader reader(row);
  if (const Liveness& liveness = reader.liveness(); !liveness.none()) {
    written(liveness.at);
    if (liveness.expiring() && liveness.boot == 0)
      expires(liveness.expires, Seconds{liveness.expires.raw - liveness.ttl});
    else
      lives();
  }
  if (!reader.deletion().none()) deletion(reader.deletion());
  for (const ComplexDeletion& complex : reader.complex_deletions()) deletion(complex.deletion);
  const bool has_bounds = !is_static && statistics_.bounds.is_known();
  for (CellView c; reader.next(c);) {
    cell(c);
    if (has_bounds) statistics_.bounds.add(*table_, c);
  }
  MUST(!reader.bad());  // rows were checked where they came in
}

void StatisticsBuilder::cell(const CellView& c) {
  ++statistics_.cells;
  if (c.kind == CellKind::tombstone) return deletion({c.at, c.local});
  written(c.at);
  if (c.kind == CellKind::expiring) {
    ++statistics_.expiring_cells;
    if (c.boot == 0) return expires(c.local, Seconds{c.local.raw - c.ttl});
  }
  lives();
}

void StatisticsBuilder::data_block(size_t bytes) {
  statistics_.data_bytes += bytes;
  if (bytes >= kLargeBlockBytes && bytes > statistics_.largest_block_bytes) statistics_.largest_block_bytes = bytes;
}

SstableStatistics StatisticsBuilder::result() const {
  SstableStatistics result = statistics_;
  result.all_expire = !any_lives_ && result.partitions > 0;
  return result;
}

}  // namespace ringlet

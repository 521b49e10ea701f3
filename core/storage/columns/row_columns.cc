// Converts between encoded rows and their columns.
#include "core/storage/columns/row_columns.h"

#include <algorithm>

#include "core/data/row.h"
#include "core/storage/columns/column_block.h"

namespace ringlet {
namespace {

size_t vint_size(uint64_t value) { return std::min<size_t>((columns::width_of(value | 1) + 6) / 7, kVintBytesMax); }

// Of the times in the rows that have a cell, as signed vints.
size_t time_bytes(const std::vector<int64_t>& times, const RowColumns::Column& column, RowRange range) {
  const auto [least, greatest] = bounds_of(range.of(times));
  if (least >= 0 && vint_size(zigzag(least)) == vint_size(zigzag(greatest)))
    return column.cells(range) * vint_size(zigzag(least));
  size_t bytes = 0;
  for (size_t row = range.first; row < range.first + range.count; ++row)
    if (column.has(row)) bytes += vint_size(zigzag(times[row]));
  return bytes;
}

template <class T>
void append_range(const std::vector<T>& from, RowRange range, std::vector<T>& to) {
  to.resize(to.size() + range.count);
  std::ranges::copy(range.of(from), to.data() + to.size() - range.count);
}

void pad_with_absent(RowColumns::Column& column, size_t rows) {
  if (column.words.size() == rows) return;
  column.absent.resize(column.words.size(), 0);
  column.absent.resize(rows, 1);
  column.words.resize(rows);
}

void append_cells(const RowColumns& from, const RowColumns::Column& source, RowRange range, RowColumns& to,
                  RowColumns::Column& column) {
  pad_with_absent(column, to.rows());
  char buffer[8];
  if (column.width != 0 && column.width != source.width) {
    for (size_t row = 0; row < to.rows(); ++row) column.words[row] = to.add_string(to.value(column, row, buffer));
    column.width = 0;
  }
  append_range(source.words, range, column.words);
  for (size_t i = 0; column.width == 0 && i < range.count; ++i)
    if (source.has(range.first + i))
      column.words[to.rows() + i] = to.add_string(from.value(source, range.first + i, buffer));
  if (column.absent.empty() && source.absent.empty()) return;
  column.absent.resize(column.words.size(), 0);
  if (!source.absent.empty()) std::ranges::copy(range.of(source.absent), &column.absent[to.rows()]);
}

}  // namespace

bool has_plain_head(const RowReader& row) {
  const Liveness& liveness = row.liveness();
  return !liveness.none() && liveness.expiring() == (liveness.ttl != 0) && row.deletion().none() &&
         row.clustering_as_written().empty() && row.complex_deletions().empty();
}

bool is_plain_cell(const CellView& cell, const Liveness& liveness) {
  return cell.kind == (liveness.ttl == 0 ? CellKind::live : CellKind::expiring) && !cell.has_path &&
         cell.value.size() <= columns::kFirstVersion.value_bytes_max &&
         Liveness{cell.at, cell.ttl, cell.local, cell.boot} == liveness;
}

[[gnu::noinline]] std::pair<int64_t, int64_t> bounds_of(std::span<const int64_t> times) {
  int64_t least = INT64_MAX, greatest = INT64_MIN;
  for (const int64_t time : times) {
    least = std::min(least, time);
    greatest = std::max(greatest, time);
  }
  return {least, greatest};
}

[[gnu::noinline]] size_t RowColumns::Column::cells(RowRange range) const {
  return absent.empty() ? range.count : static_cast<size_t>(std::ranges::count(range.of(absent), 0));
}

BytesView RowColumns::value(const Column& column, size_t row, char (&buffer)[8]) const {
  const uint64_t word = column.words[row];
  if (column.width == 0) return string(word);
  store_big(buffer, word);
  return {buffer + 8 - column.width, column.width};
}

void RowColumns::build_row(size_t row, Bytes& out) const {
  CellView cell{.at = Timestamp{timestamps[row]}};
  if (ttl != 0)
    cell = {.kind = CellKind::expiring, .at = cell.at, .ttl = ttl, .local = Seconds{expiries[row]}, .boot = boot};
  out.clear();
  RowBuilder builder(out);
  builder.liveness({cell.at, cell.ttl, cell.local, cell.boot});
  char buffer[8];
  for (const Column& column : columns) {
    if (!column.has(row)) continue;
    cell.column = column.id;
    cell.value = value(column, row, buffer);
    builder.cell(cell);
  }
  builder.finish();
}

size_t RowColumns::row_bytes(RowRange range) const {
  const auto expiry_bytes = [&](const Column& column) {
    return ttl == 0 ? 0
                    : column.cells(range) * (vint_size(ttl) + vint_size(boot)) + time_bytes(expiries, column, range);
  };
  const Column liveness;
  size_t bytes = range.count + time_bytes(timestamps, liveness, range) + expiry_bytes(liveness);
  for (const Column& column : columns) {
    bytes += column.cells(range) * (vint_size(column.id.raw) + (column.width == 0 ? 1u : 2u + column.width)) +
             expiry_bytes(column);
    for (size_t row = range.first; column.width == 0 && row < range.first + range.count; ++row)
      if (const size_t size = column.words[row] & 0xFF; size != 0 && column.has(row)) bytes += vint_size(size) + size;
  }
  return bytes;
}

void RowColumns::clear() {
  positions.clear();
  timestamps.clear();
  expiries.clear();
  columns.clear();
  strings.clear();
}

uint64_t RowColumns::add_string(BytesView value) {
  strings += value;
  return uint64_t{strings.size() - value.size()} << 8 | value.size();
}

bool RowColumns::assign_row(BytesView position, BytesView row) {
  RowReader reader(row);
  if (!has_plain_head(reader)) return false;
  const Liveness& liveness = reader.liveness();
  position_bytes = position.size();
  positions = position;
  timestamps.assign(1, liveness.at.raw);
  ttl = liveness.ttl;
  boot = liveness.boot;
  expiries.assign(ttl == 0 ? 0 : 1, liveness.expires.raw);
  strings.clear();
  size_t count = 0;
  for (CellView cell; reader.next(cell); ++count) {
    if (!is_plain_cell(cell, liveness) || (count != 0 && cell.column <= columns[count - 1].id)) return false;
    if (count == columns.size()) columns.resize(count + 1);
    Column& column = columns[count];
    column.id = cell.column;
    column.width = static_cast<uint8_t>(cell.value.size() <= 8 ? cell.value.size() : 0);
    column.words.assign(
        1, column.width == 0 ? add_string(cell.value) : columns::load_field(cell.value.data(), cell.value.size()));
    column.absent.clear();
  }
  columns.resize(count);
  return !reader.bad() && row_bytes({0, 1}) == row.size();  // any other encoding of the row is longer
}

bool RowColumns::append(const RowColumns& from, RowRange range, size_t columns_max) {
  if (rows() != 0 && (position_bytes != from.position_bytes || ttl != from.ttl || (ttl != 0 && boot != from.boot)))
    return false;
  size_t count = columns.size();
  for (const Column& source : from.columns)
    if (!std::ranges::binary_search(columns, source.id, {}, &Column::id) && source.cells(range) != 0) ++count;
  if (count > columns_max) return false;
  for (const Column& source : from.columns) {
    if (source.cells(range) == 0) continue;
    auto column = std::ranges::lower_bound(columns, source.id, {}, &Column::id);
    if (column == columns.end() || column->id != source.id)
      column = columns.insert(column, {source.id, source.width, {}, {}});
    append_cells(from, source, range, *this, *column);
  }
  position_bytes = from.position_bytes;
  ttl = from.ttl;
  boot = from.boot;
  positions.append(from.positions, range.first * position_bytes, range.count * position_bytes);
  append_range(from.timestamps, range, timestamps);
  if (ttl != 0) append_range(from.expiries, range, expiries);
  for (Column& column : columns) pad_with_absent(column, rows());
  return true;
}

}  // namespace ringlet

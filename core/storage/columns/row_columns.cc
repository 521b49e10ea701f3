// Converts between encoded rows and their columns.
#include "core/storage/columns/row_columns.h"

#include "core/data/row.h"

namespace ringlet {

BytesView RowColumns::value(const Column& column, size_t row, char (&buffer)[8]) const {
  const uint64_t word = column.words[row];
  if (column.width == 0) return BytesView(strings).substr(static_cast<size_t>(word >> 8), word & 0xFF);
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

}  // namespace ringlet

// One pass over the stored page finds what each row of the mutation meets there.
#include "core/features/ingest/overwrites.h"

#include <algorithm>

namespace ringlet::ingest {
namespace {

// Calls `visit` with each row's index, its stored version or nothing, and the newest deletion of its partition or range.
template <class Visit>
void visit_stored_rows(const Mutation& mutation, const FragmentPage& stored, Visit visit) {
  const std::vector<RowWrite>& rows = mutation.rows;
  Timestamp partition = kNoTimestamp, range = kNoTimestamp;
  size_t next = 0;
  const auto visit_next = [&](BytesView row) { visit(next++, row, std::max(partition, range)); };
  Fragment fragment;
  for (PageReader page(stored); !page.at_end();) {
    page.next(fragment);
    if (fragment.kind == Fragment::Kind::partition) partition = fragment.deletion.at;
    if (fragment.kind == Fragment::Kind::partition || fragment.kind == Fragment::Kind::static_row) continue;
    while (next < rows.size() && rows[next].position < fragment.position) visit_next({});
    if (fragment.kind == Fragment::Kind::marker)
      range = fragment.after.at;
    else if (next < rows.size() && rows[next].position == fragment.position)
      visit_next(fragment.row);
  }
  while (next < rows.size()) visit_next({});
}

bool has_value_of(BytesView row, ColumnId column) {
  RowReader reader(row);
  for (CellView cell; reader.next(cell);)
    if (cell.column == column) return cell.kind != CellKind::tombstone;
  return false;
}

Bytes with_tombstone(BytesView row, ColumnId column, Seconds now) {
  Bytes out;
  RowReader reader(row);
  RowBuilder builder(out);
  builder.liveness(reader.liveness());
  builder.clustering_as_written(reader.clustering_as_written());
  CellView cell;
  bool has_cell = reader.next(cell);
  for (; has_cell && cell.column.raw < column.raw; has_cell = reader.next(cell)) builder.cell(cell);
  builder.cell({.column = column, .kind = CellKind::tombstone, .at = reader.liveness().at, .local = now});
  for (; has_cell; has_cell = reader.next(cell)) builder.cell(cell);
  builder.finish();
  return out;
}

// The newest deletion in `stored` of the row, or of a column that `written` fills.
Timestamp newest_deletion_for(BytesView written, BytesView stored) {
  RowReader reader(stored);
  Timestamp newest = reader.deletion().at;
  for (CellView cell; reader.next(cell);)
    if (cell.kind == CellKind::tombstone && has_value_of(written, cell.column)) newest = std::max(newest, cell.at);
  return newest;
}

}  // namespace

void delete_replaced(Mutation& mutation, std::span<const ReplacedCell> cells, const FragmentPage& stored, Seconds now) {
  visit_stored_rows(mutation, stored, [&](size_t index, BytesView old, Timestamp) {
    Bytes& row = mutation.rows[index].row;
    for (; !cells.empty() && cells.front().row == index; cells = cells.subspan(1))
      if (!old.empty() && has_value_of(old, cells.front().column)) row = with_tombstone(row, cells.front().column, now);
  });
}

uint32_t count_deleted_rows(const Mutation& mutation, const FragmentPage& stored) {
  uint32_t count = 0;
  visit_stored_rows(mutation, stored, [&](size_t index, BytesView old, Timestamp deleted_at) {
    const BytesView row = mutation.rows[index].row;
    if (!old.empty()) deleted_at = std::max(deleted_at, newest_deletion_for(row, old));
    if (deleted_at != kNoTimestamp && deleted_at >= RowReader(row).liveness().at) ++count;
  });
  return count;
}

}  // namespace ringlet::ingest

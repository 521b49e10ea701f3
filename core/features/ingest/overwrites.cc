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

// What one imported row meets.
struct Rivals {
  Timestamp to_pass = kNoTimestamp;  // the newest stored timestamp that it must beat
  std::vector<ColumnId> kept;        // whose stored cells win
  bool is_edited = false, is_deleted = false;
};

Rivals rivals_of_import(BytesView written, BytesView stored, Timestamp deleted_at, bool overwrites) {
  RowReader ours(written);
  const Timestamp at = ours.liveness().at;
  std::vector<CellView> theirs;
  Timestamp inserted_at = kNoTimestamp;
  if (!stored.empty()) {
    RowReader reader(stored);
    deleted_at = std::max(deleted_at, reader.deletion().at);
    inserted_at = reader.liveness().at;
    for (CellView cell; reader.next(cell);)
      if (cell.at > deleted_at) theirs.push_back(cell);
  }
  Rivals rivals;
  // A row that was written again after its deletion is judged by its cells.
  const bool is_under_deletion = deleted_at >= at;
  for (CellView cell; ours.next(cell);) {
    const auto other = std::ranges::find(theirs, cell.column, &CellView::column);
    const bool is_absent = other == theirs.end(), is_null = is_absent || other->kind == CellKind::tombstone;
    const bool is_same = cell.kind == CellKind::tombstone ? is_null : !is_null && other->value == cell.value;
    const Timestamp rival = !is_absent ? other->at : is_under_deletion ? deleted_at : kNoTimestamp;
    if (is_same || rival == kNoTimestamp || (is_null && rival < at)) continue;
    // A null that came with the row is a value: a fraction leaves one in its integer column.
    const bool is_deletion = is_null && rival != inserted_at;
    if (rival.raw != INT64_MAX && (overwrites || (!is_deletion && !is_late_edit(rival, at)))) {
      rivals.to_pass = std::max(rivals.to_pass, rival);
    } else {
      rivals.kept.push_back(cell.column);
      (is_null ? rivals.is_deleted : rivals.is_edited) = true;
    }
  }
  return rivals;
}

Bytes restamped(BytesView row, Timestamp at, const std::vector<ColumnId>& left_out) {
  Bytes out;
  RowReader reader(row);
  RowBuilder builder(out);
  if (Liveness liveness = reader.liveness(); !liveness.none()) {
    liveness.at = at;
    builder.liveness(liveness);
    builder.clustering_as_written(reader.clustering_as_written());
  }
  for (CellView cell; reader.next(cell);) {
    cell.at = at;
    if (std::ranges::count(left_out, cell.column) == 0) builder.cell(cell);
  }
  builder.finish();
  return out;
}

}  // namespace

void delete_replaced(Mutation& mutation, std::span<const ReplacedCell> cells, const FragmentPage& stored, Seconds now) {
  visit_stored_rows(mutation, stored, [&](size_t index, BytesView old, Timestamp) {
    Bytes& row = mutation.rows[index].row;
    for (; !cells.empty() && cells.front().row == index; cells = cells.subspan(1))
      if (!old.empty() && has_value_of(old, cells.front().column)) row = with_tombstone(row, cells.front().column, now);
  });
}

Mutation correct_stored_rows(const Mutation& mutation, const FragmentPage& stored, const History& history,
                             ImportConflicts& conflicts) {
  Mutation raised{.table = mutation.table,
                  .schema = mutation.schema,
                  .token = mutation.token,
                  .partition_key = mutation.partition_key,
                  .stamp = {.at = kNoTimestamp, .by = StampedBy::statement}};
  visit_stored_rows(mutation, stored, [&](size_t index, BytesView old, Timestamp deleted_at) {
    if (old.empty() && deleted_at == kNoTimestamp) return;
    const RowWrite& write = mutation.rows[index];
    const Rivals rivals = rivals_of_import(write.row, old, deleted_at, history.overwrites);
    conflicts.add({rivals.to_pass != kNoTimestamp, rivals.is_edited, rivals.is_deleted});
    if (rivals.to_pass < RowReader(write.row).liveness().at) return;
    const Timestamp at{rivals.to_pass.raw + 1};
    raised.rows.push_back({write.position, restamped(write.row, at, rivals.kept)});
    raised.stamp.at = std::max(raised.stamp.at, at);
  });
  // The tags must outlive these rows, and may have been deleted with their series.
  if (!raised.rows.empty() && !mutation.static_row.empty())
    raised.static_row = restamped(mutation.static_row, raised.stamp.at, {});
  return raised;
}

}  // namespace ringlet::ingest

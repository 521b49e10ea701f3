// Each increment is a counter of its own that somebody has counted once (core/data/counter.h): its sum is what it adds.
#include "core/replication/counted.h"

#include <algorithm>
#include <map>

#include "core/data/counter.h"
#include "core/storage/stream/merge_stream.h"

namespace ringlet {
namespace {

using Rows = std::map<Bytes, Bytes, std::less<>>;  // by position; the static row has none

Rows rows_of(const FragmentPage& page) {
  Rows rows;
  const auto stream = apply_own_deletions(std::make_unique<PageStream>(page), false);
  for (Fragment fragment;;) {
    const auto step = stream->next(fragment);
    MUST(step.has_value());
    if (*step == Step::end) return rows;
    if (*step == Step::blocked) continue;
    if (fragment.kind == Fragment::Kind::row) rows.emplace(fragment.position, fragment.row);
    if (fragment.kind == Fragment::Kind::static_row) rows.emplace(Bytes(), fragment.row);
  }
}

Bytes shards_of(BytesView row, ColumnId column) {
  if (row.empty()) return {};
  RowReader reader(row);
  for (CellView cell; reader.next(cell);)
    if (cell.column == column && cell.kind == CellKind::counter) return Bytes(cell.value);
  return {};
}

Bytes add_up(BytesView increments, BytesView before, const Uuid& replica, Timestamp at) {
  Bytes row;
  RowReader reader(increments);
  RowBuilder builder(row);
  builder.liveness(reader.liveness());
  builder.deletion(reader.deletion());
  builder.clustering_as_written(reader.clustering_as_written());
  for (CellView cell; reader.next(cell);) {
    Bytes shards;
    if (cell.kind == CellKind::counter) {
      shards = counter_add(shards_of(before, cell.column), replica, counter_sum(cell.value), at);
      cell.value = shards;
      cell.at = at;
    }
    builder.cell(cell);
  }
  builder.finish();
  return row;
}

bool increments(BytesView row) {
  if (row.empty()) return false;
  RowReader reader(row);
  for (CellView cell; reader.next(cell);)
    if (cell.kind == CellKind::counter) return true;
  return false;
}

}  // namespace

bool has_increments(const Mutation& mutation) {
  return increments(mutation.static_row) ||
         std::ranges::any_of(mutation.rows, [](const RowWrite& write) { return increments(write.row); });
}

Mutation counted(const Mutation& increments, const FragmentPage& existing, const Uuid& replica, Timestamp at) {
  const Rows before = rows_of(existing);
  const auto add = [&](BytesView position, BytesView row) {
    const auto found = before.find(position);
    return add_up(row, found == before.end() ? BytesView() : BytesView(found->second), replica, at);
  };
  Mutation all = increments;
  if (!all.static_row.empty()) all.static_row = add({}, all.static_row);
  for (RowWrite& write : all.rows) write.row = add(write.position, write.row);
  return all;
}

}  // namespace ringlet

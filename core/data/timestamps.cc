// One walk over a row's timestamps, with what becomes of each.
#include "core/data/timestamps.h"

#include <algorithm>

#include "core/base/must.h"

namespace ringlet {
namespace {

Timestamp newest_in(BytesView row) {
  RowReader reader(row);
  Timestamp newest = std::max(reader.liveness().at, reader.deletion().at);
  for (const ComplexDeletion& complex : reader.complex_deletions()) newest = std::max(newest, complex.deletion.at);
  for (CellView cell; reader.next(cell);) newest = std::max(newest, cell.at);
  return newest;
}

// `written` and `deleted` tell what a timestamp becomes.
template <class Written, class Deleted>
void rewrite(BytesView row, const Written& written, const Deleted& deleted, Bytes& out) {
  RowReader reader(row);
  RowBuilder builder(out);
  Liveness liveness = reader.liveness();
  if (!liveness.none()) liveness.at = written(liveness.at);
  builder.liveness(liveness);
  if (!reader.deletion().none()) builder.deletion({deleted(reader.deletion().at), reader.deletion().local});
  builder.clustering_as_written(reader.clustering_as_written());
  for (const ComplexDeletion& complex : reader.complex_deletions())
    builder.complex_deletion(complex.column, {deleted(complex.deletion.at), complex.deletion.local});
  for (CellView cell; reader.next(cell);) {
    cell.at = written(cell.at);
    builder.cell(cell);
  }
  MUST(!reader.bad());
  builder.finish();
}

}  // namespace

Timestamp newest_timestamp_of_row(BytesView row) { return newest_in(row); }

Timestamp newest_timestamp(const Mutation& mutation) {
  Timestamp newest = mutation.partition_deletion.at;
  for (const RangeWrite& range : mutation.ranges) newest = std::max(newest, range.deletion.at);
  if (!mutation.static_row.empty()) newest = std::max(newest, newest_in(mutation.static_row));
  for (const RowWrite& write : mutation.rows) newest = std::max(newest, newest_in(write.row));
  return newest;
}

void move_timestamps(Mutation& mutation, Timestamp from, Timestamp to) {
  const auto moved = [from, to](Timestamp at) {
    const bool meant = at == from || at.raw == from.raw - 1;
    return meant ? Timestamp{at.raw - from.raw + to.raw} : at;
  };
  const auto move_row = [&moved](Bytes& row) {
    Bytes out;
    rewrite(row, moved, moved, out);
    row = std::move(out);
  };
  if (!mutation.partition_deletion.none()) mutation.partition_deletion.at = moved(mutation.partition_deletion.at);
  for (RangeWrite& range : mutation.ranges) range.deletion.at = moved(range.deletion.at);
  if (!mutation.static_row.empty()) move_row(mutation.static_row);
  for (RowWrite& write : mutation.rows) move_row(write.row);
}

Deletion lowered(const Deletion& deletion, Timestamp most) {
  return {std::min(deletion.at, Timestamp{most.raw - 1}), deletion.local};
}

void lower_timestamps(BytesView row, Timestamp most, Bytes& out) {
  const auto written = [most](Timestamp at) { return std::min(at, most); };
  const auto deleted = [most](Timestamp at) { return std::min(at, Timestamp{most.raw - 1}); };
  rewrite(row, written, deleted, out);
}

}  // namespace ringlet

// Points of one position become one row, in which the last value of each column wins.
#include "core/features/ingest/batch_mutations.h"

#include <algorithm>

#include "core/base/must.h"
#include "core/features/ingest/limits.h"

namespace ringlet::ingest {
namespace {

CellView cell_of_point(const Liveness& liveness) {
  return {.kind = liveness.expiring() ? CellKind::expiring : CellKind::live,
          .at = liveness.at,
          .ttl = liveness.ttl,
          .local = liveness.expires};
}

void write_static_row(BytesView statics, const Liveness& liveness, Bytes& out) {
  if (statics.empty()) return;
  RowBuilder builder(out);
  CellView cell = cell_of_point(liveness);
  for (ByteReader in(statics); !in.done(); builder.cell(cell)) {
    cell.column = ColumnId{static_cast<uint32_t>(in.unsigned_vint())};
    cell.value = in.sized_bytes();
  }
  builder.finish();
}

}  // namespace

void BatchMutations::clear() {
  order_.clear();
  replaced_cells_.clear();
  next_partition_ = 0;
}

// `rows` have one position, and are in the order of their arrival. `index` is that of the row in its mutation.
void BatchMutations::write_row(std::span<const uint32_t> rows, const Liveness& liveness, size_t index, Bytes& out) {
  sorted_cells_.clear();
  bool is_sorted = true;
  for (const uint32_t row : rows)
    for (const Cell& cell :
         std::span(store_.cells).subspan(store_.rows[row].cells.first, store_.rows[row].cells.count)) {
      const uint64_t rank = uint64_t{cell.column.raw} << 32 | sorted_cells_.size();
      is_sorted = is_sorted && (sorted_cells_.empty() || sorted_cells_.back().first < rank);
      sorted_cells_.emplace_back(rank, cell.value);
      if (store_.replacements.empty()) continue;
      for (const Cell& replaced : store_.replaced_by(cell)) {
        sorted_cells_.emplace_back(uint64_t{replaced.column.raw} << 32 | sorted_cells_.size(), Slice{});
        is_sorted = false;
      }
    }
  if (!is_sorted) std::ranges::sort(sorted_cells_, {}, &std::pair<uint64_t, Slice>::first);
  out.clear();
  RowBuilder builder(out);
  builder.liveness(liveness);
  if (const Slice as_written = store_.rows[rows.back()].as_written; as_written.size > 0)
    builder.clustering_as_written(store_.view(as_written));
  CellView cell = cell_of_point(liveness);
  for (size_t i = 0; i < sorted_cells_.size(); ++i) {
    const uint64_t column = sorted_cells_[i].first >> 32;
    if (i + 1 < sorted_cells_.size() && sorted_cells_[i + 1].first >> 32 == column) continue;
    cell.column = ColumnId{static_cast<uint32_t>(column)};
    if (sorted_cells_[i].second.at == kNone) [[unlikely]] {
      replaced_cells_.push_back({index, cell.column});
      continue;
    }
    cell.value = store_.view(sorted_cells_[i].second);
    builder.cell(cell);
  }
  builder.finish();
}

bool BatchMutations::next(Timestamp at, Seconds now, Mutation& mutation, const std::optional<History>& history) {
  const bool begins_partition = order_.is_done();
  while (begins_partition && next_partition_ < store_.partitions.size() &&
         store_.partitions[next_partition_].rows.first == kNone)
    ++next_partition_;  // it is in a block, or all its points were rejected
  if (begins_partition && next_partition_ == store_.partitions.size()) return false;
  part_ = begins_partition ? 0 : part_ + 1;
  const Partition& partition = store_.partitions[begins_partition ? next_partition_++ : next_partition_ - 1];
  const Table& table = *partition.table->layout.table;
  // A partition's next write must be newer than its last. Proposing that here saves the shard from rewriting the rows.
  const Liveness liveness = liveness_in(table, Timestamp{at.raw + part_}, now);
  mutation.table = table.id;
  mutation.schema = table.version;
  mutation.token = Token{static_cast<int64_t>(partition.hash)};
  mutation.partition_key = store_.view(partition.key);
  mutation.stamp = {.at = liveness.at, .by = history ? StampedBy::statement : StampedBy::node};
  const auto liveness_of = [&](std::span<const uint32_t> rows) {
    return history ? liveness_in(table, order_.timestamp_of(rows, table, *history, liveness.at), now) : liveness;
  };
  mutation.marks = {};
  replaced_cells_.clear();
  mutation.static_row.clear();
  if (begins_partition) {
    order_.begin(partition);
    write_static_row(store_.statics_of(partition), liveness_of(order_.all()),
                     mutation.static_row);  // that of the newest row
  }
  last_first_row_ = order_.taken();
  size_t count = 0;
  for (size_t bytes = 0; !order_.is_done() && bytes < kMutationBytesGoal; ++count) {
    const BytesView position = store_.view(store_.rows[order_.all()[order_.taken()]].position);
    if (count == mutation.rows.size()) mutation.rows.emplace_back();
    RowWrite& row = mutation.rows[count];
    row.position = position;
    const auto merged = order_.take_same_position(partition);
    write_row(merged, liveness_of(merged), count, row.row);
    bytes += position.size() + row.row.size() + (table.options.cdc ? partition.key.size : 0);
  }
  MUST(count > 0);
  mutation.rows.resize(count);
  return true;
}

void BatchMutations::reject_last(const Error& error) {
  for (size_t i = last_first_row_; i < order_.taken(); ++i) {
    store_.reject(store_.rows[order_.all()[i]].source, error, &table_of_last());
    --store_.points;
  }
}

}  // namespace ringlet::ingest

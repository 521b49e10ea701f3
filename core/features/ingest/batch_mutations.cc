// The part of Batch that encodes its rows as mutations.
#include <algorithm>

#include "core/base/must.h"
#include "core/features/ingest/batch.h"
#include "core/features/ingest/limits.h"

namespace ringlet::ingest {

void Batch::list_rows(RowList list) {
  order_.clear();
  for (uint32_t row = list.first; row != kNone; row = rows_[row].next) order_.push_back(row);
}

// `rows` have one position, and are in the order of their arrival. A static row has no `index` in its mutation, and no liveness of its own.
void Batch::write_row(std::span<const uint32_t> rows, const Liveness& liveness, std::optional<size_t> index,
                      Bytes& out) {
  sorted_cells_.clear();
  bool is_sorted = true;
  for (const uint32_t row : rows)
    for (const Cell& cell : std::span(cells_).subspan(rows_[row].cells.first, rows_[row].cells.count)) {
      const uint64_t rank = uint64_t{cell.column.raw} << 32 | sorted_cells_.size();
      is_sorted = is_sorted && (sorted_cells_.empty() || sorted_cells_.back().first < rank);
      sorted_cells_.emplace_back(rank, cell.value);
      if (fractions_.empty() || cell.value.size == 0) continue;
      const auto fraction =
          std::ranges::lower_bound(fractions_, cell.value.at, {}, [](const Cell& one) { return one.value.at; });
      if (fraction == fractions_.end() || fraction->value.at != cell.value.at) continue;
      sorted_cells_.emplace_back(uint64_t{fraction->column.raw} << 32 | sorted_cells_.size(), Slice{});
      is_sorted = false;
    }
  if (!is_sorted) std::ranges::sort(sorted_cells_, {}, &std::pair<uint64_t, Slice>::first);
  out.clear();
  RowBuilder builder(out);
  if (index) builder.liveness(liveness);
  if (const Slice as_written = rows_[rows.back()].as_written; as_written.size > 0)
    builder.clustering_as_written(view(as_written));
  CellView cell{.kind = liveness.expiring() ? CellKind::expiring : CellKind::live,
                .at = liveness.at,
                .ttl = liveness.ttl,
                .local = liveness.expires};
  for (size_t i = 0; i < sorted_cells_.size(); ++i) {
    const uint64_t column = sorted_cells_[i].first >> 32;
    if (i + 1 < sorted_cells_.size() && sorted_cells_[i + 1].first >> 32 == column) continue;
    cell.column = ColumnId{static_cast<uint32_t>(column)};
    if (index && sorted_cells_[i].second.at == kNone) [[unlikely]] {
      replaced_integers_.push_back({*index, cell.column});
      continue;
    }
    cell.value = view(sorted_cells_[i].second);
    builder.cell(cell);
  }
  builder.finish();
}

bool Batch::next(Timestamp at, Seconds now, Mutation& mutation, const std::optional<History>& history) {
  const bool begins_partition = next_row_ == order_.size();
  while (begins_partition && next_partition_ < partitions_.size() && partitions_[next_partition_].rows.first == kNone)
    ++next_partition_;  // all its points were rejected
  if (begins_partition && next_partition_ == partitions_.size()) return false;
  part_ = begins_partition ? 0 : part_ + 1;
  const Partition& partition = partitions_[begins_partition ? next_partition_++ : next_partition_ - 1];
  const Table& table = *partition.table->layout.table;
  // A partition's next write must be newer than its last. Proposing that here saves the shard from rewriting the rows.
  const auto ttl = static_cast<uint32_t>(table.options.default_time_to_live);
  const Liveness liveness{Timestamp{at.raw + part_}, ttl, ttl == 0 ? kNoExpiry : Seconds{now.raw + ttl}};
  mutation.table = table.id;
  mutation.schema = table.version;
  mutation.token = Token{static_cast<int64_t>(partition.hash)};
  mutation.partition_key = view(partition.key);
  mutation.stamp = {.at = liveness.at, .by = history ? StampedBy::statement : StampedBy::node};
  const auto liveness_of = [&](std::span<const uint32_t> rows) {
    if (!history) return liveness;
    Liveness own{kNoTimestamp, liveness.ttl, liveness.expires};
    for (const uint32_t row : rows)
      own.at = std::max(own.at, history->timestamp_of(table, rows_[row].time_ns, rows_[row].source, liveness.at));
    return own;
  };
  mutation.marks = {};
  replaced_integers_.clear();
  mutation.static_row.clear();
  if (begins_partition) {
    if (history) list_rows(partition.rows);
    const Liveness of_statics = liveness_of(order_);  // that of the newest row
    list_rows(partition.statics);
    if (!order_.empty()) write_row(order_, of_statics, std::nullopt, mutation.static_row);
    list_rows(partition.rows);
    next_row_ = 0;
    if (!partition.is_sorted)
      std::ranges::sort(order_, [this](uint32_t a, uint32_t b) {
        const int order = view(rows_[a].position).compare(view(rows_[b].position));
        return order != 0 ? order < 0 : a < b;
      });
  }
  last_first_row_ = next_row_;
  size_t count = 0;
  for (size_t bytes = 0; next_row_ < order_.size() && bytes < kMutationBytesGoal; ++count) {
    const BytesView position = view(rows_[order_[next_row_]].position);
    size_t end = next_row_ + 1;
    while (!partition.is_sorted && end < order_.size() && view(rows_[order_[end]].position) == position) ++end;
    if (count == mutation.rows.size()) mutation.rows.emplace_back();
    RowWrite& row = mutation.rows[count];
    row.position = position;
    const auto merged = std::span(order_).subspan(next_row_, end - next_row_);
    write_row(merged, liveness_of(merged), count, row.row);
    bytes += position.size() + row.row.size() + (table.options.cdc ? partition.key.size : 0);
    next_row_ = end;
  }
  MUST(count > 0);
  mutation.rows.resize(count);
  return true;
}

[[gnu::cold]] void Batch::reject_last_mutation(const Error& error) {
  for (size_t i = last_first_row_; i < next_row_; ++i) {
    reject(rows_[order_[i]].source, error, &table_of_last_mutation());
    --points_;
  }
}

}  // namespace ringlet::ingest

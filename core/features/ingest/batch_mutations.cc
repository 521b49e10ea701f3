// The part of Batch that puts a partition's rows and static cells in order, and encodes them as mutations where no block holds them.
#include <algorithm>

#include "core/base/must.h"
#include "core/features/ingest/batch.h"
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

void Batch::list_rows(const Partition& partition) {
  order_.clear();
  for (uint32_t row = partition.rows.first; row != kNone; row = rows_[row].next) order_.push_back(row);
  if (partition.is_sorted) return;
  std::ranges::sort(order_, [this](uint32_t a, uint32_t b) {
    const int order = view(rows_[a].position).compare(view(rows_[b].position));
    return order != 0 ? order < 0 : a < b;
  });
}

// Encodes statics_ for a block, with the last value of each column.
void Batch::append_statics(Bytes& out) {
  sorted_cells_.clear();
  for (const Cell& cell : statics_)
    sorted_cells_.emplace_back(uint64_t{cell.column.raw} << 32 | sorted_cells_.size(), cell.value);
  std::ranges::sort(sorted_cells_, {}, &std::pair<uint64_t, Slice>::first);
  for (size_t i = 0; i < sorted_cells_.size(); ++i) {
    const auto column = static_cast<uint32_t>(sorted_cells_[i].first >> 32);
    if (i + 1 == sorted_cells_.size() || sorted_cells_[i + 1].first >> 32 != column)
      append_static_cell(ColumnId{column}, view(sorted_cells_[i].second), out);
  }
}

// A partition that has both plain and other points has the tags in its list too. The result may be in scratch_.
BytesView Batch::statics_of(const Partition& partition) {
  if (partition.statics.first == kNone) return partition.tags.at == kNone ? BytesView() : view(partition.tags);
  statics_.clear();
  for (uint32_t row = partition.statics.first; row != kNone; row = rows_[row].next)
    for (const Cell& cell : std::span(cells_).subspan(rows_[row].cells.first, rows_[row].cells.count))
      statics_.push_back(cell);
  scratch_.clear();
  append_statics(scratch_);
  return scratch_;
}

Liveness Batch::liveness_in(const Table& table, Timestamp at, Seconds now) {
  const auto ttl = static_cast<uint32_t>(table.options.default_time_to_live);
  return {at, ttl, ttl == 0 ? kNoExpiry : Seconds{now.raw + ttl}};
}

Timestamp Batch::timestamp_of(std::span<const uint32_t> rows, const Table& table, const History& history,
                              Timestamp now) const {
  Timestamp newest = kNoTimestamp;
  for (const uint32_t row : rows)
    newest = std::max(newest, history.timestamp_of(table, rows_[row].time_ns, rows_[row].source, now));
  return newest;
}

// `rows` have one position, and are in the order of their arrival. `index` is that of the row in its mutation.
void Batch::write_row(std::span<const uint32_t> rows, const Liveness& liveness, size_t index, Bytes& out) {
  sorted_cells_.clear();
  bool is_sorted = true;
  for (const uint32_t row : rows)
    for (const Cell& cell : std::span(cells_).subspan(rows_[row].cells.first, rows_[row].cells.count)) {
      const uint64_t rank = uint64_t{cell.column.raw} << 32 | sorted_cells_.size();
      is_sorted = is_sorted && (sorted_cells_.empty() || sorted_cells_.back().first < rank);
      sorted_cells_.emplace_back(rank, cell.value);
      if (replacements_.empty()) continue;
      for (const Cell& replaced : replaced_by(cell)) {
        sorted_cells_.emplace_back(uint64_t{replaced.column.raw} << 32 | sorted_cells_.size(), Slice{});
        is_sorted = false;
      }
    }
  if (!is_sorted) std::ranges::sort(sorted_cells_, {}, &std::pair<uint64_t, Slice>::first);
  out.clear();
  RowBuilder builder(out);
  builder.liveness(liveness);
  if (const Slice as_written = rows_[rows.back()].as_written; as_written.size > 0)
    builder.clustering_as_written(view(as_written));
  CellView cell = cell_of_point(liveness);
  for (size_t i = 0; i < sorted_cells_.size(); ++i) {
    const uint64_t column = sorted_cells_[i].first >> 32;
    if (i + 1 < sorted_cells_.size() && sorted_cells_[i + 1].first >> 32 == column) continue;
    cell.column = ColumnId{static_cast<uint32_t>(column)};
    if (sorted_cells_[i].second.at == kNone) [[unlikely]] {
      replaced_cells_.push_back({index, cell.column});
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
    ++next_partition_;  // it is in a block, or all its points were rejected
  if (begins_partition && next_partition_ == partitions_.size()) return false;
  part_ = begins_partition ? 0 : part_ + 1;
  const Partition& partition = partitions_[begins_partition ? next_partition_++ : next_partition_ - 1];
  const Table& table = *partition.table->layout.table;
  // A partition's next write must be newer than its last. Proposing that here saves the shard from rewriting the rows.
  const Liveness liveness = liveness_in(table, Timestamp{at.raw + part_}, now);
  mutation.table = table.id;
  mutation.schema = table.version;
  mutation.token = Token{static_cast<int64_t>(partition.hash)};
  mutation.partition_key = view(partition.key);
  mutation.stamp = {.at = liveness.at, .by = history ? StampedBy::statement : StampedBy::node};
  const auto liveness_of = [&](std::span<const uint32_t> rows) {
    return history ? liveness_in(table, timestamp_of(rows, table, *history, liveness.at), now) : liveness;
  };
  mutation.marks = {};
  replaced_cells_.clear();
  mutation.static_row.clear();
  if (begins_partition) {
    list_rows(partition);
    next_row_ = 0;
    write_static_row(statics_of(partition), liveness_of(order_), mutation.static_row);  // that of the newest row
  }
  last_first_row_ = next_row_;
  size_t count = 0;
  for (size_t bytes = 0; next_row_ < order_.size() && bytes < kMutationBytesGoal; ++count) {
    const BytesView position = view(rows_[order_[next_row_]].position);
    if (count == mutation.rows.size()) mutation.rows.emplace_back();
    RowWrite& row = mutation.rows[count];
    row.position = position;
    const auto merged = take_same_position(partition);
    write_row(merged, liveness_of(merged), count, row.row);
    bytes += position.size() + row.row.size() + (table.options.cdc ? partition.key.size : 0);
  }
  MUST(count > 0);
  mutation.rows.resize(count);
  return true;
}

void Batch::reject_last_mutation(const Error& error) {
  for (size_t i = last_first_row_; i < next_row_; ++i) {
    reject(rows_[order_[i]].source, error, &table_of_last_mutation());
    --points_;
  }
}

}  // namespace ringlet::ingest

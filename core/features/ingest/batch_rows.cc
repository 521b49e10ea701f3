// Keeps values in one buffer, and the rows of each partition in a linked list.
#include "core/features/ingest/batch_rows.h"

#include <algorithm>
#include <bit>

#include "core/base/must.h"
#include "core/data/reading_block.h"
#include "core/features/ingest/schema/conversion.h"

namespace ringlet::ingest {

void BatchRows::clear() {
  tables.clear();
  partition_index_.clear(partitions.size());
  partitions.clear();
  rows.clear();
  cells.clear();
  replacements.clear();
  rejections.clear();
  notices.clear();
  other_bytes = 0;
  points = kept_bytes = 0;
}

BatchRows::Slice BatchRows::keep(BytesView value) {
  const Slice slice = make_room(value.size());
  std::ranges::copy(value, bytes.data() + slice.at);
  return slice;
}

BatchRows::Slice BatchRows::keep_short_decimal(const Value& value) {
  const std::optional<double> number = short_decimal(value);
  if (!number) return {};
  const Slice slice = make_room(sizeof(double));
  store_big(bytes.data() + slice.at, std::bit_cast<uint64_t>(*number));
  return slice;
}

BatchRows::Cells BatchRows::keep(std::vector<Cell>& taken) {
  const Cells kept{static_cast<uint32_t>(cells.size()), static_cast<uint32_t>(taken.size())};
  for (const Cell& cell : taken) cells.push_back(cell);
  taken.clear();
  return kept;
}

uint32_t BatchRows::find_partition(TableUse& use, Token token, Slice key) {
  const auto hash = static_cast<uint64_t>(token.raw);
  uint32_t& slot = partition_index_.slot(partitions, hash, [&](const Partition& known) {
    return known.table->layout.table == use.layout.table && view(known.key) == view(key);
  });
  if (slot != kNone) return slot;
  slot = static_cast<uint32_t>(partitions.size());
  partitions.emplace_back() = {hash, &use, key};
  return slot;
}

void BatchRows::remove_row(Partition& partition, uint32_t row) {
  uint32_t before = kNone;
  for (uint32_t at = partition.rows.first; at != row; at = rows[at].next) {
    MUST(at != kNone);
    before = at;
  }
  (before == kNone ? partition.rows.first : rows[before].next) = rows[row].next;
  if (partition.rows.last == row) partition.rows.last = before;
  --partition.table->points;
  --points;
}

void BatchRows::reject_row(Partition& partition, uint32_t row, Error error) {
  remove_row(partition, row);
  reject(rows[row].source, std::move(error), partition.table->layout.table.get());
}

void BatchRows::reject(uint32_t source, Error error, const Table* table) {
  other_bytes += kRejectionBytes + error.detail.size();
  rejections.push_back({source, std::move(error), table});
}

void BatchRows::note(Notice notice, const TableUse& use, const Column* column) {
  const Table* const table = use.layout.table.get();
  const auto known =
      std::ranges::find_if(notices, [&](const TableNotice& one) { return one.notice == notice && one.table == table; });
  if (known != notices.end())
    ++known->count;
  else
    notices.push_back({notice, table, column});
}

std::span<const BatchRows::Cell> BatchRows::replaced_by(const Cell& cell) const {
  return std::ranges::equal_range(replacements, cell.value.at, {}, [](const Cell& one) { return one.value.at; });
}

void BatchRows::append_statics(std::span<const Cell> statics, Bytes& out) {
  sorted_cells_.clear();
  for (const Cell& cell : statics)
    sorted_cells_.emplace_back(uint64_t{cell.column.raw} << 32 | sorted_cells_.size(), cell.value);
  std::ranges::sort(sorted_cells_, {}, &std::pair<uint64_t, Slice>::first);
  for (size_t i = 0; i < sorted_cells_.size(); ++i) {
    const auto column = static_cast<uint32_t>(sorted_cells_[i].first >> 32);
    if (i + 1 == sorted_cells_.size() || sorted_cells_[i + 1].first >> 32 != column)
      append_static_cell(ColumnId{column}, view(sorted_cells_[i].second), out);
  }
}

// A partition that has both plain and other points has the tags in its list too.
BytesView BatchRows::statics_of(const Partition& partition) {
  if (partition.statics.first == kNone) return partition.tags.at == kNone ? BytesView() : view(partition.tags);
  statics_.clear();
  for (uint32_t row = partition.statics.first; row != kNone; row = rows[row].next)
    for (const Cell& cell : std::span(cells).subspan(rows[row].cells.first, rows[row].cells.count))
      statics_.push_back(cell);
  encoded_statics_.clear();
  append_statics(statics_, encoded_statics_);
  return encoded_statics_;
}

}  // namespace ringlet::ingest

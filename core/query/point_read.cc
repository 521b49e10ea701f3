// Reads one row without suspending. Whatever is unusual, a missing block or a large row included, gives false, and
// run_select() starts over.
#include "core/query/point_read.h"

#include "core/base/limits.h"
#include "core/data/keys.h"
#include "core/query/prepared.h"

namespace ringlet {

PointRead::PointRead(PreparedRef statement)
    : statement_(std::move(statement)), plan_(std::get<cql::SelectPlan>(statement_->plan)), input_(plan_.shape()) {
  range_.one_partition = true;
  range_.static_row = plan_.reads_statics();
}

bool PointRead::bind(const cql::Evaluation& evaluation) {
  // Clustering values that their position does not give back may have been written with other bytes than were asked for.
  if (!plan_.bind_row(evaluation, key_) || !key_.as_written.empty()) return false;
  range_.first_prefix.clear();
  append_partition_prefix(key_.token, key_.key, range_.first_prefix);
  Slice& slice = range_.slices.front();
  slice.start = key_.position;
  slice.end = key_.position;
  slice.end += kPositionEnd;
  return true;
}

void PointRead::save_key(Bytes& saved) const {
  saved.clear();
  ByteWriter out(saved);
  for (const BytesView part : key_.partition.views) out.sized_bytes(part);
  for (const BytesView part : key_.clustering.views) out.sized_bytes(part);
}

void PointRead::restore_key(BytesView saved) {
  ByteReader in(saved);
  key_.partition.views.resize(plan_.table()->partition_key.size());
  for (BytesView& part : key_.partition.views) part = in.sized_bytes();
  key_.clustering.views.clear();
  while (!in.done()) key_.clustering.views.push_back(in.sized_bytes());
  MUST(!in.bad());
}

bool PointRead::take(FragmentStream& stream, Seconds now, uint32_t tombstones_max, RowsResult& out) {
  rows_.begin(stream, now, false, tombstones_max);
  input_.partition(key_.partition.views);
  input_.no_static_row();
  static_row_.clear();
  out.metadata = plan_.selection().metadata();
  out.row_count = 0;
  out.cells.clear();
  for (LiveItem item;;) {
    const auto step = rows_.next(item);
    if (!step || *step == Step::blocked) return false;
    if (*step == Step::end) return true;
    if (item.kind == LiveItem::Kind::static_row) {
      static_row_ = item.row;
      if (!input_.static_row(static_row_, now) || !rows_.count_tombstones(input_.dead_cells())) return false;
    } else if (item.kind == LiveItem::Kind::row) {
      if (!RowReader(item.row).clustering_as_written().empty() || !input_.row(key_.clustering.views, item.row, now) ||
          !rows_.count_tombstones(input_.dead_cells()))
        return false;
      const size_t input_bytes = item.row.size() + static_row_.size() + item.prefix.size() + item.position.size();
      if (plan_.selection().row_bytes(input_bytes) > kLargeRequestBytes) return false;  // too large to go at once
      plan_.selection().append_plain(input_, out.cells);
      out.row_count = 1;
      return true;
    }
  }
}

}  // namespace ringlet

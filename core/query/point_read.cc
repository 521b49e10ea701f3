// A saved key is the range's prefix and position, and then each part of the key, all as sized bytes.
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
  out.sized_bytes(range_.first_prefix);
  out.sized_bytes(range_.slices.front().start);
  for (const BytesView part : key_.partition.views) out.sized_bytes(part);
  for (const BytesView part : key_.clustering.views) out.sized_bytes(part);
}

void PointRead::restore_key(BytesView saved) {
  ByteReader in(saved);
  in.sized_bytes();
  in.sized_bytes();
  key_.partition.views.resize(plan_.table()->partition_key.size());
  for (BytesView& part : key_.partition.views) part = in.sized_bytes();
  key_.clustering.views.clear();
  while (!in.done()) key_.clustering.views.push_back(in.sized_bytes());
  MUST(!in.bad());
}

void PointRead::restore_range(BytesView saved) {
  ByteReader in(saved);
  range_.first_prefix = in.sized_bytes();
  Slice& slice = range_.slices.front();
  slice.end = slice.start = in.sized_bytes();
  slice.end += kPositionEnd;
  MUST(!in.bad());
}

void PointRead::begin(FragmentStream& stream, Seconds now, uint32_t tombstones_max) {
  now_ = now;
  rows_.begin(stream, now, false, tombstones_max);
  input_.no_static_row();
  static_row_.clear();
}

PointRead::Taken PointRead::take(RowsResult& out) {
  input_.partition(key_.partition.views);
  out.metadata = plan_.selection().metadata();
  out.row_count = 0;
  out.cells.clear();
  for (LiveItem item;;) {
    const auto step = rows_.next(item);
    if (!step) return Taken::unusual;
    if (*step == Step::blocked) return Taken::blocked;
    if (*step == Step::end) return Taken::rows;
    if (item.kind == LiveItem::Kind::static_row) {
      static_row_ = item.row;
      if (!input_.static_row(static_row_, now_) || !rows_.count_tombstones(input_.dead_cells())) return Taken::unusual;
    } else if (item.kind == LiveItem::Kind::row) {
      if (!RowReader(item.row).clustering_as_written().empty() || !input_.row(key_.clustering.views, item.row, now_) ||
          !rows_.count_tombstones(input_.dead_cells()))
        return Taken::unusual;
      const size_t input_bytes = item.row.size() + static_row_.size() + item.prefix.size() + item.position.size();
      if (plan_.selection().row_bytes(input_bytes) > kLargeRequestBytes) return Taken::unusual;
      plan_.selection().append_plain(input_, out.cells);
      out.row_count = 1;
      return Taken::rows;
    }
  }
}

std::shared_ptr<PointRead> PointReads::detach() {
  if (spare_.empty()) spare_.push_back(std::make_shared<PointRead>(statement_));
  std::swap(current_, spare_.back());
  std::shared_ptr<PointRead> detached = std::move(spare_.back());
  spare_.pop_back();
  return detached;
}

void PointReads::give_back(std::shared_ptr<PointRead> read) {
  MUST(read != current_ && !read->blocked_read());
  if (spare_.size() < kSpareMax) spare_.push_back(std::move(read));
}

}  // namespace ringlet

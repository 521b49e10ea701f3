// A saved key is the range's prefix and position, and then each part of the key, all as sized bytes.
#include "core/query/point_read.h"

#include "core/base/limits.h"
#include "core/data/keys.h"
#include "core/data/row_position.h"
#include "core/query/prepared.h"

namespace ringlet {

PointRead::PointRead(PreparedRef statement)
    : statement_(std::move(statement)), plan_(std::get<cql::SelectPlan>(statement_->plan)), input_(plan_.shape()) {
  range_.one_partition = true;
  range_.slices.front().end.clear();
  range_.static_row = plan_.reads_statics();
}

bool PointRead::bind(const cql::Evaluation& evaluation) {
  // Clustering values that their position does not give back may have been written with other bytes than were asked for.
  if (!plan_.bind_row(evaluation, key_) || !key_.as_written.empty()) return false;
  range_.first_prefix.clear();
  append_partition_prefix(key_.token, key_.key, range_.first_prefix);
  Slice& slice = range_.slices.front();
  if (slice.start == key_.position && !slice.end.empty()) return true;  // always, in a table without clustering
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
  rows_.begin(stream, now, false, tombstones_max, plan_.table().get());
  input_.no_static_row();
  static_row_.clear();
  stage_ = Stage::searching;
  if (!status_) status_ = {};
}

bool PointRead::find() {
  while (stage_ == Stage::searching && status_) {
    auto step = rows_.next(item_);
    if (!step) {
      status_ = fail(std::move(step).error());
    } else if (*step == Step::blocked) {
      return false;
    } else if (*step == Step::end) {
      stage_ = Stage::no_row;
    } else if (item_.kind == LiveItem::Kind::row) {
      stage_ = Stage::row;
    } else if (item_.kind == LiveItem::Kind::static_row) {
      static_row_ = item_.row;
      status_ = input_.static_row(static_row_, now_);
      if (status_) status_ = rows_.count_tombstones(input_.dead_cells());
    }
  }
  return true;
}

size_t PointRead::row_bytes() const {
  if (stage_ < Stage::row) return 0;
  return plan_.selection().row_bytes(item_.row.size() + static_row_.size() + item_.prefix.size() +
                                     item_.position.size());
}

Status PointRead::decode_row() {
  if (const BytesView as_written = RowReader(item_.row).clustering_as_written(); !as_written.empty()) [[unlikely]] {
    TRY_STATUS(split_position(*plan_.table(), item_.position, as_written, clustering_));
    key_.clustering.views.assign(clustering_.begin(), clustering_.end());
  }
  input_.partition(key_.partition.views);
  TRY_STATUS(input_.row(key_.clustering.views, item_.row, now_));
  return std::exchange(stage_, Stage::counted_row) == Stage::row ? rows_.count_tombstones(input_.dead_cells())
                                                                 : Status{};
}

bool PointRead::take(RowsResult& out, cql::SelectionRun* limited) {
  if (!status_) return false;
  MUST(stage_ != Stage::searching);
  out.metadata = plan_.selection().metadata();
  out.row_count = stage_ == Stage::no_row ? 0 : 1;
  out.cells.clear();
  if (stage_ == Stage::no_row) return true;
  if (Status decoded = decode_row(); !decoded)
    status_ = std::move(decoded);
  else if (limited != nullptr)
    status_ = limited->add(input_, out.cells);
  else
    plan_.selection().append_plain(input_, out.cells);
  return status_.has_value();
}

bool PointRead::take_at_once(RowsResult& out, uint32_t tombstones_warn) {
  return find() && row_bytes() <= kAnswerBytesFree && take(out) && tombstones() <= tombstones_warn;
}

void PointRead::release_buffers() {
  if (row_bytes() + static_row_.size() <= kAnswerBytesFree) return;
  Bytes().swap(static_row_);
  (void)std::exchange(rows_, {});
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
  read->release_buffers();
  if (spare_.size() < kSpareMax) spare_.push_back(std::move(read));
}

}  // namespace ringlet

// Applies deletions to a stream of fragments, and counts the tombstones that are left. The next partition's first
// fragment is held back while the end of the last one is told.
#include "core/query/live_rows.h"

#include <algorithm>

#include "core/data/reconcile.h"
#include "core/replication/tombstone_limit.h"
#include "core/series/expired_readings.h"
#include "core/storage/stream/row_run.h"

namespace ringlet {
uint32_t dead_cells(BytesView row, Seconds now) {
  RowReader reader(row);
  uint32_t dead = 0;
  for (CellView cell; reader.next(cell);) dead += cell.live_at(now) ? 0 : 1;
  return dead;
}

void LiveRows::begin(FragmentStream& stream, Seconds now, bool reversed, uint32_t tombstones_max, const Table* table) {
  table_ = table;
  counts_expired_.reset();
  stream_ = &stream;
  now_ = now;
  reversed_ = reversed;
  partition_ = range_ = Deletion{};
  in_partition_ = pending_ = false;
  tombstones_ = deleted_partitions_ = 0;
  tombstones_max_ = tombstones_max;
}

Status LiveRows::add_tombstones(uint32_t number) {
  tombstones_ += number;
  if (tombstones_ > tombstones_max_) return too_many_tombstones(tombstones_max_);
  return {};
}

Status LiveRows::count_dead_cells(uint32_t number) {
  if (!counts_expired_) counts_expired_ = table_ == nullptr || series::counts_expired_cells(*table_);
  const bool is_before_rows = row_.empty();  // these are the tombstones that the stream has skipped
  return add_tombstones(*counts_expired_ || is_before_rows ? number : series::deletions_in_reading(row_, now_));
}

Result<bool> LiveRows::show(const Fragment& fragment, const Deletion& covering, LiveItem& out) {
  BytesView row = fragment.row;
  if (!covering.none()) {
    kept_.clear();
    apply_deletion(row, covering, kept_);
    row = kept_;
  }
  if (row.empty()) return false;
  row_ = row;
  if (!row_is_live(row, now_)) {
    TRY_STATUS(count_tombstones(std::max(1u, dead_cells(row, now_))));
    return false;
  }
  out.row = row;
  return true;
}

Result<Step> LiveRows::next(LiveItem& out) {
  for (;;) {
    Fragment fragment;
    if (pending_) {
      fragment = ahead_;
      pending_ = false;
    } else {
      TRY(const Step step, stream_->next(fragment));
      if (step == Step::blocked) return step;
      if (step == Step::end) {
        if (!in_partition_) return step;
        in_partition_ = false;
        out.kind = LiveItem::Kind::partition_end;
        return Step::fragment;
      }
      if (fragment.kind == Fragment::Kind::partition && in_partition_) {
        in_partition_ = false;
        ahead_ = fragment;
        pending_ = true;
        out.kind = LiveItem::Kind::partition_end;
        return Step::fragment;
      }
    }
    switch (fragment.kind) {
      case Fragment::Kind::partition:
        in_partition_ = true;
        partition_ = fragment.deletion;
        range_ = Deletion{};
        prefix_ = fragment.prefix;
        if (!partition_.none()) ++deleted_partitions_;
        out.kind = LiveItem::Kind::partition;
        out.prefix = prefix_;
        return Step::fragment;
      case Fragment::Kind::static_row: {
        TRY(const bool live, show(fragment, partition_, out));
        if (!live) break;
        out.kind = LiveItem::Kind::static_row;
        out.prefix = prefix_;
        return Step::fragment;
      }
      case Fragment::Kind::marker:
        range_ = reversed_ ? fragment.before : fragment.after;
        TRY_STATUS(add_tombstones(1));
        break;
      case Fragment::Kind::row: {
        TRY(const bool live, show(fragment, newer(partition_, range_), out));
        if (!live) break;
        out.kind = LiveItem::Kind::row;
        out.prefix = prefix_;
        out.position = fragment.position;
        return Step::fragment;
      }
    }
  }
}

bool LiveRows::take_run(RowRun& run) {
  return stream_->take_run({.now = now_, .covered = std::max(partition_.at, range_.at)}, run);
}

void LiveRows::skip_partition() {
  if (in_partition_) stream_->skip_partition();
}

}  // namespace ringlet

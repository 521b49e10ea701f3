// Copies a static row, because a stream's views end with its next fragment.
#include "core/features/uplink/backlog/shown_rows.h"

#include "core/base/must.h"

namespace ringlet {

bool ShownRows::add(const OwedChange& owed, const TakeChange& take) {
  if (owed.change.kind == RowChange::Kind::static_row) {
    MUST(!held_);
    held_ = owed;
    partition_key_ = owed.change.partition_key;
    row_ = owed.change.row;
    return true;
  }
  const bool has_room = owed.change.kind != RowChange::Kind::row || pass_row(take);
  return take(owed) && has_room;
}

bool ShownRows::release(bool counts, const TakeChange& take) {
  if (!held_) return true;
  OwedChange owed = *held_;
  held_.reset();
  owed.change.partition_key = partition_key_;
  owed.change.row = row_;
  owed.counts = counts;
  return take(owed);
}

}  // namespace ringlet

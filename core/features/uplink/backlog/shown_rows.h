// ShownRows: decides which changes of a stream count, so that an uplink's counts are rows as SELECT shows them. A static row is part of its
// partition's rows, and counts only if there are none. It is therefore held back until that is known. Pure.
#pragma once

#include <functional>
#include <optional>

#include "core/features/uplink/row_change.h"

namespace ringlet {

struct OwedChange {
  RowChange change;
  RowTimes times;
  uint64_t position = 0;  // in its file
  bool counts = true;
};
// Returns whether it has room for more. One more change may follow a `false`.
using TakeChange = std::function<bool(const OwedChange& owed)>;

class ShownRows {
 public:
  // These return false if `take` did.
  bool add(const OwedChange& owed, const TakeChange& take);
  bool pass_row(const TakeChange& take) { return release(false, take); }  // the partition has a row
  bool end_partition(const TakeChange& take) { return release(true, take); }
  std::optional<uint64_t> held_position() const { return held_ ? std::optional(held_->position) : std::nullopt; }

 private:
  bool release(bool counts, const TakeChange& take);

  std::optional<OwedChange> held_;  // its views are replaced by those of the next two members
  Bytes partition_key_, row_;
};

}  // namespace ringlet

// ScopedHold: keeps a table's horizon at or below a fixed timestamp for as long as it lives. On shard 0's executor.
#pragma once

#include "core/features/retention/retention_hold.h"

namespace ringlet {

class ScopedHold final : public RetentionHold {
 public:
  ScopedHold(RetentionHolds& holds, const TableId& table, Timestamp from) : holds_(holds), table_(table), from_(from) {
    holds_.add(*this);
  }
  ScopedHold(const ScopedHold&) = delete;
  ScopedHold& operator=(const ScopedHold&) = delete;
  ~ScopedHold() { holds_.remove(*this); }

  Timestamp needed_from(const TableId& table) const override { return table == table_ ? from_ : kNothingNeeded; }

 private:
  RetentionHolds& holds_;
  TableId table_;
  Timestamp from_;
};

}  // namespace ringlet

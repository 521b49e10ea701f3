// Folds a run of rows (core/storage/stream/row_run.h) into a SELECT's aggregates from its decoded columns.
//
// Always holds
//   - the aggregates get the same values in the same order as from single rows, so the results are equal to the bit
//   - only rows of the open group are folded. A row that may start a group is handed back, so grouping, limits and paging have one path
#pragma once

#include "core/cql/plan/fold_plan.h"
#include "core/query/live_rows.h"
#include "core/storage/columns/column_run.h"

namespace ringlet {

class RunFolder {
 public:
  explicit RunFolder(const cql::FoldPlan& plan, cql::SelectionRun& selection) : plan_(plan), selection_(selection) {}

  void open(const RowRun& run, bool reversed);  // whose block must stay valid while rows are left
  bool has_rows() const { return begin_ != end_; }
  // Folds the next rows, as far as they belong to the open group, and returns their number.
  Result<uint32_t> fold();
  BytesView last_position() {
    return cursor_.position(reversed_ ? end_ : begin_ - 1);
  }  // of the rows that were just folded
  // Hands back the next row. REQUIRES: has_rows().
  Status next_row(LiveItem& item);
  BytesView next_position() { return cursor_.position(reversed_ ? end_ - 1 : begin_); }
  bool next_row_starts_group() const { return starts_group_; }  // for certain, as fold() found

 private:
  Result<uint32_t> rows_in_group();
  Status fold_column(size_t call, const Column& column, uint32_t begin, uint32_t end);
  Status check() const;

  const cql::FoldPlan& plan_;
  cql::SelectionRun& selection_;
  columns::ColumnCursor cursor_;
  uint32_t begin_ = 0, end_ = 0;  // the rows that are left
  bool reversed_ = false, starts_group_ = false;
  bool needs_ends_ = false, needs_each_row_ = false, is_at_first_row_ = false;
  Bytes edge_;
};

}  // namespace ringlet

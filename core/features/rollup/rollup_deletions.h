// SingleDeletions: the rows and cells of one window that were deleted one by one. If they are corrections
// (rollup_housekeeping.h), the window may lose their values. Pure.
//
// Always holds
//   - a value that was written again after its deletion is not among them, so its later expiry is no correction
//   - a deletion beyond the limit is ignored, and the window then stays as it is
#pragma once

#include <cstdint>
#include <map>

#include "core/features/rollup/rollup_tally.h"

namespace ringlet {

class SingleDeletions {
 public:
  static constexpr size_t kRowsMax = 1024;
  static constexpr uint64_t kAllColumns = UINT64_MAX;

  // `row` is a row_hash(), `columns` is a set of column_bit(), and `at` is the timestamp of the change.
  void note_deletion(uint64_t row, uint64_t columns, int64_t at, size_t rows_max = kRowsMax);
  // The deletion named a time but not the rest of the key, so it may have removed another row than `likely_row`.
  void note_instant(uint64_t likely_row, int64_t at);
  void note_values(uint64_t row, uint64_t columns, int64_t at = INT64_MAX);

  // Those that may have removed something that `before` counts.
  // With `whole_rows_only`, the deletion of a cell does not explain why its row is gone.
  DeletedItems of_rows(const Counted& before, bool whole_rows_only) const {
    return of_column(whole_rows_only ? kAllColumns : 0, before);
  }
  DeletedItems of_column(uint64_t column, const Counted& before) const;

  size_t size() const { return rows_.size(); }
  size_t heap_bytes() const { return rows_.size() * kRowBytes; }

 private:
  static constexpr size_t kRowBytes = 64;
  struct Deleted {
    uint64_t columns = 0;
    int64_t at = INT64_MIN;
    bool may_be_gone = false;  // the whole row, which can also go with its last cell
    bool is_instant = false;
  };
  std::map<uint64_t, Deleted> rows_;
};

}  // namespace ringlet

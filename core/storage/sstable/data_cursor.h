// Walks a prepared data block, whether it holds rows (sstable_block.h) or columns (core/storage/columns/column_block.h). It has the
// contract of BlockCursor. A row of a column block is built only when value() is called; it is empty if the block is corrupt.
#pragma once

#include <memory>

#include "core/storage/columns/column_run.h"
#include "core/storage/sstable/sstable_block.h"

namespace ringlet {

class DataCursor {
 public:
  bool open(BytesView prepared) {
    has_columns_ = columns::is_column_block(prepared);
    return has_columns_ ? open_columns(prepared) : rows_.open(prepared);
  }
  bool has_columns() const { return has_columns_; }
  bool has_markers() const { return !has_columns_ && rows_.has_markers(); }
  bool first() { return has_columns_ ? stand_on(0) : rows_.first(); }
  bool last() { return has_columns_ ? stand_on(columns_->rows() - 1) : rows_.last(); }
  bool next() { return has_columns_ ? is_on_row() && stand_on(row_ + 1) : rows_.next(); }
  bool previous() { return has_columns_ ? is_on_row() && stand_on(row_ - 1) : rows_.previous(); }
  bool seek(BytesView target) { return has_columns_ ? stand_on(columns_->find_key(target)) : rows_.seek(target); }
  bool seek_below(BytesView target) {
    return has_columns_ ? stand_on(columns_->find_key(target) - 1) : rows_.seek_below(target);
  }
  bool first_key(BytesView& key) {
    if (has_columns_) key = columns_->first_key();
    return has_columns_ || rows_.first_key(key);
  }
  bool bad() const { return has_columns_ ? columns_->bad() : rows_.bad(); }
  BytesView key() const { return has_columns_ ? key_ : rows_.key(); }
  BytesView value() const { return has_columns_ ? columns_->row(row_) : rows_.value(); }

  // The rows that follow the current one in this block, or that begin with it, up to the end of the slice in the direction of reading. The cursor moves to the
  // last of them. REQUIRES: has_columns(), and the cursor is on a row.
  bool take_run(const RunRequest& request, BytesView slice_edge, bool reversed, bool with_current, RowRun& run);

 private:
  bool open_columns(BytesView prepared);
  bool is_on_row() const { return row_ < columns_->rows(); }
  bool stand_on(uint32_t row) {
    row_ = row;
    if (!is_on_row()) return false;
    key_ = columns_->key(row);
    return !columns_->bad();
  }

  BlockCursor rows_;
  std::unique_ptr<columns::ColumnCursor> columns_;
  BytesView key_;
  uint32_t row_ = 0;
  bool has_columns_ = false;
};

}  // namespace ringlet

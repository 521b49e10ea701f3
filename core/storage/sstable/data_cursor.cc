// The cursor for columns is allocated at the first column block, so readers of other tables do not pay for it.
#include "core/storage/sstable/data_cursor.h"

namespace ringlet {

bool DataCursor::open_columns(BytesView prepared) {
  if (!columns_) columns_ = std::make_unique_for_overwrite<columns::ColumnCursor>();
  columns_->open(prepared);
  row_ = UINT32_MAX;
  key_ = {};
  return true;
}

bool DataCursor::take_run(const RunRequest& request, BytesView slice_edge, bool reversed, bool with_current,
                          RowRun& run) {
  if (!columns::meets_request(columns_->block(), request)) return false;
  const uint32_t edge = columns_->find_position(slice_edge);
  const uint32_t current = with_current ? 1 : 0;
  run =
      reversed ? RowRun{columns_->block(), edge, row_ + current} : RowRun{columns_->block(), row_ + 1 - current, edge};
  const bool has_rows = columns::limit_run(*columns_, request, reversed, run) && !columns_->bad();
  stand_on(!has_rows ? row_ : reversed ? run.begin : run.end - 1);
  return has_rows;
}

}  // namespace ringlet

// One scan of a measurement's table at a time, and the values in its pieces.
#pragma once

#include "core/features/influxql/execution.h"
#include "core/replication/series/tag_values.h"

namespace ringlet::influxql {

class TableScan {
 public:
  TableScan(Execution& execution, const Measurement& measurement);

  size_t add_field(const Column& column, std::optional<ColumnId> fallback = {});  // returns its index
  Task<Result<series::Piece*>> next();  // the first call starts `scan`. Null at the end, which closes it
  void skip_partition() { read_->skip_partition(); }
  Task<void> close();
  // See list_tag_values().
  Task<Result<bool>> list_values(const Column& tag, std::function<bool(const ListedTagValue&)> take);

  series::Scan scan;

 private:
  SeriesReadOptions read_options() const;

  Execution& execution_;
  const Measurement& measurement_;
  TableWatch& watch_;
  std::unique_ptr<SeriesRead> read_;
};

std::string text_of(const Type& type, const series::Piece& piece, size_t field, size_t row);  // empty without a value
Result<Bytes> clustering_value(const Type& type, const series::Piece& piece, size_t field, size_t row);
// Of a field of Kind::bytes. A text points into `bytes` or `texts`.
Value value_of(const Type& type, BytesView bytes, Rows& texts);

}  // namespace ringlet::influxql

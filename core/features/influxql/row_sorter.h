// RowSorter: sorts the input rows of several series by time, and keeps only those that LIMIT can reach.
//
// Always holds
//   - rows of one time stay in the order in which they came
//   - rows that do not fit into its memory go to a scratch file. Nothing is passed on before drain()
#pragma once

#include <optional>

#include "core/env/record_sorter.h"
#include "core/features/influxql/execution.h"

namespace ringlet::influxql {

class RowSorter final : public RowConsumer {
 public:
  // `spares_cache`: it spills early, because a statement that holds much memory shrinks the block cache for minutes.
  RowSorter(Execution& execution, const Plan& plan, size_t bytes_max, bool spares_cache);

  Task<Result<bool>> take(Values more) override;
  Task<Status> finish();
  bool has_failed_to_spill() const { return has_failed_to_spill_; }
  Task<Status> drain(RowConsumer& consumer);  // REQUIRES: finish() has succeeded

 private:
  void trim();
  Task<Status> begin_spilling();
  Task<Status> spill(Values rows);
  Status note_spill(Status spilled);
  void read_record(BytesView record);

  Execution& execution_;
  const Plan& plan_;
  const size_t bytes_max_, rows_bytes_max_;
  const uint64_t rows_max_;
  std::optional<Time> last_;  // enough rows up to this time are there
  Rows rows_;
  std::optional<RecordSorter> records_;  // once it is there, it has all rows
  uint64_t spilled_rows_ = 0;
  bool has_failed_to_spill_ = false;
  Charge memory_;
};

}  // namespace ringlet::influxql

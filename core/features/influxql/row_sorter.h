// RowSorter: sorts the input rows of several series by time, and keeps only those that LIMIT can reach.
//
// Always holds
//   - rows of one time stay in the order in which they came, except that those of unsorted series are ordered by their tags
//   - rows that do not fit into its memory go to a scratch file. Nothing is passed on before drain()
#pragma once

#include <optional>
#include <set>

#include "core/env/record_sorter.h"
#include "core/features/influxql/execution.h"

namespace ringlet::influxql {

class RowSorter final : public RowConsumer {
 public:
  // `spares_cache`: it spills early, because a statement that holds much memory shrinks the block cache for minutes.
  RowSorter(Execution& execution, const Plan& plan, size_t bytes_max, bool spares_cache);

  Task<Result<bool>> take(Values more) override;
  void expect_unsorted_series(std::vector<size_t> tag_slots) override;
  Task<Status> finish();
  bool has_failed_to_spill() const { return has_failed_to_spill_; }
  Task<Status> drain(RowConsumer& consumer);  // REQUIRES: finish() has succeeded

 private:
  void trim();
  void keep_if_early(const Bytes& record);
  Task<Status> spill_best();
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
  std::set<Bytes> best_;  // the first records of unsorted series, while they are few
  size_t best_bytes_ = 0;
  bool keeps_best_ = true;
  std::vector<size_t> tie_slots_;
  std::optional<uint64_t> tie_number_;  // that the rows of unsorted series share
  Charge memory_;
};

}  // namespace ringlet::influxql

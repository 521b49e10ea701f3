// The steps that all ways of running a SELECT share: resuming a page, memory for a scan, the filter, yielding and the report of a read.
#pragma once

#include "core/query/paging_state.h"
#include "core/query/select.h"

namespace ringlet {

struct SelectCounts : SeriesReadCounts {
  ReadCounts sources;  // of a traced request
  Bytes prefix;        // of the last partition
  uint64_t rows_from_lists = 0;
};
void trace_counts(const SelectCounts& counts, TraceSink& trace);

// Looking whether others wait costs as much as an ordinary row: that is done after so many of them, or after one that took longer.
struct WorkPace {
  bool is_time_to_look(uint64_t work) {
    constexpr uint64_t kSteps = 64, kStepWork = 16u << 10;
    steps += 1 + work / kStepWork;
    if (steps < kSteps) return false;
    steps = 0;
    return true;
  }
  uint64_t steps = 0;
};

Result<std::optional<PagingState>> resumed_state(const SelectRequest& request);
// Named partitions come in the order of their keys' values: earlier pages have used up those before the one where the last page ended.
Result<size_t> first_range(const cql::BoundSelect& bound, const std::optional<PagingState>& resumed);
Task<Status> take_scan_memory(MemoryShare& reading, const ReadSource& source, const RequestContext& context);

inline Result<bool> matches_filter(const SelectRequest& request, const cql::RowInput& row, size_t row_bytes) {
  constexpr uint64_t kTestsAtOnce = 64;  // of a row's bytes most tests see few
  const cql::RowFilter& filter = request.bound.where.filter;
  if (filter.empty()) return true;
  TRY_STATUS(request.evaluation.context.work(uint64_t{filter.tests.size()} * row_bytes / kTestsAtOnce));
  return filter.matches(*request.plan.table(), row);
}

}  // namespace ringlet

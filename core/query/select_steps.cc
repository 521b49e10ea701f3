// A paging state is accepted only by the kind of statement that made it.
#include "core/query/select_steps.h"

#include <algorithm>

#include "core/base/numbers.h"
#include "core/data/keys.h"

namespace ringlet {

void trace_counts(const SelectCounts& counts, TraceSink& trace) {
  const std::string read = "Read " + counted(counts.rows, "live row") + " and " +
                           counted(counts.tombstones, "tombstone") + " of " + counted(counts.partitions, "partition");
  const bool has_sources = counts.sources.memtables + counts.sources.sstables + counts.sources.out_of_range >
                           0;  // replicas report their own
  trace.event(!has_sources ? read
                           : read + " from " + counted(counts.sources.memtables, "memtable") + " and " +
                                 counted(counts.sources.sstables - counts.sources.filtered, "sstable") + "; " +
                                 counted(counts.sources.filtered, "sstable") + " skipped by Bloom filters, " +
                                 std::to_string(counts.sources.out_of_range) + " out of range");
  if (counts.rows_from_columns != 0)
    trace.event("Aggregated " + counted(counts.rows_from_columns, "row") + " from column blocks");
  if (counts.rows_from_lists != 0)
    trace.event("Tested or aggregated " + counted(counts.rows_from_lists, "row") + " in blocks, without their keys");
}

Result<std::optional<PagingState>> resumed_state(const SelectRequest& request) {
  if (!request.paging_state) return std::nullopt;
  TRY(PagingState state, decode_paging_state(*request.paging_state, request.data));
  if (state.of_groups != (request.plan.group_plan() != nullptr) ||
      (state.of_groups && !request.plan.selection().groups()))
    return fail(Errc::protocol, "Invalid value for the paging state");
  return state;
}

Result<size_t> first_range(const cql::BoundSelect& bound, const std::optional<PagingState>& resumed) {
  if (!resumed || !bound.where.by_key) return size_t{0};
  TRY(const PartitionPrefix at, read_partition_prefix(resumed->prefix));
  const auto& partitions = bound.where.partitions;
  const auto found = std::ranges::find(partitions, at.partition_key, &cql::PartitionTarget::key);
  if (found == partitions.end()) return fail(Errc::protocol, "Invalid value for the paging state");
  return static_cast<size_t>(found - partitions.begin());
}

Task<Status> take_scan_memory(MemoryShare& reading, const ReadSource& source, const RequestContext& context) {
  MemoryBudget* budget = context.memory;
  if (budget == nullptr) co_return Status{};
  const size_t bytes = std::min(std::max(source.scan_bytes(), kScanBytesCharged), budget->bytes() / 2);
  const Instant patience = std::min(context.deadline, context.clock.now() + seconds(kScanWaitSecondsMax));
  while (!reading.grow_to(bytes)) {
    if (!co_await budget->freed().wait_until(patience))
      co_return fail(Errc::overloaded,
                     "concurrent scans and responses are using all the request memory: try again later, or run fewer "
                     "scans concurrently");
  }
  co_return Status{};
}

}  // namespace ringlet

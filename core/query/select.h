// SELECT carried out: ranges read one after the other, rows filtered and shaped, pages cut.
//
// Always holds
//   - a page ends after a whole row, and its paging state names that row: the next page begins right after it
//   - paged, an answer stays within kPageBytesMax and a row; unpaged, past kUnpagedResultBytesMax it is Errc::invalid, and so is
//     a single row in either case
//   - an answer's memory is taken before it is filled: where there is none, a page ends early, or the read waits
#pragma once

#include "core/cql/plan/select_plan.h"
#include "core/query/read_source.h"
#include "core/query/result.h"
#include "core/replication/rules/node_info.h"
#include "core/replication/series/series_read.h"

namespace ringlet {

// Bytes that a read under way is charged to its shard's memory for requests, whatever it returns. A scan is charged at
// least kScanBytesCharged, more if its files and shards may hold more, and never over half of that memory. A scan that
// finds no room waits for others to end; after kScanWaitSecondsMax it fails with Errc::overloaded.
inline constexpr size_t kScanBytesCharged = 256u << 10;
inline constexpr size_t kPartitionReadBytesCharged = 16u << 10;
inline constexpr int64_t kScanWaitSecondsMax = 3;

struct SeriesSource {                  // the arguments of read_series()
  Coordinator* coordinator = nullptr;  // null: only rows can be read
  TableRef table;
  SeriesReadOptions options;
};

class KeptScans;

struct SelectRequest {
  const cql::SelectPlan& plan;
  const cql::BoundSelect& bound;
  const cql::Evaluation& evaluation;
  TableId data;  // where the rows lie: in the plan's table, or in the data set that earlier pages were read from
  int32_t page_size = -1;  // below 1: no paging
  std::optional<BytesView> paging_state;
  Seconds now;
  TombstoneBounds tombstones = {};
  std::string_view text = {};  // of the statement, for what is said about tombstones
  SeriesSource series = {};
  KeptScans* kept_scans = nullptr;  // null: groups are never sorted on disk
  bool lists_matches = true;        // false: every range is read whole (matching_ranges.h)
};

struct ReadSize {
  uint64_t rows = 0, tombstones = 0;  // live rows, whether they were in the answer or not
};

// Appends warnings (tombstones) to `warnings`, and tells what was read. The request must outlive the Task.
Task<Result<RowsResult>> run_select(const SelectRequest& request, ReadSource& source, const RequestContext& context,
                                    std::vector<std::string>& warnings, ReadSize& size);

}  // namespace ringlet

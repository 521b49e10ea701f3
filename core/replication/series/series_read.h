// Carries out a series::Scan at a consistency level, on the shards and replicas that have the data.
//
// Always holds
//   - the pieces are those that the rows of Coordinator::read() at that level would give
//   - what a read holds is charged to the context's memory, and it yields to other requests and ends at the context's deadline
//   - it checks no permissions: the front ends do
#pragma once

#include <memory>

#include "core/replication/coordinator.h"
#include "core/series/scan.h"

namespace ringlet {

struct SeriesReadCounts {
  uint64_t rows = 0, rows_from_columns = 0, tombstones = 0, partitions = 0;
};

class SeriesRead {
 public:
  virtual ~SeriesRead() = default;
  // The next piece, which is valid until the next call and which the caller may change; null at the end.
  virtual Task<Result<series::Piece*>> next() = 0;
  virtual void skip_partition() = 0;  // passes over the rest of the last piece's partition
  virtual SeriesReadCounts counts() const = 0;
  virtual Task<void> close() = 0;  // must be awaited, also after an error
};

struct SeriesReadOptions {
  uint32_t replication_factor = 1;
  Consistency level = Consistency::one;
  uint32_t tombstones_max = UINT32_MAX;
  bool limits_each_partition =
      false;  // instead of each range, in which a deletion may have left a few for every series
};

// The scan and the context must outlive the read. `table` is the one that Coordinator::read() would get.
Task<Result<std::unique_ptr<SeriesRead>>> read_series(Coordinator& coordinator, TableRef table,
                                                      const series::Scan& scan, SeriesReadOptions options,
                                                      const RequestContext& context);

}  // namespace ringlet

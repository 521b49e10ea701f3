// The one check of a limit to tag values. Coordinator::read() and read_series() come here whenever their context has a limit, so no
// reader above them can see another partition, and list_tag_values() lists nothing.
//
// Always holds
//   - a table whose partition key cannot hold the tags fails with Errc::unauthorized
//   - rows, counts and tombstones come only from the limit's own partitions. Of the others, at most keys and first rows are looked at,
//     and in a table with an index of series only as many as that lookup needs
#pragma once

#include <memory>

#include "core/replication/series/level_fallback.h"

namespace ringlet {

// REQUIRES for both: context.only is set.
Task<Result<std::unique_ptr<CoordinatedRead>>> read_limited_rows(Coordinator& coordinator, TableRef table,
                                                                 const ReadRange& range, SeriesReadOptions options,
                                                                 uint32_t rows_hint, const RequestContext& context);
Task<Result<std::unique_ptr<SeriesRead>>> read_limited_series(Coordinator& coordinator, TableRef table,
                                                              const series::Scan& scan, SeriesReadOptions options,
                                                              LevelFallback* fallback, const RequestContext& context);

}  // namespace ringlet

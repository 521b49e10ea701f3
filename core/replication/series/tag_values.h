// Lists the values that a tag may have, from the indexes of enough replicas for a consistency level.
//
// Always holds: every value that a scan at that level would find is listed. Values of deleted series may be too, and any may repeat.
#pragma once

#include <functional>

#include "core/replication/series/series_read.h"

namespace ringlet {

struct ListedTagValue {
  BytesView value;
  uint32_t short_token = 0;  // the first four bytes in the prefix of a partition that had it
  uint64_t series = 0;       // about how many the listing node has
};

// Returns whether the list is complete. It is not if `take` has returned false, or if a replica has no index or does not respond.
Task<Result<bool>> list_tag_values(Coordinator& coordinator, TableRef table, ColumnId tag, SeriesReadOptions options,
                                   const RequestContext& context, std::function<bool(const ListedTagValue&)> take);

}  // namespace ringlet

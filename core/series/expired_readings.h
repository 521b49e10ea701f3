// Expired readings do not count toward a read's limit of tombstones: a TTL is an ordinary way to age out a series, and its owner has
// deleted nothing. In other tables they count, as in Cassandra. Pure.
#pragma once

#include "core/data/row.h"
#include "core/series/description.h"

namespace ringlet::series {

inline bool counts_expired_cells(const Table& table) { return time_column(table) == nullptr; }

// The tombstones of a row of readings. Nulls that were inserted with a row expire with it.
inline uint32_t deletions_in_reading(BytesView row, Seconds now) {
  RowReader reader(row);
  if (reader.liveness().expiring() && !reader.liveness().live_at(now)) return 0;
  uint32_t cells = 0;
  uint32_t deleted = 0;
  for (CellView cell; reader.next(cell); ++cells) deleted += cell.kind == CellKind::tombstone ? 1 : 0;
  return cells == 0 ? 1 : deleted;
}

}  // namespace ringlet::series

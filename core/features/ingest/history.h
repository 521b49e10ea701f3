// History: the write timestamps of imported points. Retention removes rows by write timestamp, so each point gets its own time. Pure.
//
// Always holds
//   - no timestamp is later than the present, so an import never wins over a later write
//   - a column that was dropped and added again does not hide imported values
#pragma once

#include <algorithm>

#include "core/data/schema.h"

namespace ringlet::ingest {

struct History {
  // Equal timestamps would let the greater value win. So points that may repeat earlier ones are numbered from this number on, by their
  // lines, and are later by that many microseconds. 0: the points repeat none.
  int64_t first_repeat = 0;

  Timestamp timestamp_of(const Table& table, int64_t time_ns, uint32_t line, Timestamp now) const {
    int64_t at = std::max<int64_t>(time_ns / 1000, 0);
    for (const DroppedColumn& dropped : table.dropped)
      if (table.find(dropped.id) != nullptr) at = std::max(at, std::min(dropped.dropped_at, now).raw + 1);
    return std::min(Timestamp{first_repeat == 0 ? at : at + first_repeat + line - 1}, now);
  }
};

}  // namespace ringlet::ingest

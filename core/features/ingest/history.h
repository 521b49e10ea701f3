// History: the write timestamps of imported points. Retention removes rows by write timestamp, so each point gets its own time. Pure.
//
// Always holds
//   - no timestamp here is later than the present. overwrites.h raises those of points that correct stored ones
//   - a column that was dropped and added again does not hide imported values
#pragma once

#include <algorithm>

#include "core/data/schema.h"

namespace ringlet::ingest {

// A stored value that was written more than this after its point's time is somebody's correction, so it wins over an import.
inline constexpr int64_t kLateEditMicros = int64_t{3600} * 1'000'000;

inline bool is_late_edit(Timestamp stored, Timestamp point) { return stored.raw > point.raw + kLateEditMicros; }

// Imported points that differ from what is stored.
struct ImportConflicts {
  uint64_t replaced = 0;  // they won
  uint64_t edited = 0;    // a late edit won
  uint64_t deleted = 0;   // a deletion won

  void add(const ImportConflicts& other) {
    replaced += other.replaced;
    edited += other.edited;
    deleted += other.deleted;
  }
};

struct History {
  // Equal timestamps would let the greater value win. So points that may repeat earlier ones are numbered from this number on, by their
  // lines, and are later by that many microseconds. 0: the points repeat none.
  int64_t first_repeat = 0;
  bool overwrites = false;  // its points also win over deletions and late edits

  Timestamp timestamp_of(const Table& table, int64_t time_ns, uint32_t line, Timestamp now) const {
    int64_t at = std::max<int64_t>(time_ns / 1000, 0);
    for (const DroppedColumn& dropped : table.dropped)
      if (table.find(dropped.id) != nullptr) at = std::max(at, std::min(dropped.dropped_at, now).raw + 1);
    return std::min(Timestamp{first_repeat == 0 ? at : at + first_repeat + line - 1}, now);
  }
};

}  // namespace ringlet::ingest

// Tasks: the pieces that an export is done in, cut where about as many bytes lie between two cuts, inside partitions too. Pure: whoever
// looks at the same files cuts them the same way, on any machine.
#pragma once

#include <vector>

#include "core/data/read_range.h"
#include "core/storage/sstable/sstable_cuts.h"

namespace ringlet {

// Before the first row at or above `position` in the partition `prefix`, or in those behind it.
struct LakeCut {
  Bytes prefix, position;
  static LakeCut behind(BytesView partition);
  friend auto operator<=>(const LakeCut&, const LakeCut&) = default;
};

struct LakeTask {
  LakeCut begin;  // both empty: the first row of all
  LakeCut end;    // both empty: to the end

  bool begins_inside(BytesView partition) const { return !begin.position.empty() && partition == begin.prefix; }
  // Some of the rows that range() gives belong to the tasks beside this one.
  bool is_before(BytesView partition, BytesView position) const {
    return begins_inside(partition) && position < begin.position;
  }
  bool is_past(BytesView partition, BytesView position) const {
    return !end.position.empty() && partition == end.prefix && position >= end.position;
  }
  // All of the task's rows, and of the partition that `end` lies in those behind it. One row before `begin` may come, too: a cut may lie
  // between its position and the end of its key.
  ReadRange range() const;
};

// `stretches`: of all files, in any order. At least one task.
std::vector<LakeTask> cut_into_tasks(std::vector<SstableStretch> stretches, uint64_t task_bytes);

// Tasks of part 1 .. parts: first and end of them, in the order of keys.
struct LakeShare {
  size_t first = 0, end = 0;
};
LakeShare share_of(size_t tasks, uint32_t part, uint32_t parts);

}  // namespace ringlet

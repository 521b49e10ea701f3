// LakeSpans: where in a task rows can have changed, by the files that only one of two snapshots has or in which something has expired between
// them. For each partition of those files one span, from the partition's first row or range marker there to its last. Pure.
#pragma once

#include <map>
#include <vector>

#include "core/features/lake/lake_tasks.h"
#include "core/storage/stream/fragment.h"

namespace ringlet {

class LakeSpans {
 public:
  // `whole_partitions`: for tables with static columns, which every row shows, and which are a row of their own where no other is left.
  LakeSpans(LakeTask task, size_t spans_max, bool whole_partitions)
      : task_(std::move(task)), spans_max_(spans_max), whole_partitions_(whole_partitions) {}

  // Fragments of the task's range, file by file. False: there are more than `spans_max` spans, and nothing further counts.
  bool add(const Fragment& fragment);
  // Ascending, disjoint, and within the task; the task itself where there were too many.
  std::vector<LakeTask> spans() const;

 private:
  struct Span {
    Bytes first, last;  // positions, both included
    bool is_whole = false;
  };
  const LakeTask task_;
  const size_t spans_max_;
  const bool whole_partitions_;
  std::map<Bytes, Span, std::less<>> by_prefix_;
};

}  // namespace ringlet

// Stretches of all files are taken in the order of their keys. A task ends where the next one begins, and the last has no end.
#include "core/features/lake/lake_tasks.h"

#include <algorithm>

#include "core/data/keys.h"

namespace ringlet {
namespace {

constexpr char kPastPartition = '\xFF';  // above every tag

// A separator of an index may end anywhere in a key.
LakeCut cut_at(BytesView key) {
  const size_t prefix_bytes = partition_prefix_bytes(key);
  if (prefix_bytes == 0) return {Bytes(key), {}};
  const BytesView rest = key.substr(prefix_bytes);
  const bool in_rows = !rest.empty() && rest[0] == static_cast<char>(KeyTag::rows);
  return {Bytes(key.substr(0, prefix_bytes)), Bytes(in_rows ? rest.substr(1) : BytesView{})};
}

}  // namespace

LakeCut LakeCut::behind(BytesView partition) { return {Bytes(partition) + kPastPartition, {}}; }

ReadRange LakeTask::range() const {
  ReadRange range;
  range.first_prefix = begin.prefix;
  range.last_prefix = end.prefix;
  if (!end.position.empty()) range.last_prefix.push_back(kPastPartition);
  if (!begin.position.empty()) range.slices_of_first = {Slice{begin.position}};
  return range;
}

std::vector<LakeTask> cut_into_tasks(std::vector<SstableStretch> stretches, uint64_t task_bytes) {
  std::ranges::sort(stretches, {}, [](const SstableStretch& s) { return std::tie(s.first_key, s.bytes); });
  std::vector<LakeTask> tasks(1);
  uint64_t bytes = 0;
  for (const SstableStretch& stretch : stretches) {
    if (bytes >= task_bytes) {
      const LakeCut cut = cut_at(stretch.first_key);
      if (cut != tasks.back().begin) {
        tasks.back().end = cut;
        tasks.push_back({cut, {}});
        bytes = 0;
      }
    }
    bytes += stretch.bytes;
  }
  return tasks;
}

LakeShare share_of(size_t tasks, uint32_t part, uint32_t parts) {
  return {tasks * (part - 1) / parts, tasks * part / parts};
}

}  // namespace ringlet

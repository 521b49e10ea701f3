// A file's range deletions end inside the file, so its first and last marker of a partition enclose all that they hide.
#include "core/features/lake/lake_spans.h"

#include <algorithm>

namespace ringlet {

bool LakeSpans::add(const Fragment& fragment) {
  const bool is_partition = fragment.kind == Fragment::Kind::partition;
  if (is_partition && fragment.deletion.none()) return true;
  const BytesView position = is_partition || fragment.kind == Fragment::Kind::static_row ? "" : fragment.position;
  auto found = by_prefix_.find(fragment.prefix);
  if (found == by_prefix_.end())
    found = by_prefix_.emplace(fragment.prefix, Span{Bytes(position), Bytes(position)}).first;
  Span& span = found->second;
  span.is_whole |= whole_partitions_ || (position.empty() && fragment.kind != Fragment::Kind::marker);
  if (position < span.first) span.first = position;
  if (position > span.last) span.last = position;
  return by_prefix_.size() <= spans_max_;
}

std::vector<LakeTask> LakeSpans::spans() const {
  if (by_prefix_.size() > spans_max_) return {task_};
  std::vector<LakeTask> all;
  for (const auto& [prefix, span] : by_prefix_) {
    LakeTask part = span.is_whole ? LakeTask{{prefix, {}}, LakeCut::behind(prefix)}
                                  : LakeTask{{prefix, span.first}, {prefix, span.last + '\0'}};
    part.begin = std::max(part.begin, task_.begin);
    if (task_.end != LakeCut{}) part.end = std::min(part.end, task_.end);
    if (part.begin < part.end) all.push_back(std::move(part));
  }
  return all;
}

}  // namespace ringlet

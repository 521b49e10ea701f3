// One job at a time: the engine plans again when that is done.
#include "core/storage/change_log_plan.h"

#include <algorithm>
#include <span>
#include "core/env/clock.h"

namespace ringlet {

static CompactionJob job_of(CompactionJob::Kind kind, std::span<const PlanFile> files, const char* reason) {
  CompactionJob job{.kind = kind, .level = 1, .reason = reason};
  for (const PlanFile& file : files) {
    job.inputs.insert(std::ranges::lower_bound(job.inputs, file.id), file.id);
    job.bytes += file.bytes;
  }
  return job;
}

std::optional<CompactionJob> plan_change_log(const std::vector<PlanFile>& files, const ChangeLogBounds& bounds,
                                             Seconds now) {
  if (files.empty()) return {};
  uint64_t later_bytes = 0;
  for (const PlanFile& file : std::span(files).subspan(1)) later_bytes += file.bytes;
  const PlanFile& oldest = files.front();
  const bool is_old = bounds.ttl_seconds > 0 &&
                      to_seconds(oldest.max_timestamp).raw < now.raw - static_cast<int64_t>(bounds.ttl_seconds);
  if (!oldest.busy && (is_old || later_bytes >= bounds.max_bytes))
    return job_of(CompactionJob::Kind::drop, {&oldest, 1}, "the oldest changes exceed the log's limits");
  if (files.size() <= kChangeLogFilesMax) return {};
  std::optional<CompactionJob> smallest;
  for (size_t first = 0; first + kChangeLogFilesMerged <= files.size(); ++first) {
    const auto neighbours = std::span(files).subspan(first, kChangeLogFilesMerged);
    if (std::ranges::any_of(neighbours, [](const PlanFile& file) { return file.busy || file.damaged; })) continue;
    CompactionJob job = job_of(CompactionJob::Kind::merge, neighbours, "the change log has many files");
    if (!smallest || job.bytes < smallest->bytes) smallest = std::move(job);
  }
  return smallest;
}

}  // namespace ringlet

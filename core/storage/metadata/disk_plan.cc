// Derives every size from the reserve, which is an eighth of a small disk.
#include "core/storage/metadata/disk_plan.h"

#include <algorithm>

#include "core/base/must.h"

namespace ringlet {

DiskPlan plan_disk(uint64_t usable_bytes, uint64_t memtable_bytes, uint64_t log_bytes) {
  constexpr uint64_t kSegmentBytesMost = 8u << 20, kSegmentAlignment = 64u << 10;
  constexpr uint64_t kFilesPerDisk = 256;  // bounds the number of open files on a large disk
  const uint64_t usable = std::max(usable_bytes, kDiskBytesLeast);
  const uint64_t wanted = std::clamp(memtable_bytes, kReserveBytesLeast, kReserveBytesMost);
  DiskPlan plan{.usable_bytes = usable, .memtable_bytes = memtable_bytes, .log_bytes = log_bytes};
  plan.reserve_bytes = std::min(wanted, usable / kReserveShareOfDisk);
  plan.segment_bytes = std::min(kSegmentBytesMost, plan.reserve_bytes / 4 / kSegmentAlignment * kSegmentAlignment);
  plan.file_bytes_max = std::max(plan.reserve_bytes / 2, usable / kFilesPerDisk);
  if (plan.reserve_bytes < wanted) {
    const uint64_t unflushed_bytes = plan.reserve_bytes / 4 * 3;  // leaves room for the files' indexes and filters
    plan.memtable_bytes = std::min(memtable_bytes, unflushed_bytes);
    plan.log_bytes = std::min(log_bytes, unflushed_bytes);
  }
  MUST(plan.segment_bytes > 0 && plan.reserve_bytes >= std::min(plan.memtable_bytes, kReserveBytesMost));
  return plan;
}

uint64_t workspace_bytes(uint64_t free_bytes) {
  constexpr uint64_t kSparedBytes = 512u << 10;
  return free_bytes - std::min(free_bytes / 2, kSparedBytes);
}

}  // namespace ringlet

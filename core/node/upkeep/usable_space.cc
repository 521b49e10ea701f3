// Adds up the free space and the node's own files. A file that cannot be measured counts as empty.
#include "core/node/upkeep/usable_space.h"

#include <algorithm>

#include "core/env/run_on.h"
#include "core/storage/log/log_segments.h"

namespace ringlet {
namespace {

uint64_t bytes_of_file(Disk& disk, const std::string& path) {
  const auto file = disk.open(path, OpenMode::read);
  return file ? (*file)->size_now().value_or(0) : 0;
}

Result<DiskSpace> space_without_log_and_reserve(Disk& disk) {
  TRY(DiskSpace space, disk.space());
  space.free_bytes += bytes_of_file(disk, DiskReserve::kFile) + bytes_of_file(disk, DiskReserve::kLastFile);
  for (const std::string& name : disk.list(std::string(kLogFolder)).value_or(std::vector<std::string>{}))
    if (const auto segment = log_segment_of(name)) space.free_bytes += bytes_of_file(disk, log_segment_path(*segment));
  return space;
}

}  // namespace

Task<uint64_t> measure_usable_space(Env& env, LocalStore& local) {
  const auto measure = [&] { return space_without_log_and_reserve(env.disk); };
  const Result<DiskSpace> space = co_await run_on(env.local, measure);
  if (!space || space->total_bytes == 0) co_return UINT64_MAX;
  uint64_t usable = space->free_bytes;
  if (const auto manifest = co_await local.manifest())
    for (const ManifestFile& file : manifest->live) usable += file.bytes;
  co_return std::min(usable, space->total_bytes);
}

}  // namespace ringlet

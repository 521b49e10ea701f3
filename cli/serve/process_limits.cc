// A container may have its own cgroup mounted as the root while /proc/self/cgroup shows the host's path. Walking up to the root covers that.
#include "cli/serve/process_limits.h"

#include <sched.h>

#include <algorithm>
#include <charconv>
#include <thread>

#include "core/node/memory_plan.h"
#include "net/client/whole_file.h"

namespace ringlet::cli {
namespace {

std::string text_of(const std::string& path) { return read_whole_file(path).value_or(""); }

std::string_view take_until(char separator, std::string_view& text) {
  const std::string_view part = text.substr(0, text.find(separator));
  text.remove_prefix(std::min(part.size() + 1, text.size()));
  return part;
}

// 0 for "max", "-1" and anything else that is not a limit.
uint64_t leading_number(std::string_view text) {
  uint64_t number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return number;
}

void apply_cgroup(const std::string& folder, ProcessLimits& limits) {
  for (const char* file : {"/memory.max", "/memory.high", "/memory.limit_in_bytes"})
    if (const uint64_t bytes = leading_number(text_of(folder + file)))
      limits.memory_bytes = std::min(limits.memory_bytes, bytes);
  std::string cpu = text_of(folder + "/cpu.max");
  if (cpu.empty()) cpu = text_of(folder + "/cpu.cfs_quota_us") + " " + text_of(folder + "/cpu.cfs_period_us");
  std::string_view fields = cpu;
  const uint64_t quota = leading_number(take_until(' ', fields));
  const uint64_t period = leading_number(fields);
  if (quota != 0 && period != 0) limits.cores = std::min(limits.cores, (quota - 1) / period + 1);
}

}  // namespace

ProcessLimits read_cgroup_limits(const std::string& root) {
  ProcessLimits limits;
  const std::string lines = text_of(root + "/proc/self/cgroup");
  for (std::string_view rest = lines; !rest.empty();) {
    std::string_view path = take_until('\n', rest);  // ID:CONTROLLERS:PATH, without controllers in version 2
    take_until(':', path);
    const std::string_view controllers = take_until(':', path);
    if (!controllers.empty() && !controllers.contains("cpu") && !controllers.contains("memory")) continue;
    const std::string mount = root + "/sys/fs/cgroup/" + std::string(controllers);
    for (; path.size() > 1 && path.front() == '/'; path = path.substr(0, path.rfind('/')))
      apply_cgroup(mount + std::string(path), limits);
    apply_cgroup(mount, limits);
  }
  return limits;
}

ProcessLimits read_process_limits() {
  ProcessLimits limits = read_cgroup_limits("");
  cpu_set_t allowed;
  const bool is_known = sched_getaffinity(0, sizeof allowed, &allowed) == 0;
  limits.cores = std::min<uint64_t>(
      limits.cores, is_known ? static_cast<unsigned>(CPU_COUNT(&allowed)) : std::thread::hardware_concurrency());
  return limits;
}

// The last eighth is for what the kernel charges to the cgroup: socket buffers and dirty pages.
size_t default_memory_bytes(const ProcessLimits& limits, size_t usual_bytes, uint16_t shards) {
  constexpr size_t kMiB = 1u << 20;
  auto bytes = static_cast<size_t>(std::min<uint64_t>(usual_bytes, limits.memory_bytes / 8 * 7 / kMiB * kMiB));
  while (bytes < usual_bytes && (bytes < kMemoryBytesMin || shards_within(bytes, shards) < shards)) bytes += kMiB;
  return bytes;
}

uint16_t default_shards(const ProcessLimits& limits, size_t memory_bytes) {
  constexpr uint64_t kDefaultShardsMax = 64;
  return shards_within(memory_bytes,
                       static_cast<uint16_t>(std::clamp<uint64_t>(limits.cores, 2, kDefaultShardsMax + 1) - 1));
}

}  // namespace ringlet::cli

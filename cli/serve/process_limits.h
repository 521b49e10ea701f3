// The memory and the processors that this process may use, and the defaults that follow from them.
//
// The lowest limit of the process's cgroup and its ancestors counts, in cgroup version 1 or 2. A file that is missing or malformed sets none.
#pragma once

#include <cstdint>
#include <string>

namespace ringlet::cli {

struct ProcessLimits {
  uint64_t memory_bytes = UINT64_MAX;
  uint64_t cores = UINT64_MAX;  // a CPU quota is rounded up
};

ProcessLimits read_cgroup_limits(const std::string& root);  // from proc/ and sys/ under `root`
ProcessLimits read_process_limits();                        // also counts the CPU affinity

// Lowers `usual_bytes` to seven eighths of the limit, in whole MiB, but not below what the shards need. 0 shards: they follow the memory.
size_t default_memory_bytes(const ProcessLimits& limits, size_t usual_bytes, uint16_t shards);
uint16_t default_shards(const ProcessLimits& limits, size_t memory_bytes);

}  // namespace ringlet::cli

#include "cli/serve/process_limits.h"

#include <doctest/doctest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <map>

namespace ringlet::cli {
namespace {

constexpr size_t kMiB = 1u << 20;

ProcessLimits limits_with(const std::map<std::string, std::string>& files) {
  std::string root = std::filesystem::temp_directory_path() / "ringlet-cgroup-XXXXXX";
  REQUIRE(mkdtemp(root.data()) != nullptr);
  for (const auto& [name, text] : files) {
    const std::filesystem::path path = root + name;
    std::filesystem::create_directories(path.parent_path());
    std::ofstream(path) << text << '\n';
  }
  const ProcessLimits limits = read_cgroup_limits(root);
  std::filesystem::remove_all(root);
  return limits;
}

}  // namespace

TEST_SUITE("process limits") {
  TEST_CASE("the defaults follow the lowest limits of a cgroup and its ancestors") {
    const ProcessLimits limits = limits_with({{"/proc/self/cgroup", "0::/a/b"},
                                              {"/sys/fs/cgroup/a/memory.max", "134217728"},
                                              {"/sys/fs/cgroup/a/cpu.max", "max 100000"},
                                              {"/sys/fs/cgroup/a/b/memory.max", "max"},
                                              {"/sys/fs/cgroup/a/b/cpu.max", "350000 100000"}});
    CHECK_EQ(default_memory_bytes(limits, 256 * kMiB, 0), 112 * kMiB);
    CHECK_EQ(default_shards(limits, 112 * kMiB), 3);
  }

  TEST_CASE("a version 1 container finds its limits at the root of each controller") {
    const ProcessLimits limits = limits_with({{"/proc/self/cgroup", "4:memory:/docker/1\n2:cpu,cpuacct:/docker/1"},
                                              {"/sys/fs/cgroup/memory/memory.limit_in_bytes", "67108864"},
                                              {"/sys/fs/cgroup/cpu,cpuacct/cpu.cfs_quota_us", "50000"},
                                              {"/sys/fs/cgroup/cpu,cpuacct/cpu.cfs_period_us", "100000"}});
    CHECK_EQ(default_memory_bytes(limits, 256 * kMiB, 0), 56 * kMiB);
    CHECK_EQ(default_shards(limits, 256 * kMiB), 1);
  }

  TEST_CASE("missing and malformed cgroup files leave the defaults unchanged") {
    for (const ProcessLimits& limits : {limits_with({}), limits_with({{"/proc/self/cgroup", "nonsense\n0::x"},
                                                                      {"/sys/fs/cgroup/memory.max", "-1"},
                                                                      {"/sys/fs/cgroup/cpu.max", "5 0"}})}) {
      CHECK_EQ(default_memory_bytes(limits, 256 * kMiB, 0), 256 * kMiB);
      CHECK_EQ(default_shards(limits, 256 * kMiB), 13);
    }
  }

  TEST_CASE("a small cgroup does not lower the default below what the node needs to start") {
    CHECK_EQ(default_memory_bytes({.memory_bytes = 20 * kMiB}, 256 * kMiB, 0), 32 * kMiB);
    CHECK_EQ(default_memory_bytes({.memory_bytes = 64 * kMiB}, 256 * kMiB, 4), 90 * kMiB);
  }
}

}  // namespace ringlet::cli

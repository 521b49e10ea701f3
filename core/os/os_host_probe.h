// OsHostProbe: the host as /proc and /sys tell it. A file that is missing or makes no sense leaves its part of the reading empty.
#pragma once

#include "core/env/host_probe.h"

namespace ringlet {

class OsHostProbe final : public HostProbe {
 public:
  HostReading read_now() override;
  // Health compares this with --memory, so it leaves out the code beyond its share of that budget. Linux maps unused code while it has
  // memory to spare, and drops it when it has not.
  std::optional<uint64_t> process_rss_bytes_now() override;
  std::string host_name() override;
  std::optional<FlashCard> flash_card_now() override;
};

// The pure halves, for text as the kernel writes it.
std::optional<HostReading::CpuTime> parse_proc_stat(const std::string& text);
std::vector<HostReading::Device> parse_diskstats(const std::string& text);  // whole disks, without partitions and loops
std::vector<HostReading::Device> parse_net_dev(const std::string& text);    // without loopback
std::optional<unsigned> parse_life_time(const std::string& text);  // "0x02 0x01", in tenths: 20 percent are used
std::optional<uint64_t> parse_kilobytes(const std::string& text,
                                        std::string_view name);  // "MemTotal:   123 kB", in bytes

}  // namespace ringlet

// DiskPace: how promptly a node's disk works, as disk_timer.h measures it and heartbeats carry it. All zero for an ordinary disk.
#pragma once

#include <cstdint>

namespace ringlet {

struct DiskPace {
  static constexpr uint32_t kHungMillis = 15'000;

  uint32_t stall_ms = 0;      // how long work has been waiting for the disk now; 0 below a second
  uint32_t slow_sync_ms = 0;  // the usual time of an fsync, if most have been slow for a while
  uint32_t long_pauses = 0;   // among the recent fsyncs, if they keep coming

  [[nodiscard]] bool is_hung() const { return stall_ms >= kHungMillis; }
  [[nodiscard]] bool is_slow() const { return slow_sync_ms != 0 || long_pauses != 0; }
  [[nodiscard]] bool delays_requests() const { return stall_ms != 0 || slow_sync_ms != 0; }
  bool operator==(const DiskPace&) const = default;
};

}  // namespace ringlet

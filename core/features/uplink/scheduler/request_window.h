// RequestWindow: how much one request of a shard may carry, for all tables together. Pure.
//
// Always holds
//   - the bytes start small, double with each request that goes well, and halve with each that does not
//   - only a target that responds slowly gets the large window, because each of its rows takes about a kilobyte of memory
#pragma once

#include "core/features/uplink/uplink_row.h"

namespace ringlet {

inline constexpr RowQuota kSmallestWindow{128, size_t{64} << 10}, kUsualWindow{2048, size_t{1} << 20};
inline constexpr size_t kLargeWindowRowsMax = 8192;

class RequestWindow {
 public:
  explicit RequestWindow(size_t affordable_rows);

  RowQuota size() const { return size_; }
  void note_response(Duration took, bool is_congested);

 private:
  const size_t large_rows_;
  RowQuota size_{kUsualWindow.rows, kSmallestWindow.bytes};
  Duration latency_ = seconds(1);  // it falls at once and rises slowly, so that one slow response changes nothing
};

}  // namespace ringlet

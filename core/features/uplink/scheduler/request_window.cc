// One request is in flight at a time, so the window divided by the latency is the uplink's rate.
#include "core/features/uplink/scheduler/request_window.h"

#include <algorithm>

namespace ringlet {
namespace {

constexpr Duration kSlowResponse = millis(200), kLatencyRiseMax = millis(25);
constexpr size_t kLargeWindowBytesPerRow = 256;

}  // namespace

RequestWindow::RequestWindow(size_t affordable_rows)
    : large_rows_(std::clamp(affordable_rows, kUsualWindow.rows, kLargeWindowRowsMax)) {}

void RequestWindow::note_response(Duration took, bool is_congested) {
  if (is_congested) {
    size_.bytes = std::max(kSmallestWindow.bytes, size_.bytes / 2);
    return;
  }
  latency_ = std::min(took, Duration{latency_.nanos + kLatencyRiseMax.nanos});
  size_.rows = latency_ >= kSlowResponse ? large_rows_ : kUsualWindow.rows;
  size_.bytes = std::min(size_.bytes * 2, std::max(kUsualWindow.bytes, size_.rows * kLargeWindowBytesPerRow));
}

}  // namespace ringlet

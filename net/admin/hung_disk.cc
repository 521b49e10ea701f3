// A monitor is also behind just after the whole process was paused, so a request always gives it a moment.
#include "net/admin/hung_disk.h"

namespace ringlet::http {
namespace {

constexpr Duration kLateAfter = seconds(2), kHungAfter = seconds(15), kCheckEvery = millis(50);

Duration monitor_lag(const Clock& clock, const HealthMonitor& monitor) {
  return monitor.history_ends() == Instant{} ? Duration{} : clock.now() - monitor.history_ends();
}

}  // namespace

bool is_disk_late(const Clock& clock, const HealthMonitor& monitor) { return monitor_lag(clock, monitor) > kLateAfter; }

bool is_disk_hung(const Clock& clock, const HealthMonitor& monitor) { return monitor_lag(clock, monitor) > kHungAfter; }

Task<Status> HungDiskGuard::wait_briefly(Instant begun) {
  if (is_disk_hung(clock_, monitor_) && clock_.now() >= begun + kLateAfter)
    co_return fail(
        Errc::unavailable,
        "the node cannot report its state, because its disk is not responding: check the disk or memory card");
  co_await finished_.wait_until(clock_.now() + kCheckEvery);
  co_return Status{};
}

}  // namespace ringlet::http

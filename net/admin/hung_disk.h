// Keeps requests for the node's state from waiting forever behind a disk that hangs. The health monitor asks the disk once a second, so
// a monitor that has fallen behind shows that such a request would wait too. On shard 0's executor.
#pragma once

#include "core/features/health/health_monitor.h"

namespace ringlet::http {

bool is_disk_late(const Clock& clock, const HealthMonitor& monitor);  // a request should do without it if it can
bool is_disk_hung(const Clock& clock, const HealthMonitor& monitor);
// Waits a limited time for the monitor to catch up. Errc::unavailable if it does not.
Task<Status> wait_for_disk(const Clock& clock, const HealthMonitor& monitor);

}  // namespace ringlet::http

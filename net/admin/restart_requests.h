// The routes that report on this node for a rolling restart, and restart it. They check no quorum: cli/rolling does.
//
// A request names the run that it ends, so a repeated request never restarts a node twice.
#pragma once

#include <functional>
#include <string>

#include "core/features/health/health_monitor.h"
#include "net/admin/routes.h"

namespace ringlet::http {

// What only the program around the node can do.
struct ProcessControl {
  std::string program;  // version and commit of what runs
  std::function<Result<std::string>()>
      check;                      // blocks. The same for the program that a restart would run, or why that cannot serve
  std::function<void()> restart;  // returns immediately
};

void add_restart_requests(Routes& routes, Node& node, HealthMonitor& health,
                          const ProcessControl& process);  // all outlive them

}  // namespace ringlet::http

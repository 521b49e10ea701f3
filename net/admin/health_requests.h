// How the node is, by one judgement (core/features/health): GET
//
//   /api/v1/health     everything that was found, with what to do
//   /api/v1/history    ?step=1|12|288|2016&last=N: the newest points of the charts, null where nothing is known; and what was
//                      written to flash on each of the last days
//   /healthz           200 while nothing is bad, else 503 with the gravest finding; for who watches the node, without a login
//   /readyz            200 where clients are let in, else 503: the node has no administrator yet, or takes no writes; the same
#pragma once

#include <nlohmann/json_fwd.hpp>

#include "core/features/health/health_monitor.h"
#include "net/admin/node_report.h"
#include "net/admin/routes.h"

namespace ringlet::http {

nlohmann::ordered_json health_json(const Verdict& verdict, const Node& node, const Identity& who);
void add_health_requests(Routes& routes, Reporter& reporter, HealthMonitor& monitor);

}  // namespace ringlet::http

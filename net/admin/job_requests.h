// The routes that list and cancel the ring's jobs, and the lock of a rolling restart (core/features/jobs/ring_jobs.h).
#pragma once

#include "core/node/node.h"
#include "net/admin/relay.h"
#include "net/admin/routes.h"

namespace ringlet::http {

inline constexpr std::string_view kRestartLockPath = "/api/v1/ring/lock", kCancelJobPath = "/api/v1/jobs/cancel";

// The node and the relay outlive the routes.
void add_job_requests(Routes& routes, Node& node, Relay& relay);
void add_restart_lock(Routes& routes, Node& node);

}  // namespace ringlet::http

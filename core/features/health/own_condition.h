// What a node knows of itself that decides whether a rolling restart or update may stop a node of its ring.
#pragma once

#include "core/features/health/health_monitor.h"
#include "core/replication/rules/restart_plan.h"

namespace ringlet {

// Sets `up`, `serving`, `takes_writes`, `problems`, `unreachable` and `hints_for`. On shard 0's executor.
Task<Result<NodeCondition>> own_condition(Node& node, HealthMonitor& health);

}  // namespace ringlet

// The health findings are computed for each call.
#include "core/features/health/own_condition.h"

#include "core/env/run_on.h"
#include "core/membership/missed_node.h"
#include "core/replication/coordinator.h"
#include "core/replication/replicas.h"

namespace ringlet {
namespace {

// Each shard coordinates requests by its own view of the peers.
Task<std::set<NodeId>> unreachable_peers(Node& node) {
  std::set<NodeId> all;
  for (uint16_t shard = 0; shard < node.info().shards; ++shard) {
    const auto look = [&] {
      const Replicas* const replicas = node.coordinator(ShardId{shard}).replicas();
      return replicas == nullptr ? std::vector<NodeId>() : replicas->health().silent();
    };
    const std::vector<NodeId> silent = co_await run_on(*node.env().shards[shard], look);
    all.insert(silent.begin(), silent.end());
  }
  co_return all;
}

}  // namespace

Task<Result<NodeCondition>> own_condition(Node& node, HealthMonitor& health) {
  CO_TRY(const Verdict verdict, co_await health.look());
  NodeCondition condition;
  condition.up = true;
  condition.takes_writes = verdict.against_writes() == nullptr;
  for (const Finding& finding : verdict.findings)
    if (finding.level == HealthLevel::bad) condition.problems[finding.code] = finding.title;
  condition.unreachable = co_await unreachable_peers(node);
  Replicas* const replicas = node.coordinator(ShardId{0}).replicas();
  if (replicas != nullptr)
    for (const NodeId& peer : co_await replicas->member().hints.missed_by()) condition.hints_for.insert(peer);
  condition.serving = !node.missed_node().is_closed() && (replicas == nullptr || replicas->member().serves_clients);
  co_return condition;
}

}  // namespace ringlet

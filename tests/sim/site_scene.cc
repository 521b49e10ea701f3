// Offline commands run on the machine's own first shard, as a node does.
#include "tests/sim/site_scene.h"

#include <algorithm>

#include "tests/sim/ring_scene.h"

namespace ringlet::sim {
namespace {

// A SimNet calls only while it serves.
class NoAnswers final : public PeerService {
  Task<Bytes> answer(PeerRequest) override { co_return Bytes(); }
};

}  // namespace

Task<void> found_pair(SimCluster& cluster, std::vector<Table> tables) {
  co_await cluster.found(std::move(tables));
  cluster.node(kWitnessMachine).options().info.is_witness = true;
  co_await cluster.join(1);
  co_await cluster.join(kWitnessMachine);
  co_await settle(cluster, 3);
}

void pause_machine(SimCluster& cluster, size_t machine, Duration time) {
  for (const auto& shard : cluster.world(machine).shards) shard->pause_until(cluster.scheduler.now() + time);
}

Task<Result<RecoveryPlan>> recover_on(SimCluster& cluster, size_t machine, RecoveryRequest request) {
  MUST(!cluster.is_up(machine));
  SimWorld& world = cluster.world(machine);
  Executor& caller = *Executor::current();
  co_await world.shards.front()->hop();
  if (world.disk.crashed()) world.restart(0);
  world.net.power_up();
  NoAnswers nobody;
  request.connect = [&](NodeId self, const CatalogState&) -> Task<Status> {
    world.net.serve(self, nobody);
    co_return Status{};
  };
  auto plan = co_await recover_ring(world.env, std::move(request));
  co_await world.net.stop();
  world.net.lose_power();
  world.disk.crash();
  co_await caller.hop();
  co_return plan;
}

Task<Status> start_clone(SimCluster& cluster, size_t original, size_t copy) {
  cluster.world(copy).disk.restart(survivor_of(cluster.world(original).disk.state(), 0));
  co_await cluster.wake(copy, 0);
  co_return co_await wait_until_serving(cluster, copy);
}

Task<Status> wait_until_serving(SimCluster& cluster, size_t machine) {
  return cluster.ask(machine, [&cluster](Node& node) {
    return node.membership().wait_for_schema(cluster.scheduler.now() + seconds(60));
  });
}

bool has_logged(SimCluster& cluster, size_t machine, std::string_view words) {
  return std::ranges::any_of(cluster.world(machine).log.lines,
                             [words](const LogLine& line) { return line.text.contains(words); });
}

}  // namespace ringlet::sim

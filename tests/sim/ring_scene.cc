#include "tests/sim/ring_scene.h"

#include <doctest/doctest.h>

#include <algorithm>

#include "core/membership/ring_keeper.h"

namespace ringlet::sim {

Task<void> RingScene::sleep_up_to(int64_t milliseconds) {
  const auto time = millis(static_cast<int64_t>(dice.below(static_cast<uint64_t>(milliseconds))));
  co_await Executor::current()->sleep_until(cluster.scheduler.now() + time);
}

Task<void> be_client(RingScene& scene) {
  while (!scene.ending) {
    const int number = ++scene.written;
    const size_t machine = scene.dice.below(scene.asked);
    const std::string row = std::to_string(number) + ", " + std::to_string(number);
    const auto done = co_await scene.cluster.query(machine, "INSERT INTO k.t (k, v) VALUES (" + row + ")");
    if (done)
      scene.acknowledged.insert(number);
    else if (scene.cluster.is_up(machine))
      scene.errors.push_back(done.error());
    co_await scene.sleep_up_to(40);
  }
}

Task<void> cut_power(RingScene& scene) {
  while (!scene.ending) {
    co_await scene.sleep_up_to(4000);
    const size_t machine = scene.dice.below(scene.cluster.size());
    if (scene.ending || !scene.cluster.is_up(machine)) continue;
    co_await scene.cluster.crash(machine);
    ++scene.crashes;
    co_await scene.sleep_up_to(1500);
    co_await scene.cluster.wake(machine, scene.dice.below(100));
  }
}

Task<void> check_rows(RingScene& scene, size_t machines) {
  for (const int number : scene.acknowledged) {
    const size_t machine = static_cast<size_t>(number) % machines;
    const auto answer = co_await scene.cluster.query(machine, "SELECT v FROM k.t WHERE k = " + std::to_string(number));
    REQUIRE_MESSAGE(answer, answer.error().detail);
    CHECK_MESSAGE(std::get<RowsResult>(answer->body).row_count == 1, "row " << number << " is missing");
  }
}

Task<bool> is_settled(SimCluster& cluster, size_t nodes) {
  size_t agree = 0;
  for (size_t machine = 0; machine < cluster.size(); ++machine) {
    if (!cluster.is_up(machine)) continue;
    if (!cluster.serves(machine)) co_return false;
    RingRef ring;
    bool is_out = false;
    const auto look = [&](Node& node) -> Task<Status> {
      ring = co_await node.catalog().ring();
      is_out = node.ring_keeper().was_let_go() || (ring && ring->has_left(node.info().host_id));
      co_return Status{};
    };
    if (!co_await cluster.ask(machine, look) || is_out) continue;
    const auto has_place = [](const RingNode& entry) {
      return entry.is_witness() || (entry.state == RingNode::State::normal && entry.copy == RingNode::Copy::current);
    };
    if (!ring || ring->nodes().size() != nodes || !std::ranges::all_of(ring->nodes(), has_place)) co_return false;
    ++agree;
  }
  co_return agree == nodes;
}

Task<void> settle(SimCluster& cluster, size_t nodes) {
  const Instant patience = cluster.scheduler.now() + seconds(120);
  while (!co_await is_settled(cluster, nodes) && cluster.scheduler.now() < patience)
    co_await Executor::current()->sleep_until(cluster.scheduler.now() + millis(100));
  REQUIRE(co_await is_settled(cluster, nodes));
  co_await Executor::current()->sleep_until(cluster.scheduler.now() + seconds(3));
}

Task<void> decommission(SimCluster& cluster, size_t machine, size_t nodes_left) {
  Status asked = co_await cluster.let_go(machine, "");
  for (int tries = 0; !asked && tries < 120; ++tries) {
    co_await Executor::current()->sleep_until(cluster.scheduler.now() + seconds(1));
    asked = co_await cluster.let_go(machine, "");
  }
  require_ok(asked);
  co_await settle(cluster, nodes_left);
  co_await cluster.shut_down(machine);
}

}  // namespace ringlet::sim

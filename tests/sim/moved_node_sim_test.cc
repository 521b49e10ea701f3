// Nodes that come back at other addresses than those that they had.
#include <doctest/doctest.h>

#include "core/membership/ring_keeper.h"
#include "tests/sim/cql_client.h"
#include "tests/sim/ring_scene.h"

namespace ringlet::sim {
namespace {

Task<void> found_ring(SimCluster& cluster) {
  co_await cluster.found({table_of(1, "t", native_type(TypeKind::int_))});
  for (size_t machine = 1; machine < cluster.size(); ++machine) co_await cluster.join(machine);
  co_await settle(cluster, cluster.size());
}

Task<void> write_row(SimCluster& cluster, size_t machine, int row) {
  const std::string number = std::to_string(row);
  const auto done = co_await cluster.query(machine, "INSERT INTO k.t (k, v) VALUES (" + number + ", " + number + ")");
  CHECK_MESSAGE(done, done.error().detail);
}

// Everybody has everybody where they are, and hears them.
Task<bool> is_found(SimCluster& cluster) {
  for (size_t asked = 0; asked < cluster.size(); ++asked) {
    Node& node = cluster.node(asked).node();
    const RingRef ring = co_await node.catalog().ring();
    for (size_t machine = 0; machine < cluster.size(); ++machine) {
      const auto at = ring->find(cluster.node(machine).node().info().host_id);
      const bool is_there = at && ring->node(*at).address == cluster.world(machine).net.address();
      if (!is_there || !node.ring_keeper().sight_of(ring->node(*at).id).answers) co_return false;
    }
  }
  co_return true;
}

Task<void> until_found(SimCluster& cluster) {
  const Instant patience = cluster.scheduler.now() + seconds(60);
  while (!co_await is_found(cluster) && cluster.scheduler.now() < patience)
    co_await Executor::current()->sleep_until(cluster.scheduler.now() + millis(100));
  CHECK(co_await is_found(cluster));
}

}  // namespace

TEST_SUITE("moved_node_sim") {
  TEST_CASE("sim: a node that comes back at another address is found there, and drivers hear of it") {
    for (const uint64_t seed : seeds(4)) {
      run_cluster(seed, {}, [seed](SimCluster& cluster) -> Task<void> {
        co_await found_ring(cluster);
        const size_t moving = seed % 3, other = (moving + 1) % 3;
        std::vector<std::string> told;
        cluster.node(other).node().client_events().on_ring_change(ShardId{0}, [&told](const RingEvent& event) {
          constexpr const char* kWords[] = {"came ", "left ", "up ", "down "};
          told.push_back(kWords[static_cast<size_t>(event.what)] + event.address);
        });
        const std::string before = cluster.world(moving).net.address();
        co_await cluster.crash(moving);
        cluster.world(moving).net.move_to("the attic");
        co_await cluster.wake(moving, seed);
        co_await until_found(cluster);
        for (const std::string& what : {"left " + before, std::string("came the attic"), std::string("up the attic")})
          CHECK_MESSAGE(std::ranges::find(told, what) != told.end(), what);
        cluster.node(other).node().client_events().on_ring_change(ShardId{0}, {});
        co_await cluster.crash((moving + 2) % 3);  // so that it is needed
        co_await write_row(cluster, other, 1);
        co_await write_row(cluster, moving, 2);
      });
    }
  }

  TEST_CASE("sim: a lone survivor does not look elsewhere for a peer that is back at its own address") {
    run_cluster(1, {}, [](SimCluster& cluster) -> Task<void> {
      co_await found_ring(cluster);
      co_await cluster.crash(2);
      for (int round = 0; round < 60; ++round) {
        co_await cluster.crash(0);
        co_await Executor::current()->sleep_until(cluster.scheduler.now() + millis(20'000 + 37 * round));
        co_await cluster.wake(0, 1);
        co_await Executor::current()->sleep_until(cluster.scheduler.now() + millis(2050));
        co_await write_row(cluster, 1, round);
      }
    });
  }

  TEST_CASE("sim: drivers hear of a node that is back only once it serves clients, wherever it is") {
    for (const bool moves : {false, true}) {
      run_cluster(1, {}, [moves](SimCluster& cluster) -> Task<void> {
        using What = RingEvent::What;
        const auto pass = [&] { return Executor::current()->sleep_until(cluster.scheduler.now() + seconds(10)); };
        co_await found_ring(cluster);
        co_await pass();
        std::vector<What> told, wanted{What::down};
        cluster.node(0).node().client_events().on_ring_change(
            ShardId{0}, [&told](const RingEvent& event) { told.push_back(event.what); });
        co_await cluster.crash(2);
        co_await pass();
        if (moves) cluster.world(2).net.move_to("the attic");
        co_await cluster.wake(2, 1);
        cluster.node(2).node().ring_keeper().set_serves_clients(false);
        co_await until_found(cluster);
        co_await pass();
        if (moves) wanted.push_back(What::left);
        CHECK(told == wanted);
        cluster.node(2).node().ring_keeper().set_serves_clients(true);
        co_await pass();
        if (moves) wanted.push_back(What::came);
        wanted.push_back(What::up);
        CHECK(told == wanted);
        cluster.node(0).node().client_events().on_ring_change(ShardId{0}, {});
      });
    }
  }

  TEST_CASE("sim: two nodes that come back at each other's addresses are told apart") {
    for (const uint64_t seed : seeds(3)) {
      run_cluster(seed, {}, [seed](SimCluster& cluster) -> Task<void> {
        co_await found_ring(cluster);
        for (const size_t machine : {1, 2}) co_await cluster.crash(machine);
        const std::string one = cluster.world(1).net.address(), two = cluster.world(2).net.address();
        cluster.world(1).net.move_to(two);
        cluster.world(2).net.move_to(one);
        for (const size_t machine : {1, 2}) co_await cluster.wake(machine, seed);
        co_await until_found(cluster);
        co_await write_row(cluster, 0, 1);
      });
    }
  }

  TEST_CASE("sim: two nodes that come back at new addresses find each other through the third, whichever leads") {
    for (const uint64_t seed : seeds(9)) {
      run_cluster(seed, {}, [seed](SimCluster& cluster) -> Task<void> {
        co_await found_ring(cluster);
        const size_t stays = seed % 3, moving[] = {(stays + 1) % 3, (stays + 2) % 3};
        for (const size_t machine : {0, 1, 2}) co_await cluster.crash(machine);
        for (const size_t machine : moving) cluster.world(machine).net.move_to("room " + std::to_string(machine));
        for (const size_t machine : {moving[0], moving[1], stays}) co_await cluster.wake(machine, seed);
        co_await until_found(cluster);
        co_await write_row(cluster, moving[0], 1);
      });
    }
  }

  TEST_CASE(
      "sim: nodes that all come back at one another's addresses find each other, though nobody tells them where") {
    for (const uint64_t seed : seeds(4)) {
      run_cluster(seed, {}, [seed](SimCluster& cluster) -> Task<void> {
        co_await found_ring(cluster);
        const auto move = [&](std::vector<size_t> machines, size_t rooms_on) -> Task<void> {
          for (const size_t machine : machines) co_await cluster.crash(machine);
          for (const size_t machine : machines)
            cluster.world(machine).net.move_to("room " + std::to_string((machine + rooms_on) % 3));
          for (const size_t machine : machines) co_await cluster.wake(machine, seed);
          co_await until_found(cluster);
        };
        for (const size_t machine : {0, 1, 2}) co_await move({machine}, 0);
        co_await move({0, 1, 2}, 1 + seed % 2);
        co_await write_row(cluster, 0, 1);
      });
    }
  }

  TEST_CASE("sim: the node that began the ring can be told where to look for the others") {
    run_cluster(1, {}, [](SimCluster& cluster) -> Task<void> {
      co_await found_ring(cluster);
      for (const size_t machine : {0, 1, 2}) co_await cluster.crash(machine);
      for (const size_t machine : {0, 1, 2}) cluster.world(machine).net.move_to("room " + std::to_string(machine));
      for (const size_t machine : {0, 2}) cluster.node(machine).options().join.through = "room 1:7000";
      for (const size_t machine : {0, 1, 2}) co_await cluster.wake(machine, 1);
      co_await until_found(cluster);
    });
  }

  TEST_CASE("sim: a majority that has moved without a node finds that node at the address of --join") {
    run_cluster(1, {}, [](SimCluster& cluster) -> Task<void> {
      co_await found_ring(cluster);
      for (const size_t machine : {0, 1, 2}) co_await cluster.crash(machine);
      for (const size_t machine : {1, 2}) {
        cluster.node(machine).options().join.through = "room 0:7000";
        co_await cluster.wake(machine, 1);
      }
      for (const size_t machine : {1, 2}) {
        co_await cluster.crash(machine);
        cluster.world(machine).net.move_to("room " + std::to_string(machine));
        co_await cluster.wake(machine, 1);
        co_await Executor::current()->sleep_until(cluster.scheduler.now() + seconds(8));
      }
      cluster.world(0).net.move_to("room 0");
      co_await cluster.wake(0, 1);
      co_await until_found(cluster);
    });
  }

  TEST_CASE("sim: where all have moved at once, those who are told of one of them find the others") {
    for (const uint64_t seed : seeds(6)) {
      run_cluster(seed, {.machines = seed % 2 == 0 ? 3u : 5u}, [seed](SimCluster& cluster) -> Task<void> {
        co_await found_ring(cluster);
        for (size_t machine = 0; machine < cluster.size(); ++machine) co_await cluster.crash(machine);
        for (size_t machine = 0; machine < cluster.size(); ++machine) {
          cluster.world(machine).net.move_to("room " + std::to_string(machine));
          if (machine > 0) cluster.node(machine).options().join.through = "room 0:7000";
          co_await cluster.wake(machine, seed);
        }
        co_await until_found(cluster);
        co_await write_row(cluster, 0, 1);
      });
    }
  }
}

}  // namespace ringlet::sim

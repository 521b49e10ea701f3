// StatementScene: statements and faults, a line each, on a simulated ring that has the table k.t (k int PRIMARY KEY, v int).
#pragma once

#include <doctest/doctest.h>

#include "tests/sim/cql_client.h"
#include "tests/sim/ring_scene.h"
#include "tests/sim/storm.h"

namespace ringlet::sim {

using Numbers = std::vector<int64_t>;

struct StatementScene {
  SimCluster& cluster;

  Task<Numbers> run(size_t machine, std::string text, Consistency level = Consistency::quorum) {
    const auto answer = co_await cluster.query(machine, std::move(text), level);
    require_ok(answer ? Status{} : fail(answer.error()));
    co_return numbers_in(*answer);
  }
  Task<void> expect(size_t machine, std::string text, Numbers wanted, Consistency level = Consistency::quorum) {
    const Numbers found = co_await run(machine, text, level);
    CHECK_MESSAGE(found == wanted, text, " through node ", machine, " shows ", found.size(), " cells");
  }
  Task<void> pass(Duration time) { co_await Executor::current()->sleep_until(cluster.scheduler.now() + time); }
  Task<void> attempt(size_t machine, std::string text, Consistency level, Status& told) {
    const auto answer = co_await cluster.query(machine, std::move(text), level);
    told = answer ? Status{} : fail(answer.error());
  }
  void be_patient(Duration time) {
    NodeDriver::Wishes wishes = cluster.node(0).wishes();
    wishes.patience = time;
    cluster.wish(wishes);
  }
  void stall_disk(size_t machine) { cluster.world(machine).disk.plan({.kind = FaultKind::stall, .for_good = true}); }
  void cut(size_t one, size_t other) {
    cluster.network.cut(cluster.world(one).net, cluster.world(other).net);
    cluster.network.cut(cluster.world(other).net, cluster.world(one).net);
  }
  void cut_off(size_t machine) {
    for (size_t other = 0; other < cluster.size(); ++other) cut(machine, other);
  }
  // The others get the write by a hint, seconds later.
  Task<void> write_alone(size_t machine, std::string text) {
    cut_off(machine);
    co_await run(machine, std::move(text), Consistency::one);
    co_await pass(millis(1));
    cluster.network.mend();
  }
  Task<void> replace(size_t machine) {
    co_await cluster.crash(machine);
    co_await cluster.replace(machine);
    co_await settle(cluster, cluster.size());
  }
};

// Up to this version, it is a repair that brings rows to the replicas of a raised factor.
inline constexpr FormatVersion kRepairFillsFormat{4};

inline void in_ring(ClusterOptions options, Task<void> (*play)(StatementScene&), FormatVersion format = kNewestFormat) {
  run_cluster(1, options, [play, format](SimCluster& cluster) -> Task<void> {
    for (size_t machine = 0; machine < cluster.size(); ++machine)
      cluster.node(machine).options().versions.supported = format;
    co_await cluster.found({table_of(1, "t", native_type(TypeKind::int_))});
    for (size_t machine = 1; machine < cluster.size(); ++machine) co_await cluster.join(machine);
    co_await settle(cluster, cluster.size());
    StatementScene scene{cluster};
    co_await play(scene);
  });
}

}  // namespace ringlet::sim

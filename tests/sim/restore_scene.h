// RestoreScene: an operator who takes and restores snapshots on a ring with all services. It begins with k.t, and may have spare machines.
#pragma once

#include "core/features/backup/remote_backups.h"
#include "core/snapshot/ring_snapshots.h"
#include "tests/sim/printed_undo.h"
#include "tests/sim/statement_scene.h"

namespace ringlet::sim {

struct RestoreScene : StatementScene {
  Task<void> grow(size_t from, size_t to) {
    for (size_t machine = from; machine < to; ++machine) co_await cluster.join(machine);
    if (to > 1) co_await settle(cluster, to);
  }
  Task<std::string> warnings_of(size_t machine, std::string text) {
    const auto answer = co_await cluster.query(machine, std::move(text));
    require_ok(answer ? Status{} : fail(answer.error()));
    std::string all;
    for (const std::string& warning : answer->warnings) all += warning + "\n";
    co_return all;
  }
  Task<int64_t> count(std::string table, size_t machine = 0, Consistency level = Consistency::quorum) {
    co_return (co_await run(machine, "SELECT count(*) FROM " + table, level)).at(0);
  }
  Task<void> take(std::string name) {
    require_ok(co_await cluster.ask(0, [&name](Node& node) -> Task<Status> {
      CO_TRY_STATUS(co_await node.ring_snapshots().take(name, {}));
      co_return Status{};
    }));
  }
  // A job ends only when its node stops, so it is not one of the clients that a power cut waits for.
  Task<Result<RestoredRing>> try_restore(RestoreRequest request) {
    Executor& caller = *Executor::current();
    co_await cluster.world(0).shards.front()->hop();
    auto restored = co_await cluster.node(0).node().service<RemoteBackups>().restore_snapshot(std::move(request));
    co_await caller.hop();
    co_return restored;
  }
  Task<RestoredRing> restore(RestoreRequest request) {
    auto restored = co_await try_restore(std::move(request));
    require_ok(restored ? Status{} : fail(restored.error()));
    co_return *std::move(restored);
  }
  // It must name no gap. Returns its notes.
  Task<std::string> restore_whole(RestoreRequest request) {
    const RestoredRing restored = co_await restore(std::move(request));
    for (const std::string& gap : restored.gaps) FAIL_CHECK(gap);
    for (const std::string& gap : restored.report.missing) FAIL_CHECK(gap);
    std::string notes;
    for (const std::string& note : restored.report.notes) notes += note + "\n";
    CHECK_MESSAGE(!notes.contains("this copy"), notes);
    co_return notes;
  }
};

inline void with_operator(uint64_t seed, ClusterOptions options, size_t nodes,
                          const std::function<Task<void>(RestoreScene&)>& play) {
  options.services = true;
  INFO(nodes, " nodes, replication factor ", options.factor);
  run_cluster(seed, options, [&](SimCluster& cluster) -> Task<void> {
    RestoreScene scene{{cluster}};
    for (size_t machine = 0; machine < cluster.size(); ++machine)
      cluster.node(machine).enable_services().telemetry = false;
    scene.be_patient(seconds(10));
    co_await cluster.found({table_of(1, "t", native_type(TypeKind::int_))});
    co_await scene.grow(1, nodes);
    co_await play(scene);
  });
}

}  // namespace ringlet::sim

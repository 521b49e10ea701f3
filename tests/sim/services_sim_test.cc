// Services on simulated nodes: their hooks, their shutdown, and the standard list of core/features.
#include <doctest/doctest.h>

#include "core/base/ring_limits.h"
#include "core/features/health/telemetry.h"
#include "tests/sim/cql_client.h"
#include "tests/sim/ring_scene.h"

namespace ringlet::sim {
namespace {

// Records the changes of one catalog entry, and responds to its peers with that record.
class EntryWatcher final : public NodeService {
 public:
  explicit EntryWatcher(Node& node) : node_(node) {}

  Task<void> on_catalog_change(const CatalogState& before, const CatalogState& after) override {
    if (value_in(before) != value_in(after)) changes_ += value_in(before) + ">" + value_in(after) + " ";
    co_return;
  }
  std::optional<PeerTag> message_tag() const override { return PeerTag::retention; }
  Task<Bytes> answer(PeerRequest) override {
    CHECK(node_.env().shards.front()->is_current());
    co_return changes_;
  }

 private:
  static std::string value_in(const CatalogState& state) {
    const auto found = state.entries->find("test/entry");
    return found == state.entries->end() ? "none" : found->second;
  }
  Node& node_;
  std::string changes_;
};

// Proposes a change in a loop, as a feature that stores its progress in the catalog does.
class Proposer final : public PeriodicService {
 public:
  explicit Proposer(Node& node)
      : PeriodicService(node.env().clock, millis(10), PeriodicTask::FirstRun::now), node_(node) {}

 private:
  Task<void> run() override {
    CatalogCommand command{node_.catalog().schema()->version, {SetEntry{"test/entry", Bytes("x")}}};
    (void)co_await node_.catalog().propose(std::move(command));
  }
  Node& node_;
};

template <class T>
Task<Status> add_and_start(Node& node) {
  node.add_service(std::make_unique<T>(node));
  return node.services().start();
}

Task<void> form_ring(SimCluster& cluster) {
  co_await cluster.found({table_of(3, "t", native_type(TypeKind::int_))});
  for (size_t machine = 1; machine < cluster.size(); ++machine) co_await cluster.join(machine);
  co_await settle(cluster, cluster.size());
}

}  // namespace

TEST_SUITE("services_sim") {
  TEST_CASE("sim: a service sees a catalog entry that another node changes, and answers that node's messages") {
    run_cluster(1, {.machines = 2, .shards = 2, .factor = 1}, [](SimCluster& cluster) -> Task<void> {
      co_await form_ring(cluster);
      require_ok(co_await cluster.ask(1, add_and_start<EntryWatcher>));
      const NodeId watcher = cluster.node(1).node().info().host_id;
      const auto change_and_ask = [&](Node& node) -> Task<Status> {
        for (const char* value : {"a", "b"}) {
          CatalogCommand command{node.catalog().schema()->version, {SetEntry{"test/entry", Bytes(value)}}};
          CO_TRY_STATUS(co_await node.catalog().propose(std::move(command)));
        }
        Bytes message(kPeerMessageTagOffset, '\0');
        message.push_back(static_cast<char>(PeerTag::retention));
        for (const Traffic traffic : {Traffic::data, Traffic::bulk}) {
          CO_TRY(const Bytes response,
                 co_await node.env().net.call(watcher, traffic, message, node.env().clock.now() + seconds(1)));
          CHECK_EQ(response, "none>a a>b ");
        }
        co_return Status{};
      };
      require_ok(co_await cluster.ask(0, change_and_ask));
    });
  }

  TEST_CASE("sim: a service that waits for a lost majority does not delay the shutdown") {
    run_cluster(1, {.machines = 2, .factor = 1}, [](SimCluster& cluster) -> Task<void> {
      co_await form_ring(cluster);
      co_await cluster.crash(1);
      require_ok(co_await cluster.ask(0, add_and_start<Proposer>));
      const Instant began = cluster.scheduler.now();
      co_await cluster.shut_down(0);
      // The catalog waits for its last message to the dead node, but nothing waits for the proposal.
      static_assert(millis(2 * kRaftMessageMillisMax) < seconds(kCatalogSecondsMax));
      CHECK_LT((cluster.scheduler.now() - began).nanos, millis(2 * kRaftMessageMillisMax).nanos);
    });
  }

  TEST_CASE("sim: the standard services run on nodes that join, and again after a power cut") {
    for (const uint64_t seed : seeds(2))
      run_cluster(seed, {.machines = 2, .factor = 1, .services = true}, [seed](SimCluster& cluster) -> Task<void> {
        cluster.node(1).enable_services().telemetry = true;
        co_await form_ring(cluster);
        CHECK(cluster.node(0).node().find_service<Telemetry>() == nullptr);
        CHECK(cluster.node(1).node().service<HealthMonitor>().healthy());
        co_await cluster.crash(1);
        co_await cluster.wake(1, seed);
        co_await settle(cluster, 2);
        CHECK(cluster.node(1).node().service<HealthMonitor>().healthy());
        const auto latest = co_await cluster.query(0, "SELECT metric FROM telemetry.latest", Consistency::one);
        require_ok(latest ? Status{} : fail(latest.error()));
        CHECK_GT(std::get<RowsResult>(latest->body).row_count, 0);
      });
  }
}

}  // namespace ringlet::sim

// Nodes that may be wrong: paused and removed, cloned, with a wrong clock, or cut off.
#include <doctest/doctest.h>

#include "core/membership/peers.h"
#include "tests/sim/site_scene.h"
#include "tests/sim/statement_scene.h"

namespace ringlet::sim {
namespace {

class FixedReplies final : public PeerService {
 public:
  Task<Bytes> answer(PeerRequest request) override {
    ++(is_check_in(request.bytes) ? check_ins : other_requests);
    co_return reply;
  }
  Bytes reply;
  int check_ins = 0, other_requests = 0;
};

}  // namespace

TEST_CASE("sim: a peer whose replies to check-ins are unreadable stays down, and gets no rows or schema changes") {
  in_ring({}, [](StatementScene& scene) -> Task<void> {
    SimCluster& cluster = scene.cluster;
    const NodeId id = cluster.node(2).node().info().host_id;
    co_await cluster.crash(2);
    co_await scene.pass(seconds(10));
    FixedReplies peer;
    SimNet& net = cluster.world(2).net;
    net.power_up();
    net.serve(id, peer);
    // The last is how release 0.1.0 replies, which this ring cannot have.
    for (const Bytes& reply : {Bytes(), Bytes("noise"), encode_refusal({}, {Errc::corrupt, "unknown message", {}})}) {
      peer.reply = reply;
      co_await scene.pass(seconds(5));
      co_await scene.run(0, "ALTER TABLE k.t WITH comment = '" + std::to_string(reply.size()) + "'");
      const auto written = co_await cluster.query(0, "UPDATE k.t SET v = 1 WHERE k = 0", Consistency::all);
      CHECK((!written && written.error().code == Errc::unavailable));
      CHECK_GT(std::exchange(peer.check_ins, 0), 0);
      CHECK_EQ(std::exchange(peer.other_requests, 0), 0);
    }
    co_await net.stop();
    net.lose_power();
  });
}

TEST_CASE("sim: a node that was removed while it was paused acknowledges nothing") {
  in_ring({.shards = 2}, [](StatementScene& scene) -> Task<void> {
    SimCluster& cluster = scene.cluster;
    scene.be_patient(seconds(60));
    pause_machine(cluster, 2, seconds(20));
    scene.cut_off(2);  // so that the Raft log does not bring the news
    co_await scene.pass(seconds(6));
    require_ok(co_await cluster.let_go(0, "node 2"));
    co_await scene.pass(seconds(12));
    cluster.network.mend();
    cluster.network.weather.usual_max = millis(200);
    CHECK_FALSE(co_await cluster.query(2, "UPDATE k.t SET v = 1 WHERE k = 0", Consistency::one));
    co_await scene.pass(seconds(2));
    CHECK(has_logged(cluster, 2, "was removed from its ring"));
    CHECK(has_logged(cluster, 0, "has returned and was rejected"));
  });
}

TEST_CASE(
    "sim: a paused node whose peers do not answer serves at ONE, and keeps those writes when it learns of its "
    "removal") {
  in_ring({}, [](StatementScene& scene) -> Task<void> {
    SimCluster& cluster = scene.cluster;
    scene.cut_off(2);
    pause_machine(cluster, 2, seconds(10));
    co_await scene.pass(seconds(6));
    require_ok(co_await cluster.let_go(0, "node 2"));
    co_await scene.pass(seconds(4));
    co_await scene.run(2, "UPDATE k.t SET v = 7 WHERE k = 0", Consistency::one);
    co_await cluster.heal();
    CHECK_FALSE(co_await cluster.query(2, "UPDATE k.t SET v = 8 WHERE k = 0", Consistency::one));
    CHECK_FALSE(co_await check_not_removed(cluster.node(2).node().local()));
    co_await cluster.crash(2);
    cluster.node(2).options().info.is_export_only = true;
    co_await cluster.wake(2, 0);
    co_await scene.expect(2, "SELECT v FROM k.t", {7}, Consistency::one);
    co_await scene.expect(0, "SELECT v FROM k.t", {});
  });
}

TEST_CASE("sim: of two clones the later one stops, and the original is not disturbed") {
  for (const uint64_t seed : seeds(6)) {
    const size_t nodes = 2 + seed % 2, original = seed / 2 % nodes;
    run_cluster(seed, {.machines = nodes + 1, .factor = 2}, [=](SimCluster& cluster) -> Task<void> {
      StatementScene scene{cluster};
      co_await cluster.found({table_of(1, "t", native_type(TypeKind::int_))});
      for (size_t machine = 1; machine < nodes; ++machine) co_await cluster.join(machine);
      co_await settle(cluster, nodes);
      RingScene load{.cluster = cluster, .dice = SeededRng(seed), .asked = nodes};
      TaskGroup clients;
      clients.spawn(be_client(load));
      const bool starts_cut_off = seed % 3 == 0;
      if (starts_cut_off) scene.cut_off(nodes);
      CHECK_EQ((co_await start_clone(cluster, original, nodes)).has_value(), starts_cut_off);
      co_await scene.pass(seconds(5));
      co_await cluster.heal();
      co_await scene.pass(seconds(3));
      load.ending = true;
      co_await clients.join();
      CHECK_FALSE(co_await cluster.query(nodes, "SELECT count(*) FROM k.t", Consistency::one));
      CHECK(has_logged(cluster, nodes, "this node is a clone"));
      CHECK(has_logged(cluster, original, "A clone of this node"));
      CHECK_EQ(load.errors.size(), 0);
      co_await scene.expect(original, "SELECT count(*) FROM k.t", {load.written}, Consistency::all);
    });
  }
}

TEST_CASE("sim: a node whose clock is far from a trusted majority uses the majority's time") {
  in_ring({}, [](StatementScene& scene) -> Task<void> {
    SimCluster& cluster = scene.cluster;
    constexpr int64_t kMonth = 30 * 86400;
    const std::string write = "UPDATE k.t USING TTL " + std::to_string(kMonth) + " SET v = 1 WHERE k = ";
    co_await scene.run(0, write + "0", Consistency::all);
    const auto check = [&]() -> Task<void> {
      co_await scene.expect(2, "SELECT v FROM k.t WHERE k = 0", {1});
      co_await scene.run(2, write + "1");
      const Numbers ttl = co_await scene.run(0, "SELECT ttl(v) FROM k.t WHERE k = 1");
      CHECK((ttl.size() == 1 && std::abs(ttl[0] - kMonth) < 5));
      co_await scene.run(0, "UPDATE k.t SET v = 2 WHERE k = 1");
      co_await scene.expect(2, "SELECT v FROM k.t WHERE k = 1", {2});
    };
    cluster.world(2).clock.jump_wall(seconds(12 * kMonth));
    co_await check();
    for (const bool is_1970 : {false, true}) {
      co_await cluster.crash(2);
      if (is_1970) cluster.world(2).clock.set_wall(Timestamp{1});
      co_await cluster.wake(2, 0);
      require_ok(co_await wait_until_serving(cluster, 2));
      co_await check();
    }
    co_await cluster.crash(1);
    co_await scene.pass(seconds(10));
    co_await check();
    co_await cluster.crash(2);
    cluster.world(2).clock.set_wall(Timestamp{cluster.world(0).clock.wall().raw + 12 * kMonth * 1'000'000});
    co_await cluster.wake(2, 0);
    require_ok(co_await wait_until_serving(cluster, 2));
    co_await check();
    co_await scene.pass(seconds(2));
    for (const size_t machine : {0, 2})
      CHECK(cluster.node(machine).node().membership().peers()->fence().overruled_clocks().contains("node 2"));
  });
}

TEST_CASE("sim: a whole site starts and serves in 1970") {
  in_ring({}, [](StatementScene& scene) -> Task<void> {
    co_await scene.run(0, "UPDATE k.t SET v = 1 WHERE k = 0");
    for (const size_t machine : {0, 1, 2}) {
      co_await scene.cluster.crash(machine);
      scene.cluster.world(machine).clock.set_synchronized(false);
      scene.cluster.world(machine).clock.set_wall(Timestamp{1});
    }
    co_await scene.cluster.heal();
    co_await scene.run(1, "UPDATE k.t SET v = 2 WHERE k = 0");
    co_await scene.expect(2, "SELECT v FROM k.t WHERE k = 0", {2});
  });
}

TEST_CASE("sim: a column that is dropped through another node stays dropped while all clocks are behind the data") {
  in_ring({}, [](StatementScene& scene) -> Task<void> {
    for (size_t machine = 0; machine < 3; ++machine) {
      co_await scene.run(machine, "UPDATE k.t SET v = 1 WHERE k = 0", Consistency::all);
      scene.cluster.world(machine).clock.set_synchronized(false);
      co_await scene.pass(seconds(5));
    }
    for (size_t machine = 0; machine < 3; ++machine) co_await scene.cluster.crash(machine);
    for (size_t machine = 0; machine < 3; ++machine) {
      scene.cluster.world(machine).clock.set_wall(Timestamp{100'000'000});
      co_await scene.cluster.wake(machine, machine);
    }
    co_await scene.pass(seconds(10));
    for (int i = 0; i < 300; ++i) co_await scene.run(0, "UPDATE k.t SET v = 2 WHERE k = 0", Consistency::all);
    co_await scene.run(2, "ALTER TABLE k.t DROP v");
    co_await scene.run(2, "ALTER TABLE k.t ADD v int");
    co_await scene.expect(1, "SELECT count(v) FROM k.t WHERE k = 0", {0});
    co_await scene.run(1, "UPDATE k.t SET v = 3 WHERE k = 1");
    co_await scene.expect(0, "SELECT v FROM k.t WHERE k = 1", {3});
  });
}

TEST_CASE("sim: a node that is cut off leaves its drivers with its peers marked up") {
  in_ring({}, [](StatementScene& scene) -> Task<void> {
    Node& node = scene.cluster.node(0).node();
    std::set<std::string> down;
    node.client_events().on_ring_change(ShardId{0}, [&down](const RingEvent& event) {
      if (event.what == RingEvent::What::down) down.insert(event.address);
      if (event.what == RingEvent::What::up) down.erase(event.address);
    });
    scene.cut_off(0);
    co_await scene.pass(seconds(8));
    CHECK(node.membership().is_cut_off(ShardId{0}));
    CHECK(down.empty());
    co_await scene.run(0, "UPDATE k.t SET v = 1 WHERE k = 0", Consistency::one);
    co_await scene.cluster.heal();
    CHECK_FALSE(node.membership().is_cut_off(ShardId{0}));
    node.client_events().on_ring_change(ShardId{0}, {});
  });
}

}  // namespace ringlet::sim

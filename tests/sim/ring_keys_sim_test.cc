// Revocation and changes of the CA in simulated rings. certificates_sim_test.cc cuts the power under the real files.
#include <doctest/doctest.h>

#include "core/membership/key_message.h"
#include "core/membership/membership.h"
#include "core/membership/ring_keeper.h"
#include "core/membership/ring_keys.h"
#include "core/membership/version_gate.h"
#include "core/membership/version_messages.h"
#include "core/replication/rpc/messages.h"
#include "tests/sim/cql_client.h"
#include "tests/sim/ring_scene.h"
#include "tests/sim/row_help.h"

namespace ringlet::sim {
namespace {

RingKeys& keys_of(SimCluster& cluster, size_t machine) { return cluster.node(machine).node().membership().keys(); }
NodeId id_at(SimCluster& cluster, size_t machine) { return cluster.node(machine).node().info().host_id; }
Task<Status> rotate_ca(Node& node) { return node.membership().keys().rotate_authority(); }
Task<Status> prepare_ca(Node& node) { return node.membership().keys().prepare_authority(); }

Task<void> idle(SimCluster& cluster, int64_t for_seconds) {
  co_await Executor::current()->sleep_until(cluster.scheduler.now() + seconds(for_seconds));
}

Task<void> form_ring(SimCluster& cluster, size_t nodes) {
  co_await cluster.found({table_of(3, "t", native_type(TypeKind::int_))});
  for (size_t machine = 1; machine < nodes; ++machine) co_await cluster.join(machine);
  co_await settle(cluster, nodes);
}

Task<void> remove_last(SimCluster& cluster) {
  const size_t last = cluster.size() - 1;
  const std::string id = to_string(id_at(cluster, last));
  co_await cluster.crash(last);
  co_await idle(cluster, 10);
  require_ok(co_await cluster.let_go(0, id));
  co_await settle(cluster, last);
}

Task<Bytes> response_to(SimCluster& cluster, size_t from, size_t to, Traffic traffic, Bytes request) {
  Bytes response;
  const auto call = [&](Node& node) -> Task<Status> {
    CO_TRY(response,
           co_await node.env().net.call(id_at(cluster, to), traffic, request, node.env().clock.now() + seconds(1)));
    co_return Status{};
  };
  (void)co_await cluster.ask(from, call);
  co_return response;
}

void check_same_new_ca(SimCluster& cluster, size_t nodes, const std::string& old_key) {
  for (size_t machine = 0; machine < nodes; ++machine) {
    const RingKeys& keys = keys_of(cluster, machine);
    CHECK_NE(keys.held().current.key, old_key);
    CHECK_EQ(keys.held().current.key, "key of " + keys_of(cluster, 0).held().current.certificate);
    CHECK_EQ(keys.held().next.certificate, "");
    CHECK(keys.list().is_up_to_date(id_at(cluster, machine)));
    CHECK(keys.list().removed().empty());
  }
}

Task<void> check_only_rejected(SimCluster& cluster, size_t removed) {
  CHECK(cluster.node(removed).node().ring_keeper().was_let_go());
  const std::vector<Bytes> requests{encode_version_message(DescribeVersion{}), encode_owing({}),
                                    encode_key_message(keys_of(cluster, 0).held().current.certificate)};
  for (const Bytes& request : requests) {
    const auto response = decode_message(co_await response_to(cluster, removed, 0, Traffic::data, request));
    CHECK((response && std::holds_alternative<Error>(response->body)));
    for (const Traffic traffic : {Traffic::control, Traffic::bulk})
      CHECK_EQ(co_await response_to(cluster, removed, 0, traffic, request), "");
  }
}

Task<void> try_rotation(SimCluster& cluster, size_t machine) { (void)co_await cluster.ask(machine, rotate_ca); }

Task<void> interrupt_rotation(RingScene& scene) {
  SimCluster& cluster = scene.cluster;
  TaskGroup rotating;
  rotating.spawn(try_rotation(cluster, scene.dice.below(3)));
  co_await scene.sleep_up_to(scene.dice.below(2) == 0 ? 30 : 400);
  const uint64_t victims = 1 + scene.dice.below(7);
  for (size_t machine = 0; machine < 3; ++machine)
    if ((victims >> machine & 1) != 0) co_await cluster.crash(machine);
  for (size_t machine = 0; machine < 3; ++machine)
    if (!cluster.is_up(machine)) co_await cluster.wake(machine, scene.dice.below(100));
  co_await rotating.join();
  co_await scene.sleep_up_to(5000);
}

}  // namespace

TEST_SUITE("ring keys") {
  TEST_CASE(
      "sim: a removed node gets nothing but its rejection, through CA changes with power cuts and lost messages") {
    for (const uint64_t seed : seeds(3))
      run_cluster(seed, {.machines = 4}, [seed](SimCluster& cluster) -> Task<void> {
        co_await form_ring(cluster, 4);
        const std::string old_key = keys_of(cluster, 3).held().current.key;
        co_await remove_last(cluster);
        CHECK_EQ(keys_of(cluster, 1).list().removed().size(), 1);
        co_await cluster.heal();
        co_await check_only_rejected(cluster, 3);

        RingScene scene{.cluster = cluster, .dice = SeededRng(seed), .asked = 3};
        TaskGroup clients;
        clients.spawn(be_client(scene));
        cluster.network.weather = {.late_percent = 2, .lost_percent = 2, .twice_percent = 2};
        for (int round = 0; round < 5; ++round) co_await interrupt_rotation(scene);
        scene.ending = true;
        co_await clients.join();
        co_await cluster.heal();
        co_await idle(cluster, 10);
        require_ok(co_await cluster.ask(seed % 3, rotate_ca));
        check_same_new_ca(cluster, 3, old_key);
        co_await check_only_rejected(cluster, 3);
        CHECK_EQ(keys_of(cluster, 3).held().current.key, old_key);
        co_await check_rows(scene, 3);
      });
  }

  TEST_CASE("sim: a prepared CA is used, unless a node that has its key was removed") {
    run_cluster(1, {.machines = 4}, [](SimCluster& cluster) -> Task<void> {
      co_await form_ring(cluster, 4);
      require_ok(co_await cluster.ask(0, prepare_ca));
      const std::string prepared = keys_of(cluster, 3).held().next.key;
      require_ok(co_await cluster.ask(1, rotate_ca));
      CHECK_EQ(keys_of(cluster, 2).held().current.key, prepared);
      require_ok(co_await cluster.ask(0, prepare_ca));
      const std::string exposed = keys_of(cluster, 3).held().next.key;
      co_await remove_last(cluster);
      require_ok(co_await cluster.ask(0, rotate_ca));
      check_same_new_ca(cluster, 3, exposed);
    });
  }

  TEST_CASE("sim: an upgraded ring lists its keys once finalized, and a member that missed two CAs catches up") {
    run_cluster(1, {}, [](SimCluster& cluster) -> Task<void> {
      for (size_t machine = 0; machine < 3; ++machine)
        cluster.node(machine).options().versions.supported = kFirstFormat;
      co_await form_ring(cluster, 3);
      for (size_t machine = 0; machine < 3; ++machine) {
        co_await cluster.shut_down(machine);
        cluster.node(machine).options().versions.supported = kNewestFormat;
        co_await cluster.heal();
      }
      CHECK((co_await cluster.ask(0, rotate_ca)).error().detail.contains("finalize"));
      REQUIRE(co_await cluster.node(0).node().version_gate().finalize());
      co_await idle(cluster, 5);
      co_await cluster.crash(2);
      co_await idle(cluster, 5);
      for (size_t machine = 0; machine < 2; ++machine) require_ok(co_await cluster.ask(machine, rotate_ca));
      co_await cluster.heal();
      co_await idle(cluster, 10);
      check_same_new_ca(cluster, 3, "key");
    });
  }

  TEST_CASE("sim: a node that may not sign never gets a CA key, invites no node, and survives a change of the CA") {
    run_cluster(1, {}, [](SimCluster& cluster) -> Task<void> {
      cluster.node(2).options().info.rack = "keyless";
      co_await form_ring(cluster, 3);
      CHECK_EQ(keys_of(cluster, 2).held().current.key, "");
      require_ok(co_await cluster.ask(0, rotate_ca));
      co_await cluster.crash(2);
      co_await cluster.heal();
      const RingAuthority ca = keys_of(cluster, 0).held().current;
      CHECK_EQ(keys_of(cluster, 2).held().current.certificate, ca.certificate);
      CHECK_EQ(keys_of(cluster, 2).held().current.key, "");
      const Bytes request = encode_key_message(ca.certificate);
      CHECK_EQ(co_await response_to(cluster, 1, 0, Traffic::data, request), encode_key_message(ca.key));
      CHECK_EQ(co_await response_to(cluster, 2, 0, Traffic::data, request), encode_key_message(""));
      for (const auto& [name, value] : *cluster.node(2).node().catalog().entries()) CHECK_FALSE(value.contains(ca.key));
      CHECK((co_await cluster.node(2).node().invitations().invite(1, 1)).error().detail.contains("no signing key"));
      CHECK_FALSE(co_await cluster.ask(2, rotate_ca));
      CHECK(co_await cluster.query(2, "INSERT INTO k.t (k, v) VALUES (1, 1)", Consistency::all));

      // Asking again for admission, now as a signer, changes nothing.
      Invitations& host = cluster.node(0).node().invitations();
      AskEntry entry{parse_join_token((co_await host.invite(1, 1)).value())->secret,
                     cluster.node(2).node().membership().own_node(), cluster.world(0).clock.wall(), kNewestFormat,
                     keys_of(cluster, 2).held().node_key};
      entry.node.rack = "rack1";
      PeerRequest again{.bytes = encode_question(entry)};
      CHECK_EQ(std::get<Admission>(decode_answer(co_await host.answer(std::move(again))).value()).key, "");
    });
  }
}

}  // namespace ringlet::sim

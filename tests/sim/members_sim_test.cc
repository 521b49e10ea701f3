// Nodes that find each other by name, and identical nodes that form a ring from --members.
#include <doctest/doctest.h>

#include <algorithm>

#include "core/features/health/member_findings.h"
#include "core/membership/formation.h"
#include "core/membership/missed_node.h"
#include "core/membership/ring_keeper.h"
#include "core/membership/version_gate.h"
#include "tests/sim/cql_client.h"
#include "tests/sim/members_scene.h"

namespace ringlet::sim {
namespace {

// Each ring creates k.t with an ID of its own, so the IDs count the rings that have acknowledged a write.
Task<void> write_everywhere(Members ring, std::set<TableId>& acknowledging) {
  for (size_t m = 0; m < ring.cluster.size(); ++m) {
    if (!ring.cluster.serves(m) || !co_await ring.create_table(m, 3)) continue;
    if (co_await ring.cluster.query(m, kInsertOne, Consistency::one))
      acknowledging.insert(ring.node(m).catalog().schema()->table("k", "t")->id);
  }
}

// One fault. The machine `keeper` keeps its disk.
Task<void> disturb(Members ring, Rng& rng, size_t keeper) {
  SimCluster& cluster = ring.cluster;
  const size_t m = rng.below(cluster.size()), other = rng.below(cluster.size());
  const std::string name = SimCluster::name_of(m);
  if (!cluster.is_up(m)) {
    std::string address = "room " + std::to_string(rng.below(5));
    for (size_t i = 0; i < cluster.size(); ++i)
      if (cluster.world(i).net.address() == address) address = cluster.world(m).net.address();
    cluster.world(m).net.move_to(address);
    if (rng.below(3) != 0) cluster.network.dns[name] = address;
    co_return co_await cluster.wake(m, rng.below(100));
  }
  const uint64_t fault = rng.below(10);
  if (fault < 4) co_await cluster.crash(m);
  if (fault < 2 && m != keeper) cluster.lose_disk(m);
  if (fault == 4) cluster.network.dns[name] = cluster.world(other).net.address();
  if (fault == 5) cluster.network.dns.erase(name);
  if (fault == 6) cluster.network.cut(cluster.world(m).net, cluster.world(other).net);
  if (fault < 7) co_return;
  cluster.network.mend();
  cluster.give_names();
  if (fault == 7) cluster.network.weather = {.late_percent = 10, .lost_percent = 5};
}

}  // namespace

TEST_SUITE("members_sim") {
  TEST_CASE("sim: with a member list at most one ring acknowledges writes while a member keeps its disk") {
    for (const uint64_t seed : seeds(24))
      run_members(seed, 3, [seed](Members ring) -> Task<void> {
        SeededRng rng(seed);
        std::set<TableId> acknowledging;
        ring.cluster.give_member_list();
        co_await ring.power_on();
        for (int step = 0; step < 30 && acknowledging.size() <= 1; ++step) {
          co_await ring.pass(millis(static_cast<int64_t>(rng.below(rng.below(2) == 0 ? 500 : 6000))));
          co_await write_everywhere(ring, acknowledging);
          co_await disturb(ring, rng, seed % 3);
        }
        CHECK(acknowledging.size() <= 1);
      });
  }

  TEST_CASE("sim: listed members form their ring although one loses power or its disk at any step") {
    for (const uint64_t seed : seeds(120))
      run_members(seed, 3, [seed](Members ring) -> Task<void> {
        SimCluster& cluster = ring.cluster;
        SeededRng rng(seed);
        const size_t victim = seed % 3;
        cluster.give_member_list();
        co_await ring.power_on();
        cluster.world(victim).disk.plan({.op = DiskOp::sync, .nth = 1 + rng.below(60)});
        std::ignore =
            co_await ring.within(seconds(30), [&] { return cluster.world(victim).disk.crashed() || ring.all_serve(); });
        co_await cluster.crash(victim);
        cluster.world(victim).disk.clear_faults();
        if (seed % 2 == 0) cluster.lose_disk(victim);
        cluster.move(victim, "elsewhere");
        co_await cluster.wake(victim, rng.below(100));
        CHECK(co_await ring.within(seconds(90), [&] { return ring.all_serve(); }));
        co_await ring.fill(3);
      });
  }

  TEST_CASE("sim: listed members found nothing while one is silent, misnamed or set up differently") {
    run_members(1, 3, [](Members ring) -> Task<void> {
      SimCluster& cluster = ring.cluster;
      cluster.give_member_list();
      for (const size_t m : {0, 1}) co_await cluster.power_on(m);
      CHECK(co_await ring.waits_with(0, "db-2:7000 (no response"));
      cluster.network.dns.erase("db-2");
      CHECK(co_await ring.waits_with(0, "does not resolve"));
      cluster.network.dns["db-2"] = cluster.network.dns["db-1"];
      CHECK(co_await ring.waits_with(0, "resolves to the member db-1"));
      cluster.give_member_list();
      ring.options(2).members.secret += "?";
      co_await cluster.power_on(2);
      CHECK(co_await ring.waits_with(0, "different ring secret"));
      cluster.give_member_list();
      std::erase(ring.options(2).members.names, "db-0:7000");
      co_await ring.restart(2);
      CHECK(co_await ring.waits_with(0, "--members differs"));
      for (const size_t m : {0, 1, 2}) CHECK(ring.node(m).is_alone());
      cluster.give_member_list();
      co_await ring.restart(2);
      co_await ring.fill(3);
    });
  }

  TEST_CASE("sim: a listed member with a wrong clock holds up the new ring until the clock is set") {
    run_members(1, 3, [](Members ring) -> Task<void> {
      ring.cluster.give_member_list();
      ring.cluster.world(2).clock.jump_wall(seconds(-7200));
      co_await ring.power_on();
      CHECK(co_await ring.waits_with(2, "correct the wrong clock"));
      CHECK(co_await ring.waits_with(0, "not joined yet: db-2"));
      ring.cluster.world(2).clock.jump_wall(seconds(7200));
      co_await ring.fill(3);
    });
  }

  TEST_CASE("sim: an erased member replaces itself, also beside a witness, and health says so") {
    for (const bool has_witness : {false, true})
      run_members(1, 3, [has_witness](Members ring) -> Task<void> {
        ring.options(0).info.is_witness = has_witness;
        co_await ring.form(has_witness ? 2 : 3);
        CHECK_FALSE(ring.finds(1, "member_replaced"));
        for (const size_t m : {0, 1, 2}) {
          co_await ring.erase(m, m == 1 ? "node 1" : "room " + std::to_string(m));
          co_await settle(ring.cluster, 3);
        }
        CHECK(co_await ring.has_row(2));
        CHECK(ring.finds(1, "member_replaced"));
        CHECK_FALSE(ring.finds(1, "ring_secret_retired"));
      });
  }

  TEST_CASE("sim: an erased member waits while another replica is down or erased") {
    run_members(1, 3, [](Members ring) -> Task<void> {
      co_await ring.form();
      co_await ring.cluster.crash(1);
      co_await ring.erase(0, "room 0");
      CHECK(co_await ring.waits_with(0, "other replicas are down: node 1"));
      co_await ring.cluster.wake(1, 1);
      co_await settle(ring.cluster, 3);
      for (const size_t m : {0, 1, 2}) co_await ring.cluster.crash(m);
      for (const size_t m : {0, 1}) co_await ring.erase(m, "hall " + std::to_string(m));
      CHECK(co_await ring.waits_with(0, "db-2:7000 (no response"));
      co_await ring.cluster.wake(2, 1);
      CHECK(co_await ring.waits_with(0, "other replicas are down"));
      CHECK(co_await ring.has_row(2));
    });
  }

  TEST_CASE("sim: after a second lost disk, one consent lets both nodes stream from the survivor") {
    for (const uint64_t seed : seeds(3))
      run_members(seed, 3, [](Members ring) -> Task<void> {
        co_await ring.form();
        CHECK(co_await ring.cluster.query(2, "INSERT INTO k.t (k, v) VALUES (2, 2) IF NOT EXISTS"));
        ring.options(0).info.transfer_bytes_per_second = 1;
        co_await ring.erase(0, "room 0");
        CHECK(co_await ring.within(seconds(30), [&] {
          return ring.cluster.serves(0) &&
                 ring.node(2).catalog().members().voters.contains(ring.node(0).info().host_id);
        }));
        co_await ring.erase(1, "room 1");
        ring.options(0).info.transfer_bytes_per_second = 0;
        co_await ring.restart(0);
        co_await ring.pass(seconds(30));
        CHECK(co_await ring.waits_with(1, "`ringlet invite --replace node 1 --accept-data-loss`"));
        CHECK(co_await ring.cluster.ask(2, [](Node& node) { return node.ring_keeper().accept_loss_of("node 1"); }));
        co_await settle(ring.cluster, 3);
        CHECK(entries_under(*ring.node(2).catalog().entries(), "ring/given-up/").empty());
        co_await ring.cluster.crash(2);
        CHECK(co_await ring.has_row(0));
        CHECK(co_await ring.has_row(1));
        const auto rows = co_await ring.cluster.query(0, "SELECT v FROM k.t WHERE k = 2", Consistency::serial);
        CHECK((rows && std::get<RowsResult>(rows->body).row_count == 1));
      });
  }

  TEST_CASE("sim: an erased member that had the last copy of rows waits for an operator") {
    run_members(1, 3, [](Members ring) -> Task<void> {
      co_await ring.form(1);
      co_await ring.erase(0, "room 0");
      CHECK(co_await ring.waits_with(0, "--accept-data-loss"));
      Verdict verdict{.findings = {{.code = "data_unavailable"}}};
      advise_for_members(ring.node(1), verdict);
      CHECK(verdict.findings.front().todo.contains("invite --replace db-0"));
      const auto approve = [](Node& node) -> Task<Status> {
        CO_TRY_STATUS(co_await node.invitations().invite(1, 1, "db-0"));
        co_return Status{};
      };
      CHECK(co_await ring.cluster.ask(2, approve));
      co_await settle(ring.cluster, 3);
    });
  }

  TEST_CASE("sim: the secret of a removed dead member admits nobody, and a new one does") {
    run_members(1, 3, [](Members ring) -> Task<void> {
      co_await ring.form();
      co_await ring.cluster.crash(2);
      co_await ring.pass(seconds(10));
      CHECK(co_await ring.cluster.let_go(0, "db-2"));
      co_await settle(ring.cluster, 2);
      CHECK(ring.finds(1, "ring_secret_retired"));
      co_await ring.erase(2, "room 2");
      CHECK(co_await ring.waits_with(2, "secret was retired"));
      for (const size_t m : {0, 1, 2}) {
        ring.options(m).members.secret += ", changed";
        co_await ring.restart(m);
      }
      co_await settle(ring.cluster, 3);
      CHECK_FALSE(ring.finds(1, "ring_secret_retired"));
    });
  }

  TEST_CASE("sim: any majority finds itself by name within 30 seconds after every address has changed") {
    for (const uint64_t seed : seeds(6))
      run_members(seed, seed % 2 == 0 ? 3 : 5, [seed](Members ring) -> Task<void> {
        SimCluster& cluster = ring.cluster;
        const size_t size = cluster.size(), first = seed % size;
        co_await ring.form_by_invitation();
        for (size_t m = 0; m < size; ++m) co_await cluster.crash(m);
        cluster.network.dns.clear();
        for (size_t i = 0; i <= size / 2; ++i) {  // the first gets the address of a member that stays off
          cluster.move((first + i) % size,
                       i == 0 ? "node " + std::to_string((first + size - 1) % size) : "room " + std::to_string(i));
          co_await cluster.wake((first + i) % size, seed);
        }
        CHECK(co_await ring.writes_within(first, seconds(30)));
      });
  }

  TEST_CASE("sim: members keep their last addresses while DNS fails or is stale") {
    run_members(1, 3, [](Members ring) -> Task<void> {
      SimCluster& cluster = ring.cluster;
      co_await ring.form_by_invitation();
      co_await cluster.crash(0);
      for (const bool is_stale : {false, true}) {
        cluster.network.dns.clear();
        if (is_stale) cluster.network.dns = {{"db-1", "nowhere"}, {"db-2", "node 0"}};
        cluster.network.cut(cluster.world(1).net, cluster.world(2).net);
        co_await ring.pass(seconds(20));
        cluster.network.mend();
        CHECK(co_await ring.writes_within(1, seconds(30)));
      }
      for (const size_t m : {1, 2}) co_await cluster.crash(m);
      for (const size_t m : {1, 2}) cluster.world(m).net.move_to("room " + std::to_string(m));
      for (const size_t m : {1, 2}) co_await cluster.wake(m, 1);
      CHECK_FALSE(co_await ring.writes_within(1, seconds(20)));
      CHECK(ring.finds(1, "address_changed"));
      cluster.give_names();
      CHECK(co_await ring.writes_within(1, seconds(30)));
    });
  }

  TEST_CASE("sim: a ring learns its members' names when its upgrade is finalized") {
    run_members(1, 3, [](Members ring) -> Task<void> {
      for (const size_t m : {0, 1, 2}) ring.options(m).versions.supported = FormatVersion{3};
      co_await ring.form_by_invitation();
      ring.cluster.give_member_list();
      for (const size_t m : {0, 1, 2}) {
        ring.options(m).versions.supported = kNewestFormat;
        co_await ring.restart(m);
        co_await ring.pass(seconds(5));
      }
      const auto listed = [&](size_t m) {
        return member_name(*ring.node(0).catalog().entries(), ring.node(m).info().host_id);
      };
      CHECK_EQ(listed(1), "");
      const auto finalize = [](Node& node) -> Task<Status> {
        CO_TRY_STATUS(co_await node.version_gate().finalize());
        co_return Status{};
      };
      CHECK(co_await ring.cluster.ask(0, finalize));
      co_await ring.pass(seconds(10));
      for (const size_t m : {0, 1, 2}) CHECK_EQ(listed(m), SimCluster::name_of(m));
      co_await ring.erase(0, "room 0");
      co_await settle(ring.cluster, 3);
      CHECK(co_await ring.has_row(0));
    });
  }

  TEST_CASE(
      "sim: without a member list the ring finds an erased member by name, and does not take it as a further one") {
    run_members(1, 3, [](Members ring) -> Task<void> {
      co_await ring.form_by_invitation();
      co_await ring.erase(0, "room 0");
      CHECK(co_await ring.within(seconds(15), [&] { return !ring.cluster.serves(0); }));
      const auto add = [&](Node& node) -> Task<Status> {
        AskEntry entry{.node = ring.node(0).membership().own_node(), .format = kNewestFormat, .name = "db-0"};
        CO_TRY_STATUS(co_await node.ring_keeper().let_in(std::move(entry), {}));
        co_return Status{};
      };
      const Status added = co_await ring.cluster.ask(1, add);
      CHECK((!added && added.error().detail.contains("invite --replace db-0")));
      co_await ring.cluster.crash(0);
      ring.cluster.move(0, "hall 0");
      co_await ring.cluster.wake(0, 1);
      CHECK_FALSE(co_await ring.within(seconds(12), [&] { return ring.cluster.serves(0); }));
      for (const size_t m : {1, 2}) co_await ring.cluster.crash(m);
      CHECK_FALSE(co_await ring.within(seconds(60), [&] { return ring.cluster.serves(0); }));
    });
  }

  TEST_CASE("sim: an unrelated node at a member's address reopens with its rows when the cause ends") {
    for (const std::string_view end : {"the member returns", "the node moves", "an operator dismisses it"})
      run_members(1, 3, [end](Members ring) -> Task<void> {
        SimCluster& cluster = ring.cluster;
        cluster.give_names();
        co_await cluster.found({});
        co_await cluster.join(1);
        co_await settle(cluster, 2);
        co_await cluster.crash(1);
        cluster.move(2, "node 1");
        co_await cluster.power_on(2);
        std::ignore = co_await ring.create_table(2, 1);
        const bool is_written = (co_await cluster.query(2, kInsertOne)).has_value();
        CHECK(co_await ring.within(seconds(15), [&] { return !cluster.serves(2); }));
        co_await ring.pass(seconds(1));
        if (end == "the member returns") {
          cluster.move(1, "room 1");
          co_await cluster.wake(1, 1);
        } else if (end == "the node moves") {
          cluster.move(2, "room 2");
          co_await ring.restart(2);
        } else {
          CHECK(co_await cluster.ask(2, [](Node& node) { return node.missed_node().dismiss(); }));
        }
        co_await ring.pass(seconds(30));
        CHECK((is_written && co_await ring.has_row(2)));
      });
  }

  TEST_CASE("sim: the vote of a long-dead node moves to a live one") {
    run_members(1, 4, [](Members ring) -> Task<void> {
      co_await ring.form();
      std::vector<size_t> voters;
      for (const size_t m : {0, 1, 2, 3})
        if (ring.node(0).catalog().members().voters.contains(ring.node(m).info().host_id)) voters.push_back(m);
      co_await ring.cluster.crash(voters.at(0));
      co_await ring.pass(seconds(330));
      co_await ring.cluster.crash(voters.at(1));
      co_await ring.pass(seconds(10));
      CHECK(co_await ring.cluster.query(voters.at(2), "CREATE TABLE k.u (k int PRIMARY KEY)"));
    });
  }

  TEST_CASE("sim: the vote of a long-dead node moves although the others restart every two minutes") {
    run_members(1, 4, [](Members ring) -> Task<void> {
      co_await ring.form();
      size_t dead = 0;
      while (!ring.node(0).catalog().members().voters.contains(ring.node(dead).info().host_id)) ++dead;
      const NodeId id = ring.node(dead).info().host_id;
      const auto still_votes = [&] { return ring.node((dead + 1) % 4).catalog().members().voters.contains(id); };
      co_await ring.cluster.crash(dead);
      for (int round = 0; round < 2; ++round) {
        co_await ring.pass(seconds(120));
        for (const size_t m : {0, 1, 2, 3})
          if (m != dead) co_await ring.restart(m);
      }
      co_await ring.pass(seconds(20));
      CHECK(still_votes());
      CHECK(co_await ring.within(seconds(90), [&] { return !still_votes(); }));
    });
  }

  TEST_CASE("sim: a node that holds only telemetry joins, and one that has tables keeps them and is joined") {
    run_members(1, 3, [](Members ring) -> Task<void> {
      for (const size_t m : {0, 1, 2}) ring.cluster.node(m).enable_services().telemetry = true;
      co_await ring.power_on();
      co_await ring.pass(seconds(10));
      CHECK(co_await ring.create_table(2, 3));
      CHECK(co_await ring.cluster.query(2, kInsertOne, Consistency::one));
      ring.cluster.give_member_list();
      for (const size_t m : {0, 1, 2}) co_await ring.restart(m);
      co_await settle(ring.cluster, 3);
      CHECK(co_await ring.has_row(0));
    });
  }

  TEST_CASE("sim: of two listed nodes that each have data, the second does not serve and the first reports it") {
    run_members(1, 2, [](Members ring) -> Task<void> {
      co_await ring.power_on();
      ring.cluster.give_member_list();
      for (const size_t m : {0, 1}) {
        CHECK(co_await ring.create_table(m, 1));
        co_await ring.restart(m);
        co_await ring.pass(seconds(5));
      }
      CHECK(co_await ring.waits_with(1, "so has db-0"));
      CHECK((ring.cluster.serves(0) && ring.finds(0, "members_split")));
      co_await ring.erase(1, "room 1");
      co_await settle(ring.cluster, 2);
      CHECK(co_await ring.within(seconds(20), [&] { return !ring.finds(0, "members_split"); }));
    });
  }

  TEST_CASE("sim: the ring reports a replacement that has no room for its rows") {
    run_members(1, 3, [](Members ring) -> Task<void> {
      co_await ring.form();
      co_await ring.erase(0, "room 0");
      CHECK(co_await ring.within(seconds(30), [&] { return ring.node(0).ring_keeper().ring() != nullptr; }));
      ring.cluster.world(0).disk.set_capacity(ring.cluster.world(0).disk.used_bytes() / 2);
      CHECK(co_await ring.within(seconds(30), [&] { return ring.finds(1, "member_lacks_space"); }));
      ring.cluster.world(0).disk.set_capacity(SimDisk::Options{}.capacity_bytes);
      co_await settle(ring.cluster, 3);
      CHECK(co_await ring.has_row(0));
    });
  }

  TEST_CASE("sim: a power cut while an unused node prepares to join leaves a node that can join") {
    for (uint64_t cut = 1; cut <= 90; cut += 2)
      run_sim(cut, [cut](SimWorld& world) -> Task<void> {
        NodeDriver driver(world);
        driver.enable_services().telemetry = true;
        require_ok(co_await driver.start(1));
        co_await Executor::current()->sleep_until(world.clock.now() + seconds(2));
        require_ok(co_await driver.stop());
        driver.options().join = {.through = "db-0:7000", .token = "a token"};
        world.disk.plan({.nth = cut});
        if (co_await driver.start(1)) std::ignore = co_await driver.stop();
        world.disk.crash();
        world.disk.clear_faults();
        world.restart(cut);
        require_ok(co_await driver.start(1));
        CHECK(driver.node().membership().entry().has_to_ask());
        CHECK(driver.node().catalog().schema()->keyspaces.empty());
        require_ok(co_await driver.stop());
      });
  }
}

}  // namespace ringlet::sim

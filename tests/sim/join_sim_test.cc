// Nodes that join a ring which is in use, while machines lose power. Each row has one copy: whatever goes missing on its way from one node
// to the next is missed.
#include <doctest/doctest.h>

#include "core/membership/invitations.h"
#include "tests/sim/cql_client.h"
#include "tests/sim/ring_scene.h"
#include "tests/sim/row_help.h"

namespace ringlet::sim {
namespace {

Task<void> grow(RingScene& scene, bool in_peace) {
  SimCluster& cluster = scene.cluster;
  co_await cluster.found({table_of(3, "t", native_type(TypeKind::int_))});
  TaskGroup clients, trouble;
  for (int client = 0; client < 3; ++client) clients.spawn(be_client(scene));
  co_await scene.sleep_up_to(1000);
  if (!in_peace) trouble.spawn(cut_power(scene));
  for (size_t machine = 1; machine < cluster.size(); ++machine) co_await cluster.join(machine);
  co_await Executor::current()->sleep_until(cluster.scheduler.now() + seconds(10));
  scene.ending = true;
  co_await clients.join();
  co_await trouble.join();
  co_await settle(cluster, cluster.size());
  co_await check_rows(scene, cluster.size());
}

}  // namespace

TEST_SUITE("join_sim") {
  TEST_CASE("sim: a node whose clock is over an hour from the ring's is let in once the clock is set") {
    constexpr int64_t kSince1970 = 1'700'000'000;
    for (const int64_t ahead_s : {int64_t{3700}, int64_t{-3700}, -kSince1970}) {
      run_cluster(1, {.machines = 2, .factor = 1}, [ahead_s](SimCluster& cluster) -> Task<void> {
        cluster.node(0).options().info.built = cluster.world(0).clock.wall();
        co_await cluster.found({table_of(3, "t", native_type(TypeKind::int_))});
        cluster.world(1).clock.jump_wall(seconds(ahead_s));
        TaskGroup joining;
        joining.spawn(cluster.join(1));
        co_await Executor::current()->sleep_until(cluster.scheduler.now() + seconds(3));
        CHECK(cluster.node(0).node().is_alone());
        cluster.world(1).clock.jump_wall(seconds(3500 - ahead_s));
        co_await joining.join();
        co_await settle(cluster, 2);
      });
    }
  }

  TEST_CASE("sim: who is refused for its clock hears both times, and has not used up the token") {
    run_cluster(1, {.machines = 1, .factor = 1}, [](SimCluster& cluster) -> Task<void> {
      co_await cluster.found({table_of(3, "t", native_type(TypeKind::int_))});
      Node& host = cluster.node(0).node();
      host.invitations().speak_for({"certificate", "key", std::string(64, 'a')});
      const Bytes secret = parse_join_token((co_await host.invitations().invite(1, 1)).value())->secret;
      const auto refusal = [&](uint64_t number, Timestamp wall) -> Task<std::string> {
        RingNode guest = host.membership().own_node();
        guest.id = random_uuid(number, number);
        guest.address = "guest";
        PeerRequest request{.bytes = encode_question(AskEntry{secret, guest, wall, kNewestFormat})};
        const AdmissionAnswer answer = decode_answer(co_await host.invitations().answer(std::move(request))).value();
        co_return std::holds_alternative<Error>(answer) ? std::get<Error>(answer).detail : "";
      };
      const std::string why = co_await refusal(1, Timestamp{0});
      CHECK_MESSAGE((why.contains("1970-01-01") && why.contains("2026-01-01")), why);
      CHECK_EQ(co_await refusal(2, cluster.world(0).clock.wall()), "");
      CHECK_EQ(co_await refusal(2, Timestamp{0}), "");  // the answer got lost, and the power with it
    });
  }

  TEST_CASE("sim: machines that have never been told the time become a ring, however long each has run") {
    run_cluster(1, {.machines = 2, .factor = 1}, [](SimCluster& cluster) -> Task<void> {
      for (const size_t machine : {0, 1}) {
        cluster.node(machine).options().info.built = cluster.world(machine).clock.wall();
        cluster.world(machine).clock.set_wall(Timestamp{machine == 0 ? int64_t{86400} * 1'000'000 : 0});
      }
      co_await cluster.found({table_of(3, "t", native_type(TypeKind::int_))});
      TaskGroup joining;
      joining.spawn(cluster.join(1));
      co_await Executor::current()->sleep_until(cluster.scheduler.now() + seconds(3));
      REQUIRE_FALSE(cluster.node(0).node().is_alone());
      co_await joining.join();
      co_await settle(cluster, 2);
    });
  }

  TEST_CASE(
      "sim: nodes join a ring in use, and whoever loses power meanwhile, nothing that was acknowledged is missing") {
    size_t acknowledged = 0;
    int crashes = 0;
    for (const uint64_t seed : seeds(12)) {
      run_cluster(seed, {.shards = 1 + seed % 2, .factor = 1}, [&](SimCluster& cluster) -> Task<void> {
        RingScene scene{cluster, SeededRng(seed)};
        co_await grow(scene, seed % 3 == 0);
        acknowledged += scene.acknowledged.size();
        crashes += scene.crashes;
      });
    }
    if (!every_seed()) return;
    CHECK_GT(acknowledged, 2000);
    CHECK_GT(crashes, 10);
  }

  TEST_CASE("sim: a ring of three loses any of them as soon as all have joined, and changes its schema all the same") {
    for (const uint64_t seed : seeds(3)) {
      run_cluster(seed, {}, [&](SimCluster& cluster) -> Task<void> {
        cluster.wish({.factor = 3, .level = Consistency::quorum, .patience = seconds(15)});
        co_await cluster.found({table_of(3, "t", native_type(TypeKind::int_))});
        for (const size_t machine : {1, 2}) co_await cluster.join(machine);
        co_await settle(cluster, 3);
        const size_t lost = seed % 3;
        co_await cluster.crash(lost);
        const auto made = co_await cluster.query((lost + 1) % 3, "CREATE TABLE k.later (k int PRIMARY KEY)");
        require_ok(made ? Status{} : fail(made.error()));
      });
    }
  }

  TEST_CASE("sim: who joins is brought rows at the very ends of the ring's ranges, too") {
    run_cluster(1, {.machines = 2, .factor = 2}, [](SimCluster& cluster) -> Task<void> {
      RingScene scene{cluster, SeededRng(1)};
      const Table table = model_table(1, "ks", true);
      const auto rows_at = [&](size_t machine, Consistency level) -> Task<Seen> {
        cluster.wish({.factor = 2, .level = level, .patience = seconds(5)});
        const ReadRange everything;
        const auto seen = co_await cluster.read(machine, table, everything);
        require_ok(seen ? Status{} : fail(seen.error()));
        co_return *seen;
      };
      co_await cluster.found({table});
      cluster.wish({.factor = 2, .level = Consistency::one, .patience = seconds(5)});
      for (const Token end : cluster.node(0).node().info().tokens) {
        for (const int64_t beside : {-1, 0, 1}) {
          Mutation row = text_row(table, "p", 1, 1000, "v");
          row.token = Token{end.raw + beside};
          require_ok(co_await cluster.write(0, std::move(row)));
        }
      }
      co_await cluster.join(1);
      co_await settle(cluster, 2);
      const Seen brought = co_await rows_at(1, Consistency::one);  // its own copy
      CHECK_FALSE(brought.empty());
      CHECK((brought == co_await rows_at(0, Consistency::one)));
    });
  }

  TEST_CASE("sim: what a node had is with others before it has left, also where it loses power on the way") {
    for (const uint64_t seed : seeds(6)) {
      run_cluster(seed, {.shards = 1 + seed % 2, .factor = 1}, [&](SimCluster& cluster) -> Task<void> {
        RingScene scene{cluster, SeededRng(seed)};
        co_await grow(scene, true);
        scene.ending = false;
        TaskGroup clients;
        clients.spawn(be_client(scene));
        require_ok(co_await cluster.let_go(2, ""));
        const size_t victim = seed % 3;
        if (victim != 2) co_await scene.sleep_up_to(100);
        co_await cluster.crash(victim);
        co_await scene.sleep_up_to(8000);  // however long that takes
        co_await cluster.wake(victim, seed);
        co_await settle(cluster, 2);
        scene.ending = true;
        co_await clients.join();
        co_await check_rows(scene, 2);
      });
    }
  }

  TEST_CASE("sim: who joins in place of a dead node gets its place as soon as that one is let go") {
    for (const uint64_t seed : seeds(4)) {
      run_cluster(seed, {.machines = 4, .factor = 1}, [&](SimCluster& cluster) -> Task<void> {
        RingScene scene{cluster, SeededRng(seed)};
        co_await cluster.found({table_of(1, "t", native_type(TypeKind::int_))});
        for (const size_t machine : {1, 2}) co_await cluster.join(machine);
        co_await settle(cluster, 3);
        const std::string dead = to_string(cluster.node(1).node().info().host_id);
        co_await cluster.crash(1);
        co_await cluster.join(3);
        co_await Executor::current()->sleep_until(cluster.scheduler.now() + seconds(20));
        CHECK_FALSE(co_await is_settled(cluster, 3));  // some rows had their only copy there
        require_ok(co_await cluster.let_go(0, dead));
        co_await settle(cluster, 3);
      });
    }
  }

  TEST_CASE("sim: a dead node is let go by another, and what had further copies is whole again") {
    for (const uint64_t seed : seeds(6)) {
      run_cluster(seed, {.machines = 4, .factor = 2}, [&](SimCluster& cluster) -> Task<void> {
        RingScene scene{cluster, SeededRng(seed)};
        cluster.wish({.factor = 2, .level = Consistency::one, .patience = seconds(2)});
        co_await grow(scene, true);
        cluster.wish({.factor = 2, .level = Consistency::quorum, .patience = seconds(2)});
        co_await check_rows(scene, 4);
        const std::string dead = to_string(cluster.node(3).node().info().host_id);
        co_await cluster.crash(3);
        co_await Executor::current()->sleep_until(cluster.scheduler.now() + seconds(5));
        require_ok(co_await cluster.let_go(seed % 3, dead));
        co_await settle(cluster, 3);
        co_await check_rows(scene, 3);
        co_await cluster.wake(3, seed);  // it knows nothing of that
        co_await Executor::current()->sleep_until(cluster.scheduler.now() + seconds(3));
        CHECK_FALSE(co_await cluster.query(3, "INSERT INTO k.t (k, v) VALUES (-1, 1)", Consistency::one));
      });
    }
  }
}

}  // namespace ringlet::sim

// What may go wrong with a node that comes into a ring: its disk is lost, it is let go again, it has no room. And what conditional writes have
// agreed on while replicas change.
#include <doctest/doctest.h>

#include "core/base/murmur3.h"
#include "core/membership/ring_keeper.h"
#include "core/replication/paxos/paxos_turns.h"
#include "tests/sim/cql_client.h"
#include "tests/sim/ring_scene.h"

namespace ringlet::sim {
namespace {

Table rows_table() { return table_of(1, "t", native_type(TypeKind::int_)); }

Task<void> found_ring(SimCluster& cluster, size_t nodes) {
  co_await cluster.found({rows_table()});
  for (size_t machine = 1; machine < nodes; ++machine) co_await cluster.join(machine);
  co_await settle(cluster, nodes);
}

Task<void> sleep(SimCluster& cluster, int64_t milliseconds) {
  co_await Executor::current()->sleep_until(cluster.scheduler.now() + millis(milliseconds));
}
constexpr int64_t kUntilDeadIsKnown = 5000;

std::string id_of(SimCluster& cluster, size_t machine) {
  return to_string(cluster.node(machine).node().info().host_id);
}

// As an operator would: again, where the ring had no leader just then.
Task<void> let_go_in_the_end(SimCluster& cluster, size_t asked, std::string which) {
  while (cluster.is_up(asked) && !co_await cluster.let_go(asked, which)) co_await sleep(cluster, 500);
}

Task<Error> why_no_schema(SimCluster& cluster, size_t machine) {
  Executor& caller = *Executor::current();
  co_await cluster.world(machine).shards.front()->hop();
  const Status done =
      co_await cluster.node(machine).node().membership().wait_for_schema(cluster.scheduler.now() + seconds(60));
  co_await caller.hop();
  co_return done ? Error{} : done.error();
}

Mutation row_of(int32_t key, int32_t value, Timestamp at) {
  const auto bytes_of = [](int32_t number) {
    Bytes bytes;
    ByteWriter(bytes).big(number);
    return bytes;
  };
  Mutation mutation;
  mutation.table = rows_table().id;
  mutation.partition_key = bytes_of(key);
  mutation.token = token_of(mutation.partition_key);
  if (at == kNoTimestamp) return mutation;  // names the partition
  const Bytes cell = bytes_of(value);
  Bytes row;
  RowBuilder builder(row);
  builder.liveness({.at = at});
  builder.cell({.column = ColumnId{2}, .at = at, .value = cell});
  builder.finish();
  mutation.rows.push_back({{}, std::move(row)});
  return mutation;
}

// A conditional write at ONE, acknowledged: machines 1 and 2 have agreed to it, and 2 alone has written it.
Task<void> decide_on_two(SimCluster& cluster, int32_t key, int32_t value) {
  SimNet &zero = cluster.world(0).net, &one = cluster.world(1).net, &two = cluster.world(2).net;
  Executor& caller = *Executor::current();
  cluster.network.cut(two, zero);
  co_await cluster.world(2).shards.front()->hop();
  const RequestContext context = cluster.node(2).context();
  Replicas& replicas = *cluster.node(2).node().coordinator(ShardId{0}).replicas();
  PaxosTurns turns(replicas, row_of(key, 0, kNoTimestamp), Consistency::serial, {}, context);
  const auto begun = co_await turns.begin();
  require_ok(begun ? Status{} : fail(begun.error()));
  const auto agreed = co_await turns.propose(row_of(key, value, turns.stamp()));
  require_ok(agreed ? Status{} : fail(agreed.error()));
  MUST(*agreed);
  cluster.network.cut(two, one);
  require_ok(co_await turns.commit(Consistency::one));
  co_await caller.hop();
}

Task<std::vector<int64_t>> must(SimCluster& cluster, size_t machine, std::string text,
                                Consistency level = Consistency::all) {
  const auto answer = co_await cluster.query(machine, std::move(text), level);
  require_ok(answer ? Status{} : fail(answer.error()));
  co_return numbers_in(*answer);
}

// Of a node that has stopped in order, and then runs again.
Task<DiskState> copy_of(SimCluster& cluster, size_t machine) {
  co_await cluster.shut_down(machine);
  DiskState copy = cluster.world(machine).disk.state();
  co_await cluster.wake(machine, 0);
  co_await sleep(cluster, 3000);
  co_return copy;
}

Task<void> start_from(SimCluster& cluster, size_t machine, const DiskState& copy) {
  co_await cluster.crash(machine);
  cluster.world(machine).disk.restart(copy);
  co_await cluster.wake(machine, 0);
}

}  // namespace

TEST_SUITE("ring_change_sim") {
  TEST_CASE(
      "sim: who has lost its disk takes its old place with an empty one, and nothing that was acknowledged is "
      "missing") {
    for (const uint64_t seed : seeds(6)) {
      run_cluster(seed, {.machines = 4, .shards = 1 + seed % 2, .factor = 3}, [&](SimCluster& cluster) -> Task<void> {
        RingScene scene{cluster, SeededRng(seed)};
        co_await found_ring(cluster, 4);
        TaskGroup clients;
        for (int client = 0; client < 2; ++client) clients.spawn(be_client(scene));
        co_await scene.sleep_up_to(3000);
        const size_t lost = 1 + seed % 3, other = 1 + (seed + 1) % 3;
        const std::string before = id_of(cluster, lost);
        co_await cluster.crash(lost);
        co_await sleep(cluster, kUntilDeadIsKnown);
        co_await cluster.replace(lost);
        if (seed % 2 == 0) {  // it loses power while it fetches
          co_await scene.sleep_up_to(1500);
          co_await cluster.crash(lost);
          co_await scene.sleep_up_to(4000);
          co_await cluster.wake(lost, seed);
        }
        co_await settle(cluster, 4);
        CHECK_NE(id_of(cluster, lost), before);
        scene.ending = true;
        co_await clients.join();
        co_await cluster.crash(other);  // now its copies are needed
        co_await check_rows(scene, 1);
      });
    }
  }

  TEST_CASE(
      "sim: who is started from an older copy of its data directory fetches schema and rows, and loses no increment") {
    for (const uint64_t seed : seeds(4)) {
      run_cluster(seed, {.shards = 1 + seed % 2}, [&](SimCluster& cluster) -> Task<void> {
        constexpr const char* kCount = "UPDATE k.n SET v = v + 1 WHERE k = 1";
        co_await found_ring(cluster, 3);
        co_await must(cluster, 0, "CREATE TABLE k.n (k int PRIMARY KEY, v counter)");
        const size_t machine = seed % 3;
        const DiskState copy = co_await copy_of(cluster, machine);
        co_await must(cluster, 0, "CREATE TABLE k.late (k int PRIMARY KEY)");
        co_await must(cluster, 0, "INSERT INTO k.late (k) VALUES (7)");
        for (int i = 0; i < 5; ++i) co_await must(cluster, machine, kCount);
        co_await start_from(cluster, machine, copy);
        CHECK_EQ((co_await why_no_schema(cluster, machine)).detail, "");
        co_await must(cluster, machine, kCount, Consistency::quorum);
        co_await settle(cluster, 3);
        CHECK_EQ((co_await must(cluster, machine, "SELECT k FROM k.late", Consistency::one)).size(), 1);
        co_await must(cluster, machine, kCount);

        const RingRef ring = co_await cluster.node(0).node().catalog().ring();
        co_await copy_of(cluster, machine);  // an ordinary restart, which changes nothing in the ring
        co_await must(cluster, machine, kCount);
        CHECK_EQ((co_await cluster.node(0).node().catalog().ring())->version(), ring->version());
        CHECK_EQ((co_await must(cluster, 0, "SELECT v FROM k.n")).at(0), 8);
      });
    }
  }

  TEST_CASE("sim: a copy of a data directory so old that its rows may have been deleted since is not let back in") {
    run_cluster(1, {}, [](SimCluster& cluster) -> Task<void> {
      co_await found_ring(cluster, 3);
      co_await must(cluster, 0, "INSERT INTO k.t (k, v) VALUES (1, 1)");
      const DiskState copy = co_await copy_of(cluster, 2);
      for (size_t machine = 0; machine < 3; ++machine) co_await cluster.shut_down(machine);
      co_await sleep(cluster, int64_t{30} * 86400 * 1000);
      co_await cluster.heal();
      co_await start_from(cluster, 2, copy);
      CHECK((co_await why_no_schema(cluster, 2)).detail.contains("ringlet invite --replace"));
      CHECK_FALSE(co_await cluster.query(2, "SELECT v FROM k.t", Consistency::one));
      CHECK_FALSE(co_await cluster.query(0, "SELECT v FROM k.t", Consistency::all));
      CHECK(co_await cluster.query(0, "SELECT v FROM k.t"));
    });
  }

  TEST_CASE("sim: who comes back with an empty disk and no invitation is told what to do, and so are the others") {
    run_cluster(1, {}, [](SimCluster& cluster) -> Task<void> {
      co_await found_ring(cluster, 3);
      co_await cluster.crash(2);
      co_await sleep(cluster, kUntilDeadIsKnown);
      RingKeeper& keeper = cluster.node(0).node().ring_keeper();
      const RingRef ring = co_await cluster.node(0).node().catalog().ring();
      RingNode guest;  // with the flags of the node that was there
      guest.address = cluster.world(2).net.name();
      CHECK(keeper.note_refused(guest).contains("ringlet invite --replace " + guest.address));
      for (const RingNode& node : ring->nodes())
        CHECK_EQ(keeper.sight_of(node.id).has_lost_data, node.address == guest.address);
    });
  }

  TEST_CASE("sim: a scan at SERIAL shows a conditional write that only a dead node has written") {
    run_cluster(1, {}, [](SimCluster& cluster) -> Task<void> {
      co_await found_ring(cluster, 3);
      co_await decide_on_two(cluster, 1, 7);
      co_await cluster.crash(2);
      co_await sleep(cluster, kUntilDeadIsKnown);
      CHECK((co_await must(cluster, 0, "SELECT v FROM k.t", Consistency::quorum)).empty());
      CHECK(co_await must(cluster, 0, "SELECT v FROM k.t", Consistency::serial) == std::vector<int64_t>{7});
    });
  }

  TEST_CASE("sim: who was away while a table was made knows the table before it serves anybody") {
    for (const uint64_t seed : seeds(6)) {
      run_cluster(seed, {.machines = 3}, [&](SimCluster& cluster) -> Task<void> {
        co_await found_ring(cluster, 3);
        co_await cluster.crash(2);
        co_await sleep(cluster, kUntilDeadIsKnown);
        const auto made = co_await cluster.query(0, "CREATE TABLE k.late (k int PRIMARY KEY, v int)");
        require_ok(made ? Status{} : fail(made.error()));
        co_await cluster.wake(2, seed);
        CHECK_EQ((co_await why_no_schema(cluster, 2)).detail, "");
        const auto read = co_await cluster.query(2, "SELECT * FROM k.late WHERE k = 1", Consistency::one);
        CHECK_EQ(read ? "" : read.error().detail, "");
      });
    }
  }

  TEST_CASE(
      "sim: who is let go while it joins is out of the ring on both sides, whoever loses power, and may join again") {
    for (const uint64_t seed : seeds(8)) {
      run_cluster(seed, {.machines = 3, .factor = 2}, [&](SimCluster& cluster) -> Task<void> {
        RingScene scene{cluster, SeededRng(seed)};
        scene.asked = 2;
        co_await found_ring(cluster, 2);
        TaskGroup clients;
        clients.spawn(be_client(scene));
        co_await scene.sleep_up_to(2000);
        co_await cluster.join(2);
        const std::string joining = id_of(cluster, 2);
        if (seed % 4 != 0) co_await scene.sleep_up_to(3000);
        const bool by_itself = seed % 2 == 1;
        if (!by_itself) {  // it has lost power, and does not hear of it
          co_await cluster.crash(2);
          co_await sleep(cluster, kUntilDeadIsKnown);
        }
        TaskGroup leaving;
        leaving.spawn(let_go_in_the_end(cluster, by_itself ? 2 : 0, joining));
        co_await scene.sleep_up_to(300);
        const size_t victim = seed % 3 == 0 ? 0 : 1;
        co_await cluster.crash(victim);
        co_await scene.sleep_up_to(2000);
        co_await cluster.wake(victim, seed);
        co_await settle(cluster, 2);
        if (!by_itself) {
          co_await cluster.wake(2, seed);
          CHECK_EQ((co_await why_no_schema(cluster, 2)).code, Errc::config);
        }
        CHECK_FALSE(co_await cluster.query(2, "INSERT INTO k.t (k, v) VALUES (-1, 1)", Consistency::one));
        co_await cluster.crash(2);
        co_await leaving.join();
        cluster.lose_disk(2);
        co_await cluster.wake(2, 0);
        co_await settle(cluster, 3);
        scene.ending = true;
        co_await clients.join();
        co_await check_rows(scene, 3);
      });
    }
  }

  TEST_CASE("sim: writes go on while a node joins whose disk is full, and it joins once there is room") {
    for (const uint64_t seed : seeds(4)) {
      run_cluster(seed, {.machines = 3, .factor = 2}, [&](SimCluster& cluster) -> Task<void> {
        RingScene scene{cluster, SeededRng(seed)};
        scene.asked = 2;
        cluster.wish({.factor = 2, .level = Consistency::quorum, .patience = seconds(5)});
        co_await found_ring(cluster, 2);
        const std::string create = "CREATE TABLE k.large (k int PRIMARY KEY, v text)", value(4000, 'x');
        const auto made = co_await cluster.query(0, create);
        require_ok(made ? Status{} : fail(made.error()));
        for (int row = 0; row < 300; ++row) {
          const std::string insert = "INSERT INTO k.large (k, v) VALUES (" + std::to_string(row) + ", '" + value + "')";
          const auto written = co_await cluster.query(0, insert);
          require_ok(written ? Status{} : fail(written.error()));
        }
        TaskGroup clients;
        for (int client = 0; client < 2; ++client) clients.spawn(be_client(scene));
        co_await cluster.join(2);
        const auto place = [&]() -> Task<RingNode> {
          const RingRef ring = co_await cluster.node(0).node().catalog().ring();
          const auto at = ring->find(cluster.node(2).node().info().host_id);
          co_return at ? ring->node(*at) : RingNode{};
        };
        while ((co_await place()).tokens.empty()) co_await sleep(cluster, 5);
        SimDisk& disk = cluster.world(2).disk;
        disk.plan({.kind = FaultKind::no_space, .for_good = true});
        co_await sleep(cluster, 15'000);
        const RingNode waiting = co_await place();
        CHECK_EQ(waiting.state, RingNode::State::joining);
        CHECK(waiting.tokens.empty());
        CHECK(cluster.node(0).node().ring_keeper().sight_of(waiting.id).is_full);
        disk.clear_faults();
        co_await settle(cluster, 3);
        scene.ending = true;
        co_await clients.join();
        CHECK_GT(scene.acknowledged.size(), 300);
        CHECK_EQ(scene.errors.size(), 0);
        if (!scene.errors.empty()) MESSAGE(scene.errors.front().detail);
        co_await check_rows(scene, 3);
      });
    }
  }

  TEST_CASE(
      "sim: a conditional write that was acknowledged is seen by the next one, though its replicas have changed") {
    run_cluster(1, {.machines = 3, .factor = 3}, [](SimCluster& cluster) -> Task<void> {
      co_await found_ring(cluster, 3);
      co_await decide_on_two(cluster, 7, 42);
      co_await cluster.crash(2);  // and all that it had is lost
      cluster.network.mend();
      co_await sleep(cluster, kUntilDeadIsKnown);
      co_await cluster.replace(2);
      co_await settle(cluster, 3);
      co_await cluster.crash(1);
      const auto refused = co_await cluster.query(0, "UPDATE k.t SET v = 1 WHERE k = 7 IF v = null");
      require_ok(refused ? Status{} : fail(refused.error()));
      CHECK_EQ(to_hex(std::get<RowsResult>(refused->body).cells),
               "000000010000000004"
               "0000002a");
    });
  }
}

}  // namespace ringlet::sim

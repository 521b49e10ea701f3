// Machines in one ring, three copies of everything, all their clients at QUORUM, while machines lose power, disks fail, clocks leap and the network fails in
// all of its ways. And the same with something left out that the answers depend on: then the oracle has to notice.
#include <doctest/doctest.h>

#include "core/data/value_index.h"
#include "core/membership/repairs.h"
#include "core/replication/rules/quorum.h"
#include "tests/sim/cluster_trouble.h"
#include "tests/sim/payloads.h"
#include "tests/sim/register_oracle.h"
#include "tests/sim/row_help.h"

namespace ringlet::sim {
namespace {

struct Scene {
  explicit Scene(SimCluster& all, uint64_t seed) : cluster(all), dice(seed), trouble(all, dice) {}
  SimCluster& cluster;
  Dice dice;
  ClusterTrouble trouble;
  Table table = model_table(1, "ks", true);
  RegisterOracle oracle{table, 3, 5};
  bool planted = false;  // something is left out: what is wrong is counted, not reported
  size_t written = 0, read = 0, wrong = 0;

  void judge(int partition, const RegisterOracle::Floor& floor, const Seen& seen) {
    const std::string found = oracle.judge(partition, floor, seen);
    if (found.empty()) return;
    ++wrong;
    if (planted) return;
    cluster.network.timeline().print_once();
    CHECK_EQ(found, "");
  }
};

Task<void> be_client(Scene& scene, int requests) {
  SimCluster& cluster = scene.cluster;
  for (; requests > 0; --requests) {
    const size_t machine = roll(scene.dice, cluster.size());
    if (roll(scene.dice, 2) == 0) {
      const RegisterOracle::Write write = scene.oracle.draw(scene.dice);
      const Status done = co_await cluster.write(machine, scene.oracle.mutation(write));
      if (done) scene.oracle.acknowledged(write);
      scene.written += done ? 1 : 0;
    } else {
      const int partition = static_cast<int>(roll(scene.dice, 3));
      const auto floor = scene.oracle.floor(partition);
      const auto seen = co_await cluster.read(machine, scene.table, scene.oracle.range(partition));
      if (seen) scene.judge(partition, floor, *seen);
      scene.read += seen ? 1 : 0;
    }
    co_await scene.trouble.sleep(millis(20));
  }
}

Task<void> check_all(Scene& scene, size_t machine) {
  for (int partition = 0; partition < 3; ++partition) {
    const auto floor = scene.oracle.floor(partition);
    const auto seen = co_await scene.cluster.read(machine, scene.table, scene.oracle.range(partition));
    require_ok(seen ? Status{} : fail(seen.error()));
    scene.judge(partition, floor, *seen);
  }
}

Task<void> live_through_it(Scene& scene) {
  SimCluster& cluster = scene.cluster;
  const std::vector<Table> tables{scene.table};
  co_await cluster.start(tables);
  TaskGroup clients, trouble;
  trouble.spawn(scene.trouble.make());
  for (int client = 0; client < 4; ++client) clients.spawn(be_client(scene, 60));
  co_await clients.join();
  scene.trouble.end();
  co_await trouble.join();
  co_await cluster.heal();
  for (size_t machine = 0; machine < cluster.size(); ++machine) co_await check_all(scene, machine);
}

// Whatever level is asked for, the first copy that a node reads is its own.
Task<Seen> own_copy(Scene& scene, size_t machine) {
  scene.cluster.node(machine).wish({.factor = 3, .level = Consistency::one, .patience = seconds(5)});
  const ReadRange everything;
  const auto seen = co_await scene.cluster.read(machine, scene.table, everything);
  require_ok(seen ? Status{} : fail(seen.error()));
  co_return *seen;
}

}  // namespace

TEST_CASE("sim: what was acknowledged at QUORUM is read at QUORUM, and reads never go back") {
  size_t written = 0, read = 0, crashes = 0, disk_faults = 0;
  uint64_t hindered = 0;
  for (const uint64_t seed : seeds(30, 2)) {
    run_cluster(seed, {.machines = 3 + seed % 3, .shards = 1 + seed % 2}, [&](SimCluster& cluster) -> Task<void> {
      Scene scene(cluster, seed);
      co_await live_through_it(scene);
      written += scene.written;
      read += scene.read;
      crashes += scene.trouble.crashes();
      disk_faults += scene.trouble.disk_faults();
      hindered += cluster.network.faults();
    });
  }
  MESSAGE(written, " writes and ", read, " reads answered, ", crashes, " power cuts, ", disk_faults, " failing disks, ",
          hindered, " messages hindered");
  if (!every_seed()) return;
  CHECK_GT(written, 1000);
  CHECK_GT(read, 1000);
  CHECK_GT(crashes, 20);
  CHECK_GT(disk_faults, 5);
}

// What the answers depend on, left out one by one.
TEST_CASE("sim: the oracle notices who asks for too little, and reads that repair nothing") {
  const auto found_by = [](const std::function<void(Scene&)>& plant) {
    size_t wrong = 0;
    for (uint64_t seed = 1; seed <= 100 && wrong == 0; ++seed) {
      run_cluster(seed, {}, [&](SimCluster& cluster) -> Task<void> {
        Scene scene(cluster, seed);
        scene.planted = true;
        plant(scene);
        co_await live_through_it(scene);
        wrong += scene.wrong;
      });
    }
    return wrong;
  };
  const auto everybody_at_one = [](Scene& scene) { scene.cluster.wish({.factor = 3, .patience = seconds(2)}); };
  const auto without_repair = [](Scene& scene) { scene.table.options.read_repair = "NONE"; };
  CHECK_GT(found_by(everybody_at_one), 0);
  CHECK_GT(found_by(without_repair), 0);
}

TEST_CASE("sim: replicas that missed writes hold the same once all of it was read") {
  for (const uint64_t seed : seeds(10)) {
    run_cluster(seed, {}, [&](SimCluster& cluster) -> Task<void> {
      Scene scene(cluster, seed);
      const std::vector<Table> tables{scene.table};
      co_await cluster.start(tables);
      for (size_t away = 0; away < cluster.size(); ++away) {
        co_await cluster.crash(away);
        co_await be_client(scene, 30);
        co_await cluster.wake(away, seed);
      }
      co_await cluster.heal();
      cluster.node(0).wish({.factor = 3, .level = Consistency::all, .patience = seconds(5)});
      const ReadRange everything;
      const auto all = co_await cluster.read(0, scene.table, everything);
      require_ok(all ? Status{} : fail(all.error()));
      CHECK_FALSE(all->empty());
      for (size_t machine = 0; machine < cluster.size(); ++machine) CHECK((co_await own_copy(scene, machine) == *all));
    });
  }
}

TEST_CASE("sim: a machine that was away is brought what it has missed, though nobody reads it") {
  size_t found = 0;
  for (const uint64_t seed : seeds(10)) {
    run_cluster(seed, {.shards = 1 + seed % 2}, [&](SimCluster& cluster) -> Task<void> {
      Scene scene(cluster, seed);
      const std::vector<Table> tables{scene.table};
      co_await cluster.start(tables);
      co_await cluster.crash(2);
      for (int i = 0; i < 20; ++i)
        require_ok(co_await cluster.write(roll(scene.dice, 2), scene.oracle.mutation(scene.oracle.draw(scene.dice))));
      co_await Executor::current()->sleep_until(cluster.scheduler.now() + seconds(15));  // until the last hint is kept
      if (seed % 2 == 0) {                                                               // hints outlive a power cut
        co_await cluster.crash(0);
        co_await cluster.wake(0, 0);
      }
      co_await cluster.wake(2, seed);
      co_await Executor::current()->sleep_until(cluster.scheduler.now() + seconds(15));
      const Seen first = co_await own_copy(scene, 0);
      CHECK((co_await own_copy(scene, 2) == first));
      found += first.size();
    });
  }
  if (every_seed()) CHECK_GT(found, 100);
}

static Task<void> pass(SimCluster& cluster, int64_t minutes) {
  co_await Executor::current()->sleep_until(cluster.scheduler.now() + seconds(minutes * 60));
}

TEST_CASE("sim: a machine that was away for longer than hints are kept repairs itself, though nobody reads it") {
  size_t found = 0;
  for (const uint64_t seed : seeds(3)) {
    run_cluster(seed, {.shards = 1 + seed % 2}, [&](SimCluster& cluster) -> Task<void> {
      Scene scene(cluster, seed);
      const std::vector<Table> tables{scene.table};
      co_await cluster.start(tables);
      co_await pass(cluster, 5);  // a new table is repaired soon, and then not for days
      co_await cluster.crash(2);
      for (int i = 0; i < 20; ++i)
        require_ok(co_await cluster.write(roll(scene.dice, 2), scene.oracle.mutation(scene.oracle.draw(scene.dice))));
      co_await pass(cluster, 200);
      co_await cluster.wake(2, seed);
      co_await pass(cluster, 5);
      const Seen first = co_await own_copy(scene, 0);
      CHECK((co_await own_copy(scene, 2) == first));
      found += first.size();
    });
  }
  if (every_seed()) CHECK_GT(found, 20);
}

// Of one partition, made now by the first machine's clock.
static Mutation deletion_in(const Table& table, SimCluster& cluster) {
  const Timestamp now = cluster.world(0).clock.wall();
  Mutation deletion = text_row(table, "p", 1, now.raw, "gone");
  deletion.rows.clear();
  deletion.partition_deletion = {now, to_seconds(now)};
  return deletion;
}

// What is left when all that may be forgotten is.
static Task<uint64_t> files_left(SimCluster& cluster, size_t machine, const Table& table) {
  NodeDriver& node = cluster.node(machine);
  require_ok(co_await node.flush(table));
  require_ok(co_await node.compact(table));
  co_return node.sstables(table);
}

TEST_CASE("sim: what was deleted in a table of several machines is forgotten after a repair, and not before") {
  run_cluster(1, {}, [](SimCluster& cluster) -> Task<void> {
    Scene scene(cluster, 1);
    scene.table.options.gc_grace_seconds = 0;
    const std::vector<Table> tables{scene.table};
    co_await cluster.start(tables);
    co_await pass(cluster, 5);
    require_ok(co_await cluster.write(0, deletion_in(scene.table, cluster)));
    co_await pass(cluster, 300);
    CHECK_EQ(co_await files_left(cluster, 0, scene.table), 1);
    co_await cluster.crash(0);
    co_await cluster.wake(0, 1);  // a start looks for what can be forgotten, too
    co_await pass(cluster, 1);
    CHECK_EQ(cluster.node(0).sstables(scene.table), 1);
    const TableRef table = cluster.node(0).node().catalog().schema()->table(scene.table.id);
    Executor& caller = *Executor::current();
    co_await cluster.world(0).shards.front()->hop();
    const auto repaired = co_await cluster.node(0).node().repairs()->repair(table);
    co_await caller.hop();
    require_ok(repaired ? Status{} : fail(repaired.error()));
    CHECK_EQ(co_await files_left(cluster, 0, scene.table), 0);
    CHECK_EQ(co_await files_left(cluster, 1, scene.table), 1);
  });
}

TEST_CASE("sim: a table that has just been made forgets no deletion that another machine may not have heard of") {
  run_cluster(1, {}, [](SimCluster& cluster) -> Task<void> {
    Scene scene(cluster, 1);
    const std::vector<Table> tables{scene.table};
    co_await cluster.start(tables);
    Executor& caller = *Executor::current();
    co_await caller.sleep_until(cluster.scheduler.now() + seconds(330));  // repairs look for new tables each minute
    Table young = model_table(2, "ks", true);
    young.options.gc_grace_seconds = 0;
    const std::vector<Table> more{young};
    for (size_t machine = 0; machine < cluster.size(); ++machine) {
      co_await cluster.world(machine).shards.front()->hop();
      require_ok(co_await cluster.node(machine).make(more));
      co_await caller.hop();
    }
    require_ok(co_await cluster.write(0, deletion_in(young, cluster)));
    co_await caller.sleep_until(cluster.scheduler.now() + seconds(5));
    CHECK_EQ(co_await files_left(cluster, 0, young), 1);
  });
}

TEST_CASE("sim: a repair made while the clock was a month ahead counts for nothing once the clock is right") {
  run_cluster(1, {}, [](SimCluster& cluster) -> Task<void> {
    Scene scene(cluster, 1);
    scene.table.options.gc_grace_seconds = 0;
    const std::vector<Table> tables{scene.table};
    constexpr int64_t kMonth = 30 * 86400;
    cluster.world(0).clock.jump_wall(seconds(kMonth));
    co_await cluster.start(tables);
    co_await pass(cluster, 5);
    cluster.world(0).clock.jump_wall(seconds(-kMonth));
    co_await pass(cluster, 5);
    require_ok(co_await cluster.write(0, deletion_in(scene.table, cluster)));
    co_await pass(cluster, 300);
    CHECK_EQ(co_await files_left(cluster, 0, scene.table), 1);
  });
}

TEST_CASE("sim: a level that needs replicas that are down is refused at once, with Cassandra's numbers") {
  run_cluster(1, {}, [](SimCluster& cluster) -> Task<void> {
    Scene scene(cluster, 1);
    const std::vector<Table> tables{scene.table};
    co_await cluster.start(tables);
    co_await cluster.crash(1);
    co_await cluster.crash(2);
    const Status timed_out = co_await cluster.write(0, scene.oracle.mutation(scene.oracle.draw(scene.dice)));
    CHECK_EQ(timed_out.error().code, Errc::timeout);
    CHECK_EQ(payload_of<Timeout>(timed_out.error()).received, 1u);
    CHECK_EQ(payload_of<Timeout>(timed_out.error()).required.value_or(0), 2u);
    for (const size_t gone : {1, 2})
      CHECK_NE(late_nodes(timed_out.error()).find(cluster.world(gone).net.address()), std::string::npos);
    co_await Executor::current()->sleep_until(cluster.scheduler.now() + seconds(5));
    const Instant asked = cluster.scheduler.now();
    const Status refused = co_await cluster.write(0, scene.oracle.mutation(scene.oracle.draw(scene.dice)));
    CHECK_EQ(refused.error().code, Errc::unavailable);
    CHECK(has_payload(refused.error(), Unavailable{Consistency::quorum, 2, 1}));
    CHECK((cluster.scheduler.now() - asked < millis(1)));
    co_await cluster.wake(1, 0);
    co_await Executor::current()->sleep_until(cluster.scheduler.now() + seconds(5));
    require_ok(co_await cluster.write(0, scene.oracle.mutation(scene.oracle.draw(scene.dice))));
  });
}

// One write, then a read of the same partition at LOCAL_QUORUM.
static Task<Status> write_and_read(Scene& scene, Consistency level, size_t writer, size_t reader,
                                   Consistency reads_at = Consistency::local_quorum) {
  SimCluster& cluster = scene.cluster;
  const auto wish = [&](Consistency at) { cluster.wish({.factor = 3, .level = at, .patience = seconds(2)}); };
  wish(level);
  const RegisterOracle::Write write = scene.oracle.draw(scene.dice);
  Status written = co_await cluster.write(writer, scene.oracle.mutation(write));
  if (written) scene.oracle.acknowledged(write);
  scene.written += written ? 1 : 0;
  wish(reads_at);
  const auto floor = scene.oracle.floor(write.partition);
  const auto seen = co_await cluster.read(reader, scene.table, scene.oracle.range(write.partition));
  if (seen) scene.judge(write.partition, floor, *seen);
  scene.read += seen ? 1 : 0;
  co_return written;
}

TEST_CASE("sim: what was acknowledged at EACH_QUORUM is read at LOCAL_QUORUM in every data centre") {
  size_t written = 0, read = 0;
  for (const uint64_t seed : seeds(6)) {
    run_cluster(seed, {.machines = 6, .centers = 2}, [&](SimCluster& cluster) -> Task<void> {
      Scene scene(cluster, seed);
      const std::vector<Table> tables{scene.table};
      co_await cluster.start(tables);
      TaskGroup trouble;
      trouble.spawn(scene.trouble.make());
      for (int round = 0; round < 60; ++round) {
        const size_t reader = 2 * roll(scene.dice, 3) + seed % 2;  // what failed may show in one data centre alone
        (void)co_await write_and_read(scene, Consistency::each_quorum, roll(scene.dice, 6), reader);
        co_await scene.trouble.sleep(millis(40));
      }
      scene.trouble.end();
      co_await trouble.join();
      written += scene.written;
      read += scene.read;
    });
  }
  if (!every_seed()) return;
  CHECK_GT(written, 60);
  CHECK_GT(read, 100);
}

TEST_CASE("sim: what was acknowledged at LOCAL_QUORUM in one data centre is read at EACH_QUORUM in another") {
  run_cluster(1, {.machines = 6, .centers = 2}, [](SimCluster& cluster) -> Task<void> {
    Scene scene(cluster, 1);
    const std::vector<Table> tables{scene.table};
    co_await cluster.start(tables);
    for (size_t round = 0; round < 20; ++round)
      require_ok(co_await write_and_read(scene, Consistency::local_quorum, round % 6, (round + 1) % 6,
                                         Consistency::each_quorum));
    CHECK_EQ(scene.read, 20);
  });
}

TEST_CASE(
    "sim: a data centre that is cut off goes on at LOCAL_QUORUM, refuses EACH_QUORUM, and brings the other what it has "
    "missed") {
  for (const uint64_t seed : seeds(4)) {
    run_cluster(seed, {.machines = 6, .centers = 2}, [&](SimCluster& cluster) -> Task<void> {
      Scene scene(cluster, seed);
      const std::vector<Table> tables{scene.table};
      co_await cluster.start(tables);
      for (const size_t here : {0, 2, 4})
        for (const size_t there : {1, 3, 5}) {
          cluster.network.cut(cluster.world(here).net, cluster.world(there).net);
          cluster.network.cut(cluster.world(there).net, cluster.world(here).net);
        }
      for (int round = 0; round < 20; ++round)
        require_ok(co_await write_and_read(scene, Consistency::local_quorum, 2 * roll(scene.dice, 3), 0));
      co_await Executor::current()->sleep_until(cluster.scheduler.now() + seconds(10));
      const Status refused = co_await write_and_read(scene, Consistency::each_quorum, 0, 0);
      CHECK_EQ(refused.error().code, Errc::unavailable);
      CHECK_EQ(refused.error().detail, "Cannot achieve consistency level EACH_QUORUM in DC dc1: replicas " +
                                           cluster.world(1).net.address() + ", " + cluster.world(3).net.address() +
                                           ", " + cluster.world(5).net.address() + " are down");
      co_await cluster.heal();
      co_await Executor::current()->sleep_until(cluster.scheduler.now() + seconds(20));
      for (const size_t there : {1, 3, 5}) co_await check_all(scene, there);
    });
  }
}

// Where a replica's index leaves out a row that lost the value, another one's old version of the row must not win.
TEST_CASE("sim: a read by an index at QUORUM shows no value that was overwritten while a machine was away") {
  run_cluster(1, {}, [](SimCluster& cluster) -> Task<void> {
    Table table = model_table(1, "ks", true);
    table.indexes.push_back({.name = "by_a", .column = "a"});
    const std::vector<Table> tables{table};
    co_await cluster.start(tables);
    const int64_t now = cluster.world(0).clock.wall().raw;
    cluster.wish({.factor = 3, .level = Consistency::all, .patience = seconds(2)});
    require_ok(co_await cluster.write(0, text_row(table, "p", 1, now, "old")));
    cluster.wish({.factor = 3, .level = Consistency::quorum, .patience = seconds(2)});
    for (const size_t other : {0, 1}) cluster.network.cut(cluster.world(2).net, cluster.world(other).net);
    require_ok(co_await cluster.write(0, text_row(table, "p", 1, now + 1, "new")));
    cluster.network.mend();
    ReadRange range;
    const Type* text = table.find("a")->type.get();
    range.values = {{{{value_prefix(ColumnId{kTextColumn}, IndexedPart::value, {}, text, "old"), {}}}}};
    const auto seen = co_await cluster.read(2, table, range);
    require_ok(seen ? Status{} : fail(seen.error()));
    for (const std::string& line : *seen) CHECK_EQ(line.find("old"), std::string::npos);
  });
}

}  // namespace ringlet::sim

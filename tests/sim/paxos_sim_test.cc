// Conditional writes and serial reads in a ring of several machines, while machines lose power, disks fail, clocks leap and the network fails in
// all of its ways: whatever clients are told, there is one order of all that they did. The same while nodes come and go, and within one data
// centre.
#include <doctest/doctest.h>

#include "core/membership/version_gate.h"
#include "core/replication/paxos/paxos_acceptor.h"
#include "tests/sim/cluster_trouble.h"
#include "tests/sim/conditional_history.h"
#include "tests/sim/cql_client.h"
#include "tests/sim/ring_scene.h"

namespace ringlet::sim {
namespace {

constexpr int kPartitions = 3;

struct Register {
  ConditionalHistory history;
  int64_t known = ConditionalHistory::kEmpty;  // what somebody was shown last
};

struct Scene {
  Scene(SimCluster& all, uint64_t seed) : cluster(all), dice(seed), trouble(all, dice) {}
  SimCluster& cluster;
  Dice dice;
  ClusterTrouble trouble;
  Register registers[kPartitions];
  bool loses_messages = false;               // and nothing else happens: many proposals reach one machine alone
  size_t asked = cluster.size();             // the first machines, so many: clients ask no others
  Consistency serial = Consistency::serial;  // LOCAL_SERIAL: the clients are those of the first data centre
  bool bursts = false;                       // clients send several writes at once, which may share a round
  bool ending = false;
  int64_t numbers = 0;
  size_t applied = 0, refused = 0, read = 0, unknown = 0;
};

std::string value_text(int64_t value) { return value == ConditionalHistory::kEmpty ? "null" : std::to_string(value); }

int64_t next_value(ByteReader& cells) {
  if (cells.done()) return ConditionalHistory::kEmpty;
  const auto bytes = cells.big<int32_t>();
  return bytes == 4 ? cells.big<int32_t>() : ConditionalHistory::kEmpty;
}

Task<void> write(Scene& scene, size_t machine, int partition, bool follows_last = false) {
  Register& at = scene.registers[partition];
  const int64_t expected = follows_last ? scene.numbers : at.known, number = ++scene.numbers;
  const size_t operation = at.history.begin_write(expected, number);
  const auto level = (scene.bursts ? machine % 2 : roll(scene.dice, 2)) == 0
                         ? Consistency::local_one
                         : Consistency::local_quorum;  // neither loses anything
  const auto done = co_await scene.cluster.query(machine,
                                                 "UPDATE k.r SET v = " + std::to_string(number) + " WHERE k = " +
                                                     std::to_string(partition) + " IF v = " + value_text(expected),
                                                 level, scene.serial);
  if (!done) {
    ++scene.unknown;
    if (done.error().code == Errc::unavailable) at.history.undone(operation);
    co_return;
  }
  ByteReader cells(std::get<RowsResult>(done->body).cells);
  cells.big<int32_t>();
  const bool applied = cells.u8() != 0;
  at.known = applied ? number : next_value(cells);
  applied ? at.history.applied(operation) : at.history.shown(operation, at.known);
  ++(applied ? scene.applied : scene.refused);
}

Task<void> read(Scene& scene, size_t machine, int partition, Consistency level) {
  Register& at = scene.registers[partition];
  const size_t operation = at.history.begin_read();
  const auto done =
      co_await scene.cluster.query(machine, "SELECT v FROM k.r WHERE k = " + std::to_string(partition), level);
  if (!done) co_return;
  ByteReader cells(std::get<RowsResult>(done->body).cells);
  at.known = next_value(cells);
  at.history.shown(operation, at.known);
  ++scene.read;
}

Task<void> write_burst(Scene& scene, size_t machine, int partition) {
  TaskGroup writes;
  for (int i = 0; i < 5; ++i) writes.spawn(write(scene, machine, partition, i > 0 && roll(scene.dice, 4) != 0));
  co_await writes.join();
}

Task<void> ask_something(Scene& scene) {
  size_t machine = roll(scene.dice, scene.asked);
  if (scene.serial == Consistency::local_serial) machine -= machine % 2;
  const int partition = static_cast<int>(roll(scene.dice, kPartitions));
  if (roll(scene.dice, 3) == 0)
    co_await read(scene, machine, partition, scene.serial);
  else if (scene.bursts)
    co_await write_burst(scene, machine, partition);
  else
    co_await write(scene, machine, partition);
  co_await scene.trouble.sleep(millis(50));
}

Task<void> be_client(Scene& scene, int requests) {
  for (; requests > 0; --requests) co_await ask_something(scene);
}

Task<void> be_client_until_ended(Scene& scene) {
  while (!scene.ending) co_await ask_something(scene);
}

// What is wrong with the first register that has no order; empty: each has one.
Task<std::string> live_through_it(Scene& scene) {
  SimCluster& cluster = scene.cluster;
  const std::vector<Table> tables{table_of(1, "r", native_type(TypeKind::int_))};
  co_await cluster.start(tables);
  TaskGroup clients, trouble;
  if (scene.loses_messages)
    cluster.network.weather = {.late_percent = 30, .lost_percent = 25};
  else
    trouble.spawn(scene.trouble.make());
  for (int client = 0; client < 4; ++client) clients.spawn(be_client(scene, 40));
  co_await clients.join();
  scene.trouble.end();
  co_await trouble.join();
  co_await cluster.heal();
  std::string wrong;
  for (int partition = 0; partition < kPartitions; ++partition) {
    const size_t before = scene.read;
    for (size_t machine = 0; machine < cluster.size(); ++machine)
      co_await read(scene, machine, partition, Consistency::serial);
    CHECK_EQ(scene.read - before, cluster.size());  // everybody answers again
    if (wrong.empty()) wrong = scene.registers[partition].history.judge();
  }
  co_return wrong;
}

}  // namespace

TEST_CASE("sim: conditional writes and serial reads have one order, whatever fails") {
  size_t applied = 0, refused = 0, read = 0, unknown = 0, crashes = 0;
  for (const uint64_t seed : seeds(20, 2)) {
    run_cluster(seed, {.machines = 3 + seed % 3, .shards = 1 + seed % 2}, [&](SimCluster& cluster) -> Task<void> {
      if (seed % 4 == 0)
        for (size_t machine = 0; machine < cluster.size(); ++machine)
          cluster.node(machine).options().log.mode = LogMode::periodic;
      Scene scene(cluster, seed);
      scene.loses_messages = seed % 5 == 4;
      const std::string wrong = co_await live_through_it(scene);
      if (!wrong.empty()) cluster.network.timeline().print_once();
      CHECK_EQ(wrong, "");
      applied += scene.applied;
      refused += scene.refused;
      read += scene.read;
      unknown += scene.unknown;
      crashes += scene.trouble.crashes();
    });
  }
  MESSAGE(applied, " applied, ", refused, " refused, ", read, " read, ", unknown, " failed, ", crashes, " power cuts");
  if (!every_seed()) return;
  CHECK_GT(applied, 500);
  CHECK_GT(refused, 100);
  CHECK_GT(read, 500);
}

TEST_CASE("sim: bursts of conditional writes are linearizable, whatever fails") {
  size_t applied = 0;
  for (const uint64_t seed : seeds(20, 2)) {
    run_cluster(seed, {.machines = 3 + seed % 3, .shards = 1 + seed / 2 % 2}, [&](SimCluster& cluster) -> Task<void> {
      NodeDriver::Wishes wishes = cluster.node(0).wishes();
      wishes.patience = seconds(8);  // enough to retry a proposal
      cluster.wish(wishes);
      Scene scene(cluster, seed);
      scene.bursts = true;
      scene.loses_messages = seed % 2 == 0;
      CHECK_EQ(co_await live_through_it(scene), "");
      applied += scene.applied;
    });
  }
  if (every_seed()) CHECK_GT(applied, 500);
}

// Runs the statement on machine 0, whose messages to the machines from `first` on are lost after a delay.
static Task<bool> run_into_cut(SimCluster& cluster, std::string statement, size_t first, Duration delay) {
  const auto cut = [&]() -> Task<void> {
    co_await Executor::current()->sleep_until(cluster.world(0).clock.now() + delay);
    for (size_t machine = first; machine < cluster.size(); ++machine)
      cluster.network.cut(cluster.world(0).net, cluster.world(machine).net);
  };
  TaskGroup cutting;
  cutting.spawn(cut());
  const auto done = co_await cluster.query(0, std::move(statement));
  co_await cutting.join();
  cluster.network.mend();
  co_return done.has_value();
}

// The first proposal may reach only its coordinator, and the second may miss machine 2, which then reads.
TEST_CASE("sim: a conditional write that timed out is not applied beside its coordinator's next one") {
  for (const uint64_t seed : seeds(3))
    run_cluster(seed, {}, [](SimCluster& cluster) -> Task<void> {
      NodeDriver::Wishes wishes = cluster.node(0).wishes();
      wishes.patience = millis(300);
      cluster.wish(wishes);
      std::vector<Table> tables{table_of(1, "r", native_type(TypeKind::int_))};
      tables[0].regulars.push_back({ColumnId{3}, "w", native_type(TypeKind::int_), ColumnKind::regular, 0});
      tables[0].next_column_id = ColumnId{4};
      co_await cluster.start(tables);
      const Clock& clock = cluster.world(0).clock;
      int judged = 0;
      for (int64_t key = 0; key < 144; ++key) {
        const std::string where = " WHERE k = " + std::to_string(key);
        const Instant began = clock.now();
        if (!co_await cluster.query(0, "UPDATE k.r SET v = 0" + where + " IF v = null")) continue;
        const int64_t step = (clock.now() - began).nanos / 24;
        const bool is_answered = co_await run_into_cut(cluster, "UPDATE k.r SET v = 1, w = 1" + where + " IF v = 0", 1,
                                                       Duration{key % 12 * step});
        co_await run_into_cut(cluster, "UPDATE k.r SET v = 2" + where + " IF v = 0", 2, Duration{key / 12 * step});
        cluster.network.cut(cluster.world(2).net, cluster.world(1).net);
        const auto seen = co_await cluster.query(2, "SELECT v, w FROM k.r" + where, Consistency::serial);
        cluster.network.mend();
        if (!seen) continue;
        ByteReader cells(std::get<RowsResult>(seen->body).cells);
        const int64_t v = next_value(cells), w = next_value(cells);
        CHECK_MESSAGE((v == 1) == (w == 1), "key ", key);
        judged += is_answered ? 0 : 1;
      }
      CHECK_GT(judged, 10);
    });
}

static Task<Status> finalize_ring(Node& node) {
  CO_TRY_STATUS(co_await node.version_gate().finalize());
  co_return Status{};
}

TEST_CASE("sim: conditional writes stay linearizable while their ring is upgraded and finalized") {
  for (const uint64_t seed : seeds(3)) {
    run_cluster(seed, {.shards = 1 + seed % 2}, [&](SimCluster& cluster) -> Task<void> {
      Scene scene(cluster, seed);
      scene.bursts = true;
      for (const size_t machine : {0, 1, 2}) cluster.node(machine).options().versions.supported = kFirstFormat;
      co_await cluster.found({table_of(1, "r", native_type(TypeKind::int_))});
      for (const size_t machine : {1, 2}) co_await cluster.join(machine);
      co_await settle(cluster, 3);
      TaskGroup clients;
      for (int client = 0; client < 4; ++client) clients.spawn(be_client_until_ended(scene));
      cluster.network.weather = {.late_percent = 2, .lost_percent = 2, .twice_percent = 5};
      for (const size_t machine : {0, 1, 2}) {
        co_await cluster.crash(machine);
        cluster.node(machine).options().versions.supported = kNewestFormat;
        co_await cluster.wake(machine, seed);
        co_await be_client(scene, 20);
      }
      co_await cluster.heal();
      co_await be_client(scene, 20);
      CHECK_GT(std::exchange(scene.applied, 0), 0);
      require_ok(co_await cluster.ask(0, finalize_ring));
      co_await be_client(scene, 40);
      scene.ending = true;
      co_await clients.join();
      CHECK_GT(scene.applied, 0);
      for (Register& at : scene.registers) CHECK_EQ(at.history.judge(), "");
    });
  }
}

static Task<void> contend(Scene& scene, size_t machine, int requests) {
  for (; requests > 0; --requests) co_await write(scene, machine, 0);
}

// A loser is refused, which its client can tell from a failure: it looks at what it was shown, and tries again.
TEST_CASE("sim: who contends for a row is told whether its conditional write was applied, where nothing fails") {
  for (const uint64_t seed : seeds(4)) {
    run_cluster(seed, {.shards = 1 + seed % 2}, [&](SimCluster& cluster) -> Task<void> {
      Scene scene(cluster, seed);
      const std::vector<Table> tables{table_of(1, "r", native_type(TypeKind::int_))};
      co_await cluster.start(tables);
      TaskGroup clients;
      for (size_t client = 0; client < 8; ++client) clients.spawn(contend(scene, client % cluster.size(), 50));
      co_await clients.join();
      CHECK_EQ(scene.unknown, 0);
      CHECK_GE(scene.applied, 50);
      CHECK_EQ(scene.registers[0].history.judge(), "");
    });
  }
}

TEST_CASE(
    "sim: conditional writes and serial reads have one order while the nodes that hold their partitions come and go") {
  size_t applied = 0;
  for (const uint64_t seed : seeds(8)) {
    run_cluster(seed, {.machines = 5, .shards = 1 + seed % 2}, [&](SimCluster& cluster) -> Task<void> {
      Scene scene(cluster, seed);
      scene.asked = 3;
      co_await cluster.found({table_of(1, "r", native_type(TypeKind::int_))});
      for (const size_t machine : {1, 2}) co_await cluster.join(machine);
      co_await settle(cluster, 3);
      TaskGroup clients;
      for (int client = 0; client < 4; ++client) clients.spawn(be_client_until_ended(scene));
      for (const size_t machine : {3, 4}) {
        co_await cluster.join(machine);
        co_await settle(cluster, machine + 1);
      }
      require_ok(co_await cluster.let_go(2, ""));
      co_await settle(cluster, 4);
      co_await cluster.crash(1);
      co_await scene.trouble.sleep(seconds(6));
      co_await cluster.replace(1);
      co_await settle(cluster, 4);
      scene.ending = true;
      co_await clients.join();
      applied += scene.applied;
      for (Register& at : scene.registers) {
        const std::string wrong = at.history.judge();
        if (!wrong.empty()) cluster.network.timeline().print_once();
        CHECK_EQ(wrong, "");
      }
    });
  }
  if (every_seed()) CHECK_GT(applied, 1000);
}

TEST_CASE("sim: at LOCAL_SERIAL a data centre has one order of its own, though the other one cannot be reached") {
  size_t applied = 0, read = 0;
  for (const uint64_t seed : seeds(6)) {
    run_cluster(seed, {.machines = 6, .centers = 2}, [&](SimCluster& cluster) -> Task<void> {
      Scene scene(cluster, seed);
      scene.serial = Consistency::local_serial;
      const std::vector<Table> tables{table_of(1, "r", native_type(TypeKind::int_))};
      co_await cluster.start(tables);
      for (size_t one = 0; one < cluster.size(); one += 2)
        for (size_t other = 1; other < cluster.size(); other += 2) {
          cluster.network.cut(cluster.world(one).net, cluster.world(other).net);
          cluster.network.cut(cluster.world(other).net, cluster.world(one).net);
        }
      TaskGroup clients;
      for (int client = 0; client < 4; ++client) clients.spawn(be_client(scene, 40));
      co_await cluster.crash(4);
      co_await scene.trouble.sleep(seconds(1));
      co_await cluster.wake(4, seed);
      co_await clients.join();
      for (Register& at : scene.registers) CHECK_EQ(at.history.judge(), "");
      applied += scene.applied;
      read += scene.read;
    });
  }
  if (!every_seed()) return;
  CHECK_GT(applied, 200);
  CHECK_GT(read, 100);
}

TEST_CASE("sim: a conditional batch changes static and other columns of a partition together, or nothing") {
  run_cluster(1, {}, [](SimCluster& cluster) -> Task<void> {
    Table table = table_of(1, "b", native_type(TypeKind::int_));
    table.clustering = {Column{ColumnId{3}, "c", native_type(TypeKind::int_), ColumnKind::clustering, 0}};
    table.statics = {Column{ColumnId{4}, "s", native_type(TypeKind::int_), ColumnKind::static_, 0}};
    table.next_column_id = ColumnId{5};
    const std::vector<Table> tables{table};
    co_await cluster.start(tables);
    const auto batch = [&](size_t machine, int number, const std::string& condition) -> Task<Bytes> {
      const std::string n = std::to_string(number);
      const auto done = co_await cluster.query(
          machine, "BEGIN BATCH UPDATE k.b SET s = " + n + " WHERE k = 1 IF s = " + condition +
                       "; INSERT INTO k.b (k, c, v) VALUES (1, " + n + ", " + n + "); APPLY BATCH");
      require_ok(done ? Status{} : fail(done.error()));
      co_return std::get<RowsResult>(done->body).cells.substr(0, 5);
    };
    const Bytes applied("\0\0\0\1\1", 5), refused("\0\0\0\1\0", 5);
    CHECK_EQ(co_await batch(0, 1, "null"), applied);
    co_await cluster.crash(0);
    CHECK_EQ(co_await batch(1, 2, "null"), refused);
    CHECK_EQ(co_await batch(2, 3, "1"), applied);
    co_await cluster.wake(0, 0);
    const auto seen = co_await cluster.query(0, "SELECT s, c FROM k.b WHERE k = 1", Consistency::serial);
    require_ok(seen ? Status{} : fail(seen.error()));
    CHECK_EQ(to_hex(std::get<RowsResult>(seen->body).cells),
             "00000004000000030000000400000001"
             "00000004000000030000000400000003");
    const auto several = co_await cluster.query(0, "SELECT s, c FROM k.b", Consistency::serial);
    require_ok(several ? Status{} : fail(several.error()));
    CHECK_EQ(std::get<RowsResult>(several->body).cells, std::get<RowsResult>(seen->body).cells);
  });
}

}  // namespace ringlet::sim

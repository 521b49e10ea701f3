// CQL that reads before it writes, in a ring of several machines: counters, and single elements of lists.
#include <doctest/doctest.h>

#include <map>
#include <set>

#include "tests/sim/cql_client.h"
#include "tests/sim/sim_cluster.h"

namespace ringlet::sim {
namespace {

std::vector<Table> tables() {
  std::vector<Table> both{table_of(1, "n", native_type(TypeKind::counter)),
                          table_of(2, "l", list_type(native_type(TypeKind::int_), false))};
  both.front().is_counter = true;
  return both;
}

int64_t number_in(const Result<QueryResult>& answer) {
  require_ok(answer ? Status{} : fail(answer.error()));
  const auto& rows = std::get<RowsResult>(answer->body);
  MUST(rows.row_count == 1);
  ByteReader cells(rows.cells);
  return cells.bytes(cells.big<uint32_t>()).size() == 8 ? load_big<int64_t>(rows.cells.data() + 4) : -1;
}

struct Counting {
  SimCluster& cluster;
  int64_t counted = 0, unknown = 0;
};

Task<void> count(Counting& counting, size_t machine, int times) {
  SimCluster& cluster = counting.cluster;
  for (; times > 0; --times) {
    const auto done = co_await cluster.query(machine, "UPDATE k.n SET v = v + 1 WHERE k = 1");
    if (done)
      ++counting.counted;
    else if (done.error().code != Errc::unavailable)
      ++counting.unknown;
    co_await Executor::current()->sleep_until(cluster.scheduler.now() + millis(20));
  }
}

}  // namespace

TEST_CASE("sim: each increment counts once, whichever machines are there") {
  int64_t counted = 0;
  for (const uint64_t seed : seeds(15)) {
    run_cluster(seed, {.machines = 3 + seed % 2, .shards = 1 + seed % 3}, [&](SimCluster& cluster) -> Task<void> {
      co_await cluster.start(tables());
      Counting counting{cluster};
      TaskGroup clients;
      for (size_t machine = 0; machine < cluster.size(); ++machine) clients.spawn(count(counting, machine, 30));
      const size_t away = seed % cluster.size();
      co_await Executor::current()->sleep_until(cluster.scheduler.now() + millis(200));
      co_await cluster.crash(away);
      cluster.network.weather = {.late_percent = 10, .lost_percent = 3, .twice_percent = 10};
      co_await Executor::current()->sleep_until(cluster.scheduler.now() + millis(300));
      co_await cluster.wake(away, seed);
      co_await clients.join();
      co_await cluster.heal();
      cluster.wish({.factor = 3, .level = Consistency::all, .patience = seconds(5)});
      const int64_t sum = number_in(co_await cluster.query(0, "SELECT v FROM k.n WHERE k = 1"));
      CHECK_GE(sum, counting.counted);
      CHECK_LE(sum, counting.counted + counting.unknown);
      counted += counting.counted;
    });
  }
  if (every_seed()) CHECK_GT(counted, 500);
}

TEST_CASE("sim: a logged batch is written whole or not at all, whoever loses power and whatever is lost on the way") {
  constexpr int kPartitions = 8;
  size_t cut_off = 0;
  for (const uint64_t seed : seeds(20)) {
    // Where all machines hold all partitions, the parts of a batch arrive in one message.
    run_cluster(seed, {.machines = 3 + seed % 5, .shards = 1 + seed % 2}, [&](SimCluster& cluster) -> Task<void> {
      co_await cluster.start(tables());
      int64_t written = 0;
      auto write = [](SimCluster& all, size_t machine, int64_t number, int64_t& newest) -> Task<void> {
        std::string batch = "BEGIN BATCH ";
        for (int key = 1; key <= kPartitions; ++key)
          batch += "INSERT INTO k.l (k, v) VALUES (" + std::to_string(key) + ", [" + std::to_string(number) + "]); ";
        const auto done = co_await all.query(machine, batch + "APPLY BATCH");
        if (done) newest = number;
      };
      co_await write(cluster, 0, 1, written);
      CHECK_EQ(written, 1);
      if (seed % 3 != 0) cluster.network.weather = {.lost_percent = 20};
      TaskGroup last;
      last.spawn(write(cluster, 0, 2, written));
      co_await Executor::current()->sleep_until(cluster.scheduler.now() +
                                                micros(static_cast<int64_t>(seed) * 100 % 4000));
      co_await cluster.crash(0);
      co_await last.join();
      cluster.network.mend();
      cut_off += written == 1 ? 1 : 0;
      if (seed % 3 == 0) co_await cluster.crash(1);  // who has the batch may fail, too, and go on with it afterwards
      if (seed % 3 == 0) co_await cluster.wake(1, 0);
      co_await Executor::current()->sleep_until(cluster.scheduler.now() + seconds(25));
      std::set<std::string> seen;
      for (int key = 1; key <= kPartitions; ++key) {
        const auto answer = co_await cluster.query(1, "SELECT v FROM k.l WHERE k = " + std::to_string(key));
        require_ok(answer ? Status{} : fail(answer.error()));
        seen.insert(to_hex(std::get<RowsResult>(answer->body).cells));
      }
      CHECK_EQ(seen.size(), 1);  // all of them the same
      if (written == 2) CHECK(seen.begin()->ends_with("02"));
    });
  }
  if (every_seed()) CHECK_GT(cut_off, 3);
}

TEST_CASE("sim: a logged batch is written whole though its coordinator reaches only the nodes that hold its log") {
  constexpr size_t kMachines = 7;
  constexpr int kPartitions = 60;
  size_t written = 0;
  // The coordinator chooses the two holders, so every pair is tried.
  for (size_t first = 1; first < kMachines; ++first)
    for (size_t second = first + 1; second < kMachines; ++second)
      run_cluster(1, {.machines = kMachines, .shards = 1}, [&](SimCluster& cluster) -> Task<void> {
        co_await cluster.start(tables());
        for (size_t other = 1; other < kMachines; ++other)
          if (other != first && other != second) cluster.network.cut(cluster.world(0).net, cluster.world(other).net);
        const auto write = [](SimCluster& all) -> Task<void> {
          std::string batch = "BEGIN BATCH ";
          for (int key = 1; key <= kPartitions; ++key)
            batch += "INSERT INTO k.l (k, v) VALUES (" + std::to_string(key) + ", [1]); ";
          CHECK_FALSE(co_await all.query(0, batch + "APPLY BATCH"));
        };
        TaskGroup client;
        client.spawn(write(cluster));
        co_await Executor::current()->sleep_until(cluster.scheduler.now() + millis(20));
        co_await cluster.crash(0);
        co_await client.join();
        co_await Executor::current()->sleep_until(cluster.scheduler.now() + seconds(25));
        const int64_t rows = number_in(co_await cluster.query(1, "SELECT count(*) FROM k.l"));
        CHECK((rows == 0 || rows == kPartitions));
        written += rows > 0 ? 1 : 0;
      });
  CHECK_GT(written, 0);
}

TEST_CASE("sim: whoever writes last wins, though the machines' clocks differ and messages are lost") {
  size_t written = 0;
  for (const uint64_t seed : seeds(15)) {
    run_cluster(seed, {.machines = 3 + seed % 2}, [&](SimCluster& cluster) -> Task<void> {
      co_await cluster.start(tables());
      Dice dice(seed);
      for (size_t machine = 0; machine < cluster.size(); ++machine)
        cluster.world(machine).clock.jump_wall(seconds(static_cast<int64_t>(roll(dice, 60))));
      int64_t last = 0;
      std::set<int64_t> unknown;  // may show at any time, and once they have shown they are written
      for (int64_t number = 1; number <= 60; ++number) {
        if (roll(dice, 3) == 0) cluster.network.mend();
        const size_t from = roll(dice, cluster.size()), to = roll(dice, cluster.size());
        if (from != to) cluster.network.cut(cluster.world(from).net, cluster.world(to).net);
        const auto done = co_await cluster.query(roll(dice, cluster.size()),
                                                 "INSERT INTO k.l (k, v) VALUES (1, [" + std::to_string(number) + "])");
        if (done)
          last = number;
        else
          unknown.insert(number);
        written += done ? 1 : 0;
        const auto seen = co_await cluster.query(roll(dice, cluster.size()), "SELECT v FROM k.l WHERE k = 1");
        if (!seen) continue;
        const Bytes& cells = std::get<RowsResult>(seen->body).cells;
        const int64_t shown = cells.empty() ? 0 : load_big<int32_t>(cells.data() + cells.size() - 4);
        if (unknown.erase(shown) == 0) CHECK_EQ(shown, last);
        last = shown;
      }
    });
  }
  if (every_seed()) CHECK_GT(written, 300);
}

TEST_CASE("sim: rows are found by the values that a quorum holds now, though each machine has an index of its own") {
  size_t compared = 0;
  for (const uint64_t seed : seeds(12)) {
    run_cluster(seed, {.shards = 1 + seed % 2}, [&](SimCluster& cluster) -> Task<void> {
      Table table = table_of(3, "i", native_type(TypeKind::int_));
      table.indexes = {{.name = "by_v", .column = "v", .options = {}}};
      co_await cluster.start({table});
      Dice dice(seed);
      std::map<int64_t, int64_t> now;  // by key
      std::set<int64_t> unknown;       // keys whose last write may show or not
      for (int round = 0; round < 60; ++round) {
        cluster.network.mend();
        const size_t from = roll(dice, cluster.size()), to = roll(dice, cluster.size());
        if (from != to) cluster.network.cut(cluster.world(from).net, cluster.world(to).net);
        const int64_t key = roll(dice, 12), value = roll(dice, 3);
        const auto written =
            co_await cluster.query(roll(dice, cluster.size()), "INSERT INTO k.i (k, v) VALUES (" + std::to_string(key) +
                                                                   ", " + std::to_string(value) + ")");
        now[key] = value;
        written ? unknown.erase(key) : unknown.insert(key).second;
        const auto found =
            co_await cluster.query(roll(dice, cluster.size()), "SELECT k FROM k.i WHERE v = " + std::to_string(value));
        if (!found) continue;
        std::set<int64_t> keys, expected;
        ByteReader cells(std::get<RowsResult>(found->body).cells);
        while (!cells.done()) keys.insert(load_big<int32_t>(cells.bytes(cells.big<uint32_t>()).data()));
        for (const auto& [k, v] : now)
          if (v == value) expected.insert(k);
        for (const int64_t k : unknown) keys.erase(k), expected.erase(k);
        CHECK((keys == expected));
        ++compared;
      }
    });
  }
  if (every_seed()) CHECK_GT(compared, 300);
}

TEST_CASE("sim: nothing that was truncated comes back, though a machine was away and hints wait for it") {
  for (const uint64_t seed : seeds(5)) {
    run_cluster(seed, {.shards = 1 + seed % 2}, [&](SimCluster& cluster) -> Task<void> {
      const auto pass = [&](int64_t time) {
        return Executor::current()->sleep_until(cluster.scheduler.now() + seconds(time));
      };
      const auto run = [&](std::string text) -> Task<void> {
        const auto done = co_await cluster.query(0, std::move(text));
        require_ok(done ? Status{} : fail(done.error()));
      };
      const auto rows_of = [&](size_t machine, std::string text, Consistency level) -> Task<uint32_t> {
        const auto seen = co_await cluster.query(machine, std::move(text), level);
        require_ok(seen ? Status{} : fail(seen.error()));
        co_return std::get<RowsResult>(seen->body).row_count;
      };
      co_await cluster.found(tables());
      for (const size_t machine : {1, 2}) co_await cluster.join(machine);
      co_await pass(60);
      co_await cluster.crash(2);
      for (int key = 0; key < 10; ++key)
        co_await run("INSERT INTO k.l (k, v) VALUES (" + std::to_string(key) + ", [1])");
      co_await pass(15);  // until the last hint is kept
      co_await run("TRUNCATE k.l");
      co_await cluster.wake(2, seed);
      co_await pass(15);
      co_await run("INSERT INTO k.l (k, v) VALUES (100, [1])");
      for (size_t machine = 0; machine < cluster.size(); ++machine)
        CHECK_EQ(co_await rows_of(machine, "SELECT k FROM k.l", Consistency::all), 1);
      for (const size_t machine : {0, 1})  // each node keeps what it held
        CHECK_EQ(co_await rows_of(machine, "SELECT name FROM system_views.snapshots", Consistency::one), 1);
    });
  }
}

TEST_CASE("sim: a column that was dropped and added again is empty, though one machine has not heard of that yet") {
  for (const uint64_t seed : seeds(5)) {
    run_cluster(seed, {.shards = 1 + seed % 2}, [&](SimCluster& cluster) -> Task<void> {
      const auto pass = [&](int64_t time) {
        return Executor::current()->sleep_until(cluster.scheduler.now() + seconds(time));
      };
      const auto run = [&](std::string text, Consistency level) -> Task<void> {
        const auto done = co_await cluster.query(0, std::move(text), level);
        require_ok(done ? Status{} : fail(done.error()));
      };
      co_await cluster.found({table_of(4, "c", native_type(TypeKind::int_))});
      for (const size_t machine : {1, 2}) co_await cluster.join(machine);
      co_await pass(60);
      co_await run("INSERT INTO k.c (k, v) VALUES (1, 7)", Consistency::all);
      // Changes of the schema come from the first machine. In an idle ring, the third could take the lead when it is cut off.
      co_await run("ALTER TABLE k.c WITH comment = 'awake'", Consistency::quorum);
      cluster.network.cut(cluster.world(0).net, cluster.world(2).net);
      co_await run("ALTER TABLE k.c DROP v", Consistency::quorum);
      co_await run("ALTER TABLE k.c ADD v int", Consistency::quorum);
      const auto shown_by = [&](size_t machine) -> Task<std::string> {  // "": there is no answer
        const auto seen = co_await cluster.query(machine, "SELECT v FROM k.c WHERE k = 1", Consistency::all);
        co_return seen ? to_hex(std::get<RowsResult>(seen->body).cells) : "";
      };
      CHECK_EQ(co_await shown_by(1), "");
      cluster.network.mend();
      co_await pass(15);
      for (size_t machine = 0; machine < cluster.size(); ++machine) CHECK_EQ(co_await shown_by(machine), "ffffffff");
    });
  }
}

TEST_CASE("sim: single elements of lists change wherever the request arrives") {
  for (const uint64_t seed : seeds(5)) {
    run_cluster(seed, {}, [&](SimCluster& cluster) -> Task<void> {
      co_await cluster.start(tables());
      const auto run = [&](size_t machine, std::string text) -> Task<void> {
        const auto done = co_await cluster.query(machine, std::move(text));
        require_ok(done ? Status{} : fail(done.error()));
      };
      co_await run(0, "INSERT INTO k.l (k, v) VALUES (1, [1, 2, 3])");
      co_await cluster.crash(0);
      co_await run(1, "UPDATE k.l SET v[1] = 20 WHERE k = 1");
      co_await run(2, "DELETE v[0] FROM k.l WHERE k = 1");
      const auto seen = co_await cluster.query(1, "SELECT v FROM k.l WHERE k = 1");
      const Bytes cells = std::get<RowsResult>(seen->body).cells;
      CHECK_EQ(to_hex(BytesView(cells).substr(4)),
               "00000002"
               "0000000400000014"
               "0000000400000003");
    });
  }
}

}  // namespace ringlet::sim

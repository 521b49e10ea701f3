// What makes conditional writes cheap must not change their results: shared rounds, batched steps, rows in promises and kept promises.
#include <doctest/doctest.h>

#include "tests/sim/statement_scene.h"

namespace ringlet::sim {
namespace {

std::string swap_of(int key, int from, int to) {
  return "UPDATE k.t SET v = " + std::to_string(to) + " WHERE k = " + std::to_string(key) +
         " IF v = " + (from == 0 ? "null" : std::to_string(from));
}

uint64_t engine_writes(SimCluster& cluster) {
  uint64_t writes = 0;
  for (size_t machine = 0; machine < cluster.size(); ++machine)
    writes += cluster.node(machine).node().shards()[ShardId{0}].engine.counts().writes;
  return writes;
}

Task<void> record(StatementScene& scene, size_t machine, std::string text, std::string& outcome) {
  const auto answer = co_await scene.cluster.query(machine, std::move(text), Consistency::quorum);
  outcome = answer ? to_hex(std::get<RowsResult>(answer->body).cells) : answer.error().detail;
}

// A write to one row. '#' stands for the partition key.
std::string random_write(Dice& rng) {
  const std::string value = std::to_string(roll(rng, 3)), expected = std::to_string(roll(rng, 3));
  const std::string where = " WHERE k = # AND c = 0";
  const std::string test = "UPDATE k.w SET v = " + value + where + " IF v != " + expected;
  const std::vector<std::string> writes{
      test,
      "INSERT INTO k.w (k, c, v) VALUES (#, 0, " + value + ") IF NOT EXISTS",
      "DELETE FROM k.w" + where + " IF v = " + expected,
      "UPDATE k.w SET l = l + [" + value + "]" + where + " IF EXISTS",
      "UPDATE k.w SET l = [" + value + "]" + where + " IF l != [" + expected + "]",
      "UPDATE k.w SET l[1] = " + value + where + " IF EXISTS",  // fails on a short list
      "UPDATE k.w SET s = " + value + ", v = null" + where + " IF s != " + expected + " AND v != 0",
      "BEGIN BATCH DELETE FROM k.w WHERE k = #; " + test + "; APPLY BATCH",
      "BEGIN BATCH DELETE FROM k.w WHERE k = # AND c >= 0; " + test + "; APPLY BATCH"};
  return writes[roll(rng, writes.size())];
}

std::string on_partition(std::string text, int key) {
  for (size_t at = text.find('#'); at != std::string::npos; at = text.find('#'))
    text.replace(at, 1, std::to_string(key));
  return text;
}

Task<void> fail_conditions_until(StatementScene& scene, const bool& ending) {
  while (!ending) co_await scene.run(0, swap_of(1, -1, -1));
}

}  // namespace

TEST_CASE("sim: conditional writes that share a round have the results that they have one by one") {
  in_ring({}, [](StatementScene& scene) -> Task<void> {
    scene.be_patient(seconds(10));
    co_await scene.run(0, "CREATE TABLE k.w (k int, c int, s int STATIC, v int, l list<int>, PRIMARY KEY (k, c))");
    Dice rng(1);
    for (int key = 0; key < 120; key += 2) {
      std::vector<std::string> writes(12), together(writes.size());
      for (std::string& write : writes) write = random_write(rng);
      TaskGroup clients;
      for (size_t i = 0; i < writes.size(); ++i)
        clients.spawn(record(scene, 0, on_partition(writes[i], key), together[i]));
      co_await clients.join();
      writes.emplace_back("SELECT c, s, v, l FROM k.w WHERE k = #");
      co_await record(scene, 1, on_partition(writes.back(), key), together.emplace_back());
      for (size_t i = 0; i < writes.size(); ++i) {
        std::string alone;
        co_await record(scene, 0, on_partition(writes[i], key + 1), alone);
        if (writes[i].starts_with("INSERT") || writes[i].starts_with("BEGIN")) {  // a rejection shows the key
          alone.resize(10);
          together[i].resize(10);
        }
        CHECK_MESSAGE(together[i] == alone, key, ", ", i, ": ", writes[i]);
      }
    }
  });
}

TEST_CASE("sim: concurrent conditional writes to different rows of a partition each test their own row") {
  in_ring({}, [](StatementScene& scene) -> Task<void> {
    co_await scene.run(0, "CREATE TABLE k.w (k int, c int, v int, PRIMARY KEY (k, c))");
    for (const char* change : {"v = 1 WHERE k = 1 AND c = # IF v = null", "v = 2 WHERE k = 1 AND c = # IF v = 1"}) {
      TaskGroup clients;
      for (int row = 0; row < 8; ++row)
        clients.spawn(scene.expect(0, on_partition(std::string("UPDATE k.w SET ") + change, row), {1}));
      co_await clients.join();
    }
  });
}

TEST_CASE("sim: a burst of conditional writes to one row costs few disk writes") {
  in_ring({}, [](StatementScene& scene) -> Task<void> {
    const uint64_t before = engine_writes(scene.cluster);
    TaskGroup clients;
    for (int value = 0; value < 50; ++value) clients.spawn(scene.expect(0, swap_of(1, value, value + 1), {1}));
    co_await clients.join();
    CHECK_LE(engine_writes(scene.cluster) - before, 20);
    co_await scene.expect(1, "SELECT v FROM k.t WHERE k = 1", {50});
  });
}

TEST_CASE("sim: a coordinator's next conditional write to a partition stores no promise") {
  in_ring({}, [](StatementScene& scene) -> Task<void> {
    int value = 0;
    // Two promises, two proposals, and the row and the state on three nodes.
    for (const auto& [machine, writes] : {std::pair{0, 10}, {0, 8}, {0, 8}, {1, 10}, {0, 10}}) {
      const uint64_t before = engine_writes(scene.cluster);
      co_await scene.expect(machine, swap_of(1, value, value + 1), {1}, Consistency::all);
      CHECK_EQ(engine_writes(scene.cluster) - before, writes);
      ++value;
    }
  });
}

TEST_CASE("sim: a conditional write sees a plain write that was acknowledged while a round was running") {
  in_ring({}, [](StatementScene& scene) -> Task<void> {
    scene.cluster.network.weather.usual_max = millis(20);
    bool ending = false;
    TaskGroup other;
    other.spawn(fail_conditions_until(scene, ending));
    for (int value = 1; value <= 300; ++value) {
      co_await scene.run(1, "UPDATE k.t SET v = " + std::to_string(value) + " WHERE k = 1");
      co_await scene.expect(0, swap_of(1, -1, -1), {0, value});
      co_await scene.pass(millis(value % 40));
    }
    ending = true;
    co_await other.join();
  });
}

TEST_CASE("sim: a conditional write sees a plain write that its coordinator has missed") {
  in_ring({}, [](StatementScene& scene) -> Task<void> {
    for (int key = 0; key < 10; ++key) {
      scene.cut_off(0);
      co_await scene.run(1, "UPDATE k.t SET v = 7 WHERE k = " + std::to_string(key));
      scene.cluster.network.mend();
      co_await scene.expect(0, swap_of(key, 0, 1), {0, 7});
    }
  });
}

TEST_CASE("sim: concurrent conditional writes to many partitions get their own results, with small and large values") {
  in_ring({.shards = 2}, [](StatementScene& scene) -> Task<void> {
    co_await scene.run(0, "CREATE TABLE k.w (k int PRIMARY KEY, v int, t text)");
    for (size_t round = 0; round < 3; ++round) {
      TaskGroup clients;
      for (int key = 0; key < 100; ++key) {
        const std::string text(key % 5 == 0 ? 20'000 : 5, 'x');
        clients.spawn(
            scene.expect(round, on_partition("UPDATE k.w SET v = #, t = '" + text + "' WHERE k = # IF v = null", key),
                         round == 0 ? Numbers{1} : Numbers{0, key}));
      }
      co_await clients.join();
    }
  });
}

// The first write holds the partition for a second. The other two share a round, which times out while the third still has time.
TEST_CASE("sim: a conditional write whose shared round times out is not applied twice") {
  in_ring({}, [](StatementScene& scene) -> Task<void> {
    co_await scene.run(0, "CREATE TABLE k.w (k int PRIMARY KEY, v int, l list<int>)");
    for (int key = 0; key < 6; ++key) {
      co_await scene.run(0, on_partition("INSERT INTO k.w (k, l) VALUES (#, [1, 2, 3, 4, 5])", key), Consistency::all);
      scene.cut_off(2);
      std::array<Status, 3> outcomes;
      TaskGroup clients;
      for (Status& outcome : outcomes) {
        clients.spawn(scene.attempt(0, on_partition("DELETE l[0] FROM k.w WHERE k = # IF EXISTS", key),
                                    Consistency::all, outcome));
        co_await scene.pass(millis(400));
      }
      scene.cluster.network.mend();
      co_await clients.join();
      co_await scene.pass(seconds(15));
      co_await scene.expect(1, on_partition("UPDATE k.w SET v = 1 WHERE k = # IF l = [4, 5]", key), {1});
    }
  });
}

TEST_CASE("sim: conditional writes succeed right after any one replica falls silent") {
  in_ring({}, [](StatementScene& scene) -> Task<void> {
    for (int key = 0; key < 6; ++key) {
      scene.cut_off(1 + key % 2);
      co_await scene.expect(0, swap_of(key, 0, 1), {1});
      scene.cluster.network.mend();
      co_await scene.pass(seconds(15));
    }
  });
}

}  // namespace ringlet::sim

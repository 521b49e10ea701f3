// Which replicas a ring asks: for a lookup by index, and while one of them has a cold cache.
#include <doctest/doctest.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>

#include "tests/sim/statement_scene.h"

namespace ringlet::sim {
namespace {

using std::to_string;

std::string put_row(int64_t k, int64_t v) {
  return "UPDATE k.t SET v = " + to_string(v) + " WHERE k = " + to_string(k);
}
std::string keys_with(int64_t v) { return "SELECT k FROM k.t WHERE v = " + to_string(v); }

Numbers in_key_order(Numbers numbers) {
  std::ranges::sort(numbers);
  return numbers;
}

// A lookup finds the rows that a client has last written with the value, in the order of a scan, whatever its limit.
Task<void> check_lookup(StatementScene& scene, size_t machine, const std::map<int64_t, int64_t>& written, int64_t v,
                        uint64_t limit) {
  Numbers wanted;
  for (const auto& [key, value] : written)
    if (value == v) wanted.push_back(key);
  Numbers found = co_await scene.run(machine, keys_with(v));
  CHECK((in_key_order(found) == wanted));
  found.resize(std::min<size_t>(found.size(), limit));
  co_await scene.expect(machine, keys_with(v) + " LIMIT " + to_string(limit), found);
}

// Reads every row once, and returns how many of the reads took longer than the network alone explains.
Task<int> slow_reads(StatementScene& scene, size_t machine, int rows, Consistency level) {
  int slow = 0;
  for (int k = 0; k < rows; ++k) {
    const Instant sent = scene.cluster.scheduler.now();
    co_await scene.expect(machine, "SELECT v FROM k.wide WHERE k = " + to_string(k), {k}, level);
    slow += scene.cluster.scheduler.now() - sent > millis(3) ? 1 : 0;
  }
  co_return slow;
}

}  // namespace

TEST_CASE("sim: a lookup by index on five nodes sends a few messages, and none to a node twice") {
  in_ring({.machines = 5}, [](StatementScene& scene) -> Task<void> {
    co_await scene.run(0, "CREATE INDEX ON k.t (v) USING 'sai'");
    for (int k = 0; k < 50; ++k) co_await scene.run(0, put_row(k, k), Consistency::all);
    for (const Consistency level : {Consistency::one, Consistency::quorum, Consistency::all}) {
      const uint64_t before = scene.cluster.world(0).net.totals().messages;
      for (int k = 0; k < 50; ++k) co_await scene.expect(0, keys_with(k) + " LIMIT 1", {k}, level);
      const uint64_t requests = (scene.cluster.world(0).net.totals().messages - before) / 2;
      CHECK_LE(requests, 50 * 5);
    }
  });
}

TEST_CASE("sim: a lookup by index on five nodes returns the newest rows while replicas differ or are down") {
  in_ring({.machines = 5}, [](StatementScene& scene) -> Task<void> {
    co_await scene.run(0, "CREATE INDEX ON k.t (v) USING 'sai'");
    SeededRng random(7);
    std::map<int64_t, int64_t> written;
    for (int round = 0; round < 12; ++round) {
      const size_t absent = random.below(5), coordinator = (absent + 1) % 5;
      scene.cut_off(absent);
      for (int write = 0; write < (round == 0 ? 300 : 30); ++write) {
        const auto key = static_cast<int64_t>(random.below(200)), value = static_cast<int64_t>(random.below(8));
        if (value == 7) {
          co_await scene.run(coordinator, "DELETE FROM k.t WHERE k = " + to_string(key));
          written.erase(key);
        } else {
          co_await scene.run(coordinator, put_row(key, value));
          written[key] = value;
        }
      }
      co_await check_lookup(scene, coordinator, written, round % 7, 1 + random.below(9));
      scene.cluster.network.mend();
      for (int64_t value = 0; value < 7; ++value)
        co_await check_lookup(scene, absent, written, value, 1 + random.below(9));
      co_await scene.pass(seconds(5));
    }
  });
}

// After a flush, the replicas that have the newer value find nothing, so they send nothing to compare.
TEST_CASE("sim: a lookup by index on five nodes does not return a row for a value that only a stale replica has") {
  in_ring({.machines = 5}, [](StatementScene& scene) -> Task<void> {
    co_await scene.run(0, "CREATE INDEX ON k.t (v) USING 'sai'");
    for (int k = 0; k < 10; ++k) co_await scene.run(0, put_row(k, 1), Consistency::all);
    scene.cut_off(0);
    for (int k = 0; k < 10; ++k) co_await scene.run(1, put_row(k, 2));
    co_await scene.pass(millis(10));
    for (size_t machine = 1; machine < 5; ++machine) {
      NodeDriver& driver = scene.cluster.node(machine);
      const TableRef table = driver.node().catalog().schema()->table("k", "t");
      require_ok(co_await driver.flush(*table));
      require_ok(co_await driver.compact(*table));
    }
    scene.cluster.network.mend();
    co_await scene.expect(0, keys_with(1), {});
  });
}

TEST_CASE("sim: a restarted node with a cold cache delays few reads, warms up, and then takes its share again") {
  in_ring({}, [](StatementScene& scene) -> Task<void> {
    constexpr int kRows = 600;
    co_await scene.run(0, "CREATE TABLE k.wide (k int PRIMARY KEY, v int, pad text) WITH speculative_retry = 'NONE'");
    for (int k = 0; k < kRows; ++k) {
      const std::string values = to_string(k) + ", " + to_string(k) + ", '" + std::string(4200, 'x') + "'";
      co_await scene.run(0, "INSERT INTO k.wide (k, v, pad) VALUES (" + values + ")", Consistency::all);
    }
    // The node that restarts is the one that the third node asks for a quorum.
    const uint64_t before = scene.cluster.world(0).net.totals().messages;
    (void)co_await slow_reads(scene, 2, kRows, Consistency::quorum);
    const size_t cold = scene.cluster.world(0).net.totals().messages - before > kRows ? 0 : 1;
    for (const auto& [machine, level] : {std::pair(cold, Consistency::one), {size_t{2}, Consistency::quorum}}) {
      co_await scene.cluster.shut_down(cold);
      co_await scene.cluster.wake(cold, 0);
      SimDisk& disk = scene.cluster.world(cold).disk;
      const SimNet::Totals& traffic = scene.cluster.world(cold).net.totals();
      disk.set_cached_percent(0);
      disk.set_read_time(millis(4));
      co_await scene.pass(seconds(5));
      CHECK_LT(co_await slow_reads(scene, machine, kRows, level), kRows / 3);

      co_await scene.pass(seconds(5));
      (void)co_await slow_reads(scene, machine, kRows, level);
      co_await scene.pass(seconds(5));
      const uint64_t disk_reads = disk.operations(DiskOp::read), messages = traffic.messages;
      CHECK_EQ(co_await slow_reads(scene, cold, kRows, Consistency::one), 0);
      CHECK_LT(disk.operations(DiskOp::read) - disk_reads, 20);
      CHECK_LT(traffic.messages - messages, kRows / 4);
    }
  });
}

}  // namespace ringlet::sim

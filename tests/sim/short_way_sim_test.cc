// The short ways of prepared statements in a ring answer what the long ones do. Storms take them, too.
#include <doctest/doctest.h>

#include "tests/sim/payloads.h"
#include "tests/sim/prepared_client.h"
#include "tests/sim/statement_scene.h"

namespace ringlet::sim {
namespace {

using std::to_string;

Task<void> expect(StatementScene& scene, size_t machine, int k, Numbers wanted,
                  Consistency level = Consistency::quorum) {
  PreparedClient client;
  const auto answer = co_await client.run(scene.cluster, machine, "SELECT v FROM k.t WHERE k = " + to_string(k), level);
  require_ok(answer ? Status{} : fail(answer.error()));
  CHECK_MESSAGE(numbers_in(*answer) == wanted, "row ", k, " through node ", machine);
  CHECK(client.went_short_way);
}

// The long way finds out first that the table's rows are small.
Task<void> read_once_everywhere(StatementScene& scene) {
  for (size_t machine = 0; machine < scene.cluster.size(); ++machine)
    co_await scene.run(machine, "SELECT v FROM k.t WHERE k = -1");
}

Task<void> write(StatementScene& scene, size_t machine, int k, int v) {
  PreparedClient client;
  CHECK(co_await client.run(scene.cluster, machine, "UPDATE k.t SET v = " + to_string(v) + " WHERE k = " + to_string(k),
                            Consistency::quorum));
  CHECK(client.went_short_way);
}

}  // namespace

TEST_CASE("sim: prepared writes and reads of one row take the short way through any node and shard, at any level") {
  for (const uint32_t factor : {1u, 3u})
    in_ring({.machines = 4, .shards = 2, .factor = factor}, [](StatementScene& scene) -> Task<void> {
      co_await read_once_everywhere(scene);
      TaskGroup readers;
      for (int k = 0; k < 40; ++k) {
        PreparedClient client;
        CHECK(co_await client.run(scene.cluster, k % 4,
                                  "UPDATE k.t SET v = " + to_string(k) + " WHERE k = " + to_string(k),
                                  Consistency::all));
        CHECK(client.went_short_way);
      }
      for (const Consistency level : {Consistency::one, Consistency::local_quorum, Consistency::all})
        for (int k = 0; k < 44; ++k) readers.spawn(expect(scene, k % 3, k, k < 40 ? Numbers{k} : Numbers{}, level));
      co_await readers.join();
    });
}

TEST_CASE("sim: of writes that travel together each wins over a faster clock's, and reaches who was away") {
  for (const size_t shards : {1, 2})
    in_ring({.shards = shards}, [](StatementScene& scene) -> Task<void> {
      constexpr int kRows = 300;  // more than one message takes
      scene.cluster.world(2).clock.jump_wall(seconds(30));
      scene.cut_off(0);
      TaskGroup writers;
      for (int k = 0; k < kRows; k += 7) writers.spawn(write(scene, 2, k, -1));
      co_await writers.join();
      scene.cluster.network.mend();
      scene.cut_off(2);
      for (int k = 0; k < kRows; ++k) writers.spawn(write(scene, 0, k, k));
      co_await writers.join();
      co_await scene.pass(seconds(kPeerSecondsMax + 1));
      scene.cluster.network.mend();
      co_await scene.pass(seconds(10));
      for (int k = 0; k < kRows; ++k)
        co_await scene.expect(2, "SELECT v FROM k.t WHERE k = " + to_string(k), {k}, Consistency::one);
    });
}

TEST_CASE("sim: writes to several tables that are under way together take effect in the order in which they came") {
  in_ring({}, [](StatementScene& scene) -> Task<void> {
    co_await scene.run(0, "CREATE TABLE k.u (k int PRIMARY KEY, v int)");
    Status told[4];
    TaskGroup writers;
    for (size_t i = 0; const std::string write : {"t SET v = 8", "u SET v = 9", "u SET v = 1", "t SET v = 2"})
      writers.spawn(scene.attempt(0, "UPDATE k." + write + " WHERE k = 1", Consistency::all, told[i++]));
    co_await writers.join();
    for (const Status& status : told) require_ok(status);
    co_await scene.expect(1, "SELECT v FROM k.t WHERE k = 1", {2});
    co_await scene.expect(1, "SELECT v FROM k.u WHERE k = 1", {1});
  });
}

TEST_CASE("sim: a driver's writes that are under way together keep their order, though one replica calls them late") {
  in_ring({}, [](StatementScene& scene) -> Task<void> {
    const auto write_at = [&](int k, int v, int64_t timestamp, Consistency level) -> Task<void> {
      PreparedClient client;
      client.timestamp = timestamp;
      CHECK(co_await client.run(scene.cluster, 0, "UPDATE k.t SET v = " + to_string(v) + " WHERE k = " + to_string(k),
                                level));
    };
    for (int k = 0; k < 30; ++k) {
      co_await scene.write_alone(2, "UPDATE k.t SET v = 0 WHERE k = " + to_string(k));
      const int64_t slow_clock = scene.cluster.world(0).clock.wall().raw - 60'000'000;
      TaskGroup writers;
      writers.spawn(write_at(k, 1, slow_clock, k % 2 == 0 ? Consistency::all : Consistency::quorum));
      co_await scene.pass(micros(50));
      writers.spawn(write_at(k, 2, slow_clock + 10, k % 3 == 0 ? Consistency::one : Consistency::quorum));
      co_await writers.join();
      CHECK_NE((co_await scene.run(1, "SELECT v FROM k.t WHERE k = " + to_string(k), Consistency::all)).at(0), 1);
    }
  });
}

TEST_CASE("sim: reads that are in flight during a TRUNCATE succeed, or get an error that may be retried") {
  in_ring({.shards = 2}, [](StatementScene& scene) -> Task<void> {
    bool is_done = false;
    const auto read = [&](size_t reader) -> Task<void> {
      const std::string text = "SELECT v FROM k.t WHERE k = " + to_string(reader);
      while (!is_done) {
        PreparedClient client;
        const auto rows = co_await (reader % 2 == 0 ? client.run(scene.cluster, reader % 3, text, Consistency::quorum)
                                                    : scene.cluster.query(reader % 3, text));
        if (!rows)
          CHECK_MESSAGE((rows.error().code == Errc::unprepared || rows.error().code == Errc::timeout),
                        rows.error().detail);
      }
    };
    TaskGroup readers;
    for (size_t reader = 0; reader < 6; ++reader) readers.spawn(read(reader));
    for (size_t machine = 0; machine < 3; ++machine) co_await scene.run(machine, "TRUNCATE k.t");
    is_done = true;
    co_await readers.join();
  });
}

TEST_CASE("sim: a logged batch loses to the write that comes after it, whichever shards its partitions are on") {
  in_ring({.shards = 3}, [](StatementScene& scene) -> Task<void> {
    for (int k = 0; k < 30; ++k) {
      const auto update = [](int key, int v) {
        return "UPDATE k.t SET v = " + to_string(v) + " WHERE k = " + to_string(key);
      };
      Status told[2];
      TaskGroup writers;
      writers.spawn(scene.attempt(0, "BEGIN BATCH " + update(k, 1) + "; " + update(100 + k, 1) + "; APPLY BATCH",
                                  Consistency::one, told[0]));
      writers.spawn(scene.attempt(0, update(k, 2), Consistency::one, told[1]));
      co_await writers.join();
      co_await scene.expect(0, "SELECT v FROM k.t WHERE k = " + to_string(k), {2}, Consistency::all);
    }
  });
}

TEST_CASE("sim: a row of a faster clock that a read has just spread loses to the next write") {
  in_ring({}, [](StatementScene& scene) -> Task<void> {
    scene.cluster.world(2).clock.jump_wall(seconds(30));
    co_await scene.write_alone(2, "UPDATE k.t SET v = 1 WHERE k = 1");
    scene.cut_off(0);
    co_await scene.expect(1, "SELECT v FROM k.t WHERE k = 1", {1});
    scene.cluster.network.mend();
    scene.cut_off(2);
    co_await scene.run(0, "UPDATE k.t SET v = 2 WHERE k = 1");
    co_await scene.expect(0, "SELECT v FROM k.t WHERE k = 1", {2});
  });
}

TEST_CASE("sim: a prepared read at QUORUM shows what one of its replicas has missed") {
  for (const size_t shards : {1, 2})
    in_ring({.shards = shards}, [](StatementScene& scene) -> Task<void> {
      co_await read_once_everywhere(scene);
      for (int k = 0; k < 12; ++k) {
        co_await scene.run(0, "UPDATE k.t SET v = 1 WHERE k = " + to_string(k), Consistency::all);
        scene.cut_off(2);
        co_await scene.run(
            0, (k % 2 == 0 ? "UPDATE k.t SET v = 2 WHERE k = " : "DELETE FROM k.t WHERE k = ") + to_string(k));
        co_await scene.pass(millis(1));
        scene.cluster.network.mend();
        co_await expect(scene, k % 3, k, k % 2 == 0 ? Numbers{2} : Numbers{});
      }
    });
}

TEST_CASE(
    "sim: a silent replica costs a prepared read one speculation delay, and two of them a timeout with their number") {
  in_ring({}, [](StatementScene& scene) -> Task<void> {
    co_await scene.run(0, "ALTER TABLE k.t WITH speculative_retry = '20ms'");
    co_await read_once_everywhere(scene);
    scene.cut_off(2);
    for (int k = 0; k < 10; ++k) {
      const Instant asked = scene.cluster.scheduler.now();
      co_await expect(scene, 0, k, {});
      CHECK_LT((scene.cluster.scheduler.now() - asked).nanos, millis(30).nanos);
    }
    scene.cut_off(1);
    PreparedClient client;
    const Instant asked = scene.cluster.scheduler.now();
    const auto answer = co_await client.run(scene.cluster, 0, "SELECT v FROM k.t WHERE k = 1", Consistency::quorum);
    REQUIRE_FALSE(answer);
    CHECK_EQ(answer.error().code, Errc::timeout);
    CHECK_EQ(payload_of<Timeout>(answer.error()).received, 1u);
    CHECK_EQ(payload_of<Timeout>(answer.error()).required.value_or(0), 2u);
    CHECK_LT((scene.cluster.scheduler.now() - asked).nanos, seconds(kPeerSecondsMax + 1).nanos);
  });
}

}  // namespace ringlet::sim

// Retention in a ring of three: nodes that were away, no majority, and one wrong clock.
#include "tests/sim/retention_scene.h"
#include "tests/sim/statement_scene.h"

namespace ringlet::sim::retention {
namespace {

// The horizon that all running nodes apply; nullopt while they differ.
std::optional<Timestamp> common_horizon(SimCluster& cluster) {
  std::optional<Timestamp> common;
  for (size_t machine = 0; machine < cluster.size(); ++machine) {
    if (!cluster.is_up(machine)) continue;
    Node& node = cluster.node(machine).node();
    if (!is_in_force(node) || common.value_or(horizon_of(node)) != horizon_of(node)) return std::nullopt;
    common = horizon_of(node);
  }
  return common;
}

uint64_t writes_of_all(SimCluster& cluster) {
  uint64_t writes = 0;
  for (size_t machine = 0; machine < cluster.size(); ++machine) writes += cluster.node(machine).counts().writes;
  return writes;
}

// All readings have one timestamp and one partition, and only one node holds it. Returns the nodes that warn of both statements.
Task<size_t> nodes_that_warn_of_eviction(StatementScene& scene, bool fills) {
  const int64_t stamp = 1'700'000'000'000'000;
  const std::string insert = "INSERT INTO one.r (p, c, pad) VALUES (1, ";
  if (fills) {
    co_await scene.run(0,
                       "CREATE KEYSPACE one WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}");
    co_await scene.run(0,
                       "CREATE TABLE one.r (p int, c timestamp, pad blob, PRIMARY KEY (p, c)) WITH retention = "
                       "{'max_bytes': '1M'}");
    SeededRng rng(1);
    for (int n = 0; n < 1000; ++n) {
      Bytes pad;
      while (pad.size() < 2000) ByteWriter(pad).big(rng.next());
      co_await scene.run(0, insert + std::to_string(n) + ", 0x" + to_hex(pad) + ")" + using_timestamp(stamp));
    }
  }
  co_await scene.pass(seconds(30));
  const auto warns = [](const auto& answer) {
    REQUIRE(answer);
    return std::ranges::any_of(answer->warnings, [](const std::string& text) { return text.contains("has evicted"); });
  };
  size_t nodes = 0;
  for (size_t machine = 0; machine < scene.cluster.size(); ++machine) {
    const bool of_count = warns(
        co_await scene.cluster.query(machine, "SELECT count(*) FROM one.r WHERE p = 1 AND c >= 0", Consistency::one));
    const bool of_write =
        warns(co_await scene.cluster.query(machine, insert + "0, 0x)" + using_timestamp(stamp - 1), Consistency::one));
    nodes += of_count && of_write ? 1 : 0;
  }
  co_return nodes;
}

}  // namespace

TEST_CASE("sim: every coordinator warns of the rows that one replica has evicted") {
  in_ring({}, [](StatementScene& scene) -> Task<void> {
    CHECK_EQ(co_await nodes_that_warn_of_eviction(scene, true), 3);
    for (const size_t machine : {0, 1, 2}) co_await scene.cluster.crash(machine);
    for (const size_t machine : {0, 1, 2}) co_await scene.cluster.wake(machine, 1);
    CHECK_EQ(co_await nodes_that_warn_of_eviction(scene, false), 3);
    const auto digest = [&](size_t machine) {
      return scene.cluster.node(machine).node().shards()[ShardId{0}].horizons.exchanged->digest();
    };
    CHECK((digest(0) == digest(1) && digest(1) == digest(2)));  // or every message would carry all horizons
  });
}

TEST_CASE("sim: before format version 5, a node sends its peers nothing about an eviction") {
  in_ring(
      {}, [](StatementScene& scene) -> Task<void> { CHECK_EQ(co_await nodes_that_warn_of_eviction(scene, true), 1); },
      FormatVersion{4});
}

TEST_CASE("sim: retention in a ring removes rows whole while nodes come and go") {
  in_ring({}, [](StatementScene& scene) -> Task<void> {
    SimCluster& cluster = scene.cluster;
    co_await scene.run(0, create_table("'max_age': '32s'"));
    size_t asked = 0;
    RowHistory history(
        {[&](std::string text) { return scene.run(asked, std::move(text)); }, [&] { return common_horizon(cluster); },
         [&] { return cluster.world(0).clock.wall(); }, [&](Duration time) { return scene.pass(time); }},
        1);
    for (size_t round = 0; round < 6; ++round) {
      const size_t away = round % 3;
      co_await cluster.crash(away);
      for (int step = 0; step < 40; ++step) {
        asked = (away + 1 + history.pick(2)) % 3;
        co_await history.change();
        co_await history.check();
        co_await scene.pass(millis(200 + history.pick(round % 2 == 0 ? 2500 : 500)));
      }
      co_await cluster.wake(away, round);
      for (int step = 0; step < 12; ++step) {
        co_await scene.pass(millis(700));
        asked = history.pick(3);
        co_await history.check();
      }
    }
    CHECK_GT(history.checks, 250);
    CHECK_GT(history.rows_cut, 20);
  });
}

TEST_CASE("sim: a node that missed a higher max_age does not apply the old one when it returns") {
  in_ring({}, [](StatementScene& scene) -> Task<void> {
    co_await scene.run(0, create_table("'max_age': '60s'"));
    co_await scene.run(0, "INSERT INTO k.r (p, c, a) VALUES (1, 0, 7)", Consistency::all);
    co_await scene.cluster.crash(2);
    co_await scene.pass(seconds(5));
    co_await scene.run(0, "ALTER TABLE k.r WITH retention = {'max_age': '1d'}");
    co_await scene.pass(seconds(100));
    co_await scene.cluster.crash(0);
    co_await scene.pass(seconds(5));  // without a leader, the schema takes a few seconds to arrive
    co_await scene.cluster.wake(2, 0);
    co_await scene.pass(seconds(20));
    co_await scene.expect(1, "SELECT a FROM k.r", {7});
  });
}

TEST_CASE("sim: replicas that missed the update which kept a row get the whole row back") {
  in_ring({}, [](StatementScene& scene) -> Task<void> {
    co_await scene.run(0, create_table("'max_age': '160s'"));
    for (const std::string p : {"1", "2", "3"})
      co_await scene.run(0, "INSERT INTO k.r (p, c, s, a, b) VALUES (" + p + ", 0, 7, 1, 1)", Consistency::all);
    co_await scene.pass(seconds(12));
    for (const size_t machine : {1, 2}) co_await scene.cluster.crash(machine);
    co_await scene.pass(seconds(130));
    co_await scene.run(0, "UPDATE k.r SET b = 2 WHERE p = 1 AND c = 0", Consistency::one);
    co_await scene.run(0, "INSERT INTO k.r (p, c, a, b, pad) VALUES (2, 1, 3, 4, 0x00)", Consistency::one);
    co_await scene.run(0, "UPDATE k.r SET s = 8 WHERE p = 3", Consistency::one);
    co_await scene.pass(seconds(50));
    for (const size_t machine : {1, 2}) co_await scene.cluster.wake(machine, 1);
    co_await scene.pass(seconds(20));
    co_await scene.cluster.crash(0);
    co_await scene.pass(seconds(5));
    co_await scene.expect(1, "SELECT s, a, b FROM k.r WHERE p IN (1, 2, 3)", {7, 1, 2, 7, 3, 4, 8, 0, 0});
  });
}

TEST_CASE("sim: the hints of a replaced node push no row out of max_bytes") {
  in_ring({}, [](StatementScene& scene) -> Task<void> {
    co_await scene.run(0, create_table("'max_bytes': '1M'"));
    co_await scene.cluster.crash(2);
    co_await scene.pass(seconds(5));
    for (int n = 0; n < 400; ++n) co_await scene.run(0, insert_reading(n));
    co_await scene.cluster.replace(2);
    co_await settle(scene.cluster, 3);
    co_await scene.pass(seconds(60));
    for (const size_t machine : {0, 1, 2}) {
      co_await scene.expect(machine, "SELECT count(*) FROM k.r", {400}, Consistency::one);
      CHECK_LE(sstable_bytes(scene.cluster.world(machine).disk), kLimitBytes * 12 / 10);
    }
  });
}

TEST_CASE("sim: retention works without a majority, and nodes that were away neither show nor spread what was cut") {
  in_ring({}, [](StatementScene& scene) -> Task<void> {
    SimCluster& cluster = scene.cluster;
    co_await scene.run(0, create_table("'max_bytes': '1M'"));
    int written = 0;
    for (; written < 40; ++written) co_await scene.run(0, insert_reading(written), Consistency::all);
    for (const size_t machine : {1, 2}) co_await cluster.crash(machine);
    uint64_t peak = 0;
    watch_peak(cluster.world(0).disk, peak);
    for (; written < 900; ++written) {
      co_await scene.run(0, insert_reading(written), Consistency::one);
      co_await scene.pass(millis(20));
    }
    cluster.world(0).disk.on_operation = nullptr;
    CHECK_LE(peak, kLimitBytes * 12 / 10);
    check_newest(co_await scene.run(0, "SELECT a FROM k.r", Consistency::one), written);
    co_await scene.run(0, "UPDATE k.r SET b = 1 WHERE p = 0 AND c = 0", Consistency::one);

    // The first read that meets node 0 is all that node 1 hears of the horizon before it answers.
    scene.cut_off(0);
    for (const size_t machine : {1, 2}) co_await cluster.wake(machine, 1);
    co_await scene.expect(1, "SELECT a FROM k.r WHERE p = 1 AND c = 1", {1}, Consistency::one);
    cluster.network.mend();
    Result<QueryResult> first = fail(Errc::unavailable, "not asked yet");
    for (int tries = 0; tries < 200 && !first; ++tries) {
      co_await scene.pass(millis(50));
      first = co_await cluster.query(1, "SELECT c, a, b FROM k.r WHERE p = 0 AND c < 40", Consistency::all);
    }
    REQUIRE(first);
    CHECK(numbers_in(*first) == Numbers{0, 0, 1});

    co_await scene.pass(seconds(30));
    for (const size_t machine : {0, 1, 2})
      co_await scene.expect(machine, "SELECT c, a, b FROM k.r WHERE p IN (0, 1) AND c < 40", {0, 0, 1},
                            Consistency::one);
    CHECK(common_horizon(cluster).has_value());
    co_await scene.run(2, "SELECT a FROM k.r", Consistency::all);
    const uint64_t writes = writes_of_all(cluster);
    co_await scene.run(2, "SELECT a FROM k.r", Consistency::all);
    CHECK_MESSAGE(writes_of_all(cluster) == writes, "read repair does not end");
  });
}

TEST_CASE("sim: one node's clock does not raise the retention horizon of a ring") {
  in_ring({}, [](StatementScene& scene) -> Task<void> {
    SimCluster& cluster = scene.cluster;
    co_await scene.run(0, create_table("'max_age': '1h'"));
    co_await scene.run(0, "INSERT INTO k.r (p, c, a) VALUES (0, 0, 1)", Consistency::all);
    co_await scene.pass(seconds(20));
    cluster.world(1).clock.jump_wall(seconds(int64_t{40} * 86400));
    co_await scene.pass(seconds(30));
    scene.cut_off(1);
    co_await cluster.crash(1);
    co_await cluster.wake(1, 1);
    co_await scene.pass(seconds(30));
    cluster.network.mend();
    co_await scene.pass(seconds(30));
    for (const size_t machine : {0, 1, 2}) co_await scene.expect(machine, "SELECT a FROM k.r", {1}, Consistency::one);
  });
}

TEST_CASE("sim: a ring's node never lowers a horizon, which its peer would bring back") {
  in_ring({}, [](StatementScene& scene) -> Task<void> {
    SimCluster& cluster = scene.cluster;
    co_await scene.run(0, create_table("'max_age': '1h'"));
    co_await scene.pass(seconds(20));
    scene.cut_off(1);
    cluster.world(1).clock.jump_wall(seconds(-86400));
    co_await scene.pass(seconds(30));
    CHECK_GT(horizon_of(cluster.node(1).node()), cluster.world(1).clock.wall());
    co_await scene.run(1, "INSERT INTO k.r (p, c, a) VALUES (0, 0, 1)", Consistency::one);
    cluster.network.mend();
    co_await scene.pass(seconds(30));
    co_await scene.expect(0, "SELECT a FROM k.r", {1}, Consistency::all);
  });
}

}  // namespace ringlet::sim::retention

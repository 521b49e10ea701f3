// One uplink for a ring: every row arrives, about once while the ring is healthy, whatever fails on either side.
#include <doctest/doctest.h>

#include "core/base/murmur3.h"
#include "core/features/uplink/uplinks.h"
#include "core/snapshot/ring_snapshots.h"
#include "core/storage/shard/shard.h"
#include "tests/sim/ring_scene.h"
#include "tests/sim/uplink_target.h"

namespace ringlet::sim {
namespace {

UplinkSettings uplink_to(const std::string& table) {
  return {.name = "cloud", .to = {{"target", 9042}}, .tables = {{"k", "t", {"k", table, {}}}}};
}

struct UplinkRing {
  UplinkRing(SimCluster& ring, uint64_t seed)
      : cluster(ring), cloud(seed * 64'000 + 9000, ring.scheduler, ring.network) {}

  Task<void> begin(size_t nodes = 3) {
    co_await cloud.site.start();
    const std::vector<std::string> tables = {"CREATE TABLE k.t (k int PRIMARY KEY, v text)",
                                             "CREATE TABLE k.other (k int PRIMARY KEY, v text)"};
    co_await cloud.site.cql.make(tables);
    const std::vector<Table> of_ring = {table_of(1, "t", native_type(TypeKind::text))};
    co_await cluster.found(of_ring);
    co_await dial(0);
    for (size_t machine = 1; machine < nodes; ++machine) co_await join(machine);
  }
  Task<void> join(size_t machine) {
    co_await cluster.join(machine);
    co_await dial(machine);
    co_await settle(cluster, machine + 1);
  }
  Task<void> with(size_t machine, std::function<Task<Status>(Uplinks&)> work) {
    const auto ask = [&work](Node& node) { return work(node.service<Uplinks>()); };
    require_ok(co_await cluster.ask(machine, ask));
  }
  Task<void> dial(size_t machine) {
    const auto begin = [this, machine](Uplinks& uplinks) -> Task<Status> {
      co_await uplinks.begin(cloud.dialer(static_cast<int>(machine)));
      co_return Status{};
    };
    co_await with(machine, begin);
  }
  Task<Uplinks::Added> add(size_t machine, std::string table = "t") {
    Uplinks::Added added{};
    const auto work = [&](Uplinks& uplinks) -> Task<Status> {
      CO_TRY(added, co_await uplinks.add(uplink_to(table)));
      co_return Status{};
    };
    co_await with(machine, work);
    co_return added;
  }
  Task<std::vector<Uplinks::Line>> lines(size_t machine = 0) {
    std::vector<Uplinks::Line> all;
    const auto work = [&all](Uplinks& uplinks) -> Task<Status> {
      CO_TRY(all, co_await uplinks.ring_report());
      co_return Status{};
    };
    co_await with(machine, work);
    co_return all;
  }
  Task<void> write(int rows, size_t bytes = 10, Consistency level = Consistency::quorum, size_t through = 0,
                   std::string how = "") {
    for (int i = 0; i < rows; ++i) {
      const std::string text =
          "INSERT INTO k.t (k, v) VALUES (" + std::to_string(written++) + ", '" + Bytes(bytes, 'x') + "')" + how;
      const auto done = co_await cluster.query(through, text, level);
      require_ok(done ? Status{} : fail(done.error()));
    }
  }
  Task<void> flush(size_t machine) {
    const auto work = [this, machine](Node& node) {
      return cluster.node(machine).flush(*node.catalog().schema()->table("k", "t"));
    };
    require_ok(co_await cluster.ask(machine, work));
  }
  Task<void> compact(size_t machine) {
    const auto work = [this, machine](Node& node) {
      return cluster.node(machine).compact(*node.catalog().schema()->table("k", "t"));
    };
    require_ok(co_await cluster.ask(machine, work));
  }
  // Every node gives up its files. They end at other rows on each node, and so do the periods.
  Task<void> write_periods(size_t nodes) {
    const auto shrink = [](Uplinks& uplinks) {
      return uplinks.change("cloud", [](UplinkSettings& settings) {
        settings.keep_bytes = 1;
        return Status{};
      });
    };
    co_await with(0, shrink);
    cloud.weather.is_down = true;
    for (size_t round = 0; round < 2 * nodes; ++round) {
      co_await write(40, 10, Consistency::all);
      co_await flush(round % nodes);
    }
    for (size_t machine = 0; machine < nodes; ++machine) {
      co_await flush(machine);
      co_await compact(machine);
    }
    co_await cloud.site.sleep(seconds(90));
    const UplinkReport report = (co_await lines()).at(0).report;
    CHECK_EQ(report.waiting_files, 0);
    CHECK_EQ(report.waiting_rows, written);
  }
  Task<void> restart(size_t machine, uint64_t survivor) {
    if (cluster.is_up(machine)) co_await cluster.crash(machine);
    co_await cluster.wake(machine, survivor);
    co_await dial(machine);
  }
  Task<bool> gets_through(size_t machine = 0, int within_seconds = 400) {
    for (int waited = 0; waited < within_seconds; ++waited) {
      co_await cloud.site.sleep(seconds(1));
      const auto is_done = [](const Uplinks::Line& line) { return std::string_view(line.state()) == "up to date"; };
      const std::vector<Uplinks::Line> all = co_await lines(machine);
      if (!all.empty() && std::ranges::all_of(all, is_done)) co_return true;
    }
    co_return false;
  }
  // Every row is at the target, and at most so many in a hundred were sent again.
  Task<void> check_arrived(uint64_t duplicates_percent, size_t machine = 0) {
    CHECK(co_await gets_through(machine));
    CHECK_EQ(co_await cloud.rows("k.t"), written);
    CHECK_LE(cloud.accepted_statements * 100, static_cast<uint64_t>(written) * (100 + duplicates_percent));
    const UplinkReport report = (co_await lines(machine)).at(0).report;
    CHECK_EQ(report.losses.rows + report.refused_rows, 0);
    MESSAGE(written, " rows, ", cloud.accepted_statements, " statements");
  }

  SimCluster& cluster;
  SimTarget cloud;
  int written = 0;
};

using RingPlot = Task<void> (*)(UplinkRing& ring);
void play_ring(uint64_t seed, ClusterOptions options, RingPlot plot) {
  std::unique_ptr<UplinkRing> ring;
  const auto scenario = [&](SimCluster& cluster) -> Task<void> {
    ring = std::make_unique<UplinkRing>(cluster, seed);
    co_await plot(*ring);
    co_await cluster.stop();
    co_await ring->cloud.site.stop();
    co_await cluster.network.settle();
    ring.reset();
  };
  run_cluster(seed, options, scenario);
}

Task<void> ring_is_healthy(UplinkRing& ring) {
  co_await ring.begin();
  CHECK(co_await ring.add(1) == Uplinks::Added::created);
  for (const size_t machine : {0, 2}) CHECK(co_await ring.add(machine) == Uplinks::Added::exists);
  co_await ring.write(300);
  co_await ring.write(60, 20'000);  // more than memory holds
  co_await ring.check_arrived(2);
  CHECK_EQ((co_await ring.lines()).at(0).report.sent_rows, ring.cloud.accepted_statements);
}

// Each node flushes at other times, so no two have the same files.
Task<void> ring_was_offline(UplinkRing& ring) {
  co_await ring.begin();
  co_await ring.add(0);
  for (const bool is_full : {false, true}) {
    ring.cloud.weather = {.is_down = !is_full};
    if (is_full) ring.cloud.weather.rejection = SimTarget::full_disk();
    for (size_t round = 0; round < 6; ++round) {
      co_await ring.write(60, 4000);
      co_await ring.flush(round % 3);
    }
    co_await ring.cloud.site.sleep(seconds(1));  // a write in flight would come again as a hint, and wait twice
    if (!is_full) co_await ring.restart(1, 3);
    co_await ring.cloud.site.sleep(seconds(200));
    CHECK_EQ((co_await ring.lines()).at(0).report.waiting_rows, 360);
    ring.cloud.weather = {};
    co_await ring.check_arrived(5);
  }
}

// The other replicas never get these writes, which are older than all that they have sent.
Task<void> one_replica_has_the_write(UplinkRing& ring) {
  co_await ring.begin();
  co_await ring.add(0);
  co_await ring.write(20);
  CHECK(co_await ring.gets_through());
  ring.cloud.weather.is_down = true;
  for (int i = 0; i < 30; ++i) {
    const auto write_locally = [&ring](Node& node) -> Task<Status> {
      Mutation mutation{.table = node.catalog().schema()->table("k", "t")->id};
      ByteWriter(mutation.partition_key).big(int32_t{ring.written++});
      mutation.token = token_of(mutation.partition_key);
      RowBuilder row(mutation.rows.emplace_back().row);
      row.liveness({Timestamp{1000}});
      row.finish();
      const RequestContext context{node.env().clock};
      co_return co_await node.shards()[ShardId{0}].engine.apply(std::move(mutation), context);
    };
    require_ok(co_await ring.cluster.ask(2, write_locally));
    if (i == 15) co_await ring.flush(2);
  }
  co_await ring.restart(2, 1);
  ring.cloud.weather = {};
  co_await ring.write(20);
  co_await ring.check_arrived(30);
}

Task<void> nodes_fail(UplinkRing& ring) {
  co_await ring.begin();
  co_await ring.add(0);
  ring.cloud.weather.is_down = true;
  co_await ring.write(90, 4000);
  co_await ring.cluster.crash(1);
  ring.cloud.weather = {};
  co_await ring.write(90);
  co_await ring.check_arrived(2);

  co_await ring.cluster.crash(2);  // there is no majority now
  co_await ring.write(60, 10, Consistency::one);
  co_await ring.check_arrived(2);

  for (const size_t machine : {1, 2}) co_await ring.restart(machine, machine);
  co_await ring.cloud.site.sleep(seconds(30));
  ring.cloud.weather.cut_off = {0};  // only this node cannot reach the target
  co_await ring.write(60);
  co_await ring.cloud.site.sleep(seconds(240));
  CHECK_EQ(co_await ring.cloud.rows("k.t"), ring.written);
  CHECK_EQ((co_await ring.lines()).at(0).report.waiting_rows, 0);
  ring.cloud.weather = {};
  co_await ring.check_arrived(60);
}

Task<void> power_fails_everywhere(UplinkRing& ring) {
  co_await ring.begin();
  co_await ring.add(0);
  Dice dice(ring.cloud.site.world.seed);
  for (int round = 0; round < 8; ++round) {
    ring.cloud.weather = {.cut_percent = 2, .deaf_percent = 2, .is_down = roll(dice, 3) == 0};
    co_await ring.write(30, roll(dice, 2) == 0 ? 10 : 12'000, Consistency::quorum, roll(dice, 3));
    if (roll(dice, 2) == 0) co_await ring.flush(roll(dice, 3));
    co_await ring.cloud.site.sleep(millis(static_cast<int64_t>(roll(dice, 1500))));
    co_await ring.restart(roll(dice, 3), roll(dice, 5));
    co_await ring.cloud.site.sleep(seconds(5));
  }
  ring.cloud.weather = {};
  co_await ring.check_arrived(300);
}

// With one replica, a row that its node does not send is sent by nobody.
Task<void> ranges_move(UplinkRing& ring) {
  co_await ring.begin(2);
  co_await ring.add(0);
  co_await ring.write(200);
  CHECK(co_await ring.gets_through());
  for (const size_t machine : {0, 1}) {  // forgets the receipts
    co_await ring.cluster.shut_down(machine);
    co_await ring.restart(machine, 0);
  }
  co_await ring.cloud.site.sleep(seconds(10));
  co_await ring.join(2);
  co_await ring.write(60);
  co_await ring.check_arrived(0);

  ring.cloud.weather.is_down = true;
  co_await ring.write(90);
  require_ok(co_await ring.cluster.let_go(1, ""));
  co_await settle(ring.cluster, 2);
  co_await ring.cluster.crash(1);
  ring.cloud.weather = {};
  co_await ring.check_arrived(0);
}

Task<void> ring_copies_older_rows(UplinkRing& ring) {
  co_await ring.begin();
  co_await ring.write(200, 10, Consistency::all);
  co_await ring.add(0);
  const auto copy = [](Uplinks& uplinks) { return uplinks.copy("cloud"); };
  co_await ring.with(1, copy);
  co_await ring.check_arrived(2);
}

Task<void> ring_sends_periods(UplinkRing& ring) {
  co_await ring.begin();
  co_await ring.add(0);
  co_await ring.write_periods(3);
  co_await ring.restart(1, 3);
  ring.cloud.weather = {};
  co_await ring.check_arrived(5);
}

Task<void> period_moves_to_another_node(UplinkRing& ring) {
  co_await ring.begin(2);
  co_await ring.add(0);
  co_await ring.write_periods(2);
  co_await ring.join(2);
  require_ok(co_await ring.cluster.let_go(1, ""));
  co_await settle(ring.cluster, 2);
  co_await ring.cluster.crash(1);
  ring.cloud.weather = {};
  co_await ring.check_arrived(100);
}

// The node that has sent a third of the rows without their column is dead when the target gets it.
Task<void> ring_waits_for_a_column(UplinkRing& ring) {
  co_await ring.begin();
  co_await ring.cloud.site.cql.must("CREATE TABLE k.narrow (k int PRIMARY KEY)");
  co_await ring.add(0, "narrow");
  co_await ring.write(90, 10, Consistency::all);
  co_await ring.cloud.site.sleep(seconds(30));
  CHECK_EQ(co_await ring.cloud.rows("k.narrow"), 90);
  co_await ring.cluster.crash(1);
  co_await ring.cloud.site.cql.must("ALTER TABLE k.narrow ADD v text");
  CHECK(co_await ring.gets_through());
  CHECK_EQ((co_await ring.cloud.site.numbers("SELECT count(v) FROM k.narrow")).at(0), 90);
  CHECK_LE(ring.cloud.accepted_statements, 2 * 90 + 10);
}

}  // namespace

TEST_CASE("sim: a ring sends the periods of an uplink's backlog about once") {
  play_ring(1, {.shards = 2}, ring_sends_periods);
}

TEST_CASE("sim: streaming hands over the rows of an uplink's periods") {
  play_ring(1, {.factor = 1}, period_moves_to_another_node);
}

TEST_CASE("sim: every replica remembers the rows that an uplink has sent without a column") {
  play_ring(1, {}, ring_waits_for_a_column);
}

TEST_CASE("sim: a column that comes and goes while the target is away does not stop a ring's uplink") {
  play_ring(1, {}, [](UplinkRing& ring) -> Task<void> {
    co_await ring.begin();
    co_await ring.add(0);
    CHECK(co_await ring.gets_through());
    ring.cloud.weather.is_down = true;
    for (const char* statement :
         {"ALTER TABLE k.t ADD brief int", "INSERT INTO k.t (k, v, brief) VALUES (1, 'good', 7)",
          "ALTER TABLE k.t DROP brief"}) {
      CHECK((co_await ring.cluster.query(0, statement)).has_value());
      co_await ring.cloud.site.sleep(seconds(300));  // until every replica has tried to send the row
    }
    ring.cloud.weather.is_down = false;
    CHECK(co_await ring.gets_through());
    CHECK_EQ(co_await ring.cloud.rows("k.t"), 1);
  });
}

TEST_CASE("sim: a node that is linking a copy runs an uplink's new settings when the change returns") {
  play_ring(1, {}, [](UplinkRing& ring) -> Task<void> {
    co_await ring.begin();
    CHECK((co_await ring.cluster.query(0, "CREATE TABLE k.other (k int PRIMARY KEY, v text)")).has_value());
    co_await ring.add(0);
    co_await ring.write(1, 10, Consistency::all);
    ring.cluster.world(1).disk.plan({.kind = FaultKind::stall, .op = DiskOp::sync, .path_contains = "commitlog"});
    co_await ring.write(1);
    co_await ring.with(0, [](Uplinks& uplinks) { return uplinks.copy("cloud"); });
    const auto widen = [](Uplinks& uplinks) {
      return uplinks.change("cloud", [](UplinkSettings& settings) {
        settings.tables.push_back({"k", "other", {"k", "other", {}}});
        return Status{};
      });
    };
    co_await ring.with(0, widen);
    CHECK_EQ((co_await ring.lines(1)).at(0).settings->tables.size(), 2);
  });
}

TEST_CASE("sim: a ring's uplink sends the rows of a restore that replaces its table") {
  play_ring(1, {}, [](UplinkRing& ring) -> Task<void> {
    co_await ring.begin();
    co_await ring.write(100, 10, Consistency::all);
    co_await ring.add(0);
    const auto restore = [](Node& node) -> Task<Status> {
      CO_TRY_STATUS(co_await node.ring_snapshots().take("before", {}));
      const RestoreRequest request{.snapshot = "before", .replace = true};
      CO_TRY_STATUS(co_await node.ring_snapshots().restore(request));
      co_return Status{};
    };
    require_ok(co_await ring.cluster.ask(0, restore));
    co_await ring.check_arrived(10);
  });
}

TEST_CASE("sim: a ring with an interval sends each row once, and once more to a restored target") {
  play_ring(1, {.shards = 2}, [](UplinkRing& ring) -> Task<void> {
    co_await ring.begin();
    co_await ring.cloud.site.cql.must("DROP TABLE k.t");
    co_await ring.with(0, [](Uplinks& uplinks) -> Task<Status> {
      UplinkSettings settings = uplink_to("t");
      settings.adds_columns = true;
      settings.every_seconds = 150;  // longer than replicas wait for one that makes no progress
      settings.site = "north";
      CO_TRY_STATUS(co_await uplinks.add(settings));
      co_return Status{};
    });
    for (size_t step = 0; step < 12; ++step) {
      co_await ring.write(20, 10, Consistency::all);
      if (step == 7) co_await ring.flush(1);
      co_await ring.cloud.site.sleep(seconds(30));
    }
    CHECK_GE(co_await ring.cloud.rows("k.t"), 7 * 20);
    co_await ring.check_arrived(0);

    co_await ring.cloud.site.cql.must("TRUNCATE k.t");
    ring.cloud.accepted_statements = 0;
    for (const size_t machine : {0, 1, 2}) {
      co_await ring.with(machine, [](Uplinks& uplinks) { return uplinks.resend("cloud", 7, seconds(3600)); });
      co_await ring.cloud.site.sleep(seconds(5));
    }
    co_await ring.check_arrived(0);

    co_await ring.write(30, 10, Consistency::all);
    co_await ring.cluster.crash(2);
    co_await ring.check_arrived(10);
  });
}

TEST_CASE("sim: a ring adds an uplink once, and sends each row once") {
  for (const uint64_t seed : seeds(2)) play_ring(seed, {.shards = 2}, ring_is_healthy);
}

TEST_CASE("sim: a ring sends an uplink's backlog about once after its target was away or full") {
  play_ring(1, {}, ring_was_offline);
}

TEST_CASE("sim: a write that only one replica has reaches the uplink's target") {
  play_ring(1, {}, one_replica_has_the_write);
}

TEST_CASE("sim: a ring's uplink goes on with a dead node, without a majority, and with a node that is cut off") {
  play_ring(1, {}, nodes_fail);
}

TEST_CASE("sim: power cuts in a ring leave no gap at the uplink's target") {
  for (const uint64_t seed : seeds(3)) play_ring(seed, {.shards = 2}, power_fails_everywhere);
}

TEST_CASE("sim: streaming sends no row through an uplink again, and hands over those that wait") {
  play_ring(1, {.factor = 1}, ranges_move);
}

TEST_CASE("sim: a ring copies older rows through an uplink about once") { play_ring(1, {}, ring_copies_older_rows); }

}  // namespace ringlet::sim

// A tighter retention says what it removes, and its printed undo brings the rows back: alone, in a ring and through power cuts.
#include "core/features/rollup/rollups.h"
#include "core/snapshot/snapshot_folder.h"
#include "tests/sim/cuts.h"
#include "tests/sim/restore_scene.h"
#include "tests/sim/retention_gateway.h"
#include "tests/sim/uplink_scene.h"

namespace ringlet::sim::retention_undo {
namespace {

using retention::kHourMicros;
using std::to_string;

constexpr int kOld = 60, kNew = 5;
// As line protocol creates it, so that it follows its keyspace's retention.
constexpr const char* kCreate =
    "CREATE TABLE k.m (s int, time timestamp, nanos int, v double, pad blob, PRIMARY KEY (s, time, nanos)) "
    "WITH compaction = {'class': 'SizeTieredCompactionStrategy', 'min_threshold': 8}";
constexpr const char* kMistake = "ALTER TABLE k.m WITH retention = {'max_age': '24m'}";
constexpr ClusterOptions kShapes[] = {{.machines = 1, .shards = 2, .factor = 1}, {.factor = 3}, {.factor = 1}};

std::string reading(int n, int64_t at, size_t pad_bytes = 0) {
  SeededRng dice(static_cast<uint64_t>(n) + 1);
  Bytes pad;
  while (pad.size() < pad_bytes) ByteWriter(pad).big(dice.next());
  return "INSERT INTO k.m (s, time, nanos, v, pad) VALUES (" + to_string(n) + ", " + to_string(at / 1000) +
         ", 0, 1, 0x" + to_hex(pad) + ")" + retention::using_timestamp(at);
}

// Reading n is n and a half hours old.
std::string old_reading(int n, const Clock& clock, size_t pad_bytes = 0) {
  return reading(n, clock.wall().raw - (n * kHourMicros) - (kHourMicros / 2), pad_bytes);
}

Task<void> write_history(RestoreScene& scene, size_t pad_bytes = 0) {
  co_await scene.run(0, kCreate);
  for (int n = kOld - 1; n >= 0; --n)
    co_await scene.run(0, old_reading(n, scene.cluster.world(0).clock, pad_bytes), Consistency::all);
}

// Returns the snapshot, after rows have gone and new ones have arrived.
Task<std::string> make_mistake(RestoreScene& scene, std::string statement = kMistake) {
  const std::string warnings = co_await scene.warnings_of(0, std::move(statement));
  CHECK_MESSAGE((warnings.contains(" of the 60 rows") && !warnings.contains("lacks")), warnings);
  co_await scene.pass(seconds(15));
  CHECK_LT(co_await scene.count("k.m"), kOld);
  for (int n = kOld; n < kOld + kNew; ++n) co_await scene.run(0, reading(n, scene.cluster.world(0).clock.wall().raw));
  co_return snapshot_named_in(warnings);
}

Task<void> expect_everywhere(RestoreScene& scene, int rows) {
  for (size_t machine = 0; machine < scene.cluster.size(); ++machine)
    if (scene.cluster.is_up(machine)) CHECK_EQ(co_await scene.count("k.m", machine, Consistency::one), rows);
}

Task<void> expect_for_good(RestoreScene& scene, int rows) {
  co_await expect_everywhere(scene, rows);
  for (size_t machine = 0; machine < scene.cluster.size(); ++machine) co_await scene.cluster.crash(machine);
  co_await scene.cluster.heal();
  co_await scene.pass(seconds(25));
  co_await expect_everywhere(scene, rows);
}

uint64_t max_age_on(Node& node) {
  return retention_limits(node.catalog().schema()->table("k", "m")->options).max_age_seconds;
}

// Without a `cut`, it collects the disk operations of the mistake and its undo.
Task<void> undo_alone(SimWorld& world, uint64_t cut, Cuts& cuts) {
  retention::Gateway gateway(world);
  gateway.driver.options().auto_snapshot_hours = 24;
  require_ok(co_await gateway.driver.start(1));
  co_await gateway.client.make({kCreate});
  for (int n = 0; n < kNew; ++n) co_await gateway.run(old_reading(n, world.clock));
  const auto undo = [&]() -> Task<void> {
    for (const auto& one : (co_await gateway.driver.node().snapshots().list()).value_or(std::vector<SnapshotSummary>{}))
      std::ignore = co_await gateway.driver.node().ring_snapshots().restore({.snapshot = one.name});
  };
  if (cut == 0)
    note_cuts(world.disk, cuts, false);
  else
    world.disk.plan({.kind = FaultKind::crash, .nth = cut});
  std::ignore = co_await gateway.client.run(kMistake);
  co_await gateway.pass(seconds(2));
  const bool has_new_row = (co_await gateway.client.run(reading(kNew, world.clock.wall().raw))).has_value();
  co_await undo();
  world.disk.on_operation = nullptr;
  co_await gateway.cut_power(cut % 3, 1);
  if (cut != 0) co_await undo();
  co_await gateway.pass(seconds(15));
  co_await gateway.expect("SELECT count(*) FROM k.m WHERE s IN (0, 1, 2, 3, 4)", {kNew});
  if (has_new_row) co_await gateway.expect("SELECT count(*) FROM k.m", {kNew + 1});
  CHECK_EQ(max_age_on(gateway.driver.node()), 0);
  co_await gateway.end();
}

Task<void> try_undo(RestoreScene& scene, std::string snapshot, bool& is_done) {
  const auto restored = co_await scene.try_restore({.snapshot = std::move(snapshot)});
  is_done = restored && restored->gaps.empty() && restored->report.missing.empty();
}

}  // namespace

TEST_SUITE("retention_undo_sim") {
  TEST_CASE("sim: the printed undo of max_age and max_bytes restores a table or a keyspace, and keeps later rows") {
    for (const ClusterOptions& shape : kShapes)
      for (const std::string what : {"TABLE k.m", "KEYSPACE k"})
        for (const bool by_size : {false, true}) {
          const std::string mistake =
              "ALTER " + what + " WITH retention = " + (by_size ? "{'max_bytes': '1M'}" : "{'max_age': '24m'}");
          INFO(mistake);
          with_operator(1, shape, shape.machines, [&](RestoreScene& scene) -> Task<void> {
            co_await write_history(scene, by_size ? 24000 * shape.machines / shape.factor : 0);
            const std::string snapshot = co_await make_mistake(scene, mistake);
            const std::string notes = co_await scene.restore_whole({.snapshot = snapshot});
            CHECK_MESSAGE((notes.contains("earlier retention again: no limit") && !notes.contains("had removed")),
                          notes);
            CHECK_MESSAGE(!notes.contains("keeps its options"), notes);
            co_await expect_for_good(scene, kOld + kNew);
          });
        }
  }

  TEST_CASE("sim: a retention that is shortened while the clock is in 1970 can be undone") {
    with_operator(1, kShapes[0], 1, [](RestoreScene& scene) -> Task<void> {
      SimClock& clock = scene.cluster.world(0).clock;
      co_await write_history(scene);
      co_await scene.run(0, "INSERT INTO k.m (s, time, nanos) VALUES (-1, 0, 0)");
      const Timestamp right = clock.wall();
      co_await scene.cluster.crash(0);
      clock.set_synchronized(false);
      clock.set_wall(Timestamp{kHourMicros});
      co_await scene.cluster.heal();
      co_await scene.restore_whole({.snapshot = snapshot_named_in(co_await scene.warnings_of(0, kMistake))});
      clock.set_wall(Timestamp{right.raw + kHourMicros});
      clock.set_synchronized(true);
      co_await expect_for_good(scene, kOld + 1);
    });
  }

  TEST_CASE("sim: after an undo the earlier retention applies, and a second mistake can be undone too") {
    for (const ClusterOptions& shape : kShapes)
      with_operator(2, shape, shape.machines, [](RestoreScene& scene) -> Task<void> {
        co_await write_history(scene);
        const std::string harmless =
            co_await scene.warnings_of(0, "ALTER TABLE k.m WITH retention = {'max_age': '3d'}");
        CHECK_MESSAGE((harmless.contains("3 days") && !harmless.contains("removes")), harmless);
        for (int round = 0; round < 2; ++round) {
          const std::string snapshot = snapshot_named_in(co_await scene.warnings_of(0, kMistake));
          co_await scene.pass(seconds(15));
          co_await expect_everywhere(scene, 0);
          co_await scene.restore_whole({.snapshot = snapshot});
          co_await expect_everywhere(scene, kOld);
          CHECK_EQ(max_age_on(scene.cluster.node(0).node()), 3 * 86400);
          co_await scene.run(0, "ALTER TABLE k.m WITH extensions = {}");
        }
      });
  }

  TEST_CASE("sim: a late undo says that retention has removed writes which came after the snapshot") {
    with_operator(1, kShapes[0], 1, [](RestoreScene& scene) -> Task<void> {
      co_await write_history(scene);
      const std::string snapshot = co_await make_mistake(scene, "ALTER TABLE k.m WITH retention = {'max_age': '30s'}");
      co_await scene.pass(seconds(60));
      const std::string notes = co_await scene.restore_whole({.snapshot = snapshot});
      CHECK_MESSAGE(notes.contains("had removed"), notes);
      co_await expect_everywhere(scene, kOld);
    });
  }

  TEST_CASE("sim: a power cut at any step of a tighter retention or its undo loses no row") {
    Cuts cuts;
    run_sim(1, [&](SimWorld& world) { return undo_alone(world, 0, cuts); });
    CHECK_GT(cuts.size(), 20);
    for (size_t i = 0; i < cuts.size(); i += every_seed() ? 1 : 7) {
      INFO("power cut at operation ", cuts[i]);
      run_sim(1, [&](SimWorld& world) { return undo_alone(world, cuts[i], cuts); });
    }
  }

  TEST_CASE("sim: an undo in a ring is complete or can be repeated, whichever node loses power") {
    for (const uint64_t seed : seeds(18))
      with_operator(seed, kShapes[1 + (seed % 2)], 3, [seed](RestoreScene& scene) -> Task<void> {
        co_await write_history(scene);
        const std::string snapshot = co_await make_mistake(scene);
        const size_t victim = seed % 3;
        SimDisk& disk = scene.cluster.world(victim).disk;
        disk.plan({.kind = FaultKind::crash, .op = DiskOp::sync, .nth = 1 + (seed % 19)});
        bool is_done = false;
        TaskGroup undo;
        undo.spawn(try_undo(scene, snapshot, is_done));
        while (undo.running() > 0 && !disk.crashed()) co_await scene.pass(millis(1));
        co_await scene.cluster.crash(victim);
        disk.clear_faults();
        co_await scene.cluster.heal();
        co_await undo.join();
        co_await scene.pass(seconds(40));
        if (!is_done) co_await scene.restore_whole({.snapshot = snapshot});
        co_await expect_everywhere(scene, kOld + kNew);
      });
  }

  TEST_CASE("sim: a node that missed an undo neither spreads its old horizon nor takes a later retention back") {
    for (const uint64_t seed : seeds(4))
      with_operator(seed, {}, 3, [seed](RestoreScene& scene) -> Task<void> {
        co_await write_history(scene);
        const std::string snapshot = co_await make_mistake(scene);
        co_await scene.cluster.crash(2);
        co_await scene.pass(seconds(10));
        co_await scene.restore_whole({.snapshot = snapshot, .incomplete = true});
        co_await expect_everywhere(scene, kOld + kNew);
        const int hours = seed % 2 == 0 ? 0 : 48, rows = (hours == 0 ? kOld : hours) + kNew;
        if (hours != 0) co_await scene.run(0, "ALTER TABLE k.m WITH retention = {'max_age': '48h'}");
        co_await scene.cluster.wake(2, seed);
        for (int step = 0; step < 40; ++step) {
          CHECK_EQ(co_await scene.count("k.m", step % 2), rows);
          co_await scene.pass(millis(step * int64_t{40}));
        }
        CHECK_EQ(max_age_on(scene.cluster.node(0).node()), hours * 3600);
        co_await expect_for_good(scene, rows);
      });
  }

  TEST_CASE("sim: an undo reaches a node that has joined since the mistake, even if it cannot flush at first") {
    for (const bool is_failing : {false, true})
      with_operator(1, {.factor = 1}, 2, [is_failing](RestoreScene& scene) -> Task<void> {
        co_await write_history(scene);
        const std::string snapshot = co_await make_mistake(scene);
        co_await scene.grow(2, 3);
        for (int n = 0; n < kOld; ++n) co_await scene.run(0, reading(n, scene.cluster.world(0).clock.wall().raw));
        SimDisk& disk = scene.cluster.world(2).disk;
        if (is_failing)
          disk.plan({.kind = FaultKind::io_error, .op = DiskOp::write, .for_good = true, .path_contains = "sstables"});
        bool is_done = false;
        TaskGroup undo;
        undo.spawn(try_undo(scene, snapshot, is_done));
        co_await scene.pass(seconds(30));
        disk.clear_faults();
        co_await undo.join();
        CHECK(is_done);
        co_await expect_for_good(scene, (2 * kOld) + kNew);
      });
  }

  TEST_CASE("sim: after retention is removed, a restore that replaces brings back the rows below the horizon") {
    for (const ClusterOptions& shape : kShapes)
      for (const bool is_automatic : {false, true})
        with_operator(3, shape, shape.machines, [is_automatic](RestoreScene& scene) -> Task<void> {
          co_await write_history(scene);
          co_await scene.take("s");
          const std::string automatic = co_await make_mistake(scene);
          const RestoreRequest request{.snapshot = is_automatic ? automatic : "s", .replace = true};
          CHECK_FALSE(co_await scene.try_restore(request));
          co_await expect_everywhere(scene, kNew);
          co_await scene.run(0, "ALTER TABLE k.m WITH retention = {}");
          co_await scene.restore_whole(request);
          co_await expect_for_good(scene, kOld);
        });
  }

  TEST_CASE("sim: the snapshot of a tighter retention yields when the disk is short") {
    with_operator(1, kShapes[0], 1, [](RestoreScene& scene) -> Task<void> {
      SimDisk& disk = scene.cluster.world(0).disk;
      co_await write_history(scene);
      co_await scene.run(0, "ALTER TABLE k.m WITH retention = {'max_age': '48h'}");
      CHECK_EQ(snapshot_names(disk).value().size(), 1);
      require_ok(disk.open("others", OpenMode::create).value()->reserve_now(32u << 20));
      disk.set_capacity(disk.used_bytes() + (3u << 20));
      const std::string warnings = co_await scene.warnings_of(0, kMistake);
      CHECK_MESSAGE((warnings.contains("removes about") && warnings.contains("No snapshot was taken")), warnings);
      co_await scene.pass(seconds(310));
      CHECK(snapshot_names(disk).value().empty());
      co_await expect_everywhere(scene, 0);
    });
  }

  TEST_CASE("sim: a roll-up keeps its windows through an undo, and counts restored rows beside late ones") {
    with_operator(1, kShapes[0], 1, [](RestoreScene& scene) -> Task<void> {
      co_await write_history(scene);
      const int64_t time = (co_await scene.run(0, "SELECT time FROM k.m WHERE s = 3")).at(0);
      require_ok(co_await scene.cluster.ask(
          0, [](Node& node) { return node.service<Rollups>().add({"k", "m", 10, {"sum"}, {"v"}}); }));
      co_await scene.pass(seconds(90));
      const std::string snapshot = co_await make_mistake(scene);
      co_await scene.restore_whole({.snapshot = snapshot});
      co_await scene.run(0, "INSERT INTO k.m (s, time, nanos, v) VALUES (3, " + to_string(time) + ", 1, 1)");
      co_await scene.pass(seconds(150));
      co_await expect_everywhere(scene, kOld + kNew + 1);
      co_await scene.expect(0, "SELECT count(*), sum(samples) FROM k.m_10s", {kOld + kNew, kOld + kNew + 1});
    });
  }

  TEST_CASE("sim: an uplink whose target was down delivers the rows that an undo has restored") {
    uplink::play(1, [](uplink::Scene& scene) -> Task<void> {
      co_await scene.begin({.keep_bytes = 4096});
      scene.weather.is_down = true;
      const std::string yesterday =
          retention::using_timestamp(scene.gateway.world.clock.wall().raw - (24 * kHourMicros));
      for (int n = 0; n < kOld; ++n) co_await scene.gateway.cql.must(uplink::numbered(n, "old") + yesterday);
      co_await scene.gateway.cql.must("ALTER TABLE k.t WITH retention = {'max_age': '24m'}");
      co_await Executor::current()->sleep_until(scene.scheduler.now() + seconds(30));
      co_await uplink::write_rows(scene, kOld, kOld + kNew);
      const RestoreRequest undo{.snapshot = snapshot_names(scene.gateway.world.disk).value().at(0)};
      CHECK(co_await scene.gateway.node.node().ring_snapshots().restore(undo));
      scene.weather.is_down = false;
      CHECK(co_await scene.gets_through());
      for (Site* site : {&scene.gateway, &scene.target})
        CHECK_EQ(numbers_in((co_await site->cql.run("SELECT count(*) FROM k.t")).value()).at(0), kOld + kNew);
      co_await scene.end();
    });
  }
}

}  // namespace ringlet::sim::retention_undo

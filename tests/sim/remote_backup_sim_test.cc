// Backups to a simulated disk and restores from it, while power fails, clocks jump and rings change size.
#include <doctest/doctest.h>

#include "core/features/backup/backup_spec.h"
#include "core/features/backup/remote_backups.h"
#include "core/features/backup/sealed_object.h"
#include "core/features/rollup/rollups.h"
#include "core/features/stores/disk_store.h"
#include "tests/sim/backup_store_scene.h"
#include "tests/sim/cql_client.h"
#include "tests/sim/retention_scene.h"
#include "tests/sim/ring_scene.h"

namespace ringlet::sim::backup_store {
namespace {

std::vector<std::string> stored_objects(Disk& store) {
  std::vector<std::string> paths;
  for (const std::string& node : store.list("nodes").value_or(std::vector<std::string>{})) {
    const std::string folder = "nodes/" + node + "data";
    for (const std::string& name : store.list(folder).value_or(std::vector<std::string>{}))
      paths.push_back((folder + "/").append(name));
  }
  return paths;
}

// One node with a USB stick, which lose power together.
struct BackupGateway {
  explicit BackupGateway(SimWorld& its_world)
      : world(its_world), store(world.scheduler, world.rng, {}), driver(world), client(world, driver) {
    plug_in(driver, store);
  }
  RemoteBackups& backups() { return driver.node().service<RemoteBackups>(); }
  std::string last_backup() { return backups().status().schedules.front().last_backup; }

  Task<void> begin() {
    const std::vector<Table> tables = {backed_up_table()};
    require_ok(co_await driver.start(1));
    require_ok(co_await driver.make(tables));
    co_await insert(0, kBackupRows);
  }
  Task<void> insert(int64_t from, int64_t to) {
    for (int64_t k = from; k < to; ++k) co_await client.must(insert_row(k));
  }
  Task<int64_t> rows() {
    const auto counted = co_await client.run(kCountRows);
    co_return counted ? numbers_in(*counted).front() : -1;
  }
  // The power fails at that change of either disk, counted from now.
  void cut_at(uint64_t change) {
    changes = 0;
    store.on_operation = world.disk.on_operation = [this, change](DiskOp op) {
      if (!changes_the_medium(op) || ++changes != change) return;
      world.disk.crash();
      store.crash();
    };
  }
  Task<void> lose_power(uint64_t seed) {
    store.on_operation = world.disk.on_operation = nullptr;
    world.disk.crash();
    store.crash();
    (void)co_await driver.stop(world.clock.now());
    world.restart(seed);
    store.restart(seed);
  }
  Task<void> wait_until(std::function<bool()> holds) {
    const Instant patience = world.clock.now() + seconds(120);
    while (!world.disk.crashed() && !holds()) {
      MUST(world.clock.now() < patience);
      co_await let_pass(world.clock, millis(200));
    }
  }
  Task<void> wait_until_idle() {
    return wait_until([this] {
      return !backups().status().running && world.disk.list("snapshots").value_or(std::vector<std::string>{}).empty();
    });
  }

  SimWorld& world;
  SimDisk store;
  NodeDriver driver;
  CqlClient client;
  uint64_t changes = 0;
};

Task<void> cut_scheduled_backup(SimWorld& world, uint64_t cut, bool& was_cut) {
  BackupGateway gateway(world);
  co_await gateway.begin();
  require_ok(co_await gateway.backups().schedule(usb_stick(), 10, 1));
  const std::function<bool()> has_first = [&] { return gateway.last_backup().ends_with("-000001"); };
  const std::function<bool()> has_second = [&] { return !gateway.last_backup().ends_with("-000001"); };
  co_await gateway.wait_until(has_first);
  co_await gateway.wait_until_idle();
  co_await gateway.insert(kBackupRows, 2 * kBackupRows);
  const Table table = backed_up_table();
  require_ok(co_await gateway.driver.flush(table));
  require_ok(co_await gateway.driver.compact(table));  // the first backup's file becomes garbage
  gateway.cut_at(cut);
  co_await gateway.wait_until(has_second);
  co_await gateway.wait_until_idle();
  was_cut = world.disk.crashed();
  co_await gateway.lose_power(cut);
  CHECK_FALSE((co_await verified_backups(world.env, gateway.store)).empty());

  require_ok(co_await gateway.driver.start(1));
  co_await gateway.wait_until(has_second);
  co_await gateway.wait_until_idle();
  const std::string last = gateway.last_backup();
  CHECK(last.ends_with("-000002"));
  require_ok(co_await gateway.backups().unschedule("/usb"));
  CHECK_EQ(co_await verified_backups(world.env, gateway.store), std::vector{last});
  co_await gateway.client.must("DROP TABLE k.t");
  require_ok(co_await job_status(gateway.driver.node(), BackupKind::restore, last));
  CHECK_EQ(co_await gateway.rows(), 2 * kBackupRows);
  if (!was_cut) CHECK_EQ(stored_objects(gateway.store).size(), 1);
  require_ok(co_await gateway.driver.stop());
}

Task<void> cut_remote_restore(SimWorld& world, uint64_t cut, bool& was_cut) {
  BackupGateway gateway(world);
  gateway.driver.options().auto_snapshot_hours = 0;
  co_await gateway.begin();
  require_ok(co_await job_status(gateway.driver.node(), BackupKind::backup, "monday"));
  co_await gateway.wait_until_idle();
  co_await gateway.client.must("DROP TABLE k.t");
  gateway.cut_at(cut);
  TaskGroup request;
  request.spawn(restore_in_background(gateway.driver.node()));
  const std::function<bool()> has_returned = [&] { return request.running() == 0; };
  co_await gateway.wait_until(has_returned);
  was_cut = world.disk.crashed();
  co_await gateway.lose_power(cut);
  co_await request.join();
  require_ok(co_await gateway.driver.start(1));
  co_await gateway.wait_until_idle();
  const auto last = gateway.backups().status().last;
  MUST(last);
  CHECK_EQ(last->error, "");
  CHECK_EQ(co_await gateway.rows(),
           last->kind == BackupKind::restore ? kBackupRows : -1);  // else it was never accepted
  require_ok(co_await gateway.driver.stop());
}

void cut_at_every_change(Task<void> (*scenario)(SimWorld&, uint64_t, bool&)) {
  uint64_t cut = 1;
  for (bool was_cut = true; was_cut; cut += cut_stride()) {
    INFO("cut " << cut);
    run_sim(1, [&](SimWorld& world) { return scenario(world, cut, was_cut); });
  }
  CHECK_GT(cut, 20);
}

Task<void> back_up_ring(SimCluster& cluster, DiskState& image) {
  SimDisk store(cluster.scheduler, cluster.rng, {});
  std::vector<Table> tables = {backed_up_table()};
  co_await found_backed_up_ring(cluster, store, std::move(tables));
  require_ok(co_await cluster.ask(cluster.size() - 1, back_up_monday));
  image = survivor_of(store.state(), 1, {});
  co_await cluster.stop();
}

Task<void> restore_ring(SimCluster& cluster, const DiskState& image) {
  SimDisk store(cluster.scheduler, cluster.rng, {});
  store.crash();
  store.restart(image);
  co_await found_backed_up_ring(cluster, store, {});
  require_ok(co_await cluster.ask(0, restore_monday));
  for (size_t machine = 0; machine < cluster.size(); ++machine)
    for (const Consistency level : {Consistency::one, Consistency::all}) {
      const auto counted = co_await cluster.query(machine, kCountRows, level);
      CHECK_EQ(counted ? std::to_string(numbers_in(*counted).front()) : counted.error().detail,
               std::to_string(kBackupRows));
    }
  co_await cluster.stop();
}

// Without an image it fills k.r to most of its max_bytes on each node and backs it up. With one it restores that.
Task<void> move_limited_table(SimCluster& cluster, int rows, std::optional<DiskState>& image) {
  SimDisk store(cluster.scheduler, cluster.rng, {});
  std::vector<Table> tables(image ? 0 : 1, backed_up_table());
  if (image) {
    store.crash();
    store.restart(*image);
  }
  co_await found_backed_up_ring(cluster, store, std::move(tables));
  if (!image)
    MUST(co_await cluster.query(
        0, "CREATE TABLE k.r (p int, c int PRIMARY KEY, a int, pad blob) WITH retention = {'max_bytes': '1M'}"));
  for (int n = 0; !image && n < rows; ++n) MUST(co_await cluster.query(0, retention::insert_reading(n)));
  require_ok(co_await cluster.ask(0, image ? restore_monday : back_up_monday));
  co_await let_pass(cluster.world(0).clock, seconds(60));
  const auto counted = co_await cluster.query(0, "SELECT count(*) FROM k.r");
  CHECK_EQ(counted ? numbers_in(*counted).front() : -1, rows);
  image = survivor_of(store.state(), 1, {});
  co_await cluster.stop();
}

// One node would have to hold what three held within max_bytes.
Task<void> shrink_limited_table(SimCluster& cluster, const DiskState& image) {
  SimDisk store(cluster.scheduler, cluster.rng, {});
  store.crash();
  store.restart(image);
  co_await found_backed_up_ring(cluster, store, {});
  Node& node = cluster.node(0).node();
  const auto refused = co_await run_backup_job(node, BackupKind::restore, "monday");
  CHECK((!refused && refused.error().detail.contains("would remove the oldest rows of k.r")));
  CHECK_FALSE(node.catalog().schema()->table("k", "r"));
  const auto accepted = co_await run_backup_job(node, BackupKind::restore, "monday", true);
  CHECK((accepted && accepted->missing.size() == 1 && accepted->missing.front().contains("max_bytes")));
  co_await cluster.stop();
}

Task<void> delete_backups(SimWorld& world) {
  BackupGateway gateway(world);
  co_await gateway.begin();
  Node& node = gateway.driver.node();
  require_ok(co_await job_status(node, BackupKind::backup, "monday"));
  const auto deleted = co_await run_backup_job(node, BackupKind::remove, "monday");
  CHECK((deleted && deleted->notes.empty()));
  CHECK(stored_objects(gateway.store).empty());
  require_ok(co_await gateway.driver.stop());
}

// Every node uploads and prunes all the time, while machines lose power.
Task<void> schedule_under_power_cuts(SimCluster& cluster, uint64_t seed) {
  SimDisk store(cluster.scheduler, cluster.rng, {});
  std::vector<Table> tables = {backed_up_table()};
  co_await found_backed_up_ring(cluster, store, std::move(tables));
  const Clock& clock = cluster.world(0).clock;
  const auto schedule = [](Node& node) { return node.service<RemoteBackups>().schedule(usb_stick(), 2, 2); };
  require_ok(co_await cluster.ask(0, schedule));
  co_await let_pass(clock, seconds(10));
  SeededRng dice(seed);
  for (int64_t round = 0; round < 6; ++round) {
    (void)co_await cluster.query(dice.below(3), insert_row(round));
    co_await let_pass(clock, millis(static_cast<int64_t>(dice.below(3000))));
    const size_t victim = dice.below(3);
    co_await cluster.crash(victim);
    co_await let_pass(clock, millis(static_cast<int64_t>(dice.below(9000))));
    SimDisk frozen(cluster.scheduler, cluster.rng, {});
    frozen.crash();
    frozen.restart(survivor_of(store.state(), seed, {}));
    CHECK_FALSE((co_await verified_backups(cluster.world(0).env, frozen)).empty());
    co_await cluster.wake(victim, seed);
  }
  co_await let_pass(clock, seconds(30));
  for (size_t machine = 0; machine < 3; ++machine)
    CHECK(cluster.node(machine).node().service<RemoteBackups>().problems().empty());
  co_await cluster.stop();
  const size_t kept = (co_await verified_backups(cluster.world(0).env, store)).size();
  CHECK((kept == 2 || kept == 3));  // it may have stopped just before pruning
}

Task<void> back_up_without_a_node(SimCluster& cluster) {
  SimDisk store(cluster.scheduler, cluster.rng, {});
  std::vector<Table> tables = {backed_up_table()};
  co_await found_backed_up_ring(cluster, store, std::move(tables));
  co_await cluster.crash(2);
  co_await let_pass(cluster.world(0).clock, seconds(20));
  const Status taken = co_await cluster.ask(0, back_up_monday);
  CHECK((!taken && taken.error().detail.contains("it is incomplete: node " + cluster.world(2).net.address())));
  co_await cluster.wake(2, 1);
  co_await let_pass(cluster.world(0).clock, seconds(10));
  const Status restored = co_await cluster.ask(1, restore_monday);
  CHECK((!restored && restored.error().detail.contains("--incomplete")));
  require_ok(co_await cluster.ask(1, back_up_monday));  // the same command completes it
  CHECK_EQ((co_await verified_backups(cluster.world(0).env, store)).size(), 1);
  co_await cluster.stop();
}

Task<void> repair_flipped_bit(SimWorld& world) {
  BackupGateway gateway(world);
  co_await gateway.begin();
  Node& node = gateway.driver.node();
  const auto first = co_await run_backup_job(node, BackupKind::backup, "monday");
  const auto second = co_await run_backup_job(node, BackupKind::backup, "tuesday");
  MUST(first && second);
  CHECK_GT(first->counts.moved_bytes, 0);
  CHECK_EQ(second->counts.moved_bytes, 0);
  gateway.store.flip_bit(stored_objects(gateway.store).front(), 100, 1);
  for (const BackupKind kind : {BackupKind::restore, BackupKind::verify}) {
    const Status done = co_await job_status(node, kind, "monday");
    CHECK((!done && done.error().detail.contains("authentication failed")));
  }
  require_ok(co_await job_status(node, BackupKind::backup, "wednesday"));
  require_ok(co_await job_status(node, BackupKind::remove, "tuesday"));
  CHECK_EQ((co_await verified_backups(world.env, gateway.store)).size(), 2);
  require_ok(co_await gateway.driver.stop());
}

// The gateway runs for 40 of every 100 seconds that the schedule waits, and its clock is never right.
Task<void> schedule_with_wrong_clock(SimWorld& world) {
  BackupGateway gateway(world);
  world.clock.set_synchronized(false);
  co_await gateway.begin();
  require_ok(co_await gateway.backups().schedule(usb_stick(), 100, 2));
  for (int boot = 0; boot < 6; ++boot) {
    co_await let_pass(world.clock, seconds(40));
    require_ok(co_await gateway.driver.stop());
    world.clock.jump_wall(seconds((boot % 2 == 0 ? 1 : -1) * int64_t{400} * 86400));
    require_ok(co_await gateway.driver.start(1));
  }
  CHECK(gateway.last_backup().ends_with("-000003"));

  gateway.store.plan({.kind = FaultKind::no_space, .for_good = true});
  const std::function<bool()> fails = [&] { return !gateway.backups().problems().empty(); };
  co_await gateway.wait_until(fails);
  const auto verdict = co_await gateway.driver.node().service<HealthMonitor>().look();
  CHECK((verdict && std::ranges::any_of(verdict->findings,
                                        [](const Finding& f) { return f.code == std::string("backups_failing"); })));
  gateway.store.clear_faults();
  CHECK_EQ((co_await verified_backups(world.env, gateway.store)).size(), 2);
  const std::function<bool()> works = [&] { return gateway.backups().problems().empty(); };
  co_await gateway.wait_until(works);
  require_ok(co_await gateway.driver.stop());
}

Task<void> schedule_at_night(SimWorld& world) {
  BackupGateway gateway(world);
  world.clock.set_wall(Timestamp{int64_t{1'900'025'880} * 1'000'000});  // 01:58 in Berlin
  co_await gateway.begin();
  const ScheduleTime time{"02:00", "Europe/Berlin"};
  require_ok(co_await gateway.backups().schedule(usb_stick(), 86400, 3, nullptr, time));
  co_await let_pass(world.clock, seconds(60));
  CHECK(gateway.last_backup().ends_with("-000001"));
  co_await let_pass(world.clock, seconds(120));
  CHECK(gateway.last_backup().ends_with("-000002"));
  require_ok(co_await gateway.driver.stop());
  world.clock.jump_wall(seconds(int64_t{54} * 3600));
  require_ok(co_await gateway.driver.start(1));
  co_await let_pass(world.clock, seconds(120));
  CHECK(gateway.last_backup().ends_with("-000003"));
  CHECK_EQ(gateway.backups().status().schedules.front().seconds_until_due / 3600, 17);
  CHECK(gateway.backups().problems().empty());
  require_ok(co_await gateway.driver.stop());
}

Task<void> schedule_without_trusted_clock(SimWorld& world) {
  BackupGateway gateway(world);
  world.clock.set_synchronized(false);
  world.clock.set_wall(Timestamp{int64_t{1'900'025'880} * 1'000'000});  // 01:58 in Berlin
  co_await gateway.begin();
  const ScheduleTime time{"02:00", "Europe/Berlin"};
  require_ok(co_await gateway.backups().schedule(usb_stick(), 86400, 3, nullptr, time));
  co_await let_pass(world.clock, seconds(900));
  CHECK(gateway.last_backup().ends_with("-000002"));
  require_ok(co_await gateway.driver.stop());
  world.clock.jump_wall(seconds(int64_t{12} * 3600));
  require_ok(co_await gateway.driver.start(1));
  co_await let_pass(world.clock, seconds(60));
  CHECK_EQ(backups_check(gateway.backups().status(), false).text,
           "on a schedule; the latest is less than an hour old, not counting outages");
  world.clock.set_synchronized(true);
  co_await let_pass(world.clock, seconds(int64_t{12} * 3600));
  CHECK(gateway.last_backup().ends_with("-000003"));
  CHECK_EQ(backups_check(gateway.backups().status(), false).text, "on a schedule; the latest is less than an hour old");
  require_ok(co_await gateway.driver.stop());
}

Task<void> schedule_before_format_5(SimCluster& cluster) {
  cluster.node(0).options().versions.supported = FormatVersion{4};
  co_await cluster.found({});
  const Status added = co_await cluster.ask(
      0, [](Node& node) { return node.service<RemoteBackups>().schedule(usb_stick(), 86400, 1, nullptr, {"02:00"}); });
  CHECK((!added && added.error().detail.contains("--at needs format version 5")));
}

Task<void> change_waiting_schedule(SimWorld& world) {
  BackupGateway gateway(world);
  co_await gateway.begin();
  const BackupSchedule waiting{
      .id = "new", .target = usb_stick(), .every_seconds = 86400, .keep = 2, .is_requested = true};
  Catalog& catalog = gateway.driver.node().catalog();
  CatalogCommand command{catalog.schema()->version, {}};
  command.changes.emplace_back(
      SetEntry{std::string(kBackupSchedulePrefix) + waiting.id, encode_backup_schedule(waiting)});
  MUST(co_await catalog.propose(std::move(command)));
  require_ok(co_await gateway.backups().schedule(usb_stick(), 86400, 3));
  co_await let_pass(world.clock, seconds(60));
  CHECK_EQ((co_await verified_backups(world.env, gateway.store)).size(), 1);
  BackupTarget rekeyed = usb_stick();
  rekeyed.key.front() = 'n';
  require_ok(co_await gateway.backups().schedule(rekeyed, 86400, 3));
  co_await let_pass(world.clock, seconds(60));
  CHECK(gateway.last_backup().ends_with("-000002"));
  require_ok(co_await gateway.driver.stop());
}

Task<void> take_transfer_snapshot(Snapshots& snapshots) {
  std::ignore = co_await snapshots.take_as(BackupJob{}.snapshot_name(), {});
}

Task<void> snapshot_beside_schedule(SimWorld& world) {
  BackupGateway gateway(world);
  co_await gateway.begin();
  Snapshots& snapshots = gateway.driver.node().snapshots();
  TaskGroup job;
  job.spawn(take_transfer_snapshot(snapshots));
  while (!snapshots.progress()) {
    MUST(job.running() > 0);
    co_await Executor::current()->yield();
  }
  const auto taken = co_await snapshots.take("mine", {});
  CHECK_EQ(taken ? "" : taken.error().detail, "");
  co_await job.join();
  require_ok(co_await gateway.driver.stop());
}

Task<void> set_backup_job(Node& node, std::optional<Bytes> job) {
  CatalogCommand command{node.catalog().schema()->version, {}};
  command.changes.emplace_back(SetEntry{std::string(kBackupJobEntry), std::move(job)});
  MUST(co_await node.catalog().propose(std::move(command)));
}

// The job belongs to another node, so it stays in its commit until the test ends it.
Task<void> roll_up_during_restore(SimWorld& world) {
  BackupGateway gateway(world);
  co_await gateway.begin();
  Node& node = gateway.driver.node();
  co_await set_backup_job(node, encode_backup_job({.kind = BackupKind::restore, .stage = BackupJob::Stage::commit}));
  co_await gateway.client.must("CREATE TABLE k.r (id int, at timestamp, v int, PRIMARY KEY (id, at))");
  co_await gateway.client.must("INSERT INTO k.r (id, at, v) VALUES (1, 0, 1)");
  auto& rollups = node.service<Rollups>();
  const RollupWish wish{"k", "r", 60, {"sum"}, {}};
  require_ok(co_await rollups.add(wish));
  co_await let_pass(world.clock, seconds(130));
  CHECK_EQ(rollups.status().at(0).written_windows, 0);
  co_await set_backup_job(node, std::nullopt);
  co_await let_pass(world.clock, seconds(5));
  CHECK_EQ(rollups.status().at(0).written_windows, 1);
  require_ok(co_await gateway.driver.stop());
}

}  // namespace

TEST_SUITE("remote_backup_sim") {
  TEST_CASE(
      "sim: a power cut at any step of a scheduled backup and its pruning leaves a good backup, and the job "
      "continues") {
    cut_at_every_change(cut_scheduled_backup);
  }

  TEST_CASE("sim: a restore from a store continues after a power cut at any step") {
    cut_at_every_change(cut_remote_restore);
  }

  TEST_CASE("sim: every replica of a ring of another size has all rows when the restore returns") {
    const std::pair<ClusterOptions, size_t> cases[] = {{{.machines = 3, .factor = 2}, 1},
                                                       {{.machines = 1, .factor = 1}, 3},
                                                       {{.machines = 1, .factor = 3}, 3},
                                                       {{.machines = 3, .factor = 1}, 2}};
    for (const auto& [source, machines] : cases) {
      INFO(source.machines << " to " << machines << ", replication factor " << source.factor);
      DiskState image;
      run_cluster(1, source, [&image](SimCluster& cluster) { return back_up_ring(cluster, image); });
      run_cluster(2, {.machines = machines}, [&image](SimCluster& cluster) { return restore_ring(cluster, image); });
    }
  }

  TEST_CASE("sim: a restore onto another ring keeps every row of a table that was within max_bytes") {
    for (const auto& [factor, machines] : {std::pair(3u, 1u), std::pair(3u, 3u), std::pair(1u, 3u)}) {
      std::optional<DiskState> image;
      const int rows = factor == 1 ? 1150 : 480;
      const auto play = [&](SimCluster& cluster) { return move_limited_table(cluster, rows, image); };
      run_cluster(1, {.factor = factor}, play);
      run_cluster(2, {.machines = machines}, play);
    }
  }

  TEST_CASE("sim: a restore onto a smaller ring stops if max_bytes would remove rows, unless that is accepted") {
    std::optional<DiskState> image;
    run_cluster(1, {.factor = 1}, [&](SimCluster& cluster) { return move_limited_table(cluster, 1150, image); });
    run_cluster(2, {.machines = 1}, [&](SimCluster& cluster) { return shrink_limited_table(cluster, image.value()); });
  }

  TEST_CASE("sim: a lone node frees the files of a backup that it deletes") { run_sim(1, delete_backups); }

  TEST_CASE("sim: three nodes that upload and prune under power cuts never break a listed backup") {
    for (const uint64_t seed : seeds(3))
      run_cluster(seed, {}, [seed](SimCluster& cluster) { return schedule_under_power_cuts(cluster, seed); });
  }

  TEST_CASE("sim: a backup is taken at its time of day, and once when the node has been off at that time") {
    run_sim(1, schedule_at_night);
  }

  TEST_CASE(
      "sim: without a trusted clock, a new schedule keeps its first time of day, and a backup's age is a minimum") {
    run_sim(1, schedule_without_trusted_clock);
  }

  TEST_CASE("sim: a time of day needs format version 5") {
    run_cluster(1, {.machines = 1, .services = true}, schedule_before_format_5);
  }

  TEST_CASE("sim: changing a schedule does not postpone its first backup") { run_sim(1, change_waiting_schedule); }

  TEST_CASE("sim: a user's snapshot succeeds while a scheduled backup takes its own") {
    run_sim(1, snapshot_beside_schedule);
  }

  TEST_CASE("sim: a new roll-up writes no window until a restore has brought all rows") {
    run_sim(1, roll_up_during_restore);
  }

  TEST_CASE("sim: a backup without a node is marked incomplete, and repeating it completes it") {
    run_cluster(1, {}, back_up_without_a_node);
  }

  TEST_CASE("sim: unchanged files are not uploaded again, unless verification has found them corrupt") {
    run_sim(1, repair_flipped_bit);
  }

  TEST_CASE(
      "sim: a schedule keeps its pace through restarts and clock jumps, and a full destination is a health warning") {
    run_sim(1, schedule_with_wrong_clock);
  }
}

}  // namespace ringlet::sim::backup_store

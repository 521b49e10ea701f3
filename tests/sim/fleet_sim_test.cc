// Sites and their hub. RINGLET_SITES sets the size of the fleet in the first test.
#include <cstdlib>

#include "tests/sim/fleet_scene.h"

namespace ringlet::sim {
namespace {

using SiteNames = std::vector<std::string>;

Task<void> live_through_faults(FleetScene& scene, FleetBox& box) {
  for (int step = 0; step < 8; ++step) {
    co_await scene.sleep(millis(static_cast<int64_t>(scene.dice.below(2000))));
    co_await box.write();
    box.is_cut_off = scene.dice.below(4) == 0;
    if (scene.dice.below(8) != 0) continue;
    if (!box.world.clock.trusted()) box.world.clock.set_wall(Timestamp{0});
    co_await box.lose_power(scene.dice.next());
  }
  box.is_cut_off = false;
}

Task<void> shake_fleet(FleetScene& scene) {
  TaskGroup lives;
  for (const auto& box : scene.boxes) lives.spawn(live_through_faults(scene, *box));
  const size_t machine = scene.dice.below(3);
  co_await scene.sleep(seconds(2));
  co_await scene.crash_hub_node(machine);
  co_await scene.sleep(seconds(2));
  co_await scene.cluster.wake(machine, scene.dice.next());
  co_await lives.join();
  co_await settle(scene.cluster, 3);
}

Task<void> join_in_background(FleetBox& box, std::string token) {
  require_ok(co_await box.join(std::move(token), true));
}

Task<void> rebuild_hub(FleetScene& scene) {
  for (const auto& box : scene.boxes) box->is_cut_off = true;
  for (size_t machine = 0; machine < 3; ++machine) co_await scene.crash_hub_node(machine);
  for (size_t machine = 0; machine < 3; ++machine) {
    scene.cluster.lose_disk(machine);
    co_await scene.cluster.wake(machine, 0);
  }
  co_await settle(scene.cluster, 3);
  require_ok(co_await scene.node().membership().keys().rotate_authority());  // simulated keys outlive a disk
  for (const auto& box : scene.boxes) box->is_cut_off = false;
  require_ok(co_await backup_store::restore_monday(scene.node()));
}

// Suspends all machines, which costs far less than idling.
Task<void> skip_minutes(FleetScene& scene, int64_t minutes) {
  for (int64_t step = 0; step < 6 * minutes; ++step) {
    SimScheduler& scheduler = scene.cluster.scheduler;
    const Instant until = scheduler.now() + seconds(10);
    do co_await scene.sleep(millis(50));
    while (scheduler.now() < until && !scheduler.skip_idle_time(until, millis(5)));
  }
}

Task<void> life_of_a_fleet(FleetScene& scene) {
  const char* const size = std::getenv("RINGLET_SITES");
  const size_t sites = size != nullptr ? std::strtoul(size, nullptr, 10) : 4;
  CHECK_EQ(scene.node().info().memory_bytes, 256u << 20);
  std::vector<std::string> tokens;
  for (size_t i = 0; i < sites; ++i) tokens.push_back(co_await scene.invite("s" + std::to_string(10000 + i)));
  TaskGroup together;
  for (size_t i = 0; i < sites; ++i) {
    FleetBox& box = scene.new_box("s" + std::to_string(10000 + i));
    box.every_seconds = i % 3 == 2 ? 5 : 0;
    box.world.clock.set_synchronized(i % 2 == 0);
    if (i % 4 == 3) box.world.clock.set_wall(Timestamp{0});  // the other unsynchronized ones after a power cut
    together.spawn(FleetScene::start_with_a_row(box));
  }
  co_await together.join();
  for (size_t i = 0; i < sites; ++i) together.spawn(join_in_background(*scene.boxes[i], tokens[i]));
  co_await together.join();
  co_await shake_fleet(scene);
  for (const auto& box : scene.boxes) CHECK_EQ(co_await scene.missing_rows(*box), 0);

  // The CA changes while one site is away.
  FleetBox &away = *scene.boxes[0], &emptied = *scene.boxes[1];
  require_ok(co_await away.report());
  away.is_cut_off = true;
  CHECK_FALSE(co_await scene.hub().prepare_rotation());
  for (int tries = 0; tries < 60 && !co_await scene.hub().prepare_rotation(); ++tries) co_await scene.sleep(seconds(3));
  require_ok(co_await scene.node().membership().keys().rotate_authority());
  away.is_cut_off = false;
  CHECK_FALSE(co_await away.report());
  CHECK_EQ(co_await scene.subjects_of("sites_lack_ca"), SiteNames{away.name});
  co_await away.write();
  require_ok(co_await away.join(co_await scene.invite(away.name, true)));

  // The hub loses what arrived after its backup, and one site no longer has that either.
  require_ok(co_await backup_store::back_up_monday(scene.node()));
  const size_t saved = emptied.acknowledged.size();
  co_await shake_fleet(scene);
  for (const auto& box : scene.boxes) CHECK_EQ(co_await scene.missing_rows(*box), 0);
  const size_t gone = emptied.acknowledged.size() - saved;
  co_await emptied.cql.must("TRUNCATE k.t");
  co_await rebuild_hub(scene);
  CHECK(scene.hub().facts().need_review);
  co_await shake_fleet(scene);

  for (const auto& box : scene.boxes) {
    const size_t expected = box.get() == &emptied ? gone : 0;
    CHECK_EQ(co_await scene.missing_rows(*box, expected), expected);
  }
  for (int i = 0; i < 2; ++i) require_ok(co_await emptied.report());
  const auto lines = (co_await scene.hub().list()).value();
  CHECK_EQ(lines.size(), sites);
  for (const fleet::SiteLine& line : lines) {
    CHECK_MESSAGE((line.role->name == emptied.name ? line.total.lost_rows >= gone : line.total.lost_rows == 0),
                  line.role->name, " counts ", line.total.lost_rows);
    CHECK((line.nodes == 1 && line.state != fleet::SiteState::cloned && !line.lacks_ca));
  }
  require_ok(co_await scene.hub().end_review());
  CHECK_FALSE(scene.hub().facts().need_review);
}

Task<void> interrupted_joins(FleetScene& scene) {
  for (int cut = 2; cut < 12; ++cut) {
    FleetBox& box = scene.new_box("s" + std::to_string(cut));
    co_await FleetScene::start_with_a_row(box);
    box.on_traffic = [&box, cut, left = cut / 2]() mutable {
      if (--left != 0) return;
      box.is_cut_off = true;
      if (cut % 2 == 1) box.world.disk.crash();
    };
    (void)co_await box.join(co_await scene.invite(box.name), true);
    box.on_traffic = [] {};
    if (cut % 2 == 1) co_await box.lose_power(scene.dice.next());
    box.is_cut_off = false;
  }
  for (const auto& box : scene.boxes) CHECK_EQ(co_await scene.missing_rows(*box), 0);
}

Task<void> clone_and_replacement(FleetScene& scene) {
  FleetBox &box = scene.new_box("north"), &clone = scene.new_box("north");
  co_await FleetScene::start_with_a_row(box);
  const std::string token = co_await scene.invite("north");
  require_ok(co_await box.join(token));
  for (uint64_t cut = 0; cut < 3; ++cut) {
    co_await box.lose_power(cut);
    for (int i = 0; i < 2; ++i) require_ok(co_await box.report());
  }
  CHECK_EQ(co_await scene.states(), "north ok;");
  clone.world.disk.restart(survivor_of(box.world.disk.state(), 1, {}));
  co_await clone.start();
  co_await scene.sleep(seconds(40));
  CHECK_EQ(co_await scene.subjects_of("sites_cloned"), SiteNames{"north"});

  require_ok(co_await on_node(clone.node.node(), clone.client().leave()));
  CHECK_EQ((co_await clone.join(token)).error().code, Errc::unauthorized);
  require_ok(co_await clone.join(co_await scene.invite("north", true)));
  CHECK_EQ(co_await scene.states(), "north ok;");
  CHECK_FALSE(co_await box.report());
  CHECK_EQ(std::string(box.client().status().state), "rejected");
  co_await box.write();
  int requests = 0;
  box.on_traffic = [&requests] { ++requests; };
  co_await skip_minutes(scene, 20);
  box.on_traffic = [] {};
  CHECK_LT(requests, 25);  // its 120 reports would be more
}

Task<FleetBox*> joined_box(FleetScene& scene) {
  FleetBox& box = scene.new_box("north");
  co_await FleetScene::start_with_a_row(box);
  require_ok(co_await box.join(co_await scene.invite("north")));
  CHECK_EQ(co_await scene.missing_rows(box), 0);
  co_return &box;
}

Task<void> replaced_by_a_snapshot(FleetScene& scene) {
  FleetBox& box = *co_await joined_box(scene);
  CHECK(co_await scene.node().snapshots().take_as("monday", {}));
  const DiskState copy = survivor_of(scene.cluster.world(0).disk.state(), 1, {});
  co_await box.write();
  co_await skip_minutes(scene, 15);
  CHECK(co_await scene.node().service<RemoteBackups>().restore_snapshot({.snapshot = "monday", .replace = true}));
  CHECK_EQ(co_await scene.missing_rows(box), 0);

  co_await scene.crash_hub_node(0);
  scene.cluster.world(0).disk.restart(copy);
  scene.cluster.node(0).options().is_restored = true;
  co_await scene.cluster.wake(0, 0);
  CHECK_EQ(co_await scene.missing_rows(box), 0);
}

Task<void> hub_with_a_full_disk(FleetScene& scene) {
  FleetBox& box = *co_await joined_box(scene);
  require_ok(co_await box.report());
  scene.cluster.world(0).disk.set_capacity(1);
  co_await scene.sleep(seconds(180));
  co_await box.write();
  co_await scene.sleep(seconds(60));
  CHECK_EQ(co_await scene.missing_rows(box, SIZE_MAX), 1);
  CHECK((co_await scene.subjects_of("sites_silent")).empty());
  scene.cluster.world(0).disk.set_capacity(uint64_t{1} << 40);
  CHECK_EQ(co_await scene.missing_rows(box), 0);
}

Task<bool> gets_an_offer(FleetScene& scene, FleetBox& box) {
  const auto has_offer = std::make_shared<bool>();
  scene.hub().offer_update = [](auto, auto) -> Task<UpdateOffer> { co_return UpdateOffer{.text = "an update"}; };
  box.client().on_offer = [has_offer](const UpdateOffer& offer) { *has_offer = !offer.text.empty(); };
  require_ok(co_await box.report());
  co_return *has_offer;
}

Task<void> ring_from_copies(FleetScene& scene) {
  FleetBox& box = *co_await joined_box(scene);
  std::vector<DiskState> copies(3);
  for (const bool is_declared : {false, true}) {
    require_ok(co_await box.report());
    for (size_t i = 0; i < 3; ++i) copies[i] = survivor_of(scene.cluster.world(i).disk.state(), 1, {});
    co_await box.write();
    CHECK_EQ(co_await scene.missing_rows(box), 0);
    co_await scene.sleep(millis(100));
    for (size_t i = 0; i < 3; ++i) co_await scene.crash_hub_node(i);
    co_await box.stop();
    co_await box.start();
    for (size_t i = 0; i < 3; ++i) {
      scene.cluster.world(i).disk.restart(copies[i]);
      scene.cluster.node(i).options().is_restored = is_declared;
      co_await scene.cluster.wake(i, 0);
    }
    CHECK_EQ(co_await scene.missing_rows(box), 0);
    co_await scene.sleep(seconds(15));
    CHECK(scene.hub().facts().need_review);
    CHECK_FALSE(co_await gets_an_offer(scene, box));
    require_ok(co_await scene.hub().end_review());
    CHECK(co_await gets_an_offer(scene, box));
  }
}

Task<UplinkReport> uplink_of(FleetBox& box) {
  co_return (co_await on_node(box.node.node(), box.node.node().service<Uplinks>().report())).value().front().report;
}

// A lone hub comes back undeclared, and one node of a ring with --restored.
Task<void> one_node_from_a_copy(FleetScene& scene) {
  const bool is_ring = scene.cluster.size() > 1;
  FleetBox& box = *co_await joined_box(scene);
  require_ok(co_await box.report());
  const DiskState copy = survivor_of(scene.cluster.world(0).disk.state(), 1, {});
  co_await box.write();
  co_await scene.sleep(seconds(1));
  for (const bool is_copy : {true, false}) {
    const uint64_t sent = (co_await uplink_of(box)).sent_rows;
    co_await scene.crash_hub_node(0);
    if (is_copy) scene.cluster.world(0).disk.restart(copy);
    scene.cluster.node(0).options().is_restored = is_copy && is_ring;
    co_await scene.cluster.wake(0, 0);
    co_await box.write();  // its acknowledgement must not hide the loss
    co_await scene.sleep(seconds(45));
    CHECK_EQ(co_await scene.missing_rows(box), 0);
    if (is_ring || !is_copy) CHECK_EQ((co_await uplink_of(box)).sent_rows, sent + 1);
  }
}

Task<void> clones_take_turns(FleetScene& scene) {
  FleetBox &box = *co_await joined_box(scene), &clone = scene.new_box("north");
  clone.world.disk.restart(survivor_of(box.world.disk.state(), 1, {}));
  require_ok(co_await box.report());
  co_await box.stop();
  co_await clone.start();
  require_ok(co_await clone.report());
  CHECK_EQ(co_await scene.states(), "north ok;");  // so far, it has only returned to an older copy
  co_await clone.stop();
  co_await box.start();
  require_ok(co_await box.report());
  CHECK_EQ(co_await scene.states(), "north cloned;");
  require_ok(co_await box.join(co_await scene.invite("north", true)));
  CHECK_EQ(co_await scene.states(), "north ok;");
  co_await clone.start();
}

Task<void> restored_by_a_minority(FleetScene& scene) {
  FleetBox& box = *co_await joined_box(scene);
  CHECK(co_await scene.node().snapshots().take_as("monday", {}));
  co_await box.write();
  CHECK_EQ(co_await scene.missing_rows(box), 0);
  CHECK(co_await run_as_node(scene.node(), "TRUNCATE k.t"));
  for (size_t i = 1; i < 3; ++i) co_await scene.crash_hub_node(i);
  co_await scene.sleep(seconds(15));
  const auto restored =
      co_await scene.node().service<RemoteBackups>().restore_snapshot({.snapshot = "monday", .incomplete = true});
  require_ok(restored ? Status{} : fail(restored.error()));
  co_await scene.crash_hub_node(0);
  for (size_t i = 0; i < 3; ++i) co_await scene.cluster.wake(i, 0);
  CHECK_EQ(co_await scene.missing_rows(box), 0);
}

Task<void> below_the_horizon(FleetScene& scene) {
  FleetBox& box = *co_await joined_box(scene);
  CHECK(co_await run_as_node(scene.node(), "ALTER TABLE k.t WITH retention = {'max_age': '5s'}"));
  co_await box.cql.must("ALTER TABLE k.t ADD s text STATIC");
  co_await box.cql.must("INSERT INTO k.t (k, c, s) VALUES (2, 0, 'tag')");
  co_await skip_minutes(scene, 2);
  CHECK_EQ(co_await scene.states(), "north ok;");
  const uint64_t sent = (co_await uplink_of(box)).sent_rows;
  co_await box.cql.must(
      "BEGIN BATCH INSERT INTO k.t (k, c, v) VALUES (2, 1, 1) USING TIMESTAMP 5; "
      "INSERT INTO k.t (k, c, s) VALUES (2, 2, 'tag'); APPLY BATCH");
  co_await scene.sleep(seconds(1));
  const UplinkReport report = co_await uplink_of(box);
  CHECK_EQ(report.losses.rows, 1);
  CHECK_EQ(report.sent_rows, sent + 1);
  const auto tags = co_await run_as_node(scene.node(), "SELECT s FROM k.t WHERE site = 'north' AND k = 2");
  CHECK_EQ(tags.value(), std::vector<Bytes>{"tag"});
  require_ok(co_await box.report());
  CHECK_EQ(co_await scene.subjects_of("sites_unhealthy"), SiteNames{"north"});
}

Task<void> silence_and_refusals(FleetScene& scene) {
  for (const char* name : {"a", "b", "c"}) {
    FleetBox& box = scene.new_box(name);
    co_await FleetScene::start_with_a_row(box);
    require_ok(co_await box.join(co_await scene.invite(name)));
    box.is_cut_off = box.name != "a";
  }
  co_await skip_minutes(scene, 1);
  CHECK_EQ(co_await scene.states(), "b silent;c silent;a ok;");
  CHECK_EQ(co_await scene.subjects_of("sites_silent"), (SiteNames{"b", "c"}));

  const std::string token = co_await scene.invite("a", true);
  scene.cluster.world(0).clock.jump_wall(seconds(3601));
  CHECK_EQ((co_await scene.boxes[0]->join(token)).error().code, Errc::unauthorized);
  CHECK(co_await scene.boxes[0]->report());

  int accepted = 0;
  while (accepted < 200 && co_await scene.boxes[0]->report()) ++accepted;
  CHECK_LT(accepted, 200);

  FleetBox& old = scene.new_box("old");
  old.node.options().versions.supported = FormatVersion{2};
  co_await old.start();
  CHECK((co_await old.join(token)).error().detail.contains("ring finalize"));
  const auto invited = co_await on_node(old.node.node(), old.node.node().service<fleet::Hub>().invite({}));
  CHECK(invited.error().detail.contains("ring finalize"));
}

// Each row has 16 KB that do not compress.
Task<void> write_large(FleetScene& scene, FleetBox& box, int rows) {
  for (; rows > 0; --rows) {
    Bytes noise;
    while (noise.size() < 16'000) ByteWriter(noise).big(scene.dice.next());
    co_await box.cql.must("INSERT INTO k.t (k, c, b) VALUES (1, " + std::to_string(++box.written) + ", 0x" +
                          to_hex(noise) + ")");
    box.acknowledged.insert(box.written);
  }
}

Task<void> daily_limit_and_power_cut(FleetScene& scene) {
  FleetBox& box = *co_await joined_box(scene);
  co_await box.cql.must("ALTER TABLE k.t ADD b blob");
  require_ok(co_await scene.hub().set_limits("north", {10'000}));
  co_await write_large(scene, box, 1);
  co_await scene.sleep(seconds(10));
  co_await scene.crash_hub_node(0);
  co_await scene.cluster.wake(0, 0);
  co_await box.write();
  co_await scene.sleep(seconds(10));
  const UplinkReport report = co_await uplink_of(box);
  CHECK((report.failing_rows == 1 && !report.has_suspect_rows));
  require_ok(co_await scene.hub().set_limits("north", {20'000}));
  CHECK_EQ(co_await scene.missing_rows(box), 0);
}

// In a ring, the two sites write through different nodes.
Task<void> flood_beside_a_quiet_site(FleetScene& scene) {
  FleetBox &loud = scene.new_box("loud"), &quiet = scene.new_box("quiet");
  for (FleetBox* box : {&loud, &quiet}) {
    co_await FleetScene::start_with_a_row(*box);
    co_await box->cql.must("ALTER TABLE k.t ADD b blob");
    require_ok(co_await box->join(co_await scene.invite(box->name)));
    CHECK_EQ(co_await scene.missing_rows(*box), 0);
  }
  CHECK(co_await run_as_node(scene.node(), "ALTER TABLE k.t WITH retention = {'max_bytes': '1M'}"));
  co_await write_large(scene, quiet, 10);
  co_await scene.sleep(seconds(12));
  co_await write_large(scene, loud, 100);
  co_await scene.sleep(seconds(20));
  CHECK_EQ(co_await scene.missing_rows(quiet, SIZE_MAX), 0);
  CHECK_EQ(co_await scene.subjects_of("sites_unhealthy"), SiteNames{"loud"});
  const auto lines = (co_await scene.hub().list()).value();
  CHECK(std::ranges::any_of(lines[0].total.findings,
                            [](const auto& one) { return one.title.contains("max_bytes of k.t"); }));

  const size_t waiting = co_await scene.missing_rows(loud, SIZE_MAX);
  co_await scene.crash_hub_node(0);
  co_await scene.cluster.wake(0, 0);
  co_await scene.sleep(seconds(65));
  CHECK_EQ(co_await scene.missing_rows(loud, SIZE_MAX), waiting);
  co_await write_large(scene, quiet, 3);
  CHECK_LT(co_await scene.missing_rows(loud, waiting - 1), waiting);
  CHECK(co_await run_as_node(scene.node(), "ALTER TABLE k.t WITH retention = {'max_bytes': '16M'}"));
  for (const FleetBox* box : {&loud, &quiet}) CHECK_EQ(co_await scene.missing_rows(*box), 0);
}

}  // namespace

TEST_CASE("sim: fleet: every acknowledged row arrives or is counted, through faults, a new CA and a rebuilt hub") {
  for (const uint64_t seed : seeds(1)) run_fleet(seed, 3, life_of_a_fleet);
}
TEST_CASE("sim: fleet: a join continues by itself after a lost request, a lost answer or a power cut") {
  run_fleet(1, 1, interrupted_joins);
}
TEST_CASE("sim: fleet: a site's flood waits, across a power cut, instead of evicting another site's rows") {
  for (const size_t nodes : {1, 3}) run_fleet(1, nodes, flood_beside_a_quiet_site);
}
TEST_CASE("sim: fleet: a cloned card is detected, a power cut is not, and a replaced box backs off") {
  run_fleet(1, 1, clone_and_replacement);
}
TEST_CASE("sim: fleet: a hub that returns to a snapshot or an older directory gets the later rows again") {
  run_fleet(1, 1, replaced_by_a_snapshot);
}
TEST_CASE("sim: fleet: a whole ring of older directories gets the later rows again, with or without --restored") {
  for (const uint64_t seed : seeds(1)) run_fleet(seed, 3, ring_from_copies);
}
TEST_CASE("sim: fleet: a restore without a majority is announced later, also after a power cut") {
  for (const uint64_t seed : seeds(1)) run_fleet(seed, 3, restored_by_a_minority);
}
TEST_CASE("sim: fleet: a site resends to a copy made after its last report, but not to a hub that has its rows") {
  for (const size_t nodes : {1, 3}) run_fleet(1, nodes, one_node_from_a_copy);
}
TEST_CASE("sim: fleet: a hub with a full disk lists no site as silent, and gets the rows later") {
  run_fleet(1, 1, hub_with_a_full_disk);
}
TEST_CASE("sim: fleet: cloned cards that take turns are detected") { run_fleet(1, 1, clones_take_turns); }
TEST_CASE("sim: fleet: a site's daily limit outlasts the hub's power cut") {
  run_fleet(1, 1, daily_limit_and_power_cut);
}
TEST_CASE("sim: fleet: rows below the hub's retention horizon count as lost, and tags that it removed return") {
  run_fleet(1, 1, below_the_horizon);
}
TEST_CASE("sim: fleet: silent sites are named, and an expired token or an old format changes nothing") {
  run_fleet(1, 1, silence_and_refusals);
}

}  // namespace ringlet::sim

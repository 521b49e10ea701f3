// The alerts that a hub raises for the rows of a site, through outages, restarts and wrong clocks.
#include "tests/sim/excursion_model.h"
#include "tests/sim/fleet_scene.h"

namespace ringlet::sim {
namespace {

struct HubAlerts {
  static constexpr int kWarm = ExcursionModel::kWarm, kCold = ExcursionModel::kCold;

  Task<void> begin() {
    receiver.connect(scene.cluster);
    co_await scene.start();
    co_await box.start();
    co_await box.cql.make({"CREATE TABLE k.f (s text, at timestamp, v bigint, PRIMARY KEY (s, at))"});
    MUST(co_await run_as_node(
        scene.node(),
        "CREATE KEYSPACE IF NOT EXISTS k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': " +
            std::to_string(scene.cluster.size()) + "}"));
    MUST(co_await run_as_node(
        scene.node(), "CREATE TABLE k.f (site text, s text, at timestamp, v double, PRIMARY KEY ((site, s), at))"));
    require_ok(co_await service().add_destination({.name = "ops", .url = "http://localhost"}, false));
  }
  alerts::Alerts& service() { return scene.node().service<alerts::Alerts>(); }
  Task<void> watch(int64_t for_ms) {
    require_ok(co_await service().add_rule(ExcursionModel(for_ms).rule("k", 20'000), true));
  }
  Task<void> join() {
    require_ok(co_await box.join(co_await scene.invite("north")));
    co_await scene.sleep(seconds(2));
  }
  int64_t now() const { return box.world.clock.wall().raw / 1000; }
  Task<void> write(std::string sensor, int value, int64_t pause = 1, int64_t age_ms = 0) {
    MUST(co_await box.run("INSERT INTO k.f (s, at, v) VALUES ('" + sensor + "', " + std::to_string(now() - age_ms) +
                          ", " + std::to_string(value) + ")"));
    co_await scene.sleep(seconds(pause));
  }
  Task<void> restart_hub_node(size_t machine) {
    co_await scene.crash_hub_node(machine);
    co_await scene.cluster.wake(machine, scene.dice.next());
  }
  // Waits, and compares the changes since the last call, sensor by sensor.
  Task<void> expect(std::string changes, int64_t time, int line = __builtin_LINE()) {
    co_await scene.sleep(seconds(time));
    std::map<std::string, std::string> by_sensor;
    for (const ReceivedChange& change : std::exchange(receiver.changes, {}))
      by_sensor[change.series] += alerts::tags_of(change.series)["s"] + ' ' + change.shown_state() + ';';
    std::string text;
    for (const auto& [sensor, its_changes] : by_sensor) text += its_changes;
    CHECK_MESSAGE(text == changes, "line " << line);
  }

  FleetScene& scene;
  FleetBox& box = scene.new_box("north");
  AlertReceiver receiver{};
};

void run_hub_alerts(uint32_t machines, size_t seed_count, Task<void> (*story)(HubAlerts&)) {
  for (const uint64_t seed : seeds(seed_count))
    run_cluster(seed, {.machines = machines, .factor = machines}, [&](SimCluster& cluster) -> Task<void> {
      FleetScene scene{cluster, SeededRng(seed)};
      HubAlerts hub{scene};
      co_await hub.begin();
      co_await story(hub);
      co_await scene.stop();
      co_await cluster.stop();
    });
}

Task<void> doors_in_rounds(HubAlerts& h) {
  h.box.every_seconds = 60;
  co_await h.watch(15'000);
  co_await h.join();
  for (int opening = 0; opening < 12; ++opening) {
    co_await h.write("door", h.kWarm, 9);
    co_await h.write("door", h.kCold);
  }
  co_await h.expect("", 60);
  co_await h.write("door", h.kWarm);
  co_await h.expect("door firing;", 130);
}

Task<void> overdue_site(HubAlerts& h) {
  co_await h.watch(15'000);
  co_await h.join();
  co_await h.write("brief", h.kWarm);
  co_await h.write("long", h.kWarm, 5);
  h.box.is_cut_off = true;
  co_await h.write("brief", h.kCold);
  co_await h.expect("", 20);
  co_await h.expect("brief unconfirmed firing;long unconfirmed firing;", 30);
  co_await h.restart_hub_node(0);
  h.box.is_cut_off = false;
  co_await h.expect("brief unconfirmed resolved;long firing;", 90);
}

Task<void> hours_overdue(HubAlerts& h) {
  co_await h.watch(15'000);
  co_await h.join();
  co_await h.write("a", h.kWarm, 5);
  h.box.is_cut_off = true;
  co_await h.expect("a unconfirmed firing;", 4000);
  co_await h.write("a", h.kCold);
  h.box.is_cut_off = false;
  co_await h.expect("a firing;a resolved;", 100);
}

Task<void> backlog_and_history(HubAlerts& h) {
  co_await h.watch(0);
  co_await h.write("copied", h.kWarm);
  co_await h.join();
  co_await h.write("a", h.kCold);
  co_await h.expect("", 6);
  h.box.is_cut_off = true;
  co_await h.write("a", h.kWarm);
  co_await h.write("b", h.kWarm);
  co_await h.write("a", h.kCold, 30);
  co_await h.write("imported", h.kWarm, 1, 25'000);
  h.box.is_cut_off = false;
  co_await h.expect("a past firing;a past resolved;b firing;", 70);
  const alerts::Overview overview = co_await h.service().overview();
  CHECK_EQ(overview.rules.at(0).skipped_rows, 1);
  co_await h.restart_hub_node(0);
  require_ok(co_await on_node(h.box.node.node(), h.box.node.node().service<Uplinks>().copy(fleet::kHubUplink)));
  co_await h.expect("", 25);
  CHECK_EQ(h.receiver.duplicates, 0);
}

Task<void> site_behind(HubAlerts& h) {
  h.scene.cluster.world(0).clock.jump_wall(seconds(10'800));
  co_await h.watch(10'000);
  co_await h.join();
  co_await h.write("a", h.kWarm, 6);
  co_await h.write("a", h.kCold);
  co_await h.write("b", h.kWarm);
  co_await h.expect("b firing;", 20);
}

Task<void> silence_in_rounds(HubAlerts& h) {
  h.box.every_seconds = 60;
  alerts::Rule rule = ExcursionModel(15'000).rule("k", 20'000);
  rule.kind = alerts::RuleKind::silent;
  require_ok(co_await h.service().add_rule(rule, true));
  co_await h.join();
  co_await h.write("dead", h.kCold);
  for (int row = 0; row < 30; ++row) co_await h.write("alive", h.kCold, 5);
  co_await h.expect("dead firing;", 0);
}

Task<void> death_during_outage(HubAlerts& h) {
  alerts::Rule rule = ExcursionModel(30'000).rule("k", 600'000);
  rule.kind = alerts::RuleKind::silent;
  require_ok(co_await h.service().add_rule(rule, true));
  co_await h.join();
  for (int row = 0; row < 30; ++row) {
    h.box.is_cut_off = row >= 3;
    if (row < 6) co_await h.write("dead", h.kCold, 0);
    co_await h.write("alive", h.kCold, 5);
  }
  co_await h.expect("alive unconfirmed firing;dead unconfirmed firing;", 0);
  h.box.is_cut_off = false;
  for (int row = 0; row < 30; ++row) co_await h.write("alive", h.kCold, 5);
  co_await h.expect("alive resolved;", 0);
  co_await h.write("dead", h.kCold);
  co_await h.expect("dead resolved;", 10);
}

Task<void> overwritten_row(HubAlerts& h) {
  co_await h.watch(0);
  co_await h.join();
  const int64_t time = h.now();
  co_await h.write("a", h.kCold, 10);
  co_await h.write("a", h.kWarm, 1, h.now() - time);
  co_await h.expect("a firing;", 10);
}

Task<void> probe_behind_other_fields(HubAlerts& h) {
  alerts::Rule rule = ExcursionModel(20'000).rule("k", 60'000);
  rule.kind = alerts::RuleKind::silent;
  require_ok(co_await h.service().add_rule(rule, true));
  co_await h.join();
  for (int row = 0; row < 12; ++row) {
    MUST(co_await h.box.run("INSERT INTO k.f (s, at) VALUES ('a', " + std::to_string(h.now()) + ")"));
    co_await h.write("a", h.kCold, 5, 15'000);
  }
  co_await h.expect("", 0);
  co_await h.expect("a firing;", 40);
}

Task<void> booleans_beside_numbers(HubAlerts& h) {
  MUST(co_await run_as_node(h.scene.node(), R"(ALTER TABLE k.f ADD "v::boolean" boolean)"));
  alerts::Rule rule = ExcursionModel(0).rule("k", 20'000);
  rule.kind = alerts::RuleKind::equals;
  rule.limit = 0;
  rule.text = "true";
  require_ok(co_await h.service().add_rule(rule, true));
  co_await h.join();
  for (const int value : {0, 1, 0, 7}) co_await h.write("a", value);
  co_await h.expect("a firing;a resolved;", 10);
}

Task<void> short_jump_of_a_site(HubAlerts& h) {
  SimClock& clock = h.box.world.clock;
  const TimeService& time = h.box.node.node().time();
  clock.set_synchronized(false);
  co_await h.watch(0);
  CHECK_FALSE(time.is_trusted());
  co_await h.join();
  CHECK(time.is_trusted());
  clock.jump_wall(seconds(10'800));
  CHECK_FALSE(time.is_trusted());
  co_await h.write("jumped", h.kCold, 2);
  clock.jump_wall(seconds(-10'800));
  co_await h.scene.sleep(seconds(2));
  co_await h.write("a", h.kWarm);
  co_await h.expect("a firing;", 20);
  h.scene.cluster.world(0).clock.set_synchronized(false);
  require_ok(co_await h.box.report());
  CHECK_FALSE(time.is_trusted());
}

Task<void> hub_in_trouble(HubAlerts& h) {
  std::array models{ExcursionModel(0), ExcursionModel(12'000)};
  SeededRng& dice = h.scene.dice;
  h.box.every_seconds = 15 * dice.below(2);
  for (const int64_t for_ms : {0, 12'000}) co_await h.watch(for_ms);
  co_await h.join();
  for (int round = 0; round < 5; ++round) {
    const size_t victim = dice.below(h.scene.cluster.size());
    SimDisk& disk = h.scene.cluster.world(victim).disk;
    const uint64_t trouble = dice.below(3);
    h.box.is_cut_off = trouble == 0;
    if (trouble == 1) disk.plan({.kind = FaultKind::no_space, .for_good = true});
    for (int row = 0; row < 8; ++row) {
      const std::string sensor = std::to_string(dice.below(3));
      const int value = dice.below(2) == 0 ? h.kWarm : h.kCold;
      for (ExcursionModel& model : models) model.add(sensor, h.now(), value, h.now() + 100);
      co_await h.write(sensor, value, 1 + static_cast<int64_t>(dice.below(6)));
    }
    disk.clear_faults();
    if (trouble == 2) co_await h.restart_hub_node(victim);
  }
  h.box.is_cut_off = false;
  for (const ExcursionModel& model : models) {
    for (int tries = 0; tries < 150 && !model.missed(h.receiver).empty(); ++tries) co_await h.scene.sleep(seconds(5));
    CHECK_EQ(model.missed(h.receiver), "");
    CHECK_EQ(model.invented(h.receiver), "");
  }
}

}  // namespace

TEST_SUITE("hub_alerts_sim") {
  TEST_CASE("sim: at a hub, a value holds only as far as its site has delivered") {
    run_hub_alerts(1, 1, doors_in_rounds);
  }
  TEST_CASE("sim: the breach of an overdue site fires as unconfirmed, and is settled when the site returns") {
    run_hub_alerts(1, 1, overdue_site);
    run_hub_alerts(1, 1, hours_overdue);
  }
  TEST_CASE("sim: a hub reports the excursions of a backlog once, and none of a copy or an import") {
    run_hub_alerts(1, 1, backlog_and_history);
    run_hub_alerts(3, 1, backlog_and_history);
  }
  TEST_CASE("sim: a hub measures by the clock of a site that is three hours behind") {
    run_hub_alerts(1, 1, site_behind);
  }
  TEST_CASE("sim: a site trusts a clock that agrees with its hub's, so a short jump does not cut it off") {
    run_hub_alerts(1, 1, short_jump_of_a_site);
  }
  TEST_CASE("sim: a hub does not take the pause between a site's rounds for silence") {
    run_hub_alerts(1, 1, silence_in_rounds);
  }
  TEST_CASE("sim: the backlog of a sensor that died during an outage does not end its silence") {
    run_hub_alerts(1, 1, death_during_outage);
  }
  TEST_CASE("sim: a breach that overwrites the newest row fires") { run_hub_alerts(1, 1, overwritten_row); }
  TEST_CASE("sim: a probe whose values arrive behind other fields is not silent") {
    run_hub_alerts(1, 1, probe_behind_other_fields);
  }
  TEST_CASE("sim: a rule for a boolean takes 1 and 0 in a field of both types") {
    run_hub_alerts(1, 1, booleans_beside_numbers);
  }
  TEST_CASE("sim: a hub confirms exactly the true excursions through outages, full disks and power cuts") {
    run_hub_alerts(1, 4, hub_in_trouble);
    run_hub_alerts(3, 1, hub_in_trouble);
  }
}

}  // namespace ringlet::sim

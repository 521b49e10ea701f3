// The alerts that a hub raises for the rows of a site, through outages, restarts and wrong clocks.
#include "core/features/rollup/rollups.h"
#include "tests/sim/hub_alerts_scene.h"

namespace ringlet::sim {
namespace {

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

Task<void> site_before_active_hours(HubAlerts& h) {
  const int64_t begins_ms = (h.now() / 60'000 + 2) * 60'000;
  alerts::Rule rule = ExcursionModel(0).rule("k", 600'000);
  rule.hours = hours_from(begins_ms, "");
  require_ok(co_await h.service().add_rule(rule, false));
  co_await h.join();
  co_await h.write("ended", h.kWarm);
  co_await h.write("lasting", h.kWarm);
  co_await h.scene.sleep(millis(begins_ms - h.now() - 2000));
  h.box.is_cut_off = true;
  co_await h.write("ended", h.kCold);
  co_await h.expect("", 6);
  h.box.is_cut_off = false;
  co_await h.expect("lasting firing;", 90);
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

Task<void> site_steps_back(HubAlerts& h) {
  co_await h.watch(12'000);
  co_await h.join();
  co_await h.write("door", h.kWarm, 5);
  h.box.world.clock.jump_wall(seconds(-10'800));
  co_await h.expect("door firing;", 40);
}

Task<void> restored_hub(HubAlerts& h) {
  co_await h.watch(0);
  co_await h.write("copied", h.kWarm);
  co_await h.join();
  co_await h.write("open", h.kCold, 15);
  const DiskState copy = survivor_of(h.scene.cluster.world(0).disk.state(), 1, {});
  co_await h.write("open", h.kWarm);
  co_await h.write("closed", h.kWarm);
  co_await h.write("closed", h.kCold);
  co_await h.write("imported", h.kWarm, 1, 25'000);
  co_await h.expect("closed firing;closed resolved;open firing;", 40);
  co_await h.scene.crash_hub_node(0);
  h.scene.cluster.world(0).disk.restart(copy);
  co_await h.scene.cluster.wake(0, 0);
  co_await h.scene.sleep(seconds(60));
  std::string firing;
  for (const alerts::Change& change : (co_await h.service().overview()).firing) firing += change.series + ';';
  CHECK_EQ(firing, "s=open,site=north;");
  CHECK_EQ(h.receiver.duplicates, 1);  // the receiver has had that key, and gets no other
  co_await h.expect("", 0);
}

Task<void> removed_roll_up(HubAlerts& h) {
  co_await h.join();
  Rollups& rollups = h.scene.node().service<Rollups>();
  require_ok(co_await rollups.add({.keyspace = "k", .table = "f", .every_seconds = 10, .keep = {"sum"}}));
  alerts::Rule low = ExcursionModel(0).rule("k", 60'000);
  low.kind = alerts::RuleKind::below;
  low.table = "f_10s";
  low.column = "v_sum";
  low.limit = 8;
  require_ok(co_await h.service().add_rule(low, true));
  co_await h.scene.sleep(millis(10'100 - (h.now() % 10'000)));
  co_await h.write("a", 2, 3);
  h.box.is_cut_off = true;
  co_await h.write("a", 8);
  co_await h.expect("", 12);
  require_ok(co_await rollups.remove("k", "f_10s"));
  h.box.is_cut_off = false;
  co_await h.expect("", 150);
}

Task<void> roll_up_at_a_hub(HubAlerts& h) {
  co_await h.join();
  require_ok(co_await h.scene.node().service<Rollups>().add(
      {.keyspace = "k", .table = "f", .every_seconds = 10, .keep = {"sum"}}));
  alerts::Rule low = ExcursionModel(0).rule("k", 20'000);
  low.kind = alerts::RuleKind::below;
  low.table = "f_10s";
  low.column = "v_sum";
  low.limit = 8;
  require_ok(co_await h.service().add_rule(low, true));
  const auto next_window = [&h] { return h.scene.sleep(millis(10'100 - h.now() % 10'000)); };
  co_await next_window();
  co_await h.write("a", 2, 3);
  h.box.is_cut_off = true;
  co_await h.write("a", 8);
  co_await h.expect("", 15);
  h.box.is_cut_off = false;
  co_await h.expect("", 150);

  co_await next_window();
  co_await h.write("a", 2, 3);
  h.box.is_cut_off = true;
  co_await h.write("a", 8);
  for (const int sum : {1, 9}) {
    co_await next_window();
    co_await h.write("b", sum);
  }
  co_await h.expect("a unconfirmed firing;", 150);
  h.box.is_cut_off = false;
  co_await h.expect("a unconfirmed resolved;b past firing;b past resolved;", 200);
}

// The box is a regional hub with two stores.
Task<void> hub_above_a_hub(HubAlerts& h) {
  Node& region = h.box.node.node();
  require_ok(co_await on_node(region, propose_with_retry(region.catalog(), [](const Schema& schema) {
                                return CatalogCommand{schema.version, {PutRole{{RoleId{1}, "admin", true, true}}}};
                              })));
  co_await h.join();
  std::array stores{&h.scene.new_box("east"), &h.scene.new_box("west")};
  const auto write = [&h](FleetBox& store, int value) -> Task<void> {
    MUST(co_await store.run("INSERT INTO k.g (s, at, v) VALUES ('" + store.name + "', " + std::to_string(h.now()) +
                            ", " + std::to_string(value) + ")"));
  };
  for (FleetBox* store : stores) {
    store->node.enable_services().dial_uplink = hub_dialer(
        {[store, &h] { return store->is_cut_off || !h.box.up ? nullptr : &h.box.node.node(); }, h.box.clients});
    co_await store->start();
    co_await store->cql.make({"CREATE TABLE k.g (s text, at timestamp, v bigint, PRIMARY KEY (s, at))"});
    const auto token = co_await on_node(
        region, region.service<fleet::Hub>().invite({.token = {store->name, "", {{"region"}}, {"k"}, {}}}));
    require_ok(co_await store->join(token.value()));
    co_await write(*store, h.kCold);
  }
  co_await h.scene.sleep(seconds(30));
  alerts::Rule rule = ExcursionModel(15'000).rule("k", 600'000);
  rule.table = "g";
  require_ok(co_await h.service().add_rule(rule, true));
  FleetBox &east = *stores[0], &west = *stores[1];
  co_await write(east, h.kCold);
  co_await h.expect("", 30);

  co_await write(east, h.kWarm);
  co_await h.scene.sleep(seconds(3));
  east.is_cut_off = true;
  co_await write(east, h.kCold);
  co_await h.expect("", 18);
  east.is_cut_off = false;
  co_await h.expect("", 90);
  co_await write(east, h.kWarm);
  co_await h.expect("east firing;", 60);

  // After its start, the region does not know yet that the top has a rule.
  co_await write(west, h.kWarm);
  co_await h.scene.sleep(seconds(3));
  west.is_cut_off = true;
  co_await write(west, h.kCold);
  co_await h.scene.sleep(seconds(13));
  co_await h.box.lose_power(1);
  co_await h.expect("", 10);
  west.is_cut_off = false;
  co_await h.expect("west unconfirmed firing;west unconfirmed resolved;", 90);

  // A dead store neither delays the other's excursion nor casts doubt on it.
  east.is_cut_off = true;
  co_await h.scene.sleep(seconds(120));
  co_await write(west, h.kWarm);
  co_await h.scene.sleep(seconds(20));
  co_await write(west, h.kCold);
  co_await h.scene.sleep(seconds(90));
  co_await h.expect("west firing;west resolved;", 0);
  east.is_cut_off = false;
  co_await h.expect("", 200);
  for (FleetBox* store : stores) co_await store->stop();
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
  TEST_CASE("sim: when active hours begin, a hub waits for the rows that a site wrote before") {
    run_hub_alerts(1, 1, site_before_active_hours);
  }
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
  TEST_CASE("sim: a site's clock that steps back does not stall a pending breach at the hub") {
    run_hub_alerts(1, 1, site_steps_back);
  }
  TEST_CASE("sim: a restored hub fires the breach that still lasts, and no other") {
    run_hub_alerts(1, 1, restored_hub);
  }
  TEST_CASE("sim: a hub evaluates a window of its roll-up when it is complete, or as unconfirmed") {
    run_hub_alerts(1, 1, roll_up_at_a_hub);
  }
  TEST_CASE("sim: the partial window that a removed roll-up leaves raises no alert") {
    run_hub_alerts(1, 1, removed_roll_up);
  }
  TEST_CASE("sim: a hub above a hub confirms a breach only as far as the stores have delivered") {
    run_hub_alerts(1, 1, hub_above_a_hub);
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

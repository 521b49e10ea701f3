// Alerts for readings that are held up by a broker, a wrong clock or a disk: at a site, and at its hub.
#include "core/features/ingest/service/held_source.h"
#include "core/features/ingest/service/mqtt_ingest.h"
#include "core/features/ingest/sources/source.h"
#include "tests/sim/hub_alerts_scene.h"
#include "tests/sim/sim_broker.h"

namespace ringlet::sim {
namespace {

constexpr int kDoorOpen = 1, kDoorClosed = 0;
constexpr int64_t kDoorHourMillis = 3'600'000;

// The site takes the topics d/NAME into k.m, from a broker and from its own listener.
struct DoorSite {
  Node& node() { return h.box.node.node(); }
  template <class T>
  Task<void> must(Task<T> work) {
    const T done = co_await on_node(node(), std::move(work));
    require_ok(done ? Status{} : fail(done.error()));
  }
  Task<void> begin() {
    co_await h.box.stop();
    at_site.connect(h.box.node, h.box.world);
    broker.serve(h.box.node, h.box.world, 0);
    ingest::BrokerClient& client = h.box.node.enable_services().broker_client;
    client = [connect = client](Node& node, ingest::HeldSource& held) {
      return held.source.name == "dead" ? never_connect(held) : connect(node, held);
    };
    co_await h.box.start();
    co_await must(node().service<alerts::Alerts>().add_destination({.name = "ops", .url = "http://localhost"}, false));
    co_await must(
        node().service<ingest::MqttIngest>().add_rule({.filter = "d/{s}", .keyspace = "k", .table = "m"}, {}, {}));
    co_await h.join();
    co_await listen("first", kDoorClosed);
    co_await wait(15);
  }
  static Task<void> never_connect(ingest::HeldSource& held) {
    while (!held.is_ending) co_await held.changed.wait();
  }
  Task<void> add_source(std::string name = "plant") {
    EntryPlan plan = [&name](const Schema&, const CatalogEntries& entries) {
      return ingest::plan_source(entries, name, {{name, 1883}}, 1);
    };
    co_await must(change_entry(node().catalog(), "a source", std::move(plan)));
    co_await wait(8);
  }
  Task<void> watch(int64_t for_ms, alerts::RuleKind kind = alerts::RuleKind::above, int64_t late_ms = kDoorHourMillis) {
    alerts::Rule rule{.name = "door",
                      .kind = kind,
                      .to = {"ops"},
                      .keyspace = "k",
                      .table = "m",
                      .column = "value",
                      .for_ms = for_ms,
                      .every_ms = 2000};
    rule.late_ms = late_ms;
    co_await must(node().service<alerts::Alerts>().add_rule(rule, true));
    require_ok(co_await h.service().add_rule(rule, true));
    co_await wait(3);
  }
  Task<void> wait(int64_t time) { return h.scene.sleep(seconds(time)); }
  std::string payload(int value, int64_t age_ms) const {
    return R"({"value": )" + std::to_string(value) + R"(, "time": )" + std::to_string(h.now() - age_ms) + "}";
  }
  void publish(const std::string& door, int value, int64_t age_ms = 0) {
    broker.publish("d/" + door, payload(value, age_ms));
  }
  Task<void> listen(std::string door, int value, int64_t age_ms = 0) {
    std::vector<ingest::Message> messages(1);
    messages[0].topic = "d/" + door;
    messages[0].payload = payload(value, age_ms);
    messages[0].arrival_ns = h.now() * 1'000'000;
    const ingest::Publisher publisher{{.protocol = ingest::Protocol::mqtt}, "device"};
    size_t done = 0;
    co_await must(node().service<ingest::MqttIngest>().store(messages, publisher, done));
  }
  Task<void> insert(std::string door, int value, int64_t age_ms) {
    MUST(co_await h.box.run("INSERT INTO k.m (s, time, nanos, value) VALUES ('" + door + "', " +
                            std::to_string(h.now() - age_ms) + ", 0, " + std::to_string(value) + ")"));
  }
  void cut_broker() {
    broker.unreachable_from = {0};
    broker.cut_connections();
  }
  // Waits, and compares the site's changes since the last call, door by door.
  Task<void> expect(std::string changes, int64_t time, int line = __builtin_LINE()) {
    co_await wait(time);
    std::map<std::string, std::string> by_door;
    for (const ReceivedChange& change : std::exchange(at_site.changes, {}))
      by_door[change.series] += change.series.substr(change.series.find('=') + 1) + ' ' + change.shown_state() + ';';
    std::string text;
    for (const auto& [door, its_changes] : by_door) text += its_changes;
    CHECK_MESSAGE(text == changes, "line " << line);
  }
  Task<void> expect_at_both(std::string changes, int64_t time, int line = __builtin_LINE()) {
    co_await expect(changes, time, line);
    co_await h.expect(changes, 0, line);
  }
  Task<std::string> skip_finding() {
    const Verdict verdict = (co_await on_node(node(), node().service<HealthMonitor>().look())).value();
    const auto found = std::ranges::find(verdict.findings, "alerts_skip_rows", &Finding::code);
    co_return found == verdict.findings.end() ? "" : found->means;
  }

  HubAlerts& h;
  SimBroker broker{1};
  AlertReceiver at_site{};
};

template <Task<void> (*Story)(DoorSite&)>
Task<void> at_door_site(HubAlerts& h) {
  DoorSite site{h};
  co_await site.begin();
  co_await Story(site);
  co_await h.box.stop();  // before its broker
}

Task<void> queue_of_hours(DoorSite& s) {
  co_await s.add_source();
  co_await s.watch(15'000);
  co_await s.h.box.stop();
  s.publish("brief", kDoorOpen, 3 * kDoorHourMillis);
  s.publish("brief", kDoorClosed, 3 * kDoorHourMillis - 3000);
  s.publish("long", kDoorOpen, 3 * kDoorHourMillis);
  s.publish("long", kDoorClosed, 2 * kDoorHourMillis);
  s.publish("open", kDoorOpen, 2 * kDoorHourMillis);
  co_await s.h.box.start();
  co_await s.insert("imported", kDoorOpen, 2 * kDoorHourMillis);
  co_await s.expect_at_both("long past firing;long past resolved;open firing;", 100);
  co_await s.h.box.lose_power(1);
  co_await s.h.restart_hub_node(0);
  co_await s.expect_at_both("", 60);
  CHECK_EQ(s.at_site.duplicates + s.h.receiver.duplicates, 0);
  s.publish("open", kDoorClosed);
  co_await s.expect_at_both("open resolved;", 20);
  CHECK_EQ(co_await s.skip_finding(), "");
}

Task<void> power_cut_before_the_pass(DoorSite& s) {
  co_await s.watch(15'000);
  co_await s.listen("open", kDoorOpen, 2 * kDoorHourMillis);
  co_await s.h.box.lose_power(1);
  co_await s.expect_at_both("open firing;", 90);
}

Task<void> long_power_cut_while_pending(DoorSite& s) {
  co_await s.add_source();
  co_await s.watch(60'000, alerts::RuleKind::above, 120'000);
  s.publish("brief", kDoorOpen);
  s.publish("open", kDoorOpen);
  co_await s.wait(5);
  co_await s.h.box.stop();
  s.publish("brief", kDoorClosed);
  co_await s.wait(400);
  co_await s.h.box.start();
  co_await s.expect("open firing;", 120);
}

Task<void> device_hours_behind(DoorSite& s) {
  co_await s.watch(0);
  for (const int value : {kDoorClosed, kDoorOpen, kDoorOpen, kDoorOpen}) {
    co_await s.listen("mqtt", value, 5 * kDoorHourMillis);
    co_await s.wait(5);
  }
  co_await s.listen("first", kDoorOpen, 2 * kDoorHourMillis);  // behind a newer reading
  for (int64_t minute = 0; minute < 100; ++minute)
    co_await s.insert("imported", kDoorOpen, 5 * kDoorHourMillis - minute * 60'000);
  co_await s.expect_at_both("mqtt firing;", 60);
  CHECK_EQ(co_await s.skip_finding(), "");
  for (int row = 0; row < 4; ++row) {
    co_await s.insert("cql", kDoorOpen, 5 * kDoorHourMillis);
    co_await s.wait(3);
  }
  co_await s.listen("mqtt", kDoorClosed, 5 * kDoorHourMillis);
  co_await s.expect_at_both("mqtt resolved;", 20);
  const std::string finding = co_await s.skip_finding();
  CHECK_MESSAGE(finding.contains("The rule door takes rows up to 1h old, but those of s=cql arrive 5h"), finding);
}

Task<void> broker_link_fails(DoorSite& s) {
  co_await s.add_source();
  co_await s.watch(15'000);
  s.publish("door", kDoorOpen);
  co_await s.wait(3);
  s.cut_broker();
  s.publish("door", kDoorClosed);
  co_await s.wait(20);
  s.broker.unreachable_from.clear();
  co_await s.expect_at_both("", 90);

  s.publish("brief", kDoorOpen);
  s.publish("long", kDoorOpen);
  co_await s.wait(3);
  s.cut_broker();
  s.publish("brief", kDoorClosed);
  co_await s.expect_at_both("brief unconfirmed firing;long unconfirmed firing;", 90);
  s.broker.unreachable_from.clear();
  co_await s.expect_at_both("brief unconfirmed resolved;long firing;", 120);

  s.publish("healthy", kDoorOpen);
  co_await s.expect("healthy firing;", 23);
}

Task<void> queue_without_times(DoorSite& s) {
  co_await s.add_source();
  co_await s.watch(15'000);
  s.broker.publish("d/door", "1");
  co_await s.wait(3);
  s.cut_broker();
  s.broker.publish("d/door", "0");
  co_await s.wait(20);
  s.broker.unreachable_from.clear();
  co_await s.expect_at_both("door unconfirmed firing;door unconfirmed resolved;", 60);
  co_await s.h.box.lose_power(1);
  co_await s.h.restart_hub_node(0);
  co_await s.expect_at_both("", 40);
}

Task<void> silence_behind_a_broker(DoorSite& s) {
  co_await s.add_source();
  co_await s.watch(15'000, alerts::RuleKind::silent);
  const auto report = [&s](int rounds, bool is_b_alive) -> Task<void> {
    for (; rounds > 0; --rounds) {
      for (const char* door : {"first", "a"}) s.publish(door, kDoorClosed);
      if (is_b_alive) s.publish("b", kDoorClosed);
      co_await s.wait(5);
    }
  };
  co_await report(3, true);
  s.cut_broker();
  co_await report(20, true);
  co_await s.expect("(evaluation) firing;", 0);
  CHECK(s.at_site.last_text.contains("silence is not detected, because the MQTT source plant"));
  co_await s.h.expect(" firing;", 0);
  CHECK(s.h.receiver.last_text.contains("at the site north, because the MQTT source plant"));
  s.broker.unreachable_from.clear();
  co_await report(20, true);
  co_await s.expect("(evaluation) resolved;", 0);
  co_await s.h.expect(" resolved;", 0);
  co_await report(6, false);
  co_await s.expect_at_both("b firing;", 0);
}

Task<void> silence_beside_a_dead_source(DoorSite& s) {
  co_await s.add_source();
  co_await s.add_source("dead");
  co_await s.wait(60);
  const auto report = [&s](int rounds, bool is_b_alive) -> Task<void> {
    for (; rounds > 0; --rounds) {
      s.publish("first", kDoorClosed);
      if (is_b_alive) s.publish("b", kDoorClosed);
      co_await s.wait(2);
    }
  };
  co_await report(2, true);
  co_await s.watch(15'000, alerts::RuleKind::silent);
  co_await report(20, true);
  s.at_site.changes.clear();
  s.cut_broker();
  co_await report(13, true);
  s.broker.unreachable_from.clear();
  co_await report(20, true);
  co_await s.expect("(evaluation) firing;(evaluation) resolved;", 0);
  co_await report(12, false);
  co_await s.expect("b firing;", 0);
}

Task<void> full_disk_at_a_site(DoorSite& s) {
  co_await s.watch(20'000, alerts::RuleKind::silent);
  const auto report = [&s](int rounds, bool is_b_alive) -> Task<void> {
    for (; rounds > 0; --rounds) {
      for (const std::string door : {"first", "a", "b"})
        if (is_b_alive || door != "b")
          std::ignore = co_await s.h.box.run("INSERT INTO k.m (s, time, nanos, value) VALUES ('" + door + "', " +
                                             std::to_string(s.h.now()) + ", 0, 0)");
      co_await s.wait(4);
    }
  };
  co_await report(8, true);
  s.h.box.world.disk.set_capacity(1 << 20);
  s.h.box.world.disk.plan({.kind = FaultKind::no_space, .op = DiskOp::write, .for_good = true});
  co_await report(20, true);
  co_await s.h.expect(" firing;", 0);
  CHECK_MESSAGE(s.h.receiver.last_text.contains("at the site north, because the disk"), s.h.receiver.last_text);
  co_await s.h.restart_hub_node(0);
  co_await report(20, true);
  co_await s.h.expect("", 0);
  s.h.box.world.disk.clear_faults();
  s.h.box.world.disk.set_capacity(uint64_t{1} << 40);
  co_await report(30, false);
  co_await s.h.expect(" resolved;b firing;", 0);
}

// The site north is a regional hub. Each of its sites has one door, which is named after it.
Task<void> slow_and_dead_sites_below(HubAlerts& h) {
  Node& region = h.box.node.node();
  require_ok(co_await on_node(region, propose_with_retry(region.catalog(), [](const Schema& schema) {
                                return CatalogCommand{schema.version,
                                                      {PutRole{{RoleId{1}, "admin", true, true, {}, {}, {}}}}};
                              })));
  co_await h.join();
  std::map<std::string, FleetBox*> boxes;
  std::map<std::string, int> doors{{"slow", kDoorClosed}, {"steady", kDoorClosed}, {"dying", kDoorClosed}};
  const auto report = [&](int rounds) -> Task<void> {
    for (; rounds > 0; --rounds) {
      for (const auto& [name, value] : doors)
        if (boxes.contains(name))
          MUST(co_await boxes[name]->run("INSERT INTO k.d (s, at, v) VALUES ('" + name + "', " +
                                         std::to_string(h.now()) + ", " + std::to_string(value) + ")"));
      co_await h.scene.sleep(seconds(10));
    }
  };
  for (const std::string name : {"slow", "steady", "dying"}) {
    FleetBox& box = h.scene.new_box(name);
    box.node.enable_services().dial_uplink =
        hub_dialer({[&box, &h] { return box.is_cut_off || !h.box.up ? nullptr : &h.box.node.node(); }, h.box.clients});
    co_await box.start();
    co_await box.cql.make({"CREATE TABLE k.d (s text, at timestamp, v double, PRIMARY KEY (s, at))"});
    boxes[name] = &box;
    co_await report(1);
    const auto token =
        co_await on_node(region, region.service<fleet::Hub>().invite({{name, "", {{"region"}}, {"k"}, {}}, 1}));
    const fleet::JoinRequest request{token.value(), name == "slow" ? 600U : 0U, 900};
    require_ok(co_await on_node(box.node.node(), box.client().join_hub(request)));
  }
  co_await report(3);
  for (const alerts::RuleKind kind : {alerts::RuleKind::above, alerts::RuleKind::silent})
    require_ok(co_await h.service().add_rule({.name = kind == alerts::RuleKind::above ? "door" : "quiet",
                                              .kind = kind,
                                              .to = {"ops"},
                                              .keyspace = "k",
                                              .table = "d",
                                              .column = "v",
                                              .for_ms = 60'000,
                                              .every_ms = 10'000},
                                             true));
  co_await report(75);
  co_await h.expect("", 0);
  doors["steady"] = kDoorOpen;
  co_await report(10);
  co_await h.expect("steady firing;", 0);

  doors["steady"] = kDoorClosed;
  boxes["dying"]->is_cut_off = true;
  co_await report(15);
  co_await h.expect("dying unconfirmed firing;steady resolved;", 0);
  doors["steady"] = kDoorOpen;
  co_await report(10);
  co_await h.expect("steady firing;", 0);
  doors.erase("slow");
  co_await report(75);
  co_await h.expect("slow firing;", 0);
  for (const auto& [name, box] : boxes) box->is_cut_off = true;
}

Task<void> stalled_card(DoorSite& s) {
  co_await s.watch(15'000, alerts::RuleKind::silent);
  for (int round = 0; round < 12; ++round) {
    if (round == 3) s.h.box.world.hang_disk(seconds(20));
    for (const char* door : {"first", "a", "b"}) co_await s.listen(door, kDoorClosed);
    co_await s.wait(5);
  }
  co_await s.expect("(evaluation) firing;(evaluation) resolved;", 0);
  co_await s.expect("a firing;b firing;first firing;", 15);
}

}  // namespace

TEST_SUITE("late_alerts_sim") {
  TEST_CASE("sim: a broker's queue of hours raises its past events and its open door once, and an import nothing") {
    run_hub_alerts(1, 1, at_door_site<queue_of_hours>);
    run_hub_alerts(3, 1, at_door_site<queue_of_hours>);
  }
  TEST_CASE("sim: a late reading from MQTT fires although the power fails before it is evaluated") {
    run_hub_alerts(1, 1, at_door_site<power_cut_before_the_pass>);
  }
  TEST_CASE("sim: a breach that is pending when its node stops fires after an outage longer than --late") {
    run_hub_alerts(1, 1, at_door_site<long_power_cut_while_pending>);
  }
  TEST_CASE("sim: a device that is hours behind fires over MQTT, and is a finding otherwise") {
    run_hub_alerts(1, 1, at_door_site<device_hours_behind>);
  }
  TEST_CASE("sim: a breach is confirmed only as far as its broker has delivered") {
    run_hub_alerts(1, 1, at_door_site<broker_link_fails>);
  }
  TEST_CASE("sim: a queued message without a time confirms no breach") {
    run_hub_alerts(1, 1, at_door_site<queue_without_times>);
  }
  TEST_CASE("sim: a source that is away is one alert, and not the silence of its sensors") {
    run_hub_alerts(1, 1, at_door_site<silence_behind_a_broker>);
  }
  TEST_CASE("sim: a source that is away is not silence, even if another one has long been dead") {
    run_hub_alerts(1, 1, at_door_site<silence_beside_a_dead_source>);
  }
  TEST_CASE("sim: a site's full disk is one alert at its hub, and not the silence of the sensors") {
    run_hub_alerts(1, 1, at_door_site<full_disk_at_a_site>);
  }
  TEST_CASE("sim: a slow or dead site below a regional hub delays only its own alerts at the top") {
    run_hub_alerts(1, 1, slow_and_dead_sites_below);
  }
  TEST_CASE("sim: a stalled card is one alert, and not the silence of the sensors") {
    run_hub_alerts(1, 1, at_door_site<stalled_card>);
  }
}

}  // namespace ringlet::sim

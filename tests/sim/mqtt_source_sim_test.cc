// MQTT sources on whole nodes, with a simulated broker: sessions, retained messages, changing rules, failing disks and takeovers.
#include <doctest/doctest.h>

#include <string>
#include <utility>

#include "core/base/json.h"
#include "core/catalog/catalog_retry.h"
#include "core/features/health/health_monitor.h"
#include "core/features/ingest/service/mqtt_ingest.h"
#include "core/features/ingest/service/mqtt_sources.h"
#include "net/admin/mqtt_requests.h"
#include "tests/sim/ring_scene.h"
#include "tests/sim/row_help.h"
#include "tests/sim/sim_broker.h"

namespace ringlet::sim {
namespace {

class SourceScene {
 public:
  SourceScene(SimCluster& machines, SimBroker& its_broker) : cluster(machines), broker(its_broker) {}

  Task<void> start() {
    broker.serve(cluster);
    co_await cluster.found({});
    for (size_t m = 1; m < cluster.size(); ++m) co_await cluster.join(m);
    if (cluster.size() > 1) co_await settle(cluster, cluster.size());
    co_await add_rule("d/{id}");
    co_await add_source("plant", "broker");
    co_await wait(8);
    REQUIRE(status().is_subscribed);
  }
  Task<void> wait(int64_t secs) {
    co_await Executor::current()->sleep_until(cluster.world(0).clock.now() + seconds(secs));
  }

  Task<void> add_source(std::string name, std::string host, uint64_t id = 1) {
    const EntryPlan plan = [&](const Schema&, const CatalogEntries& entries) {
      return ingest::plan_source(entries, name, {{host, 1883}}, id);
    };
    require_ok(co_await cluster.ask(asked, [&](Node& node) { return change_entry(node.catalog(), "a source", plan); }));
  }
  Task<void> add_rule(std::string filter, std::string table = "t", std::vector<std::string> keys = {},
                      Consistency level = Consistency::quorum) {
    const ingest::MqttRule rule{.filter = filter, .keyspace = "s", .table = table, .level = level, .keys = keys};
    const auto add = [&](Node& node) -> Task<Status> {
      CO_TRY_STATUS(co_await node.service<ingest::MqttIngest>().add_rule(rule, {}, {}));
      co_return Status{};
    };
    require_ok(co_await cluster.ask(asked, add));
  }
  Task<void> change_rule(const char* body) {
    const ingest::RuleChange change = http::read_rule_change(http::JsonBody::parse(body));
    const auto apply = [&](Node& node) -> Task<Status> {
      CO_TRY_STATUS(co_await node.service<ingest::MqttIngest>().change_rule(change, {}));
      co_return Status{};
    };
    require_ok(co_await cluster.ask(asked, apply));
    co_await wait(8);
  }
  Task<void> remove_rule(std::string filter) {
    require_ok(co_await cluster.ask(
        asked, [&](Node& node) { return node.service<ingest::MqttIngest>().remove_rule(filter); }));
  }

  void publish(int64_t count, const std::string& topic = "d/a") {
    for (; count > 0; --count)
      broker.publish(topic, R"({"value": 1, "time": )" + std::to_string(1'700'000'000 + sent++) + "}");
  }
  Task<void> expect_rows(int64_t count, std::string table = "t") {
    for (int second = 0; second < 120 && broker.unacknowledged() > 0; ++second) co_await wait(1);
    CHECK_EQ(broker.unacknowledged(), 0);
    const auto answer = co_await cluster.query(asked, "SELECT count(*) FROM s." + table);
    REQUIRE(answer);
    CHECK_EQ(load_big<int64_t>(std::get<RowsResult>(answer->body).cells.data() + sizeof(uint32_t)), count);
  }
  ingest::SourceStatus status() {
    return cluster.node(asked).node().service<ingest::MqttSources>().overview().at(0).status;
  }
  std::string finding(const std::string& code) {
    for (const Finding& one : cluster.node(asked).node().service<HealthMonitor>().latest().findings)
      if (one.code == code) return one.means;
    return "";
  }
  // Returns the holder, and asks another node from now on.
  size_t turn_from_holder() {
    const size_t holder = broker.connected_machine().value();
    asked = (holder + 1) % cluster.size();
    return holder;
  }

  SimCluster& cluster;
  SimBroker& broker;
  size_t asked = 0;
  int64_t sent = 0;
};

// Once with each version of the protocol.
void with_source(uint32_t machines, Task<void> (*story)(SourceScene&)) {
  for (uint8_t version = 4; version <= 5; ++version) {
    SimBroker broker(version);
    broker.newest_version = version;
    run_cluster(version, {.machines = machines, .factor = machines}, [&](SimCluster& cluster) -> Task<void> {
      SourceScene scene(cluster, broker);
      co_await scene.start();
      CHECK_EQ(scene.status().version, version);
      co_await story(scene);
    });
  }
}

template <bool Reconnects>
Task<void> wider_rule(SourceScene& s) {
  s.broker.publish("d/door", "1", true);
  for (const char* state : {"0", "1", "0"}) s.broker.publish("d/door", state);
  co_await s.expect_rows(4);
  if (Reconnects) s.broker.cut_connections();
  co_await s.wait(3);
  s.broker.publish("e/other", "1", true);
  co_await s.add_rule("{id}/#", "wide");
  co_await s.wait(5);
  co_await s.expect_rows(4);
  co_await s.expect_rows(1, "wide");
}

template <SimBroker::Refusal How>
Task<void> closing_broker(SourceScene& s) {
  s.broker.refusal = How;
  s.broker.refused_filters = {"c/+"};  // it is requested before the others
  co_await s.add_rule("c/{id}");
  co_await s.add_rule("e/{id}");
  co_await s.wait(30);
  const size_t connections = s.broker.connections;
  s.publish(10, "d/a");
  s.publish(10, "e/a");
  co_await s.wait(20);
  CHECK_EQ(s.broker.connections, connections);
  co_await s.expect_rows(20);
  CHECK(s.finding("mqtt_source_incomplete").contains("refused the subscription to c/+"));
  CHECK_EQ(s.finding("mqtt_source_failing"), "");
  s.broker.refused_filters.clear();
  co_await s.wait(150);
  s.publish(1, "c/a");
  co_await s.expect_rows(21);
  CHECK_EQ(s.finding("mqtt_source_incomplete"), "");
}

TEST_SUITE("mqtt sources") {
  TEST_CASE("a filter for which the broker closes the connection stops no other, and is tried again later") {
    with_source(1, closing_broker<SimBroker::Refusal::answers_and_closes>);
    with_source(1, closing_broker<SimBroker::Refusal::closes>);
  }

  TEST_CASE("a message with a forbidden topic is rejected and acknowledged") {
    with_source(1, [](SourceScene& s) -> Task<void> {
      for (const char* topic : {"d/K\xfc"
                                "che",
                                "d/pump#2", "d/+"})
        s.broker.publish(topic, "1", true);
      s.publish(5);
      co_await s.expect_rows(5);
      co_await s.wait(15);
      CHECK((s.status().rejected == 3 && s.broker.connections == 1));
      CHECK(s.finding("points_rejected").contains("MQTT forbids"));
    });
  }

  TEST_CASE("a shared subscription stores its messages") {
    with_source(1, [](SourceScene& s) -> Task<void> {
      co_await s.add_rule("$share/g/e/{id}");
      co_await s.wait(3);
      CHECK(s.broker.filters().contains("$share/g/e/+"));
      s.publish(5, "e/a");
      co_await s.expect_rows(5, "t WHERE id = 'a'");
    });
  }

  TEST_CASE("a series that two sources fill is a finding, until the rule stores the source's name") {
    for (const uint32_t machines : {1U, 3U})
      with_source(machines, [](SourceScene& s) -> Task<void> {
        s.asked = s.broker.connected_machine().value();
        s.publish(2);
        co_await s.add_source("second", "another broker", 2);
        co_await s.wait(15);
        CHECK_EQ(s.finding("mqtt_series_mixed"), "");
        s.publish(2);
        co_await s.wait(15);
        CHECK(s.finding("mqtt_series_mixed").contains("s.t from plant and second"));
        co_await s.change_rule(R"({"filter": "d/{id}", "keyspace": "s", "table": "apart", "source_column": "broker"})");
        s.publish(3);
        s.broker.publish("d/a", "7", true);
        co_await s.wait(15);
        s.broker.cut_connections();
        co_await s.wait(15);
        for (const std::string name : {"plant", "second"})
          co_await s.expect_rows(4, "apart WHERE broker = '" + name + "' AND id = 'a'");
        CHECK_EQ(s.finding("mqtt_series_mixed"), "");
      });
  }

  TEST_CASE("only the sources that a rule is bound to subscribe to it, also after a restart") {
    with_source(1, [](SourceScene& s) -> Task<void> {
      co_await s.add_source("second", "another broker", 2);
      co_await s.change_rule(R"({"filter": "d/{id}", "sources": ["second"]})");
      for (int round = 1; round <= 2; ++round) {
        s.publish(3);
        CHECK_EQ(s.broker.unacknowledged(), 3);
        co_await s.expect_rows(s.sent);
        co_await s.cluster.crash(0);
        co_await s.cluster.wake(0, 1);
        co_await s.wait(15);
      }
      for (const char* code : {"mqtt_session_lost", "mqtt_source_failing", "mqtt_series_mixed", "mqtt_source_missing"})
        CHECK_EQ(s.finding(code), "");
    });
  }

  TEST_CASE("a source acknowledges nothing that a power cut can lose") {
    with_source(1, [](SourceScene& s) -> Task<void> {
      for (uint64_t cut = 1; cut <= 6; ++cut) {
        s.cluster.world(0).disk.plan({.nth = cut});
        s.publish(90);
        co_await s.wait(2);
        co_await s.cluster.crash(0);
        s.cluster.world(0).disk.clear_faults();
        s.publish(5);
        co_await s.cluster.wake(0, cut);
        co_await s.expect_rows(s.sent);
      }
    });
  }

  TEST_CASE("a clean stop in the middle of a queue repeats no message") {
    with_source(1, [](SourceScene& s) -> Task<void> {
      for (int i = 0; i < 500; ++i) s.broker.publish("d/a", "1");
      co_await Executor::current()->sleep_until(s.cluster.world(0).clock.now() + millis(4));
      co_await s.cluster.shut_down(0);
      CHECK_GT(s.broker.unacknowledged(), 0);
      co_await s.cluster.wake(0, 1);
      co_await s.expect_rows(500);
    });
  }

  TEST_CASE("a retained message is skipped only if all of it is stored") {
    with_source(1, [](SourceScene& s) -> Task<void> {
      s.broker.publish("many", R"([{"id": "a", "v": 1}, {"id": "b", "v": 2}])", true);
      co_await s.add_rule("many", "m", {"id"});
      for (int i = 0; i < 2; ++i) s.broker.publish("d/a", "7", true);
      co_await s.wait(3);
      s.broker.cut_connections();
      co_await s.wait(3);
      co_await s.expect_rows(2);
      co_await s.expect_rows(2, "m");
      CHECK_EQ(s.status().repeats, 2);
      s.broker.forget_sessions();
      s.broker.publish("d/a", "8", true);
      s.broker.publish("many", R"([{"id": "a", "v": 1}, {"id": "b", "v": 3}])", true);
      co_await s.wait(3);
      co_await s.expect_rows(3);
      co_await s.expect_rows(4, "m");
    });
  }

  TEST_CASE("an old retained message is no new reading after a cut, a crash, a takeover or a lost session") {
    for (const uint32_t machines : {1U, 3U})
      with_source(machines, [](SourceScene& s) -> Task<void> {
        s.broker.publish("d/meter", "1000", true);
        s.broker.retain_at_qos_0("d/cheap", "1000");
        for (const char* topic : {"d/meter", "d/cheap"})
          for (int value = 1100; value < 1150; ++value) s.broker.publish(topic, std::to_string(value));
        s.broker.publish("d/deleted", "85", true);
        s.broker.retain_at_qos_0("d/deleted too", "85");
        co_await s.expect_rows(104);
        co_await s.wait(3);
        CHECK((co_await s.cluster.query(0, "DELETE FROM s.t WHERE id IN ('deleted', 'deleted too')")));
        const size_t holder = s.turn_from_holder();
        co_await s.cluster.crash(holder);
        if (s.cluster.size() > 1) co_await s.wait(15);
        co_await s.cluster.wake(holder, 1);
        for (int round = 0; round < 3; ++round) {
          co_await s.wait(10);
          co_await s.expect_rows(102);
          if (round == 0) s.broker.cut_connections();
          if (round == 1) s.broker.forget_sessions();
        }
        for (int i = 0; i < 2; ++i) s.broker.publish("d/meter", "1000", true);
        co_await s.expect_rows(104);
      });
  }

  TEST_CASE("a door that opened at QoS 0 while the node was away is stored, once") {
    with_source(1, [](SourceScene& s) -> Task<void> {
      for (const char* state : {"closed", "open", "closed"}) s.broker.retain_at_qos_0("d/door", state);
      co_await s.wait(3);
      co_await s.cluster.crash(0);
      s.broker.cut_connections();
      s.broker.retain_at_qos_0("d/door", "open");
      co_await s.cluster.wake(0, 1);
      for (int round = 0; round < 2; ++round) {
        co_await s.wait(5);
        co_await s.expect_rows(4);
        s.broker.cut_connections();
      }
    });
  }

  TEST_CASE("a wider rule does not open a door again whose retained message is old") {
    for (const bool reconnects : {false, true}) with_source(1, reconnects ? wider_rule<true> : wider_rule<false>);
  }

  TEST_CASE("at QoS 0, a retained message that others have followed is no new reading after a restart") {
    with_source(1, [](SourceScene& s) -> Task<void> {
      s.broker.retain_at_qos_0("d/door", "1");
      for (const char* state : {"0", "1", "0"}) s.broker.publish_at_qos_0("d/door", state);
      for (int value = 0; value < 53; ++value) {
        if (value == 12)
          s.broker.retain_at_qos_0("d/meter", "12");
        else
          s.broker.publish_at_qos_0("d/meter", std::to_string(value));
      }
      for (const char* state : {"0", "1", "0"}) s.broker.retain_at_qos_0("d/retains all", state);
      co_await s.wait(6);
      co_await s.expect_rows(60);
      for (int round = 0; round < 2; ++round) {
        co_await s.cluster.crash(0);
        s.broker.cut_connections();
        s.broker.retain_at_qos_0("d/retains all", round == 0 ? "1" : "0");
        co_await s.cluster.wake(0, 1);
        co_await s.wait(5);
        for (const char* state : {"1", "0"}) s.broker.publish_at_qos_0("d/door", state);
        co_await s.wait(6);
        co_await s.expect_rows(63 + (3 * round));
      }
    });
  }

  TEST_CASE("busy topics cost no further syncs, and their retained messages are still known after a crash") {
    with_source(1, [](SourceScene& s) -> Task<void> {
      SimWorld& world = s.cluster.world(0);
      uint64_t syncs = 0;
      for (int second = 0; second < 100; ++second) {
        if (second == 50) syncs = world.disk.operations(DiskOp::sync);
        for (int topic = 0; topic < 5; ++topic)
          s.broker.publish("d/" + std::to_string(topic), std::to_string(second), second == 60);
        co_await s.wait(1);
      }
      CHECK_LT(world.disk.operations(DiskOp::sync) - syncs, 65);
      co_await s.expect_rows(500);
      co_await s.cluster.crash(0);
      co_await s.cluster.wake(0, 1);
      co_await s.wait(5);
      co_await s.expect_rows(500);
      CHECK_EQ(s.status().repeats, 5);
    });
  }

  TEST_CASE("a retained message with a time undoes no correction or deletion, and still fills a gap") {
    with_source(1, [](SourceScene& s) -> Task<void> {
      const auto reading = [](int value, int64_t second = 1'000'000) {
        return R"({"value": )" + std::to_string(value) + R"(, "time": )" + std::to_string(1'000'000'000 + second) + "}";
      };
      for (const char* topic : {"d/resent", "d/edited", "d/null", "d/row", "d/range", "d/all"})
        s.broker.publish(topic, reading(999), true);
      s.broker.publish("d/resent", reading(20));
      co_await s.expect_rows(6);
      const std::string row = " AND time = 1001000000000 AND nanos = 0";
      for (const std::string& statement :
           {"UPDATE s.t SET value = 20 WHERE id = 'edited'" + row, "DELETE value FROM s.t WHERE id = 'null'" + row,
            "DELETE FROM s.t WHERE id = 'row'" + row, std::string("DELETE FROM s.t WHERE id = 'range' AND time > 0"),
            std::string("DELETE FROM s.t WHERE id IN ('all', 'later')")})
        CHECK_MESSAGE((co_await s.cluster.query(0, statement)), statement);
      s.broker.forget_sessions();
      s.broker.publish("d/new", reading(1), true);
      s.broker.publish("d/later", reading(1, 3'000'000'000), true);
      co_await s.wait(3);
      co_await s.expect_rows(5);
      co_await s.expect_rows(2, "t WHERE value = 20 ALLOW FILTERING");
      co_await s.expect_rows(0, "t WHERE value = 999 ALLOW FILTERING");
    });
  }

  TEST_CASE("a retained message undoes no correction of a second device with the same time") {
    with_source(1, [](SourceScene& s) -> Task<void> {
      const auto reading = [](const std::string& unit, int value) {
        return R"({"unit": ")" + unit + R"(", "v": )" + std::to_string(value) + R"(, "time": 1001000000})";
      };
      s.broker.publish("d/a", '[' + reading("x", 1) + ',' + reading("y", 999) + ']', true);
      co_await s.expect_rows(2);
      s.broker.publish("d/a", reading("y", 2));
      co_await s.expect_rows(2);
      s.broker.cut_connections();
      co_await s.wait(3);
      co_await s.expect_rows(2, "t WHERE v < 3 ALLOW FILTERING");
      s.broker.forget_sessions();
      s.broker.publish("d/a", '[' + reading("y", 999) + ',' + reading("z", 0) + ']', true);
      co_await s.wait(3);
      co_await s.expect_rows(3, "t WHERE v < 3 ALLOW FILTERING");
    });
  }

  TEST_CASE("subscriptions follow the rules without a gap or a second copy, also across a restart") {
    with_source(1, [](SourceScene& s) -> Task<void> {
      s.broker.refused_filters = {"+/+"};
      co_await s.add_rule("{id}/x");
      co_await s.wait(15);
      CHECK(s.finding("mqtt_source_incomplete").contains("refused the subscription to +/+"));
      s.broker.publish("d/x", "1");
      s.broker.refused_filters.clear();
      co_await s.wait(70);
      for (const char* topic : {"d/x", "e/x", "e/y"}) s.broker.publish(topic, "1");
      co_await s.expect_rows(3);
      CHECK((s.status().ignored == 1 && s.status().rejected == 0 && s.status().warning.empty()));
      s.broker.unreachable_from = {0};
      s.broker.cut_connections();
      co_await s.remove_rule("{id}/x");
      co_await s.cluster.crash(0);
      s.broker.unreachable_from.clear();
      co_await s.cluster.wake(0, 1);
      co_await s.wait(3);
      CHECK(s.broker.filters() == ingest::Filters{"d/+"});
    });
  }

  TEST_CASE("a full disk leaves the messages at the broker, and is a finding") {
    with_source(1, [](SourceScene& s) -> Task<void> {
      s.cluster.world(0).disk.plan({.kind = FaultKind::no_space, .op = DiskOp::write, .for_good = true});
      s.publish(50);
      co_await s.wait(80);
      CHECK_EQ(s.broker.unacknowledged(), 50);
      CHECK(s.finding("mqtt_source_failing").contains("cannot be stored"));
      s.cluster.world(0).disk.clear_faults();
      co_await s.expect_rows(50);
      co_await s.wait(15);
      CHECK_EQ(s.finding("mqtt_source_failing"), "");
    });
  }

  TEST_CASE("an unreachable broker is a finding, and a lost session is one that survives a restart") {
    with_source(1, [](SourceScene& s) -> Task<void> {
      s.broker.unreachable_from = {0};
      s.broker.forget_sessions();
      co_await s.wait(30);
      CHECK(s.finding("mqtt_source_failing").contains("cannot connect"));
      CHECK_EQ(s.finding("mqtt_session_lost"), "");
      s.broker.unreachable_from.clear();
      co_await s.wait(5);
      co_await s.cluster.crash(0);
      co_await s.cluster.wake(0, 1);
      co_await s.wait(15);
      CHECK(s.finding("mqtt_session_lost").contains("plant"));
    });
  }

  TEST_CASE("an idle connection lasts, and a second client with its ID is a finding") {
    with_source(1, [](SourceScene& s) -> Task<void> {
      co_await s.wait(200);
      CHECK_EQ(s.broker.connections, 1);
      co_await s.add_source("twin", "another name of the broker");
      co_await s.wait(20);
      CHECK(s.finding("mqtt_source_incomplete").contains("the same ID"));
    });
  }

  TEST_CASE("messages share syncs without stalling a small window") {
    with_source(1, [](SourceScene& s) -> Task<void> {
      for (const size_t window : {1, 20}) {
        s.broker.window = window;
        s.publish(300);
        co_await s.wait(5);
        CHECK_EQ(s.broker.unacknowledged(), 0);
      }
      SimWorld& world = s.cluster.world(0);
      const uint64_t syncs = world.disk.operations(DiskOp::sync);
      for (int i = 0; i < 200; ++i) {
        s.publish(1);
        co_await Executor::current()->sleep_until(world.clock.now() + millis(20));
      }
      CHECK_LT(world.disk.operations(DiskOp::sync) - syncs, 40);
    });
  }

  TEST_CASE("large messages after small ones do not stall a broker that limits the bytes in flight") {
    with_source(1, [](SourceScene& s) -> Task<void> {
      s.broker.window_bytes = 1000;
      s.publish(100);
      for (size_t i = 0; i < 200; ++i) s.broker.publish("d/a", "1" + std::string(i * 37 % 600, ' '));
      co_await s.wait(5);
      CHECK_EQ(s.broker.unacknowledged(), 0);
    });
  }

  TEST_CASE("heavy traffic does not pile up at a broker with a small window") {
    with_source(1, [](SourceScene& s) -> Task<void> {
      s.broker.window = 10;
      for (int i = 0; i < 80; ++i) {
        s.publish(5);
        co_await Executor::current()->sleep_until(s.cluster.world(0).clock.now() + millis(10));
      }
      CHECK_LT(s.broker.unacknowledged(), 100);
    });
  }

  TEST_CASE("one node of a ring holds the session, and another takes over if it dies or cannot reach the broker") {
    with_source(3, [](SourceScene& s) -> Task<void> {
      CHECK_EQ(s.broker.connections, 1);
      const size_t first = s.turn_from_holder();
      s.publish(100);
      co_await s.cluster.crash(first);
      s.publish(10);
      co_await s.wait(12);
      CHECK_EQ(s.broker.unacknowledged(), 0);
      co_await s.cluster.wake(first, 1);
      co_await s.wait(12);
      CHECK_EQ(s.broker.connections, 2);
      s.broker.unreachable_from = {s.turn_from_holder()};
      s.broker.cut_connections();
      s.publish(10);
      co_await s.expect_rows(s.sent);
      CHECK_EQ(s.finding("mqtt_session_lost"), "");
    });
  }

  TEST_CASE("the survivor of two boxes reports a member that it cannot add, and stores the readings behind it") {
    with_source(2, [](SourceScene& s) -> Task<void> {
      co_await s.add_rule("one/{id}", "one", {}, Consistency::one);
      co_await s.wait(5);
      s.publish(1, "one/a");
      co_await s.expect_rows(1, "one");
      s.asked = 1;
      co_await s.cluster.crash(0);
      s.broker.publish("one/a", R"({"value": 1, "volts": 230, "time": 1600000000})");
      s.publish(5, "one/b");
      co_await s.wait(100);
      CHECK_EQ(s.broker.unacknowledged(), 6);
      co_await s.wait(200);
      CHECK_EQ(s.broker.unacknowledged(), 0);
      CHECK(s.finding("points_rejected").contains("need the first of two boxes"));
      co_await s.cluster.wake(0, 1);
      co_await s.wait(30);
      co_await s.expect_rows(7, "one");
    });
  }

  TEST_CASE("a holder that is cut off from its ring discards no message of a rule that it does not know") {
    with_source(3, [](SourceScene& s) -> Task<void> {
      const size_t isolated = s.turn_from_holder();
      for (size_t m = 0; m < s.cluster.size(); ++m) {
        s.cluster.network.cut(s.cluster.world(m).net, s.cluster.world(isolated).net);
        s.cluster.network.cut(s.cluster.world(isolated).net, s.cluster.world(m).net);
      }
      co_await s.wait(15);
      co_await s.add_rule("new/{id}");
      co_await s.wait(5);
      for (int i = 0; i < 300; ++i) {
        s.publish(1, "new/a");
        co_await Executor::current()->sleep_until(s.cluster.world(0).clock.now() + millis(200));
      }
      s.cluster.network.mend();
      co_await s.expect_rows(s.sent);
    });
  }
}

}  // namespace
}  // namespace ringlet::sim
